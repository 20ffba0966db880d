/** MinIO never repeats a change that it could not deliver, so mts finds it by comparison. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../support/models/sites/collections.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { delivered, FROM_MINIO, IDENTITY_CALLS, keyPolicy, rotated } from '../support/sites/concurrent-revocations.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const [X, Y, Z] = ENTRIES as [string, string, string];
const POLL = { ...WAIT, interval: 1000 };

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

  await next.stop();
  const expiration = new Date((Math.floor(Date.now() / 1000) + 30 * 86_400) * 1000);
  await old.putUser(rotated('bob'));
  await old.putUser(keyOf('cleo'));
  await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
  await old.editKey('narrowed', { ...keyPolicy(Y), newExpiration: expiration });
  await old.admin('DELETE', 'delete-service-account', { accessKey: 'reassigned' });
  await old.addKey('bob', rotated('reassigned'));
  next.gateway.refuses = FROM_MINIO;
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
