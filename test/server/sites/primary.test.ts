// @module-tag long
/** One site is the primary: changes on a follower, outages, promotions and restores, through the commands. */
import { beforeEach, expect, it } from 'vitest';

import { forEachParallel } from '../../../src/shared/base/index.js';
import type { PrimaryStatus } from '../../../src/shared/client/index.js';
import { runMts } from '../../support/clients/mts.js';
import { publicPolicy } from '../../support/models/sites/documents.js';
import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { promote } from '../../support/sites/promote.js';
import { keyOf, setPolicy, WAIT } from '../../support/sites/site.js';
import { IS_SOAK } from '../../support/soak.js';

const NO_PRIMARY = { status: 503, code: 'XMinioSiteReplicationNoPrimary' };

beforeEach(() => {
  shortenTimers();
  // The soak suite runs commands in processes of their own.
  if (!IS_SOAK) skipArgon2();
});

const settled = (...sites: Member[]): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
const statusOf = async ({ sites }: Member): Promise<PrimaryStatus> => (await sites.sitesStatus({})).mts!.primary!;
const usersOf = async ({ iam }: Member): Promise<string[]> => Object.keys(await iam.users.list()).sort();
const commandOf = (a: Member, b: Member) => (line: string) => runMts(line.split(' '), { ...a.alias, ...b.alias });

function cut(isCut: boolean, ...sites: Member[]): void {
  for (const { gateway } of sites) gateway.isCut = isCut;
}

async function addUser(site: Member, name: string): Promise<void> {
  await site.putUser(keyOf(name));
  await setPolicy(site.s3, name, 'readwrite');
}

it('a follower refuses changes while the primary is offline, but disables an account immediately and permanently', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  for (const name of ['anna', 'bert']) await addUser(b, name);
  await b.addKey('bert', keyOf('key-of-bert'));
  expect(await usersOf(a)).toEqual(['anna', 'bert']);
  cut(true, a, b);
  await addUser(a, 'cleo');

  const message = expect.stringMatching(/primary site a .*"mts admin replicate promote b --force"/) as string;
  // This site has not copied cleo, and must not report her as gone.
  const changes = [b.putUser(keyOf('dora')), b.iam.users.remove('cleo'), b.s3.createBucket('docs')];
  await Promise.all(changes.map((change) => expect(change).rejects.toMatchObject({ ...NO_PRIMARY, message })));
  await b.iam.users.setStatus('anna', 'disabled');
  await b.editKey('key-of-bert', { newStatus: 'off' });
  await setPolicy(a.s3, 'anna', 'consoleAdmin');
  await b.stop();
  await b.start();
  expect(await statusOf(b)).toMatchObject({ problem: { kind: 'offline' }, followers: [{ heldAccounts: 2 }] });
  expect(await statusOf(a)).toMatchObject({ name: 'a', followers: [{ name: 'b', online: false }] });
  expect((await commandOf(a, b)('admin replicate status a')).stdout).toContain(
    'mts admin replicate remove a b --force',
  );

  cut(false, a, b);
  await settled(a, b);
  const keys = ['anna', 'key-of-bert', 'bert', 'cleo', 'dora'].map((name) => keyOf(name));
  for (const site of [a, b])
    expect(await Promise.all(keys.map((key) => site.accepts(key))), site.name).toEqual([
      false,
      false,
      true,
      true,
      false,
    ]);
  await b.iam.users.setStatus('anna', 'enabled');
  expect([await a.accepts(keyOf('anna')), await b.accepts(keyOf('anna'))]).toEqual([true, true]);
});

it('site replication keeps concurrent changes of one group on both sites', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const names = ['anna', 'bert', 'cleo', 'dora', 'emil', 'fred'];
  for (const name of names) await a.putUser(keyOf(name));
  await a.join([b]);
  await Promise.all(names.map((name, index) => (index % 2 === 0 ? a : b).iam.groups.add('team', [name])));
  await settled(a, b);
  for (const { iam } of [a, b]) expect((await iam.groups.info('team')).members?.toSorted()).toEqual(names);
});

it('site replication fails over to a promoted site, lists the changes that only the former primary had, and fails back', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const mts = commandOf(a, b);
  await a.join([b]);
  for (const name of ['anna', 'bert']) await addUser(a, name);
  expect((await mts('cluster status b')).stdout.replaceAll(/\s+/g, ' ')).toContain(
    'Primary site: a (term 1); b: 0 changes',
  );
  cut(true, a, b);
  await a.iam.users.setStatus('anna', 'disabled');
  await a.iam.users.remove('bert');
  await a.makeBucket('docs');
  await a.putDocument('docs', '', { policy: '' }, publicPolicy('docs'));
  await a.put('docs', 'note');
  await a.stop();

  expect(await mts('admin replicate promote b')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--force') as string,
  });
  expect(await mts('admin replicate promote b --force')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--yes') as string,
  });
  await expect(b.admin('PUT', 'site-replication/promote', {})).rejects.toThrow('The site a does not respond');
  expect(await mts('admin replicate promote b --force --yes')).toMatchObject({ code: 0 });
  await addUser(b, 'cleo');
  cut(false, a, b);
  await a.start();
  await settled(a, b);

  const status = await mts('admin replicate status b');
  expect(status.code).toBe(1);
  expect(status.stdout).toMatch(/^Primary: b \(term 2\)\nFollower a: 0 changes behind\nSaved/);
  expect(status.stdout).toMatch(
    / {2}user bert\n {4}a: missing\n {4}b: enabled[^]*policy of bucket docs|policy of bucket docs[^]*user bert/,
  );
  expect(status.stdout).not.toMatch(/secret-of-|cleo/);
  for (const site of [a, b]) {
    expect([await usersOf(site), await site.accepts(keyOf('anna'))]).toEqual([['anna', 'bert', 'cleo'], false]);
    await expect.poll(() => site.keys('docs'), WAIT).toEqual(['note']);
    expect(await site.setting('docs', 'policy')).toBe('');
  }
  const [, clear = ''] = /^ {2}mts (.*--clear-saved)$/m.exec(status.stdout) ?? [];
  expect(await mts(clear)).toMatchObject({ code: 0 });
  expect(await mts('admin replicate promote a')).toMatchObject({
    code: 0,
    stdout: 'Site a is the primary, in term 3.\n',
  });
  await addUser(b, 'dora');
  expect(await usersOf(a)).toContain('dora');
  expect(await mts('admin replicate status b')).toMatchObject({ code: 0 });
});

it('site replication refuses changes after the primary was restored from a backup and then made more changes than its follower has, until a site is promoted', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  await addUser(a, 'anna');
  await a.backUp();
  await a.iam.users.remove('anna');
  await settled(a, b);
  cut(true, a, b);
  await a.restore();
  for (const name of ['bert', 'cleo', 'dora']) await addUser(a, name);
  cut(false, a, b);
  for (const site of [a, b]) {
    await expect.poll(async () => (await statusOf(site)).problem?.kind, WAIT).toBe('restored');
    await expect(site.putUser(keyOf('emil'))).rejects.toMatchObject(NO_PRIMARY);
  }
  expect(await usersOf(b)).toEqual([]);
  expect((await statusOf(b)).differences.map(({ item }) => item)).toContain('user anna');
  await promote(b.sites);
  await settled(a, b);
  expect([await usersOf(a), (await statusOf(b)).saved]).toMatchObject([[], [{ site: 'a' }]]);
});

it("if two sites were promoted to primary independently, all sites report the conflict and neither primary takes the other's users, until one is promoted again", async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  await a.join([b, c]);
  cut(true, a, b, c);
  for (const site of [b, c]) await promote(site.sites).then(() => site.putUser(keyOf(`of-${site.name}`)));
  cut(false, a, b, c);
  for (const site of [a, b, c])
    await expect.poll(async () => (await statusOf(site)).problem?.kind, WAIT).toBe('two-primaries');
  expect([await usersOf(b), await usersOf(c)]).toEqual([['of-b'], ['of-c']]);
  await promote(c.sites);
  await settled(a, b, c);
  expect(await Promise.all([a, b, c].map(usersOf))).toEqual([['of-c'], ['of-c'], ['of-c']]);
});

it('a follower reads nothing from the primary while nothing changes, and otherwise only what has changed', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await forEachParallel(
    Array.from({ length: 20 }, (_, index) => `user-${index}`),
    4,
    (name) => a.putUser(keyOf(name)),
  );
  await a.join([b]);
  await settled(a, b);
  const requests: string[] = [];
  a.gateway.onRequest = (text) => void requests.push(text.split('\r\n', 1)[0]!);
  const matching = (pattern: RegExp): string[] => requests.filter((line) => pattern.test(line));
  await expect.poll(() => matching(/peer-state=true/).length, WAIT).toBeGreaterThan(10);
  expect(matching(/snapshot|users=true|export-iam/)).toEqual([]);
  await a.putUser(keyOf('another'));
  await settled(a, b);
  expect(matching(/snapshot/)).toEqual([expect.stringMatching(/since=\d+/)]);
});
