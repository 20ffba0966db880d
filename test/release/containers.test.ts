// @module-tag soak
/** Deployments of MinIO that move to the container image, which holds the release's executable. See deploy/image.ts. */
import { mkdirSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { parse } from 'yaml';

import { HELM, passesProbes, resourcesIn, startPod, statefulSetOf } from '../support/release/helm.js';
import { baseImage, buildImage, Container, type Image, type RunOptions } from '../support/release/image.js';
import { temporaryFolder } from '../support/folders.js';
import { execute, MINIO_PROGRAMS, ROOT, version } from '../support/release/artifacts.js';
import { codeBlocks } from './manual.js';

interface Service {
  readonly image: string;
  readonly command: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly string[];
  readonly healthcheck: { readonly test: readonly string[] };
}

const folder = temporaryFolder('containers');
const directory = (): string => mkdtempSync(join(String(folder), 'directory-'));
let image: Image;
let withoutMts: Image;
beforeAll(async () => {
  image = await buildImage(ROOT, directory(), inject('release'));
  withoutMts = await baseImage(directory(), { hasNode: false });
});
afterAll(() => folder[Symbol.dispose]());

/** Runs the real MinIO executable in place of MinIO's container image. */
const startMinio = (options: RunOptions): Container =>
  new Container(withoutMts, {
    ...options,
    entrypoint: ['minio'],
    env: { ...options.env, MINIO_UPDATE: 'off' },
    volumes: { ...options.volumes, ...MINIO_PROGRAMS },
  });

/** Runs a script once the server is ready, with the alias `own`, and then stops the container. */
async function use(started: Container, script: string, healthCheck = 'mc ready local'): Promise<string> {
  await using container = started;
  await expect.poll(() => container.output).toContain('API: ');
  await container.run(
    `${healthCheck}\nmc alias set own http://localhost:9000 "$MINIO_ROOT_USER" "$MINIO_ROOT_PASSWORD"`,
  );
  const output = await container.run(script);
  expect(await container.stop()).toBe(0);
  return output;
}

it('a Compose service keeps its data when only its image is changed from MinIO to mts and back', async () => {
  const [file = ''] = codeBlocks('migration.md', 'Docker Compose', 1);
  const service = (parse(file) as { services: { minio: Service } }).services.minio;
  expect(service.image).toBe('mts');
  const options = {
    command: service.command.split(' '),
    env: service.environment,
    volumes: Object.fromEntries(service.volumes.map((volume) => [volume.split(':')[1]!, directory()])),
  };
  const healthCheck = service.healthcheck.test.slice(1).join(' ');
  const write = (key: string): string => `seq 300000 | mc pipe own/files/${key}`;
  const read = (key: string): string => `[ "$(mc cat own/files/${key})" = "$(seq 300000)" ]`;

  await use(startMinio(options), `mc mb own/files; ${write('a')}; mc anonymous set download own/files`, healthCheck);
  const script = `${read('a')}; ${write('b')}; curl -fsSI localhost:9000/files/b; curl -fsSL localhost:9001`;
  expect(await use(new Container(image, options), script, healthCheck)).toContain('<title>mts</title>');
  await use(startMinio(options), `${read('a')}; ${read('b')}`, healthCheck);
});

it("the image serves the volume and creates the default buckets of a Compose file for Bitnami's image, which has no command", async () => {
  const data = directory();
  const env = { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'operator-secret', MINIO_DEFAULT_BUCKETS: 'logs' };
  const options = { env, volumes: { '/bitnami/minio/data': data } };
  const command = ['server', '/bitnami/minio/data'];
  await use(startMinio({ ...options, command }), 'mc mb own/files; echo kept | mc pipe own/files/a');
  expect(await use(new Container(image, options), 'mc cat own/files/a; ls -A /data')).toBe('kept\n');
  expect(readdirSync(data).sort()).toEqual(['.minio.sys', 'files', 'logs']);
});

it("the Helm chart works as a dependency of an application's chart, as the migration guide describes", async () => {
  const [dependencies = '', values = '', commands = ''] = codeBlocks('migration.md', 'Helm dependency', 3);
  const work = directory();
  await execute('tar', ['-xzf', join(inject('release'), `mts-${version}.tgz`), 'package/deploy/helm'], work);
  symlinkSync('package', join(work, 'mts'));
  mkdirSync(join(work, 'shop'));
  writeFileSync(join(work, 'shop/Chart.yaml'), `apiVersion: v2\nname: shop\nversion: 1.0.0\n${dependencies}`);
  writeFileSync(join(work, 'shop/values.yaml'), `global: { domain: shop.example }\n${values}`);
  const env = { PATH: `${dirname(HELM)}:${process.env['PATH']}`, HOME: work };
  const render = async (flags = ''): Promise<string> => {
    const { stdout } = await execute('sh', ['-ec', `${commands.replace(/#.*/g, '').trim()} ${flags}`], work, env);
    // Drop the progress messages that the first command prints before the rendered YAML.
    return stdout.replace(/^[^]*?(?=^---$|(?![^]))/m, '');
  };
  expect(await render('--set mts.enabled=false')).toBe('');

  const resources = resourcesIn(await render());
  expect(resources).toContainEqual(
    expect.objectContaining({ kind: 'Service', metadata: expect.objectContaining({ name: 'shop-minio' }) as unknown }),
  );
  const set = statefulSetOf(resources);
  await using pod = startPod(image, set);
  await expect.poll(() => passesProbes(pod, set)).toBe(true);
  const output = await pod.run(`mts alias set own http://localhost:9000 "$MINIO_ROOT_USER" "$MINIO_ROOT_PASSWORD"
    mts mb own/files
    curl -fsS localhost:9000/minio/v2/metrics/cluster`);
  expect(output).toMatch(/Bucket created[^]*minio_cluster_nodes_online_total/);
  expect(await pod.stop()).toBe(0);
});
