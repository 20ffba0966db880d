/**
 * Release 0.5 (commit 81334c52) wrote the drive in `released-provisioning.tar.gz`. It started with `first.json`, applied
 * `extra.json` with `mts apply`, and started with `second.json`, which replaces the secret key of ann. Then the users bob
 * and contractor were removed, and the policy of cat was detached.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer } from '../../src/server/main/start-server.js';
import { request } from '../support/clients/requester.js';
import { temporaryFolder } from '../support/folders.js';

const ARCHIVE = join(import.meta.dirname, '../support/fixtures/released-provisioning.tar.gz');
const CREDENTIALS = [
  'ann:first-secret',
  'ann:second-secret',
  'bob:bob-secret',
  'cat:cat-secret',
  'contractor:contractor-secret',
  'new:new-secret',
];

it.each([
  ['second', 'second+', 'first', 'extra+', 'first+'],
  ['second+', 'extra', 'second+'],
  ['first', 'first+'],
  ['first+', 'extra+'],
  ['extra+'],
])('restores nothing that was revoked before the upgrade, in starts with %s and later files', async (...files) => {
  using folder = temporaryFolder('released');
  execFileSync('tar', ['xzf', ARCHIVE, '-C', String(folder)]);
  const apply = join(String(folder), 'file.json');
  let hasNewUser = false;
  for (const name of files) {
    const file = JSON.parse(readFileSync(join(String(folder), `${name.replace('+', '')}.json`), 'utf8')) as {
      users: object[];
    };
    if (name.endsWith('+')) file.users.push({ accessKey: 'new', secretKey: 'new-secret', policies: ['readwrite'] });
    hasNewUser ||= name.endsWith('+');
    writeFileSync(apply, JSON.stringify(file));
    await using server = await startServer({ drives: [join(String(folder), 'drive')], apply });
    const working: string[] = [];
    for (const pair of CREDENTIALS) {
      const [accessKey, secretKey] = pair.split(':') as [string, string];
      const spec = { accessKey, secretKey, method: 'GET', target: '/files', timeMs: Date.now() };
      if ((await request(server.port, spec)).status === 200) working.push(pair);
    }
    expect(working, name).toEqual(['ann:second-secret', ...(hasNewUser ? ['new:new-secret'] : [])]);
  }
});

it('accepts the report of a client of that release', async () => {
  await using server = await startServer();
  const target = `/minio/admin/v3/mts/applied-file?digest=${'a'.repeat(22)}`;
  const { accessKey, secretKey } = server;
  const spec = { accessKey, secretKey, method: 'PUT', target, body: '{}', timeMs: Date.now() };
  expect(await request(server.port, spec)).toMatchObject({ status: 200 });
});
