/**
 * Release 0.5 (commit 81334c52) wrote the drive in `released-provisioning.tar.gz`. It started with `first.json`, applied
 * `extra.json` with `mts apply`, and started with `second.json`, which replaces the secret key of ann. Then the users bob
 * and contractor were removed, and the policy of cat was detached.
 *
 * Release 0.6 (commit f75e3f6b) wrote `released-provisioning-0.6.tar.gz`. The policy `mixed` was attached to dan, and a start
 * with `file.json` replaced it by a copy of its Deny. Then bob was removed, and the policy of cat was detached.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../src/server/main/start-server.js';
import { request } from '../support/clients/requester.js';
import { findingsOf, mtsOn } from '../support/clients/run-doctor.js';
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

/** Returns those `accessKey:secretKey` pairs that can list the bucket. */
async function working({ port }: RunningServer, pairs: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const pair of pairs) {
    const [accessKey, secretKey] = pair.split(':') as [string, string];
    const spec = { accessKey, secretKey, method: 'GET', target: '/files', timeMs: Date.now() };
    if ((await request(port, spec)).status === 200) found.push(pair);
  }
  return found;
}

it.each([
  ['second', 'second', 'second+', 'first', 'extra+', 'first+'],
  ['second+', 'extra', 'second+'],
  ['first', 'first+'],
  ['first+', 'extra+'],
  ['extra+'],
])(
  'a start with a provisioning file never restores a secret key that release 0.5 removed or replaced, for a sequence of files that begins with %s',
  async (...files) => {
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
      const found = await working(server, CREDENTIALS);
      const others = found.filter((pair) => pair !== 'cat:cat-secret');
      expect(others, name).toEqual(['ann:second-secret', ...(hasNewUser ? ['new:new-secret'] : [])]);
      // The same file changes nothing, and an edited one attaches the policy of cat again.
      if (name.startsWith('second')) expect(found.length > others.length, name).toBe(name === 'second+');
    }
  },
);

function deploymentOf06() {
  const folder = temporaryFolder('released');
  execFileSync('tar', ['xzf', ARCHIVE.replace('.tar', '-0.6.tar'), '-C', String(folder)]);
  const [drive, apply] = [join(String(folder), 'drive'), join(String(folder), 'file.json')];
  return {
    apply,
    start: (secretKey = 'minioadmin') => startServer({ drives: [drive], apply, accessKey: 'minioadmin', secretKey }),
    edit: () => writeFileSync(apply, readFileSync(apply, 'utf8').replace('second', 'third')),
    hasRecord: () => existsSync(join(drive, '.minio.sys/mts/startup-file.json')),
    /**
     * Deletes the list of retired secret keys, as if MinIO, which keeps no such list, had removed bob. Only the
     * provisioning record of 0.6 then shows that bob's secret key was used.
     */
    forgetRetired: () => rmSync(join(drive, '.minio.sys/mts/retired-secrets'), { recursive: true }),
    [Symbol.dispose]: () => folder[Symbol.dispose](),
  };
}
const USERS = ['ann', 'bob', 'cat', 'dan'].map((name) => `${name}:${name}-secret`);

it('if the provisioning file is unchanged since release 0.6 applied it, a start only reports differences, and deletes the provisioning record of 0.6 once there are none', async () => {
  using old = deploymentOf06();
  await (await old.start()).close();
  {
    await using server = await old.start();
    expect(await working(server, USERS)).toEqual(['ann:ann-secret']);
    const findings = (await findingsOf(server)).filter(({ check }) => check === 'provisioning');
    expect(findings.map(({ subject }) => subject).sort()).toEqual(['user bob', 'user cat', 'user dan']);
    const applied = await mtsOn(server, ['apply', '--yes', 'srv', old.apply]);
    expect(applied.stderr).toContain('The Deny of policy mts-denials-of-mixed ends for user dan');
  }
  expect(old.hasRecord()).toBe(true);
  await using server = await old.start();
  expect([await working(server, USERS), old.hasRecord()]).toEqual([USERS, false]);
});

it.each([
  { secretKey: 'minioadmin', startsUnedited: false },
  { secretKey: 'another-root-secret', startsUnedited: true },
])(
  'applies an edited provisioning file of release 0.6, but no secret key that the 0.6 record shows as already used: %o',
  async (row) => {
    using old = deploymentOf06();
    old.forgetRetired();
    if (row.startsUnedited) await (await old.start(row.secretKey)).close();
    old.edit();
    await (await old.start(row.secretKey)).close();
    expect(old.hasRecord()).toBe(false);
    await using server = await old.start(row.secretKey);
    expect(await working(server, USERS)).toEqual(USERS.filter((pair) => !pair.startsWith('bob')));
  },
);
