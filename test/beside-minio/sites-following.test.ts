/** mts sites follow a MinIO primary: they copy its identities and bucket settings, and make their changes there first. */
import { expect, it } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { oddPolicy, publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { tagging } from '../support/sites/scenarios.js';
import { allowing, keyOf, rotated, setPolicy, WAIT, type Key } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const POLL = { ...WAIT, interval: 500 };
const MESSAGES = /site-replication\/peer\//;

const inDays = (days: number): Date => new Date((Math.floor(Date.now() / 1000) + days * 86_400) * 1000);
const settled = (...sites: Member[]): Promise<void> => expect.poll(() => pendingWork(sites), POLL).toEqual([]);

async function addUsers(site: Member, ...names: string[]): Promise<void> {
  for (const name of names) await site.putUser(keyOf(name)).then(() => setPolicy(site.s3, name, 'readwrite'));
}

const accepted = (site: Member, ...keys: Key[]): Promise<boolean[]> =>
  Promise.all(keys.map((key) => site.accepts(key)));

async function limitsOf(site: Member, accessKey: string): Promise<object> {
  const { accountStatus, policy, expiration, parentUser } = await site.iam.accessKeys.serviceAccount(accessKey);
  return { accountStatus, parentUser, actions: policy.match(/s3:[\w*]+/g), expiration: new Date(expiration ?? 0) };
}

it.each(RELEASES)(
  'an mts site fetches the changes and removals of identities, buckets and bucket settings that its peer MinIO $date has not delivered',
  async ({ program }) => {
    shortenTimers();
    await using old = await Member.start('old', { program });
    await using next = await Member.start('new');
    await addUsers(old, 'ada', 'removed', 'disabled', 'rotated', 'detached');
    await old.putUser(keyOf('member'));
    await old.iam.groups.add('team', ['ada', 'member']);
    await setPolicy(old.s3, 'team', 'readwrite', true);
    await old.iam.policies.create('unused', JSON.stringify(allowing('ListBucket')));
    for (const name of ['narrowed', 'reassigned', 'dropped']) await old.addKey('ada', keyOf(name));
    for (const bucket of ['deleted', 'recreated', 'edited']) {
      await old.s3.createBucket(bucket);
      await old.putDocument(bucket, '', { policy: '' }, publicPolicy(bucket));
      await old.putDocument(bucket, '', { tagging: '' }, tagging('former'));
    }
    await old.join([next]);
    await settled(old, next);
    const revoked = ['removed', 'disabled', 'rotated', 'detached', 'member', 'reassigned', 'dropped'].map(keyOf);
    await expect.poll(() => accepted(next, ...revoked), POLL).not.toContain(false);

    next.gateway.discards = MESSAGES;
    old.gateway.isCut = true;
    const expiration = inDays(30);
    await old.iam.users.remove('removed');
    await old.iam.users.setStatus('disabled', 'disabled');
    await old.putUser(rotated('rotated'));
    await setPolicy(old.s3, 'detached', '');
    await old.iam.groups.remove('team', ['member']);
    await old.iam.policies.remove('unused');
    await old.editKey('narrowed', { newPolicy: allowing('ListBucket'), newExpiration: expiration });
    for (const accessKey of ['reassigned', 'dropped'])
      await old.admin('DELETE', 'delete-service-account', { accessKey });
    await old.addKey('rotated', rotated('reassigned'));
    await old.addKey('ada', keyOf('added'));
    await old.admin('PUT', 'add-canned-policy', { name: 'odd' }, Buffer.from(JSON.stringify(oddPolicy('edited'))));
    for (const bucket of ['deleted', 'recreated']) await old.s3.deleteBucket(bucket, { force: false });
    await old.s3.createBucket('recreated');
    await old.call({ method: 'DELETE', bucket: 'edited', query: { tagging: '' } });
    old.gateway.isCut = false;

    const granted = [keyOf('ada'), rotated('rotated'), rotated('reassigned'), keyOf('added')];
    const stateOf = async (site: Member): Promise<object> => ({
      revoked: await accepted(site, ...revoked),
      granted: await accepted(site, ...granted),
      narrowed: await limitsOf(site, 'narrowed'),
      policies: (await site.iam.policies.list()).filter((name) => ['unused', 'odd'].includes(name)),
      buckets: (await site.s3.listBuckets()).map(({ name }) => name),
      settings: [await site.setting('recreated', 'policy'), await site.setting('edited', 'tagging')],
    });
    for (const site of [next, old])
      await expect
        .poll(() => stateOf(site), { ...POLL, message: site.name })
        .toEqual({
          revoked: revoked.map(() => false),
          granted: granted.map(() => true),
          narrowed: { accountStatus: 'on', parentUser: 'ada', actions: ['s3:ListBucket'], expiration },
          policies: ['odd'],
          buckets: ['edited', 'recreated'],
          settings: ['', ''],
        });
  },
);

it.each(RELEASES)(
  'an mts site that follows a MinIO $date primary applies a change of users or bucket settings on MinIO before it acknowledges it',
  async ({ program }) => {
    await using old = await Member.start('old', { program });
    await using other = await Member.start('other', { program });
    await using next = await Member.start('new');
    await old.join([other, next]);
    await settled(old, other, next);
    const sites = [old, other, next];
    // Every 30 s the other MinIO heals from a snapshot. MinIO accepts its outdated policies even after a later change.
    old.gateway.discards = /peer\/iam-item[^]*user-agent: MinIO/i;
    await addUsers(next, 'ada');
    await next.s3.createBucket('docs');
    await next.putDocument('docs', '', { policy: '' }, publicPolicy('docs'));
    for (const site of sites) {
      expect(await site.accepts(keyOf('ada')), site.name).toBe(true);
      expect(await site.setting('docs', 'policy'), site.name).toContain('s3:GetObject');
    }

    // MinIO removes the policy of a key in every update that does not repeat it.
    const expiration = inDays(10);
    await next.iam.accessKeys.create({
      ...keyOf('job'),
      targetUser: 'ada',
      expiration,
      policy: allowing('ListBucket'),
    });
    for (const accountStatus of ['off', 'on']) {
      await next.editKey('job', { newStatus: accountStatus });
      for (const site of sites)
        expect(await limitsOf(site, 'job'), site.name).toEqual({
          accountStatus,
          parentUser: 'ada',
          actions: ['s3:ListBucket'],
          expiration,
        });
    }
    // MinIO takes a policy without statements for none, with which the key would have all permissions of its user.
    await next.editKey('job', { newPolicy: { Version: '2012-10-17', Statement: [] } });
    expect((await old.iam.accessKeys.serviceAccount('job')).policy).toContain('Deny');

    // MinIO's usual calls take a disabled user for a missing one.
    await next.iam.users.setStatus('ada', 'disabled');
    await next.addKey('ada', keyOf('later'));
    for (const policy of ['readonly', '']) {
      await setPolicy(next.s3, 'ada', policy);
      expect((await old.iam.users.info('ada')).policyName?.replace(',', '') ?? '').toBe(policy);
    }
    expect((await old.iam.accessKeys.serviceAccount('later')).parentUser).toBe('ada');

    await next.iam.users.remove('ada');
    for (const site of sites)
      expect(await accepted(site, keyOf('ada'), keyOf('job')), site.name).toEqual([false, false]);
  },
);

it('while the MinIO primary site is offline, an mts site refuses to remove a user but can disable one, who stays disabled when MinIO returns', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await addUsers(old, 'ada', 'bob');
  await old.iam.accessKeys.create({ ...keyOf('job'), targetUser: 'bob', policy: allowing('ListBucket') });
  await old.s3.createBucket('docs');
  await old.join([next]);
  await settled(old, next);
  await old.stop();

  const refusal = { status: 503, message: expect.stringMatching(/\bold\b[^]*mts admin replicate remove/) as string };
  await expect(next.admin('DELETE', 'remove-user', { accessKey: 'bob' })).rejects.toMatchObject(refusal);
  await expect(next.call({ method: 'PUT', bucket: 'logs' })).rejects.toMatchObject(refusal);
  await expect(next.putDocument('docs', '', { policy: '' }, publicPolicy('docs'))).rejects.toMatchObject(refusal);
  expect(await runMts(['admin', 'replicate', 'promote', 'new', '--force', '--yes'], next.alias)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('mts admin replicate remove') as string,
  });
  await next.put('docs', 'written');
  await next.iam.users.setStatus('ada', 'disabled');
  await next.editKey('job', { newStatus: 'off' });
  await next.stop().then(() => next.start());
  expect(await accepted(next, keyOf('ada'), keyOf('bob'))).toEqual([false, true]);

  await old.start();
  await settled(old, next);
  await expect.poll(() => old.keys('docs'), POLL).toEqual(['written']);
  for (const site of [old, next]) {
    await expect.poll(() => accepted(site, keyOf('ada'), keyOf('bob')), POLL).toEqual([false, true]);
    await expect
      .poll(() => limitsOf(site, 'job'), POLL)
      .toMatchObject({ accountStatus: 'off', actions: ['s3:ListBucket'] });
    expect(await site.setting('docs', 'policy'), site.name).toBe('');
  }
});

it('mts sites keep their users and bucket policies when they add an empty MinIO site, even if MinIO at first refuses to receive them', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  await near.join([far]);
  await addUsers(near, 'ada', 'bob');
  await near.addKey('bob', keyOf('of-bob'));
  await near.iam.users.setStatus('bob', 'disabled');
  for (const name of ['job', 'paused']) await near.addKey('ada', keyOf(name));
  await near.editKey('paused', { newStatus: 'off' });
  await near.s3.createBucket('docs');
  await near.putDocument('docs', '', { policy: '' }, publicPolicy('docs'));
  await settled(near, far);

  let refusals = 0;
  old.gateway.refuses = { test: (start) => /"type":"iam-user"|add-user|import-iam/.test(start) && ++refusals > 0 };
  await near.join([far, old]);
  await expect.poll(() => refusals, POLL).toBeGreaterThan(2);
  old.gateway.refuses = undefined;
  await settled(old, near, far);
  for (const site of [old, near, far]) {
    await expect
      .poll(() => accepted(site, ...['ada', 'job', 'bob', 'paused'].map(keyOf)), { ...POLL, message: site.name })
      .toEqual([true, true, false, false]);
    expect(await site.setting('docs', 'policy'), site.name).toContain('s3:GetObject');
  }
});

it("an mts site that has missed the removal of bucket tags on MinIO does not cause MinIO's site healing to restore them", async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('docs');
  await old.putDocument('docs', '', { tagging: '' }, tagging('former'));
  await old.join([next]);
  await settled(old, next);
  next.gateway.discards = MESSAGES;
  old.gateway.isCut = true;
  await old.call({ method: 'DELETE', bucket: 'docs', query: { tagging: '' } });
  // MinIO has finished one round of healing when it starts the next.
  let rounds = 0;
  next.gateway.onRequest = (start) => void (rounds += Number(/^GET \S*metainfo\?\S*entityvalue=docs/.test(start)));
  await expect.poll(() => rounds, POLL).toBeGreaterThan(1);
  expect(await old.setting('docs', 'tagging')).toBe('');
});

// MinIO ends its first synchronization with "Remote already exists" if a peer asks for a rule that MinIO is setting itself.
it(
  'an mts site sends MinIO no configure-replication request while MinIO is adding two sites',
  { tags: ['exhaustive'] },
  async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    for (let count = 0; count < 20; count++) await old.s3.createBucket(`bucket-${count}`);
    let asked = 0;
    old.gateway.onRequest = (start) => (asked += Number(start.includes('operation=configure-replication')));
    expect([await old.join([near, far]), asked]).toEqual([undefined, 0]);
  },
);
