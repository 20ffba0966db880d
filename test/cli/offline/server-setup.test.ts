import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import Server from '../../../commands/server.js';
import { inspectFormats } from '../../../src/cli/offline/index.js';
import { Session } from '../../../src/cli/operations/index.js';
import { serverSetup } from '../../../src/server/main/index.js';
import { openServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { findServiceFile } from '../../../src/shared/service/index.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { temporaryFolder } from '../../support/folders.js';

it('parsing a server command line mistakes neither a flag nor its value for a drive', () => {
  for (const [name, { type, char }] of Object.entries(Server.flags))
    for (const flag of [`--${name}`, ...(char ? [`-${char}`] : [])])
      for (const words of type === 'boolean' ? [[flag]] : [[flag, '/value'], [`${flag}=/value`]])
        expect(serverSetup([...words, '/drive'], {}).drives, flag).toEqual(['/drive']);
});

it.each([
  'MINIO_VOLUMES=/old\nexport MINIO_VOLUMES="/a /b" # both',
  'MINIO_VOLUMES="/a\n  /b"',
  'MINIO_ARGS=/a /b\nMINIO_VOLUMES=/ignored',
  'MINIO_CONFIG_ENV_FILE=/more',
  '[Service]\nExecStart=/bin/minio server --certs-dir /certs \\\n  /a /b',
  'Environment="MINIO_VOLUMES=/a /b" OTHER=/c\nExecStart=/bin/minio server $MINIO_OPTS $MINIO_VOLUMES',
])('finds the drive arguments of a server in its environment file or systemd unit: %j', async (text) => {
  const setup = await findServiceFile((path) =>
    Promise.resolve(Buffer.from(path === '/more' ? 'MINIO_ENDPOINTS=/a /b' : text)),
  );
  expect(setup?.drives).toEqual(['/a', '/b']);
});

it('format inspect reaches a server given as HOST:PORT over TLS, and accepts an untrusted certificate only with --insecure', async () => {
  const folder = temporaryFolder('server-setup');
  onTestFinished(() => folder[Symbol.dispose]());
  const credentials = { accessKey: 'operator', secretKey: 'operator-secret' };
  const drives = [join(folder.toString(), 'd{1...2}')];
  const server = await openServer({
    ...credentials,
    drives,
    address: '127.0.0.1:0',
    certificate: { cert: Buffer.from(one.cert), key: Buffer.from(one.key) },
    allowRootDrive: true,
    log: silentLog,
  });
  onTestFinished(() => server.close(0));
  for (const insecure of [true, false]) {
    const session = new Session({ configDir: '/nonexistent', insecure });
    onTestFinished(() => session.close());
    const access = { session, credentials, layout: [], ssh: { timeoutMs: 20_000 } };
    expect((await inspectFormats([`127.0.0.1:${server.port}`], access)).isWhole).toBe(insecure);
  }
});
