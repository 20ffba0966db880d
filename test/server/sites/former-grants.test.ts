// @module-tag long
/** The attachments and memberships of a user who was removed and created again. */
import { expect, it } from 'vitest';

import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

const DENY = { Effect: 'Deny', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::*' };
const ALLOW = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };

const settled = (sites: readonly Member[]): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

async function prepare(a: Member, b: Member): Promise<void> {
  await a.join([b]);
  await a.iam.policies.create('guarded', JSON.stringify({ Version: '2012-10-17', Statement: [ALLOW, DENY] }));
  for (const name of ['ada', 'bob', 'eve']) await a.putUser(keyOf(name));
  await a.iam.groups.add('team', ['bob']);
  await a.iam.policies.attach(['guarded'], { group: 'team' });
  await settled([a, b]);
}

async function recreate(site: Member): Promise<void> {
  await site.iam.users.remove('ada');
  await site.putUser(keyOf('ada'));
}

async function restrict(site: Member): Promise<void> {
  await site.iam.policies.attach(['guarded'], { user: 'ada' });
  await site.iam.groups.add('team', ['ada']);
}

/** Ends a partition so that one site receives the other's changes first. */
async function reconnect(first: Member, second: Member, meanwhile?: () => Promise<void>): Promise<void> {
  const held = first.gateway.hold(/^GET [^ ]*metainfo\?[^ ]*mts-accounts/);
  second.gateway.refuses = /peer\/iam-item/;
  first.gateway.isCut = second.gateway.isCut = false;
  (await held)();
  await meanwhile?.();
  second.gateway.refuses = undefined;
  await settled([first, second]);
}

async function grantsOn(site: Member): Promise<string[]> {
  const { policyName = '', memberOf = [] } = await site.iam.users.info('ada');
  return [...policyName.split(',').filter(Boolean).sort(), ...(memberOf ?? [])];
}

it.each(['earlier', 'later'])("keeps the new user's Deny when the site of the %s edit merges it", async (merging) => {
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await prepare(a, b);
  await recreate(a);
  await settled([a, b]);

  a.gateway.isCut = b.gateway.isCut = true;
  await restrict(a);
  await b.iam.policies.attach(['readwrite'], { user: 'ada' });
  await b.iam.groups.add('team', ['eve']);
  await (merging === 'earlier' ? reconnect(a, b) : reconnect(b, a));
  for (const site of [a, b]) expect(await grantsOn(site), site.name).toEqual(['guarded', 'readwrite', 'team']);
});

it('gives the new user nothing that the former one got in a policy with a Deny', async () => {
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await prepare(a, b);

  a.gateway.isCut = b.gateway.isCut = true;
  await recreate(a);
  await restrict(b);
  await a.iam.policies.attach(['diagnostics'], { user: 'ada' });
  await a.iam.groups.add('team', ['eve']);
  await reconnect(a, b);
  for (const site of [a, b]) expect(await grantsOn(site), site.name).toEqual(['diagnostics']);
});

it.each([1, 60])(
  'gives the new user no policy or group that a site adds, with %i others, before it learns of the removal',
  async (count) => {
    shortenTimers();
    skipArgon2();
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    const others = Array.from({ length: count }, (_, index) => `user-${index}`).sort();
    for (const name of others) await a.putUser(keyOf(name));
    await prepare(a, b);

    a.gateway.isCut = b.gateway.isCut = true;
    await recreate(a);
    await b.iam.policies.attach(['readwrite'], { user: 'ada' });
    await b.iam.groups.add('team', ['ada', ...others]);
    await b.iam.groups.remove('team', ['bob']);
    await reconnect(a, b, async () => {
      await expect.poll(() => a.iam.groups.info('team'), WAIT).toMatchObject({ members: others });
      expect(await grantsOn(a)).toEqual([]);
    });
    for (const site of [a, b]) expect(await grantsOn(site), site.name).toEqual([]);
  },
);

it('accepts the membership of the new user from its author while a third site passes the recreation back', async () => {
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  await a.join([b, c]);
  await a.putUser(keyOf('ada'));
  await a.iam.groups.add('team', ['ada']);
  await settled([a, b, c]);

  a.gateway.refuses = /peer\/iam-item/;
  c.gateway.isCut = true;
  await recreate(a);
  await a.iam.groups.add('team', ['ada']);
  await a.putUser(keyOf('last'));
  await expect.poll(() => b.iam.users.info('last'), WAIT).toBeDefined();
  await a.stop();
  c.gateway.refuses = /group-info/;
  c.gateway.isCut = false;
  await expect.poll(() => grantsOn(c), WAIT).toEqual([]);
  await b.stop();
  c.gateway.refuses = undefined;
  await a.start();
  await expect.poll(() => grantsOn(c), WAIT).toEqual(['team']);
});
