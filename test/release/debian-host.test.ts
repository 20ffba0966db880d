/** The Debian package on a host: a container of this machine's system, with the stand-ins in systemd/. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, inject, it } from 'vitest';

import { baseImage, Container } from '../support/release/image.js';
import { temporaryFolder } from '../support/folders.js';
import { ipOnly } from '../support/fixtures/test-certificates.js';
import { MINIO_PROGRAMS, version } from '../support/release/artifacts.js';
import { codeBlocks } from './manual.js';

const folder = temporaryFolder('host');
afterAll(() => folder[Symbol.dispose]());
const directory = (): string => mkdtempSync(join(String(folder), 'directory-'));

/** Commands run in /root, which has the release's files in release/. */
async function startHost(volumes: Record<string, string> = {}, env: Record<string, string> = {}): Promise<Container> {
  const image = { ...(await baseImage(directory(), { hasNode: false })), workdir: '/root' };
  const host = new Container(image, {
    // As process 1, bash reaps the services.
    entrypoint: ['bash', '-c', 'echo started; sleep infinity & wait'],
    env,
    volumes: {
      '/root/release': inject('release'),
      '/usr/local/sbin': join(import.meta.dirname, 'systemd'),
      ...volumes,
    },
  });
  await expect.poll(() => host.output).toBe('started\n');
  return host;
}

/** The files of a host that was set up as MinIO's documentation describes, with TLS. */
const MINIO_FILES = {
  'public.crt': ipOnly.cert,
  'private.key': ipOnly.key,
  minio: `MINIO_VOLUMES="/mnt/drive{1...4}"
MINIO_OPTS="--console-address :9001"
MINIO_ROOT_USER=operator
MINIO_ROOT_PASSWORD=operator-secret
MINIO_UPDATE=off
`,
  'minio.service': `[Service]
User=minio-user
Group=minio-user
WorkingDirectory=/usr/local
EnvironmentFile=-/etc/default/minio
ExecStart=/usr/local/bin/minio server $MINIO_OPTS $MINIO_VOLUMES
[Install]
WantedBy=multi-user.target
`,
};

it('a MinIO host moves to the package and back', async () => {
  const [install = '', stop = '', tryOut = '', configure = '', copyCertificates = '', start = '', verify = ''] =
    codeBlocks('migration.md', 'In-place migration', 7);
  const [rollBack = ''] = codeBlocks('migration.md', 'Rollback', 1);
  const files = directory();
  for (const [name, text] of Object.entries(MINIO_FILES)) writeFileSync(join(files, name), text);
  const drives = Object.fromEntries([1, 2, 3, 4].map((number) => [`/mnt/drive${number}`, directory()]));
  await using host = await startHost(
    { ...MINIO_PROGRAMS, ...drives, '/root/files': files },
    {
      SSL_CERT_FILE: '/root/files/public.crt',
      MC_HOST_root: 'https://operator:operator-secret@127.0.0.1:9000',
      MC_HOST_app: 'https://app:app-secret@127.0.0.1:9000',
    },
  );
  const untilReady = (port = 9000): Promise<void> =>
    expect
      .poll(() => host.exec(`curl -fsk https://127.0.0.1:${port}/minio/health/cluster || ! cat /run/*.log`))
      .toEqual({ code: 0, stdout: '', stderr: '' });
  const pidOf = async (name: string): Promise<string> =>
    (await host.run(`grep -lx ${name} /proc/[0-9]*/comm | cut -d/ -f3`)).trim();
  const enabledUnits = (): Promise<string> => host.run('cd /etc/systemd/system/multi-user.target.wants; ls m[it][ns]*');

  await host.run(`useradd --system --create-home --user-group minio-user
    install -D -t ~minio-user/.minio/certs files/public.crt files/private.key
    chown -R minio-user: ~minio-user /mnt/drive?
    cp files/minio /etc/default && cp files/minio.service /usr/lib/systemd/system
    systemctl enable --now minio`);
  await untilReady();
  await host.run(`head -c 3000000 /dev/urandom >large
    mc mb --with-versioning root/files
    mc admin user add root app app-secret && mc admin policy attach root readwrite --user app
    mc cp large app/files/from-minio`);

  await host.run(install);
  await host.run(stop);
  const readOnly = host.exec(tryOut);
  await expect.poll(() => host.exec('mc cat app/files/from-minio | cmp - large')).toMatchObject({ code: 0 });
  await host.run(`kill -INT ${await pidOf('mts')}`);
  expect(await readOnly).toMatchObject({ code: 0 });

  for (const commands of [configure, copyCertificates, start]) await host.run(commands);
  await untilReady();
  const report = await host.run(`printf 'operator\\noperator-secret\\n' | {\n${verify.replace('http:', 'https:')}}`);
  expect(report).toMatch(/4 drives online[^]* files\/$/m);
  expect(report).not.toMatch(/\(node:|ERROR/);
  expect(await enabledUnits()).toBe('mts.service\n');
  expect(await host.run(`stat -c %U /proc/${await pidOf('mts')}; curl -fsSLk https://127.0.0.1:9001/`)).toMatch(
    /^minio-user\n[^]*<title>mts</,
  );
  await host.run('mc cat app/files/from-minio | cmp - large && mc cp large app/files/from-mts');

  await host.run(
    `printf 'MINIO_OPTS="--address :443"\\nMTS_REQUEST_WORKERS=2\\n' >>/etc/default/mts; systemctl restart mts`,
  );
  await untilReady(443);
  await host.run('MC_HOST_app=https://app:app-secret@127.0.0.1 mc cp large app/files/from-port-443');

  await host.run(rollBack);
  await host.run('dpkg --purge mts');
  await untilReady();
  expect(await enabledUnits()).toBe('minio.service\n');
  await host.run(`for key in from-minio from-mts from-port-443; do mc cat app/files/$key | cmp - large; done
    mc cp large app/files/from-mts`);
  expect((await host.run('mc ls --versions app/files')).trim().split('\n')).toHaveLength(4);
});

it('the package generates a root password for a new host, and keeps it when it is installed again', async () => {
  await using host = await startHost();
  const install = (): Promise<string> =>
    host.run('dpkg --install release/*.deb >/dev/null; stat -c %a /etc/default/mts; grep ^MINIO_ROOT /etc/default/mts');
  const first = await install();
  expect(first).toMatch(/^600\nMINIO_ROOT_USER='admin'\nMINIO_ROOT_PASSWORD='\w{32}'\n$/);
  expect(await install()).toBe(first);
  await host.run('dpkg --purge mts; test ! -e /etc/default/mts');
  expect(await install()).not.toBe(first);
});

it('the package keeps configuration and data through an upgrade and a removal', { tags: ['soak'] }, async () => {
  await using host = await startHost();
  const sh = (script: string): Promise<string> => host.run(script);
  await sh(`dpkg-deb --raw-extract release/*.deb older && sed -i 's/^Version: .*/Version: 0.0.1/' older/DEBIAN/control
    dpkg-deb -Znone --build older older.deb && dpkg --install older.deb
    echo MINIO_SITE_NAME=kept >>/etc/default/mts
    install -d -o mts -g mts /var/lib/mts && echo kept >/var/lib/mts/data`);
  await sh('dpkg --install release/*.deb');
  expect(await sh('dpkg-query --show mts')).toBe(`mts\t${version}\n`);
  expect(await sh('setpriv --reuid mts /usr/bin/mts --version')).toContain(`mts version ${version} `);
  expect(await sh('stat -c %a /etc/default/mts; tail -1 /etc/default/mts')).toBe('600\nMINIO_SITE_NAME=kept\n');
  expect(await sh('systemd-analyze verify --man=no --recursive-errors=no mts.service 2>&1')).toBe('');
  const complete = 'COMP_WORDS=(mts); COMP_LINE="mts dashb"; COMP_POINT=9; _mts; echo $COMPREPLY';
  expect(await sh(`bash -c '. /usr/share/bash-completion/completions/mts; ${complete}'`)).toBe('dashboard\n');

  await sh('dpkg --remove mts; test ! -e /usr/bin/mts');
  expect(await sh('tail -1 /etc/default/mts')).toBe('MINIO_SITE_NAME=kept\n');
  await sh('dpkg --purge mts; test ! -e /etc/default/mts');
  expect(await sh('cat /var/lib/mts/data; stat -c %U /var/lib/mts')).toBe('kept\nmts\n');
});
