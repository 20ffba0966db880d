/** MinIO never repeats a change that it could not deliver, so mts finds it by comparison. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../support/models/sites/collections.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { Site } from '../support/servers/replication-site.js';
import { delivered, FROM_MINIO, IDENTITY_CALLS, keyPolicy, rotated } from '../support/sites/concurrent-revocations.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const [X, Y, Z] = ENTRIES as [string, string, string];
const POLL = { ...WAIT, interval: 1000 };
const CHANGES = /peer\/iam-item/;

it.each(RELEASES)('adopts the secret keys and limits that MinIO $date has not delivered', async ({ program }) => {
  shortenTimers();
  await using old = await Member.start('old', { program });
  await using next = await Member.start('new');
  await next.join([old]);
  for (const name of ['ada', 'bob', 'cleo']) await next.putUser(keyOf(name));
  for (const name of ['ada', 'bob', 'cleo']) await setPolicy(next.s3, name, 'readwrite');
  await next.putUser(rotated('cleo'));
  for (const name of ['rotated', 'narrowed', 'reassigned']) await next.addKey('ada', keyOf(name));
  await next.editKey('narrowed', keyPolicy(X, Y));
  await delivered(next);

  [next.gateway.discards, old.gateway.refuses] = [CHANGES, IDENTITY_CALLS];
  const expiration = new Date((Math.floor(Date.now() / 1000) + 30 * 86_400) * 1000);
  await old.putUser(rotated('bob'));
  await old.putUser(keyOf('cleo'));
  await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
  await old.editKey('narrowed', { ...keyPolicy(Y), newExpiration: expiration });
  await old.admin('DELETE', 'delete-service-account', { accessKey: 'reassigned' });
  await old.addKey('bob', rotated('reassigned'));
  await next.stop();
  old.gateway.refuses = undefined;
  await next.start();

  const state = async (): Promise<object> => {
    const key = await next.iam.accessKeys.serviceAccount('narrowed');
    const secrets = ['ada', 'bob', 'cleo', 'rotated', 'reassigned'].map(async (name) => [
      name,
      { first: await next.accepts(keyOf(name)), second: await next.accepts(rotated(name)) },
    ]);
    const limits = { policy: entriesIn(key.policy), expiresMs: new Date(key.expiration ?? 0).getTime() };
    return { ...limits, ...(Object.fromEntries(await Promise.all(secrets)) as object) };
  };
  await expect.poll(state, POLL).toEqual({
    policy: [Y],
    expiresMs: expiration.getTime(),
    ada: { first: true, second: false },
    bob: { first: false, second: true },
    rotated: { first: false, second: true },
    // Each of its two secret keys has been replaced once.
    cleo: { first: false, second: false },
    reassigned: { first: false, second: false },
  });
  await expect.poll(() => old.accepts(keyOf('cleo')), POLL).toBe(false);
  await next.iam.users.setStatus('cleo', 'enabled');
  for (const site of [next, old]) await expect.poll(() => site.accepts(rotated('cleo')), POLL).toBe(true);
});

it("keeps a third site's grants that MinIO has not received, and the revocations that MinIO has not sent", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await using third = await Member.start('third');
  await next.join([old, third]);
  const sites = [next, third, old];
  for (const name of ENTRIES) {
    await next.putUser(keyOf(name));
    await next.iam.policies.create(name, policyOf([name]));
  }
  await setPolicy(next.s3, X, 'readwrite');
  for (const name of ['key', 'widened']) await next.addKey(X, keyOf(name));
  await next.editKey('widened', keyPolicy(X));
  for (const group of ['both', 'relayed', 'revoked']) await next.iam.groups.add(group, [X]);
  await next.iam.groups.add('revoked', [Y]);

  // A burst of grants arrives completely, although MinIO dates each by its arrival.
  const many = Array.from({ length: 20 }, (_, index) => `user-${index}`);
  for (const name of many) await next.putUser(keyOf(name));
  await next.iam.groups.add('burst', [X]);
  await Promise.all(many.map((name) => next.iam.groups.add('burst', [name])));
  for (const site of [next, third]) await delivered(site);

  old.gateway.refuses = IDENTITY_CALLS;
  for (const site of [next, third]) site.gateway.refuses = FROM_MINIO;
  await old.iam.groups.remove('revoked', [X]);
  for (const group of ['both', 'relayed']) await third.iam.groups.add(group, [Y]);
  await third.iam.groups.add('revoked', [Z]);
  await third.iam.groups.add('created', [Y]);
  await third.editKey('widened', keyPolicy(X, Y));
  await third.editKey('key', { newSecretKey: rotated('key').secretKey });
  await expect.poll(() => next.accepts(rotated('key')), WAIT).toBe(true);
  for (const group of ['both', 'created']) await next.iam.groups.add(group, [Z]);
  await third.stop();
  old.gateway.refuses = undefined;

  const groups = { both: ENTRIES, relayed: [X, Y], revoked: [Y, Z], created: [Y, Z], burst: [X, ...many].sort() };
  const membersOn = async (site: Member): Promise<object> => {
    const members = Object.keys(groups).map(async (group) => {
      const found = await site.admin('GET', 'group', { group }).catch(() => '{"members":[]}');
      return [group, (JSON.parse(found) as { members: string[] | null }).members?.sort()];
    });
    return Object.fromEntries(await Promise.all(members)) as object;
  };
  for (const site of [old, next]) await expect.poll(() => membersOn(site), POLL).toEqual(groups);
  await third.start();
  for (const site of [next, third]) await delivered(site);
  for (const site of sites) {
    await expect.poll(() => membersOn(site), POLL).toEqual(groups);
    expect(entriesIn((await site.iam.accessKeys.serviceAccount('widened')).policy), site.name).toEqual([X, Y]);
    expect([await site.accepts(keyOf('key')), await site.accepts(rotated('key'))], site.name).toEqual([false, true]);
  }
});

it('disables no account for a former secret key that is still on its way', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await using third = await Member.start('third');
  await next.join([old, third]);
  const sites = [next, third, old];
  for (const name of ['ada', 'bob']) {
    await next.putUser(keyOf(name));
    await setPolicy(next.s3, name, 'readwrite');
    await next.putUser(rotated(name));
  }
  for (const site of [next, third]) await delivered(site);
  /** Waits until the sites have read MinIO's export that often. Later reads fail. */
  const compare = async (count: number): Promise<void> => {
    let left = count;
    old.gateway.refuses = { test: (request) => request.includes('export-iam') && --left < 0 };
    await expect.poll(() => left, WAIT).toBeLessThan(0);
  };
  await compare(4);

  // Only MinIO gets the change of the third site.
  next.gateway.refuses = CHANGES;
  await third.putUser(keyOf('ada'));
  await expect.poll(() => old.accepts(keyOf('ada')), WAIT).toBe(true);
  await compare(8);
  await third.stop();
  await compare(4);
  expect(await old.accepts(keyOf('ada'))).toBe(true);
  next.gateway.refuses = undefined;
  await third.start();
  for (const site of sites) await expect.poll(() => site.accepts(keyOf('ada')), POLL).toBe(true);

  // One comparison falls between MinIO's change and its delivery.
  await next.sites.removeSites(['third'], false);
  await third.stop();
  next.gateway.refuses = FROM_MINIO;
  await old.putUser(keyOf('bob')).catch(() => undefined);
  await compare(1);
  expect(await next.accepts(rotated('bob'))).toBe(true);
});

it('keeps a secret key that MinIO has not delivered when an enabled user is enabled again', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old]);
  await next.putUser(keyOf('ada'));
  await setPolicy(next.s3, 'ada', 'readwrite');
  await delivered(next);

  [old.gateway.refuses, next.gateway.refuses] = [IDENTITY_CALLS, FROM_MINIO];
  await old.putUser(rotated('ada'));
  await next.iam.users.setStatus('ada', 'enabled');
  old.gateway.refuses = undefined;
  await delivered(next);
  expect(await old.accepts(keyOf('ada'))).toBe(false);
  await expect.poll(() => next.accepts(rotated('ada')), POLL).toBe(true);
});

it('disables an account that it has enabled or extended while MinIO removed it', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old]);
  const inDays = (days: number): object => ({ newExpiration: new Date(Date.now() + days * 86_400_000) });
  for (const name of ['ada', 'bob']) await next.putUser(keyOf(name));
  for (const name of ['ada', 'bob']) await setPolicy(next.s3, name, 'readwrite');
  const keys = ['enabled', 'extended', 'kept'];
  for (const name of keys) await next.addKey('ada', keyOf(name));
  await next.iam.users.setStatus('bob', 'disabled');
  for (const name of ['enabled', 'kept']) await next.editKey(name, { newStatus: 'off' });
  await next.editKey('extended', inDays(10));
  await delivered(next);

  [old.gateway.refuses, next.gateway.discards] = [IDENTITY_CALLS, CHANGES];
  await next.iam.users.setStatus('bob', 'enabled');
  for (const name of ['enabled', 'kept']) await next.editKey(name, { newStatus: 'on' });
  await next.editKey('extended', inDays(20));
  await old.iam.users.remove('bob');
  for (const name of ['enabled', 'extended']) await old.iam.accessKeys.remove(name);
  old.gateway.refuses = undefined;
  await delivered(next);
  for (const site of [old, next]) {
    expect(await Promise.all(keys.map((name) => site.accepts(keyOf(name)))), site.name).toEqual([false, false, true]);
    expect(await site.iam.users.info('bob'), site.name).toMatchObject({ status: 'disabled' });
  }

  await next.editKey('extended', { newStatus: 'on' });
  for (const site of [old, next]) await expect.poll(() => site.accepts(keyOf('extended')), POLL).toBe(true);
});

it('sends the revocations that it finds on one MinIO site to another', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old, other]);
  const accounts = ['disabled', 'removed', 'disabled-key', 'removed-key', 'ada'];
  for (const name of ['ada', 'disabled', 'removed']) {
    await next.putUser(keyOf(name));
    await setPolicy(next.s3, name, 'readwrite');
  }
  for (const name of ['disabled-key', 'removed-key']) await next.addKey('ada', keyOf(name));
  await next.iam.policies.create(X, policyOf([X]));
  await delivered(next);

  // The MinIO sites do not reach each other until the end, so only mts can pass the changes on.
  for (const site of [next, other]) site.gateway.refuses = FROM_MINIO;
  old.gateway.refuses = IDENTITY_CALLS;
  await old.iam.users.setStatus('disabled', 'disabled');
  await old.admin('DELETE', 'remove-user', { accessKey: 'removed' });
  await old.editKey('disabled-key', { newStatus: 'off' });
  await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed-key' });
  await old.admin('DELETE', 'remove-canned-policy', { name: X });
  old.gateway.refuses = FROM_MINIO;

  const stateOf = async (site: Member): Promise<object> => ({
    accepted: await Promise.all(accounts.map((name) => site.accepts(keyOf(name)))),
    hasPolicy: X in (JSON.parse(await site.admin('GET', 'list-canned-policies', {})) as object),
  });
  const revoked = { accepted: accounts.map((name) => name === 'ada'), hasPolicy: false };
  for (const site of [next, other, old]) await expect.poll(() => stateOf(site), POLL).toEqual(revoked);
});

it('overrules the repair of a MinIO site that has missed a revocation', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old, other]);
  for (const name of ['ada', 'bob', 'cleo']) {
    await next.putUser(keyOf(name));
    await setPolicy(next.s3, name, 'readwrite');
  }
  await next.admin('DELETE', 'remove-user', { accessKey: 'cleo' });
  await delivered(next);

  other.gateway.refuses = FROM_MINIO;
  await old.iam.users.setStatus('ada', 'disabled');
  await old.putUser(rotated('bob'));
  await expect.poll(() => next.accepts(rotated('bob')), POLL).toBe(true);
  // MinIO chooses the site and the moment of a repair, so the test sends what the outdated site would.
  for (const site of [old, next]) {
    const asPeer = new Site({ url: site.address.url, ...next.siteKey });
    for (const { accessKey, secretKey } of ['ada', 'bob', 'cleo'].map(keyOf)) {
      const iamUser = { accessKey, userReq: { secretKey, status: 'enabled' } };
      await asPeer.admin(
        'PUT',
        'site-replication/peer/iam-item',
        {},
        Buffer.from(JSON.stringify({ type: 'iam-user', iamUser })),
      );
    }
    asPeer.close();
  }

  const accepted = (site: Member): Promise<boolean[]> =>
    Promise.all([keyOf('ada'), keyOf('bob'), rotated('bob')].map((key) => site.accepts(key)));
  expect(await accepted(next)).toEqual([false, false, true]);
  for (const site of [old, other]) await expect.poll(() => accepted(site), POLL).toEqual([false, false, true]);
  await expect
    .poll(() => old.admin('GET', 'user-info', { accessKey: 'cleo' }).then(Boolean, () => false), POLL)
    .toBe(false);
});

it('sends a MinIO site the secret keys and limits that it has missed from another', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old, other]);
  await next.putUser(keyOf('ada'));
  await setPolicy(next.s3, 'ada', 'readwrite');
  for (const name of ['rotated', 'narrowed']) await next.addKey('ada', keyOf(name));
  await next.editKey('narrowed', keyPolicy(X, Y));
  await delivered(next);

  other.gateway.refuses = FROM_MINIO;
  await old.putUser(rotated('ada'));
  await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
  await old.editKey('narrowed', keyPolicy(Y));

  const stateOf = async (site: Member): Promise<object> => ({
    accepted: await Promise.all(
      ['ada', 'rotated'].flatMap((name) => [site.accepts(keyOf(name)), site.accepts(rotated(name))]),
    ),
    policy: entriesIn((await site.iam.accessKeys.serviceAccount('narrowed')).policy),
  });
  for (const site of [other, next, old])
    await expect.poll(() => stateOf(site), POLL).toEqual({ accepted: [false, true, false, true], policy: [Y] });
});

it('keeps MinIO sites from repairing an account, and sends a disabled status itself', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old, other]);
  const names = Array.from({ length: 12 }, (_, index) => `user-${index}`);
  for (const name of [...names, 'ada']) {
    await next.putUser(keyOf(name));
    await setPolicy(next.s3, name, 'readwrite');
  }
  await delivered(next);
  const deliveredMs = Date.now();

  const { UserPolicies } = JSON.parse(
    await next.admin('GET', 'site-replication/metainfo', { users: 'true', 'minio-view': 'true' }),
  ) as {
    UserPolicies: Record<string, { updatedAt: string }>;
  };
  // MinIO repairs an attachment from the site with the latest time, and dates its own by their arrival.
  expect(Date.parse(UserPolicies['ada']!.updatedAt)).toBeGreaterThanOrEqual(deliveredMs);

  // Only mts gets the first change, and no site the others. Then the MinIO sites compare before mts can.
  other.gateway.refuses = IDENTITY_CALLS;
  old.gateway.refuses = IDENTITY_CALLS;
  await old.iam.users.setStatus('ada', 'disabled');
  await expect.poll(() => next.accepts(keyOf('ada')), POLL).toBe(false);
  next.gateway.refuses = CHANGES;
  for (const name of names) await old.iam.users.setStatus(name, 'disabled');
  let comparisons = 0;
  old.gateway.refuses = {
    test: (request) => {
      if (FROM_MINIO.test(request) && request.includes('users=true')) comparisons++;
      return request.includes('x-mts-sender');
    },
  };
  await expect.poll(() => comparisons, POLL).toBeGreaterThan(1);
  const accepted = async (site: Member): Promise<boolean[]> =>
    Promise.all([...names, 'ada'].map((name) => site.accepts(keyOf(name))));
  expect(await accepted(old)).not.toContain(true);

  for (const site of [next, old, other]) site.gateway.refuses = undefined;
  for (const site of [next, other, old]) await expect.poll(() => accepted(site), POLL).not.toContain(true);
});

it('keeps the secret keys of a MinIO site to which it passes on a disabled status', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other', { program: MINIO });
  await using next = await Member.start('new');
  await next.join([old, other]);
  for (const name of ['ada', 'bob']) await next.putUser(keyOf(name));
  for (const name of ['ada', 'bob']) await setPolicy(next.s3, name, 'readwrite');
  await next.addKey('bob', keyOf('app'));
  await delivered(next);
  const stateOf = (site: Member): Promise<boolean[]> =>
    Promise.all([keyOf('ada'), keyOf('app'), rotated('ada'), rotated('app')].map((key) => site.accepts(key)));

  old.gateway.refuses = /x-mts-sender/;
  for (const site of [old, other, next])
    site.gateway.discards = { test: (request) => CHANGES.test(request) && FROM_MINIO.test(request) };
  await old.putUser(rotated('ada'));
  await old.editKey('app', { newSecretKey: rotated('app').secretKey });
  next.gateway.discards = undefined;
  await other.iam.users.setStatus('ada', 'disabled');
  await other.editKey('app', { newStatus: 'off' });
  await expect.poll(() => stateOf(next), POLL).not.toContain(true);
  old.gateway.refuses = undefined;
  await expect.poll(() => stateOf(old), POLL).not.toContain(true);

  await next.iam.users.setStatus('ada', 'enabled');
  await next.editKey('app', { newStatus: 'on' });
  for (const site of [old, next, other])
    await expect.poll(() => stateOf(site), POLL).toEqual([false, false, true, true]);
});
