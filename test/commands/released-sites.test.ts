// @module-tag long
/**
 * Three replicated sites of release 0.6 (commit f75e3f6b) upgrade without losing a revocation. Its servers and commands made
 * `released-sites.tar.gz`, with one drive for each of the sites a, b and c.
 *
 * - `equal`: all sites have the users ada, bob and cleo, ada's access key job, the group team, and the object `docs/early`.
 * - `undelivered`: the same, after c has removed bob and stored `docs/late` while a and b were stopped.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { runMts, type Ended } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { keyOf, WAIT, type Key } from '../support/sites/site.js';

const ARCHIVE = join(import.meta.dirname, '../support/fixtures/released-sites.tar.gz');
/** The sites have stored each other's addresses. `reservePort` never returns these ports. */
const PORTS = { a: 19_061, b: 19_062, c: 19_063 };
const SITES = Object.keys(PORTS);

function mts(
  line: string,
  { accessKey, secretKey }: Key = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
): Promise<Ended> {
  const aliases = Object.entries(PORTS).map(([name, port]) => [
    `MC_HOST_${name}`,
    `http://${accessKey}:${secretKey}@127.0.0.1:${port}`,
  ]);
  return runMts(line.split(' '), Object.fromEntries(aliases) as Record<string, string>);
}

async function upgrade(state: 'equal' | 'undelivered'): Promise<void> {
  const folder = temporaryFolder('released-sites');
  const servers: ServerProcess[] = [];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.end('SIGKILL')));
    folder[Symbol.dispose]();
  });
  execFileSync('tar', ['-xzf', ARCHIVE, '-C', String(folder), state]);
  for (const [name, port] of Object.entries(PORTS))
    servers.push(await ServerProcess.start([join(String(folder), state, name)], { MINIO_CI_CD: '1' }, { port }));
}

/** The sites on which an account works. */
async function sitesOf(account: string): Promise<string[]> {
  const found: string[] = [];
  for (const site of SITES) if ((await mts(`ls ${site}/docs`, keyOf(account))).code === 0) found.push(site);
  return found;
}

async function expectReplication(): Promise<void> {
  for (const site of SITES)
    await expect.poll(() => mts(`admin replicate status ${site}`), WAIT).toMatchObject({ code: 0 });
  for (const account of ['ada', 'job', 'cleo']) expect(await sitesOf(account), account).toEqual(SITES);
  expect(await mts('admin user remove b cleo')).toMatchObject({ code: 0 });
  await expect.poll(() => sitesOf('cleo'), WAIT).toEqual([]);
}

it('sites of release 0.6 that are in sync keep replicating after the upgrade without operator action', async () => {
  await upgrade('equal');
  await expectReplication();
  expect(await sitesOf('bob')).toEqual(SITES);
});

it('upgraded sites report a user revocation that release 0.6 had not delivered, and apply it everywhere only after the site that has it is promoted to primary', async () => {
  await upgrade('undelivered');
  for (const site of SITES)
    await expect
      .poll(() => mts(`admin replicate status ${site}`), WAIT)
      .toMatchObject({
        code: 1,
        stdout: expect.stringMatching(/^(?=[^]*user bob)(?=[^]*replicate promote)/) as string,
      });
  expect(await sitesOf('bob')).toEqual(['a', 'b']);
  await expect.poll(async () => (await mts('ls a/docs')).stdout, WAIT).toContain('late');
  expect(await mts('admin replicate promote c')).toMatchObject({ code: 1 });

  expect(await mts('admin replicate promote c --force --yes')).toMatchObject({ code: 0 });
  await expect.poll(() => sitesOf('bob'), WAIT).toEqual([]);
  for (const site of ['a', 'b']) {
    expect((await mts(`admin replicate status ${site}`)).stdout).toContain('--clear-saved');
    expect(await mts(`admin replicate update ${site} --clear-saved`)).toMatchObject({ code: 0 });
  }
  await expectReplication();
});
