// @module-tag long
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { startServer } from '../../../src/server/main/index.js';
import { openServer, type OpenServer } from '../../../src/server/main/server.js';
import type { Environment } from '../../../src/server/main/settings/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { unpackFixture } from '../../support/fixtures/fixture.js';
import { AccessServer, keysOf } from '../../support/servers/access-fixture.js';

const folder = temporaryFolder('former-root');
afterAll(() => folder[Symbol.dispose]());

it(
  'settings encrypted with previous root credentials are recovered once those are supplied',
  { tags: ['soak'] },
  async () => {
    const { layout, manifest } = unpackFixture('2020-xl4', folder.toString());
    const logged: string[] = [];
    const line = (message: string): void => void logged.push(message);
    const log = { info: line, warn: line, error: line };
    const open = (environment: Environment): Promise<OpenServer> =>
      openServer({
        drives: layout,
        address: '127.0.0.1:0',
        accessKey: 'new-root',
        secretKey: 'new-secret',
        allowRootDrive: true,
        log,
        environment,
      });
    /** The log messages about settings that cannot be decrypted. */
    const complaints = async (server: OpenServer): Promise<string[]> => {
      await server.logUnsupportedRules({ isWhole: false });
      return logged.splice(0).filter((message) => message.includes('encrypted with another key'));
    };

    const stranger = await open({});
    expect(await complaints(stranger)).toHaveLength(1);
    await stranger.close(0);

    const { accessKey, secretKey } = manifest.credentials;
    const heir = await open({ MINIO_ROOT_USER_OLD: accessKey, MINIO_ROOT_PASSWORD_OLD: secretKey });
    await expect
      .poll(() => logged.filter((message) => message.includes('re-encrypted')), { timeout: 60_000 })
      .toHaveLength(1);
    expect(await complaints(heir)).toEqual([]);
    await heir.close(0);

    const alone = await open({});
    expect(await complaints(alone)).toEqual([]);
    await alone.close(0);
  },
);

it('a command transfers the identities of the previous root name to the root user', async () => {
  const { layout, manifest } = unpackFixture('2020-xl4', join(folder.toString(), 'by-command'));
  await using server = await startServer({ drives: layout, accessKey: 'new-root', secretKey: 'new-secret' });
  const { accessKey, secretKey } = manifest.credentials;
  const s3 = new S3({
    name: 'x',
    url: server.url,
    accessKey: 'new-root',
    secretKey: 'new-secret',
    api: 's3v4',
    path: 'on',
    source: '',
  });
  const { users } = new Identities(s3);
  expect((await users.adoptRoot(accessKey, 'not-the-secret')).documents).toBe(0);
  expect((await users.adoptRoot(accessKey, secretKey)).documents).toBe(2);
  expect((await users.adoptRoot(accessKey, secretKey)).documents).toBe(0);
  s3.transport.close();
});

it("if MINIO_ROOT_USER_OLD names an existing ordinary user, the server does not move that user's access keys to the root user, and warns at startup", async () => {
  const server = await AccessServer.start();
  await server.addUser('alice', { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' });
  expect((await server.admin('PUT', 'add-service-account', { ...keysOf('app'), targetUser: 'alice' })).ok).toBe(true);
  await server.restart({ MINIO_ROOT_USER_OLD: 'alice', MINIO_ROOT_PASSWORD_OLD: 'previous-secret' });
  await expect.poll(() => server.logged.join('\n'), { timeout: 15_000 }).toContain('were not moved to the root user');
  expect(await server.status(keysOf('app'), 'PUT', '/bucket')).toBe(403);
});

it('after the root user is renamed, its access keys stay valid on a node that still has the previous root name, but not on a node with any other name', async () => {
  const server = await AccessServer.start();
  const former = keysOf('first-root');
  await server.restart({}, former);
  expect((await server.admin('PUT', 'add-service-account', keysOf('app'))).ok).toBe(true);
  const old = { MINIO_ROOT_USER_OLD: former.accessKey, MINIO_ROOT_PASSWORD_OLD: former.secretKey };
  await server.restart(old, keysOf('second-root'));
  await expect.poll(() => server.status(keysOf('app'), 'GET', '/'), { timeout: 15_000 }).toBe(200);
  expect((await server.admin('PUT', 'add-service-account', keysOf('later'))).ok).toBe(true);
  for (const [root, status] of [
    [former, 200],
    [keysOf('third-root'), 403],
  ] as const) {
    await server.restart({}, root);
    for (const name of ['app', 'later']) expect(await server.status(keysOf(name), 'GET', '/')).toBe(status);
  }
});
