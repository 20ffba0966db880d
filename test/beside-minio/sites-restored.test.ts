/** A site's backup has undelivered revocations, which MinIO would apply to what has been granted since. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { rotated } from '../support/sites/concurrent-revocations.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const USERS = ['ada', 'bob'];

it('keeps the access of users who were created again before or after the backup', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using restored = await Member.start('restored');
  const sites = [old, other, restored];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), { ...WAIT, interval: 1000 }).toEqual([]);
  await restored.join([other, old]);
  for (const name of USERS) await restored.putUser(keyOf(name));
  await restored.iam.groups.add('team', USERS);
  await restored.iam.policies.attach(['readwrite'], { group: 'team' });
  await settled();

  for (const { gateway } of [old, other]) gateway.isCut = true;
  for (const name of USERS) await restored.iam.users.remove(name);
  await restored.putUser(rotated('ada'));
  await restored.backUp();
  for (const { gateway } of sites) gateway.isCut = false;
  await settled();
  await other.putUser(rotated('bob'));
  for (const name of USERS) {
    await other.iam.groups.add('team', [name]);
    await other.addKey(name, keyOf(`${name}-key`));
  }
  await settled();

  await restored.restore();
  await settled();
  const keys = USERS.flatMap((name) => [keyOf(name), rotated(name), keyOf(`${name}-key`)]);
  for (const site of sites)
    await expect
      .poll(() => Promise.all(keys.map((key) => site.accepts(key))), { message: site.name, interval: 1000 })
      .toEqual([false, true, true, false, true, true]);
});

it('sends MinIO nothing from the backup while the site that can detect the restore is offline', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using restored = await Member.start('restored');
  const sites = [old, other, restored];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), { ...WAIT, interval: 1000 }).toEqual([]);
  await restored.makeBucket('docs');
  const versionId = await restored.put('docs', 'note');
  await restored.join([other, old]);
  for (const name of [...USERS, 'cleo', 'dora', 'eve']) await restored.putUser(keyOf(name));
  for (const user of ['cleo', 'eve']) await restored.iam.policies.attach(['readwrite'], { user });
  await restored.addKey('cleo', keyOf('key'));
  await restored.iam.groups.add('team', ['bob', 'dora']);
  await restored.iam.policies.attach(['readwrite'], { group: 'team' });
  await settled();

  for (const { gateway } of [old, other]) gateway.isCut = true;
  await restored.tag('docs', 'note', versionId, { state: 'old' });
  await restored.iam.policies.attach(['readwrite'], { user: 'ada' });
  await restored.iam.users.remove('bob');
  await restored.iam.accessKeys.edit('key', { newStatus: 'off' });
  await restored.backUp();
  for (const { gateway } of sites) gateway.isCut = false;
  await settled();
  await other.iam.policies.detach(['readwrite'], { user: 'ada' });
  await other.iam.accessKeys.remove('key');
  await other.putUser(rotated('bob'));
  await other.iam.groups.add('team', ['bob']);
  await other.iam.groups.remove('team', ['dora']);
  await other.tag('docs', 'note', versionId, { state: 'new' });
  await settled();

  await other.stop();
  await restored.restore();
  // A revocation of an account that is made after the start does not wait.
  await restored.iam.users.setStatus('eve', 'disabled');
  await expect.poll(() => old.accepts(keyOf('eve')), WAIT).toBe(false);
  await expect(old.iam.accessKeys.serviceAccount('key')).rejects.toThrow(/not found|not exist/i);
  const keys = [keyOf('ada'), rotated('bob'), keyOf('cleo'), keyOf('dora')];
  const accepted = (site: Member): Promise<boolean[]> => Promise.all(keys.map((key) => site.accepts(key)));
  expect(await accepted(old)).toEqual([false, true, true, false]);
  // MinIO's healing would merge its groups into those of the backup.
  await expect(old.sites.sitesStatus({ groups: 'true' })).rejects.toThrow(/wait for site other/);
  // This change reaches only the restored site, whose group is outdated.
  await old.iam.groups.add('team', ['cleo']).catch(() => undefined);
  expect((await pendingWork([restored, old])).join()).toMatch(/for old: changes from before .* wait for site other/);

  await other.start();
  await settled();
  for (const site of sites)
    await expect.poll(() => accepted(site), { message: site.name }).toEqual([false, true, true, false]);
  await expect.poll(async () => (await other.iam.groups.info('team')).members, WAIT).toEqual(['bob', 'cleo']);
  for (const { s3, name } of sites) expect(await s3.tagsOf('docs', 'note'), name).toEqual({ state: 'new' });
});

it('sends new objects after a restart, and grants nothing before the held revocations are sent', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using lost = await Member.start('lost');
  await using site = await Member.start('site');
  await site.join([lost, old]);
  await site.makeBucket('docs');
  const versions = new Map<string, string>();
  for (let index = 0; index < 100; index++) versions.set(`note-${index}`, await site.put('docs', `note-${index}`));
  for (const name of USERS) {
    await site.putUser(keyOf(name));
    await site.iam.policies.attach(['readwrite'], { user: name });
  }
  for (const name of ['cleo', 'dora']) await site.putUser(keyOf(name));
  await site.iam.groups.add('team', ['cleo', 'dora']);
  await expect.poll(() => pendingWork([old, lost, site]), WAIT).toEqual([]);
  await lost.stop();
  old.gateway.isCut = true;
  await site.iam.users.remove('ada');
  await site.iam.groups.remove('team', ['cleo']);
  for (const [key, versionId] of versions) await site.tag('docs', key, versionId, { state: 'done' });
  await site.stop();
  old.gateway.isCut = false;
  await site.start();
  await site.iam.policies.attach(['readwrite'], { group: 'team' });
  await site.iam.users.remove('bob');
  await expect.poll(() => old.accepts(keyOf('bob')), WAIT).toBe(false);
  await site.put('docs', 'new');
  await expect.poll(() => old.keys('docs'), WAIT).toContain('new');
  expect(await old.accepts(keyOf('cleo'))).toBe(false);

  await site.sites.removeSites(['lost'], false);
  await expect.poll(() => old.accepts(keyOf('ada')), WAIT).toBe(false);
  await expect.poll(() => pendingWork([old, site]), WAIT).toEqual([]);
  expect([await old.accepts(keyOf('cleo')), await old.accepts(keyOf('dora'))]).toEqual([false, true]);
  for (const key of versions.keys()) expect(await old.s3.tagsOf('docs', key), key).toEqual({ state: 'done' });
});

it('takes over a site that has joined since a backup whose only peer is MinIO', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using restored = await Member.start('restored');
  await using later = await Member.start('later');
  const sites = [old, restored, later];
  const settled = (members = sites): Promise<void> => expect.poll(() => pendingWork(members), WAIT).toEqual([]);
  await restored.join([old]);
  await restored.s3.createBucket('docs');
  await restored.putUser(keyOf('ada'));
  await restored.iam.policies.attach(['readwrite'], { user: 'ada' });
  const deleted = await restored.put('docs', 'deleted');
  await settled([old, restored]);
  await restored.backUp();
  await restored.join([old, later]);
  await settled();
  await later.s3.delete('docs', 'deleted', { versionId: deleted });
  await later.iam.users.remove('ada');
  await later.put('docs', 'missed');
  await settled();

  await later.stop();
  await restored.restore();
  await restored.put('docs', 'new');
  await expect.poll(async () => (await pendingWork([old, restored])).join(), WAIT).toContain('lists site later');
  await later.start();
  await settled();

  for (const site of sites) {
    await expect.poll(() => site.keys('docs'), { ...WAIT, message: site.name }).toEqual(['missed', 'new']);
    await expect.poll(() => site.accepts(keyOf('ada')), { ...WAIT, message: site.name }).toBe(false);
  }
  expect(await restored.quarantined()).toEqual([`docs/deleted ${deleted}`]);
});

it('does not take over a removed site that MinIO still lists', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using restored = await Member.start('restored');
  await using later = await Member.start('later');
  await using removed = await Member.start('removed');
  const names = async (): Promise<string[] | undefined> =>
    (await restored.sites.sites()).sites?.map(({ name }) => name);
  await restored.join([old]);
  await restored.backUp();
  await restored.join([old, later, removed]);
  await expect.poll(() => pendingWork([old, restored, later, removed]), WAIT).toEqual([]);
  for (const { gateway } of [old, removed]) gateway.refuses = /^PUT \S*peer\/remove/;
  await later.sites.removeSites(['removed'], false);
  await later.stop();

  await restored.restore();
  // Each change starts a round, in which the site asks again.
  const { deploymentID } = (await restored.sites.sites()).sites!.find(({ name }) => name === 'restored')!;
  for (const name of ['one', 'two', 'three', 'four', 'five']) {
    const asked = removed.gateway.hold(new RegExp(`^GET \\S*metainfo[^]*${deploymentID}`));
    await Promise.all([restored.s3.createBucket(name), asked.then((release) => release())]);
  }
  expect(await names()).toEqual(['old', 'restored']);

  await later.start();
  await expect.poll(names, WAIT).toEqual(['later', 'old', 'restored']);
});
