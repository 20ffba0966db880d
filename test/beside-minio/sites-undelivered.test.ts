/** MinIO never repeats a change that it could not deliver, so mts finds it by comparison. */
import { describe, expect, it } from 'vitest';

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

describe('access keys that two MinIO sites have and mts lacks', () => {
  const NAMES = ['kept', 'limited', 'disabled', 'removed', 'rotated'];
  const accepted = async (site: Member): Promise<string[]> => {
    const works = await Promise.all(NAMES.map((name) => site.accepts(keyOf(name))));
    return NAMES.filter((_, index) => works[index]);
  };

  /** mts misses the keys. It also does at a join, if MinIO's first synchronization stops at a key that a site has. */
  async function missKeys(old: Member, other: Member, next: Member, expiration?: Date): Promise<void> {
    await next.join([old, other]);
    await next.putUser(keyOf('ada'));
    await setPolicy(next.s3, 'ada', 'readwrite');
    await delivered(next);
    for (const site of [old, other]) site.gateway.refuses = /export-iam/;
    next.gateway.discards = CHANGES;
    for (const name of NAMES) await old.addKey('ada', keyOf(name));
    await old.editKey('limited', { ...keyPolicy(Y), newExpiration: expiration });
    await old.editKey('disabled', { newStatus: 'off' });
    next.gateway.discards = undefined;
    expect(await accepted(next)).toEqual([]);
  }

  /** MinIO chooses the site and the moment of a repair, so the tests send what an outdated site would. */
  async function sendRepair(site: Member, { siteKey }: Member, item: object): Promise<void> {
    const asPeer = new Site({ url: site.address.url, ...siteKey });
    const body = Buffer.from(JSON.stringify(item));
    await asPeer.admin('PUT', 'site-replication/peer/iam-item', {}, body).finally(() => asPeer.close());
  }

  it.each(RELEASES)('arrive with their limits, and keep later revocations, on MinIO $date', async ({ program }) => {
    shortenTimers();
    await using old = await Member.start('old', { program });
    await using other = await Member.start('other', { program });
    await using next = await Member.start('new');
    const expiration = new Date((Math.floor(Date.now() / 1000) + 30 * 86_400) * 1000);
    await missKeys(old, other, next, expiration);
    for (const site of [old, other]) site.gateway.refuses = undefined;
    const stateOf = async (name: string): Promise<object> => {
      const { accountStatus, impliedPolicy, policy, expiration: end } = await next.iam.accessKeys.serviceAccount(name);
      return { accountStatus, policy: impliedPolicy ? undefined : entriesIn(policy), endMs: Date.parse(end ?? '') };
    };
    await expect
      .poll(() => Promise.all(NAMES.map(stateOf)), POLL)
      .toMatchObject([
        { accountStatus: 'on', policy: undefined },
        { accountStatus: 'on', policy: [Y], endMs: expiration.getTime() },
        { accountStatus: 'off' },
        {},
        {},
      ]);

    other.gateway.discards = { test: (request) => CHANGES.test(request) && FROM_MINIO.test(request) };
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    for (const site of [next, other, old]) {
      await expect.poll(() => site.accepts(rotated('rotated')), POLL).toBe(true);
      await expect.poll(() => accepted(site), POLL).not.toContain('removed');
    }
  });

  it('are not restored by a site that has missed their revocation', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);

    other.gateway.refuses = IDENTITY_CALLS;
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    const rotate = (): Promise<void> => old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    await rotate();
    for (const site of [old, next])
      for (const name of ['removed', 'rotated']) {
        const crSvcAccCreate = { ...keyOf(name), parent: 'ada', status: 'on' };
        const item = { type: 'service-account', serviceAccountChange: { crSvcAccCreate } };
        await sendRepair(site, next, item).catch(() => undefined);
      }
    expect(await accepted(next)).not.toContain('removed');
    expect(await accepted(next)).not.toContain('rotated');

    const warnings: string[] = [];
    next.onWarning = (text) => warnings.push(text);
    for (const site of [other, old]) site.gateway.refuses = undefined;
    await expect.poll(() => accepted(next), POLL).toContain('kept');
    for (const site of [old, other, next]) await expect.poll(() => accepted(site), POLL).not.toContain('removed');
    await expect.poll(() => warnings.join(), POLL).toMatch(/rotated differs between the MinIO sites/);
    for (const site of [old, next]) expect(await accepted(site)).not.toContain('rotated');

    // MinIO sends nothing to a peer until it has found it online again.
    await expect.poll(() => rotate().then(() => other.accepts(rotated('rotated'))), POLL).toBe(true);
    await expect.poll(() => next.accepts(rotated('rotated')), POLL).toBe(true);
  });

  it('are copied while one site is offline, which gets their revocations when it returns', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    await next.putUser(keyOf('bob'));
    await setPolicy(next.s3, 'bob', 'readwrite');
    await delivered(next);

    // Only the site that goes offline knows the current secret key of one key.
    for (const site of [old, next]) site.gateway.discards = CHANGES;
    await old.addKey('ada', keyOf('suspended'));
    await old.addKey('bob', keyOf('orphaned'));
    await other.editKey('kept', { newSecretKey: rotated('kept').secretKey });
    for (const site of [old, next]) site.gateway.discards = undefined;
    await other.stop();
    old.gateway.refuses = undefined;
    await expect.poll(() => accepted(next), POLL).toEqual(['kept', 'removed', 'rotated']);
    for (const name of ['suspended', 'orphaned']) await expect.poll(() => next.accepts(keyOf(name)), POLL).toBe(true);

    await old.editKey('suspended', { newStatus: 'off' });
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    await old.putUser(rotated('bob'));
    await setPolicy(old.s3, 'bob', 'readwrite');
    other.gateway.refuses = undefined;
    await other.start();

    const keys = [...NAMES, 'suspended', 'orphaned'].map(keyOf);
    const stateOf = (site: Member): Promise<boolean[]> =>
      Promise.all([...keys, rotated('rotated')].map((key) => site.accepts(key)));
    for (const site of [other, next, old])
      await expect.poll(() => stateOf(site), POLL).toEqual([...keys.map(() => false), true]);
  });

  it('are disabled, like such users, if a site that was offline during the copy returns without them', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    next.gateway.discards = CHANGES;
    await old.addKey('ada', keyOf('edited'));
    for (const name of ['bob', 'cleo']) await old.putUser(keyOf(name));
    for (const name of ['bob', 'cleo']) await setPolicy(old.s3, name, 'readwrite');
    await other.stop();
    for (const accessKey of ['removed', 'edited']) await old.admin('DELETE', 'delete-service-account', { accessKey });
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    await old.stop();
    for (const site of [old, other]) site.gateway.refuses = undefined;
    next.gateway.discards = undefined;
    await other.start();

    for (const accessKey of ['bob', 'cleo']) {
      const iamUser = { accessKey, userReq: { secretKey: keyOf(accessKey).secretKey, status: 'enabled' } };
      await sendRepair(next, next, { type: 'iam-user', iamUser });
      await setPolicy(next.s3, accessKey, 'readwrite');
    }
    const keys = ['removed', 'edited', 'bob', 'kept', 'cleo'].map(keyOf);
    const stateOf = (site: Member): Promise<boolean[]> => Promise.all(keys.map((key) => site.accepts(key)));
    await expect.poll(() => stateOf(next), POLL).not.toContain(false);
    await next.editKey('edited', { newDescription: 'not a grant' });
    await next.stop();
    await next.start();
    await old.start();
    for (const site of [next, other, old])
      await expect.poll(() => stateOf(site), POLL).toEqual([false, false, false, true, true]);

    await next.editKey('removed', { newStatus: 'on' });
    for (const site of [old, other, next]) await expect.poll(() => site.accepts(keyOf('removed')), POLL).toBe(true);
  });

  it('lose on all sites what was revoked before mts could copy them', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    await next.putUser(keyOf('bob'));
    await setPolicy(next.s3, 'bob', 'readwrite');
    await delivered(next);
    next.gateway.discards = CHANGES;
    await old.addKey('bob', keyOf('orphaned'));
    next.gateway.discards = undefined;

    await other.stop();
    await old.editKey('kept', keyPolicy(X));
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    await old.putUser(rotated('bob'));
    await setPolicy(old.s3, 'bob', 'readwrite');
    next.gateway.discards = CHANGES;
    await old.addKey('bob', keyOf('successor'));
    next.gateway.discards = undefined;
    for (const site of [old, other]) site.gateway.refuses = undefined;
    await expect.poll(() => next.accepts(keyOf('successor')), POLL).toBe(true);
    await other.start();

    const stateOf = async (site: Member): Promise<object> => ({
      policy: entriesIn((await site.iam.accessKeys.serviceAccount('kept')).policy),
      accepted: await Promise.all([keyOf('orphaned'), rotated('bob')].map((key) => site.accepts(key))),
    });
    for (const site of [other, next, old])
      await expect.poll(() => stateOf(site), POLL).toEqual({ policy: [X], accepted: [false, true] });
    for (const site of [next, old]) expect(await site.accepts(keyOf('successor'))).toBe(true);
  });
});
