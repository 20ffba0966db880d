/** Policies with a Deny, and users whose name is used again, in an outage between mts and MinIO. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, expect, it } from 'vitest';

import { DENY_ALL } from '../support/models/sites/documents.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { FROM_MINIO, IDENTITY_CALLS, rotated } from '../support/sites/concurrent-revocations.js';
import { allowing, assumeRole, keyOf, WAIT, type Key } from '../support/sites/site.js';
import { MINIO } from './servers.js';

beforeEach(shortenTimers);

const settled = (sites: readonly Member[]): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

/** The group `allowed` grants everything, and `blocked` denies it. */
async function prepare(old: Member, [first, ...others]: readonly Member[], users: readonly string[]): Promise<void> {
  await first!.join([...others, old]);
  await old.iam.policies.create('nothing', DENY_ALL);
  for (const name of ['founder', ...users]) await old.putUser(keyOf(name));
  for (const [group, policy] of Object.entries({ allowed: 'readwrite', blocked: 'nothing' })) {
    await old.iam.groups.add(group, ['founder']);
    await old.iam.policies.attach([policy], { group });
  }
}

/** Lasts long enough for the queued changes to count as late. */
async function inOutage(old: Member, sites: readonly Member[], change: () => Promise<void>): Promise<void> {
  await settled([old, ...sites]);
  old.gateway.refuses = IDENTITY_CALLS;
  for (const { gateway } of sites) gateway.refuses = FROM_MINIO;
  await change();
  await sleep(2000);
  for (const { gateway } of [old, ...sites]) gateway.refuses = undefined;
}

async function recreate(site: Member, name: string): Promise<void> {
  await site.iam.users.remove(name);
  await site.putUser(rotated(name));
}

async function expectAccess(sites: readonly Member[], key: Key, works: boolean): Promise<void> {
  for (const site of sites)
    await expect.poll(() => site.accepts(key), { ...WAIT, message: `${key.accessKey} on ${site.name}` }).toBe(works);
}

it('disables a user whom MinIO may have created again if a queued change gives that user more access', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  const widened = ['attached', 'added', 'detached', 'released'];
  await prepare(old, [site], [...widened, 'narrowed']);
  const restrict = async (): Promise<void> => {
    await old.iam.groups.add('allowed', ['detached', 'released']);
    await old.iam.policies.attach(['nothing'], { user: 'detached' });
    await old.iam.groups.add('blocked', ['released']);
  };
  await restrict();
  await old.iam.policies.attach(['readwrite', 'diagnostics'], { user: 'narrowed' });

  await inOutage(old, [site], async () => {
    await site.iam.policies.attach(['readwrite'], { user: 'attached' });
    await site.iam.groups.add('allowed', ['added']);
    await site.iam.policies.detach(['nothing'], { user: 'detached' });
    await site.iam.groups.remove('blocked', ['released']);
    await site.iam.policies.detach(['diagnostics'], { user: 'narrowed' });
    for (const name of widened) await recreate(old, name);
    await restrict();
    await old.putUser(rotated('narrowed'));
  });
  await settled([old, site]);
  for (const name of widened)
    for (const one of [old, site]) expect((await one.iam.users.info(name)).status, name).toBe('disabled');
  await expectAccess([old, site], rotated('narrowed'), true);

  await site.iam.users.setStatus('attached', 'enabled');
  await expectAccess([old, site], rotated('attached'), true);
  await expectAccess([old, site], keyOf('attached'), false);
});

/** Allows everything but deletions. */
async function createGuarded(site: Member): Promise<void> {
  const { Version, Statement } = allowing('*');
  const denial = { Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::*' };
  await site.iam.policies.create('guarded', JSON.stringify({ Version, Statement: [...Statement, denial] }));
}

async function expectDisabled(sites: readonly Member[], names: readonly string[]): Promise<void> {
  for (const name of names)
    for (const site of sites)
      await expect
        .poll(() => site.iam.users.info(name), { ...WAIT, message: `${name} on ${site.name}` })
        .toMatchObject({ status: 'disabled' });
}

it('disables such a user who was disabled before, or has got an access key or a secret key', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  const users = ['off', 'issued', 'rotated'];
  await prepare(old, [site], [...users, 'session']);
  await old.iam.users.setStatus('off', 'disabled');
  await old.iam.groups.add('allowed', ['session']);
  await expectAccess([site], keyOf('session'), true);
  const session = await assumeRole(site.address.url, keyOf('session'));

  await inOutage(old, [site], async () => {
    await site.iam.policies.attach(['readwrite'], { user: 'off' });
    await site.addKey('issued', keyOf('former-key'));
    await site.putUser({ accessKey: 'rotated', secretKey: 'of-the-former-user' });
    for (const name of [...users, 'session']) await recreate(old, name);
    for (const user of ['issued', 'rotated', 'session']) await old.iam.policies.attach(['readwrite'], { user });
  });
  await settled([old, site]);
  await expectDisabled([old, site], users);
  await expectAccess([old, site], rotated('session'), true);
  for (const key of [keyOf('former-key'), session]) await expectAccess([old, site], key, false);
  for (const name of users) await site.iam.users.setStatus(name, 'enabled');
  await expectAccess([old, site], rotated('off'), true);
});

it.each([1, 2])('does not restore an Allow that MinIO has revoked with a Deny, with %i mts sites', async (count) => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await using third = count > 1 ? await Member.start('third') : undefined;
  const sites = third ? [site, third] : [site];
  const [attached, members] = [
    ['detached', 'recreated'],
    ['left', 'replaced'],
  ];
  await prepare(old, sites, [...attached, ...members, 'other']);
  await createGuarded(old);
  for (const user of attached) await old.iam.policies.attach(['guarded', 'diagnostics'], { user });
  await old.iam.groups.add('team', ['founder', ...members]);
  await old.iam.policies.attach(['guarded'], { group: 'team' });

  await inOutage(old, sites, async () => {
    await old.iam.policies.detach(['guarded'], { user: 'detached' });
    await old.iam.groups.remove('team', ['left']);
    for (const name of ['recreated', 'replaced']) await recreate(old, name);
    for (const user of attached) await site.iam.policies.detach(['diagnostics'], { user });
    await site.iam.groups.add('team', ['other']);
  });
  await settled([old, ...sites]);
  for (const one of [old, ...sites]) {
    expect((await one.iam.groups.info('team')).members?.toSorted(), one.name).toEqual(['founder', 'other']);
    for (const user of attached) expect((await one.iam.users.info(user)).policyName ?? '', user).toBe('');
  }
});

it.each(['online', 'offline', 'lost'])('disables such a user on three sites if the author is %s', async (state) => {
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const users = ['attached', 'plain', 'added', 'founding', 'issued'];
  await prepare(old, [author, third], [...users, 'rotated']);
  await createGuarded(old);
  await inOutage(old, [author, third], async () => {
    third.gateway.isCut = state === 'offline';
    await author.iam.policies.attach(['guarded'], { user: 'attached' });
    await author.iam.policies.attach(['readwrite'], { user: 'plain' });
    await author.iam.groups.add('allowed', ['added', 'rotated']);
    await author.iam.groups.add('new', ['founding']);
    await author.addKey('issued', keyOf('former-key'));
    if (state !== 'online') await author.stop();
    third.gateway.isCut = false;
    for (const name of users) await recreate(old, name);
    if (state !== 'lost') await third.putUser(rotated('rotated'));
  });
  if (state === 'offline') {
    await old.iam.groups.add('allowed', ['issued']);
    await expectAccess([third], rotated('issued'), true);
    await author.start();
  }
  await expectDisabled([old, third], users);
  if (state === 'lost') return;
  await settled([old, third, author]);
  await expectDisabled([old, third, author], users);
  for (const site of [old, third, author])
    expect(await site.iam.users.info('rotated'), site.name).toMatchObject({ status: 'enabled' });
});

it('disables such a user if only the new secret key arrives, and keeps restrictions if the removal does too', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await prepare(old, [site], ['ada', 'bob']);
  const restrict = async (): Promise<void> => {
    await old.iam.policies.attach(['nothing'], { user: 'bob' });
    await old.iam.groups.add('blocked', ['bob']);
  };
  await restrict();

  await inOutage(old, [site], async () => {
    await site.iam.policies.attach(['readwrite'], { user: 'ada' });
    await site.iam.policies.detach(['nothing'], { user: 'bob' });
    await site.iam.groups.remove('blocked', ['bob']);
    site.gateway.refuses = undefined;
    site.gateway.discards = /"accessKey":"ada","isDeleteReq":true/;
    await old.iam.users.remove('ada');
    await sleep(2000);
    await old.putUser(rotated('ada'));
    await recreate(old, 'bob');
    await restrict();
  });
  await settled([old, site]);
  for (const one of [old, site]) {
    expect(await one.iam.users.info('ada'), one.name).toMatchObject({ status: 'disabled' });
    const restricted = { status: 'enabled', policyName: 'nothing', memberOf: ['blocked'] };
    expect(await one.iam.users.info('bob'), one.name).toMatchObject(restricted);
  }
});

it('removes the former user on MinIO although it got a policy and a key there after the recreation', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await prepare(old, [site], ['ada']);
  await inOutage(old, [site], async () => {
    await recreate(site, 'ada');
    await site.iam.groups.add('allowed', ['ada']);
    await old.addKey('ada', keyOf('former-key'));
    await old.iam.policies.attach(['diagnostics'], { user: 'ada' });
  });
  await settled([old, site]);
  await expectAccess([old, site], rotated('ada'), true);
  expect(await old.accepts(keyOf('former-key'))).toBe(false);
  for (const one of [old, site]) expect((await one.iam.users.info('ada')).policyName ?? '', one.name).toBe('');
});

it("keeps MinIO's Deny of a new group member, and of a user whose last policy mts has detached", async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await prepare(old, [site], ['ada', 'bob']);
  await old.iam.groups.add('allowed', ['ada']);
  await old.iam.policies.attach(['diagnostics'], { user: 'ada' });
  await inOutage(old, [site], async () => {
    await old.putUser(keyOf('new'));
    await old.iam.policies.attach(['readwrite'], { user: 'new' });
    await old.iam.groups.add('blocked', ['new']);
    await old.iam.policies.attach(['nothing'], { user: 'ada' });
    await site.iam.groups.add('blocked', ['bob']);
    await site.iam.policies.detach(['diagnostics'], { user: 'ada' });
  });
  await settled([old, site]);
  expect((await old.iam.groups.info('blocked')).members?.toSorted()).toEqual(['bob', 'founder', 'new']);
  for (const one of [old, site]) expect((await one.iam.users.info('ada')).policyName, one.name).toBe('nothing');
});

it("keeps MinIO's Deny when a third site passes on the detachment of the last policy", async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  await prepare(old, [author, third], ['ada']);
  await old.iam.policies.attach(['diagnostics'], { user: 'ada' });
  await inOutage(old, [author, third], async () => {
    await old.iam.policies.attach(['nothing'], { user: 'ada' });
    await author.iam.policies.detach(['diagnostics'], { user: 'ada' });
    await author.stop();
  });
  for (const site of [old, third])
    await expect.poll(() => site.iam.users.info('ada'), WAIT).toMatchObject({ policyName: 'nothing' });
});

it('enforces on MinIO the restrictions of a site that was lost during the outage', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const users = ['first', 'edited', 'blocked', 'left'];
  await prepare(old, [author, third], [...users, 'other']);
  await old.iam.groups.add('allowed', users);
  await inOutage(old, [author, third], async () => {
    for (const user of ['first', 'edited']) await author.iam.policies.attach(['nothing'], { user });
    await author.iam.groups.add('blocked', ['blocked']);
    await author.iam.groups.remove('allowed', ['left']);
    await expectAccess([third], keyOf('left'), false);
    await author.stop();
    await old.iam.policies.attach(['diagnostics'], { user: 'edited' });
    for (const group of ['allowed', 'blocked']) await old.iam.groups.add(group, ['other']);
  });
  for (const name of [...users, 'other']) await expectAccess([old, third], keyOf(name), false);
});
