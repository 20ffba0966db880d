/** An mts site that has missed a revocation can still reach MinIO, which keeps no record of removals. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../support/models/sites/collections.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { rotated } from '../support/sites/concurrent-revocations.js';
import { assumeRole, keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const keyPolicy = (entries: readonly string[]): object => ({ newPolicy: JSON.parse(policyOf(entries)) as unknown });
const settled = (sites: readonly Member[]): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

it('does not recreate a removed key or grant on MinIO when an outdated site edits it', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using outdated = await Member.start('outdated');
  const sites = [old, other, outdated];
  await other.join([outdated, old]);
  await settled(sites);
  // Without a comparison, the outdated site never learns that MinIO has had these identities.
  old.gateway.refuses = /mts-accounts/;
  for (const name of ['ada', 'bob', 'cleo']) {
    await other.putUser(keyOf(name));
    await other.iam.policies.attach(['readwrite'], { user: name });
  }
  await other.addKey('ada', keyOf('removed'));
  await expect.poll(() => Promise.all(sites.map((site) => site.accepts(keyOf('removed')))), WAIT).not.toContain(false);
  await expect.poll(async () => (await pendingWork(sites)).join(), WAIT).not.toMatch(/has changes/);
  await outdated.backUp();
  old.gateway.refuses = undefined;
  await other.iam.accessKeys.remove('removed');
  await other.iam.policies.detach(['readwrite'], { user: 'bob' });
  await other.iam.users.remove('cleo');
  await other.putUser(rotated('cleo'));
  await expect.poll(async () => (await pendingWork(sites)).join(), WAIT).not.toMatch(/has changes/);

  await other.stop();
  await outdated.restore();
  await outdated.iam.accessKeys.edit('removed', { newDescription: 'edited' });
  for (const user of ['bob', 'cleo']) await outdated.iam.policies.attach(['diagnostics'], { user });
  await outdated.addKey('cleo', keyOf('former'));
  const session = await assumeRole(outdated.address.url, keyOf('cleo'));
  // A new identity does not wait for the offline site.
  await outdated.addKey('ada', keyOf('new'));
  await expect.poll(() => old.accepts(keyOf('new')), WAIT).toBe(true);
  const revoked = [keyOf('removed'), keyOf('bob'), rotated('cleo')];
  const accepted = (site: Member): Promise<boolean[]> => Promise.all(revoked.map((key) => site.accepts(key)));
  expect.soft(await accepted(old)).not.toContain(true);

  await other.start();
  await settled(sites);
  await other.iam.policies.attach(['readonly', 'consoleAdmin'], { user: 'cleo' });
  await settled(sites);
  for (const site of sites) {
    const keys = [keyOf('removed'), keyOf('bob'), keyOf('former'), session, rotated('cleo'), keyOf('new')];
    const results = await Promise.all(keys.map((key) => site.accepts(key)));
    expect.soft(results, site.name).toEqual([false, false, false, false, true, true]);
    expect.soft(await site.admin('GET', 'user-info', { accessKey: 'cleo' }), site.name).not.toMatch(/readwrite/);
  }
});

it("delivers the edit of another site's identities that MinIO lacks once that site confirms them", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using site = await Member.start('site');
  const sites = [old, other, site];
  await other.join([site, old]);
  await settled(sites);
  old.gateway.isCut = true;
  const names = Array.from({ length: 20 }, (_, index) => `user-${index}`);
  for (const user of names) {
    await other.putUser(keyOf(user));
    await other.iam.policies.attach(['readwrite'], { user });
    await site.iam.policies.attach(['diagnostics'], { user });
    await site.iam.users.setStatus(user, user === names[0] ? 'disabled' : 'enabled');
  }
  old.gateway.isCut = false;
  await settled(sites);
  expect(await Promise.all(names.map((name) => old.accepts(keyOf(name))))).toEqual(names.map((_, index) => index > 0));
  expect(await old.admin('GET', 'user-info', { accessKey: 'user-19' })).toMatch(/diagnostics/);
});

it("keeps MinIO's undelivered revocation when a third site is removed", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using lost = await Member.start('lost');
  await using site = await Member.start('site');
  await site.join([lost, old]);
  for (const name of ['ada', 'bob', 'cleo', 'dora']) await site.putUser(keyOf(name));
  await site.iam.groups.add('team', ['ada', 'bob', 'cleo']);
  await settled([old, lost, site]);

  site.gateway.discards = lost.gateway.discards = /peer\/iam-item.*"bob".*"isRemove":true|metainfo.*users/s;
  old.gateway.isCut = true;
  await old.iam.groups.remove('team', ['bob']);
  // This grant of the removed site has reached only mts, so its absence on MinIO is no revocation.
  await lost.iam.groups.add('team', ['dora']);
  await expect
    .poll(async () => (await site.iam.groups.info('team')).members, WAIT)
    .toEqual(['ada', 'bob', 'cleo', 'dora']);
  await lost.stop();
  await site.iam.users.remove('cleo');
  // MinIO responds only to the probe, without which the removal is refused.
  old.gateway.refuses = /^(?!.*peer-state=true)/;
  old.gateway.isCut = false;
  await site.sites.removeSites(['lost'], false);
  old.gateway.refuses = undefined;
  await settled([old, site]);

  for (const one of [old, site]) expect((await one.iam.groups.info('team')).members, one.name).toEqual(['ada', 'dora']);
});

it('refuses the credentials that MinIO issues to a user whose removal it has not received yet', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await site.join([old]);
  await site.putUser(keyOf('ada'));
  await settled([old, site]);
  old.gateway.isCut = true;
  await site.iam.users.remove('ada');
  await site.putUser(rotated('ada'));
  await site.iam.policies.attach(['readwrite'], { user: 'ada' });
  await old.addKey('ada', keyOf('former'));
  const issued = [keyOf('former'), await assumeRole(old.address.url, keyOf('ada'))];
  expect(await Promise.all(issued.map((key) => site.accepts(key)))).toEqual([false, false]);

  old.gateway.isCut = false;
  await settled([old, site]);
  await old.addKey('ada', keyOf('current'));
  const keys = [...issued, keyOf('current')];
  for (const one of [old, site])
    expect(await Promise.all(keys.map((key) => one.accepts(key))), one.name).toEqual([false, false, true]);
});

it('passes on to MinIO the revocations of accounts that a lost site has sent only to mts', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using lost = await Member.start('lost');
  await using site = await Member.start('site');
  await site.join([lost, old]);
  for (const user of ['ada', 'bob', 'cleo', 'dora', 'eve']) {
    await site.putUser(keyOf(user));
    await site.iam.policies.attach(['readwrite'], { user });
  }
  for (const name of ['rotated', 'disabled', 'narrowed']) await site.addKey('eve', keyOf(name));
  await site.editKey('narrowed', keyPolicy(ENTRIES.slice(0, 2)));
  await settled([old, lost, site]);

  old.gateway.isCut = true;
  await lost.iam.users.setStatus('ada', 'disabled');
  await lost.putUser(rotated('bob'));
  for (const name of ['cleo', 'dora']) {
    await lost.iam.users.remove(name);
    await lost.putUser(rotated(name));
  }
  await lost.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
  await lost.editKey('disabled', { newStatus: 'off' });
  await lost.editKey('narrowed', keyPolicy(ENTRIES.slice(1)));
  await expect.poll(async () => (await pendingWork([lost, old])).join(), WAIT).not.toMatch(/changes for site/);
  await lost.stop();
  // MinIO dates a user by its attachment, and drops the earlier change of its secret key.
  await site.iam.policies.attach(['readwrite'], { user: 'cleo' });
  old.gateway.isCut = false;
  await expect.poll(async () => (await pendingWork([site, old])).join(), WAIT).not.toMatch(/changes for old/);
  await site.sites.removeSites(['lost'], false);
  await settled([old, site]);

  const refused = [...['ada', 'bob', 'cleo', 'rotated', 'disabled'].map((name) => keyOf(name)), rotated('dora')];
  const keys = [...refused, ...['bob', 'cleo', 'rotated'].map((name) => rotated(name))];
  for (const one of [old, site]) {
    const results = await Promise.all(keys.map((key) => one.accepts(key)));
    expect.soft(results, one.name).toEqual(keys.map((key) => !refused.includes(key)));
    const { policy } = await one.iam.accessKeys.serviceAccount('narrowed');
    expect.soft(entriesIn(policy), one.name).toEqual(ENTRIES.slice(1));
  }
});

it('replaces the secret key of a recreated user on MinIO after another site has attached a policy there', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await site.join([old]);
  await site.putUser(keyOf('ada'));
  await settled([old, site]);
  old.gateway.isCut = true;
  site.gateway.discards = /peer\/iam-item|metainfo.*users/;
  await site.iam.users.remove('ada');
  await site.putUser(rotated('ada'));
  await site.iam.policies.attach(['readwrite'], { user: 'ada' });
  await old.iam.policies.attach(['readwrite'], { user: 'ada' });
  old.gateway.isCut = false;
  await settled([old, site]);
  for (const one of [old, site])
    expect([await one.accepts(keyOf('ada')), await one.accepts(rotated('ada'))], one.name).toEqual([false, true]);
});

it('adopts the limits of a key that MinIO has narrowed further than a lost site', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using lost = await Member.start('lost');
  await using site = await Member.start('site');
  await site.join([lost, old]);
  await site.putUser(keyOf('ada'));
  await site.addKey('ada', keyOf('key'));
  await settled([old, lost, site]);
  const entries = async (): Promise<unknown> => entriesIn((await site.iam.accessKeys.serviceAccount('key')).policy);
  old.gateway.isCut = true;
  await lost.editKey('key', keyPolicy(ENTRIES.slice(0, 2)));
  await expect.poll(entries, WAIT).toEqual(ENTRIES.slice(0, 2));
  await lost.stop();
  site.gateway.discards = /peer\/iam-item|metainfo.*users/;
  await old.editKey('key', keyPolicy(ENTRIES.slice(0, 1)));
  old.gateway.isCut = false;
  await site.sites.removeSites(['lost'], false);
  await expect.poll(entries, WAIT).toEqual(ENTRIES.slice(0, 1));
});
