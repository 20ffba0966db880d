/**
 * The container image, used as deployments that were written for MinIO's image use it. deploy/image.ts replays the
 * Dockerfile: with the release's executable, or in the soak suite with its own build of the sources.
 */
import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { parse } from 'yaml';

import { buildImage, Container, type Image } from '../support/release/image.js';
import { temporaryFolder } from '../support/folders.js';
import { unpackFixture } from '../support/fixtures/fixture.js';
import { one } from '../support/fixtures/test-certificates.js';
import { IS_SOAK } from '../support/soak.js';
import { ROOT } from '../support/release/artifacts.js';

const POLL = { timeout: 100_000, interval: 200 };
const CREDENTIALS = { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'operator-secret' };

const compose = parse(readFileSync(join(ROOT, 'deploy/compose.yaml'), 'utf8')) as {
  readonly 'x-node': { readonly healthcheck: { readonly test: readonly [string, string] } };
};
const [, HEALTH_CHECK] = compose['x-node'].healthcheck.test;

const folder = temporaryFolder('image');
let image: Image;
beforeAll(async () => {
  image = await buildImage(ROOT, String(folder), IS_SOAK ? undefined : inject('release'));
}, 1_200_000);
afterAll(() => folder[Symbol.dispose]());

function volume(files: Record<string, string | Buffer> = {}, owner = 0): string {
  const path = mkdtempSync(join(String(folder), 'volume-'));
  chownSync(path, owner, owner);
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(path, name), contents);
  return path;
}

const untilPrinted = (container: Container, text: string): Promise<void> =>
  expect.poll(() => container.output, POLL).toContain(text);

async function succeeds(container: Container, script: string): Promise<string> {
  const { code, stdout, stderr } = await container.exec(`set -e\n${script}`);
  expect({ code, stderr }, stdout).toEqual({ code: 0, stderr: '' });
  return stdout;
}

it('a container without root credentials stops at once, and names the environment variables that set them', async () => {
  await using container = new Container(image, { volumes: { '/data': volume() } });
  await untilPrinted(container, 'Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD');
  expect(container.output).toContain('no root credentials are set');
});

it('serves the volumes that MinIO wrote as root, with Docker secrets and the usual health checks', async () => {
  const { manifest, drives } = unpackFixture('2025-xl4', volume());
  const { accessKey, secretKey } = manifest.credentials;
  await using container = new Container(image, {
    command: ['server', '--console-address', ':9001', '/data{1...4}'],
    volumes: {
      ...Object.fromEntries(drives.map((drive, index) => [`/data${index + 1}`, drive])),
      '/run/secrets': volume({ access_key: accessKey, secret_key: secretKey }),
    },
  });
  await untilPrinted(container, '4 drives online');
  const [bucket = '', contents] = Object.entries(manifest.buckets).find(
    ([, { objects }]) => Object.keys(objects).length > 0,
  )!;
  const [key, versions] = Object.entries(contents.objects).find(
    ([name, all]) => /^[\w./-]+\w$/.test(name) && !all.at(-1)?.deleteMarker,
  )!;
  const output = await succeeds(
    container,
    `mc ready local
    curl -fsS http://localhost:9000/minio/health/live
    ${HEALTH_CHECK}
    if command -v node; then exit 1; fi
    curl -fsSL http://localhost:9001/
    export MC_HOST_own=http://${accessKey}:${secretKey}@localhost:9000
    mc cat own/${bucket}/${key} | sha256sum
    echo new | mts pipe --quiet own/${bucket}/new`,
  );
  expect(output).toContain(versions.at(-1)?.sha256);
  expect(output).toContain('<title>mts</title>');
  expect(await container.stop()).toBe(0);
});

it(
  'runs the container command and the provisioning job of a Helm release as an ordinary user',
  { tags: ['soak'] },
  async () => {
    const policy = {
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Action: ['s3:*'], Resource: ['arn:aws:s3:::*'] }],
    };
    const server = 'minio server /export -S /etc/minio/certs/ --address :9000 --console-address :9001';
    await using container = new Container(image, {
      entrypoint: ['/bin/sh', '-ce', `/usr/bin/docker-entrypoint.sh ${server}`],
      user: 1000,
      env: CREDENTIALS,
      volumes: {
        '/export': volume({}, 1000),
        '/etc/minio/mc': volume({}, 1000),
        '/config': volume({ 'all.json': JSON.stringify(policy) }, 1000),
      },
    });
    await untilPrinted(container, '1 drive online');
    const output = await succeeds(
      container,
      `client() { /usr/bin/mc --insecure --config-dir /etc/minio/mc/ "$@"; }
    absent() { if client "$@" >/dev/null 2>&1; then echo "unexpectedly found: $*" >&2; fi; }
    [[ -f /config/all.json ]]
    client alias set store http://localhost:9000 operator operator-secret
    absent stat store/assets
    client mb store/assets
    client stat store/assets
    client rm -r --force store/assets
    client version enable store/assets
    client version suspend store/assets
    client anonymous set download store/assets
    client mb --with-lock store/records
    client anonymous set none store/records
    absent admin policy info store all
    client admin policy create store all /config/all.json
    absent admin user info store app
    printf 'app\\napp-secret\\n' | client admin user add store
    client admin policy attach store all --user=app
    absent admin user svcacct info store app-key
    client admin user svcacct add --access-key app-key --secret-key app-key-secret --policy /config/all.json store app
    curl -fsS http://localhost:9000/assets
    curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u app-key:app-key-secret -H x-amz-content-sha256:UNSIGNED-PAYLOAD http://localhost:9000/records`,
    );
    expect(output).toMatch(/<Name>assets<\/Name>[^]*<Name>records<\/Name>/);
    expect(await container.stop()).toBe(0);
  },
);

it('forms a cluster when the names of its nodes resolve only later', { tags: ['soak'] }, async () => {
  const drives = ['http://store-0.svc:9000/export-0', 'http://store-1.svc:9001/export-1'];
  const env = { ...CREDENTIALS, MINIO_DEFAULT_BUCKETS: 'assets:download', MINIO_CI_CD: 'on' };
  await using container = new Container(image, { command: ['minio', 'server', ...drives], env });
  await untilPrinted(container, "waiting for this node's host name to resolve");
  expect((await container.exec(HEALTH_CHECK)).code).not.toBe(0);
  await succeeds(container, 'echo 127.0.0.1 store-0.svc >>/etc/hosts');
  const probe = async (path: string): Promise<number> =>
    (await container.exec(`curl -fsS localhost:9000/${path}`)).code;
  await expect.poll(() => probe('minio/health/live'), POLL).toBe(0);
  await succeeds(container, 'echo 127.0.0.1 store-1.svc >>/etc/hosts');
  void container.exec(`minio server --address :9001 ${drives.join(' ')}`);
  await expect.poll(() => probe('assets'), POLL).toBe(0);
});

it('without arguments serves /data, with the certificate in /root/.minio/certs', async () => {
  const data = volume();
  const certificates = volume({ 'public.crt': one.cert, 'private.key': one.key });
  await using container = new Container(image, {
    env: CREDENTIALS,
    volumes: { '/data': data, '/root/.minio/certs': certificates },
  });
  await untilPrinted(container, 'API: https://');
  expect(readdirSync(data)).toContain('.minio.sys');
  await succeeds(container, HEALTH_CHECK);
});

it(
  'serves a volume at /data1 with the certificate in /config, as the user that MINIO_UID selects',
  { tags: ['soak'] },
  async () => {
    const [data, config] = [volume({}, 1234), volume({}, 1234)];
    mkdirSync(join(config, '.minio/certs'), { recursive: true });
    writeFileSync(join(config, '.minio/certs/public.crt'), one.cert);
    writeFileSync(join(config, '.minio/certs/private.key'), one.key);
    await using container = new Container(image, {
      env: { ...CREDENTIALS, MINIO_USERNAME: 'store', MINIO_GROUPNAME: 'store', MINIO_UID: '1234', MINIO_GID: '1234' },
      volumes: { '/data1': data, '/config': config },
    });
    await untilPrinted(container, 'API: https://');
    expect(statSync(join(data, '.minio.sys')).uid).toBe(1234);
  },
);
