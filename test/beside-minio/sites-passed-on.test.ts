/** An mts site also queues for MinIO what another mts site has sent it. A missing document then means no removal. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Outbox } from '../../src/server/sites/outbox.js';
import { DENY_ALL, publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { ModelUser, wrongAccess } from '../support/models/sites/users.js';
import { FROM_MINIO } from '../support/sites/concurrent-revocations.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

it.each(['is slow', 'fails'])('keeps an attachment on MinIO if storing it on a third site %s', async (fault) => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const sites = [old, third, author];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  await author.join([third, old]);
  await author.putUser(keyOf('ada'));
  await settled();

  third.gateway.isCut = true;
  await author.iam.policies.attach(['readwrite'], { user: 'ada' });
  await expect.poll(() => old.accepts(keyOf('ada')), WAIT).toBe(true);
  let isQueued = false;
  const add = Object.getOwnPropertyDescriptor(Outbox.prototype, 'add')!.value as Outbox['add'];
  const spy = vi.spyOn(Outbox.prototype, 'add').mockImplementationOnce(async function (this: Outbox, ...all) {
    await add.apply(this, all);
    third.gateway.isCut = fault === 'fails';
    isQueued = true;
    if (fault === 'fails') throw new Error('the drive has failed');
    await sleep(1000);
  });
  onTestFinished(() => spy.mockRestore());
  third.gateway.isCut = false;
  await expect.poll(() => isQueued, WAIT).toBe(true);
  // Any change starts a delivery.
  await third.putUser(keyOf('bob'));
  await expect.poll(() => pendingWork([third, old]), WAIT).not.toContainEqual(expect.stringContaining('for old'));
  expect(await old.accepts(keyOf('ada'))).toBe(true);

  third.gateway.isCut = false;
  await settled();
  for (const site of sites) expect(await site.accepts(keyOf('ada')), site.name).toBe(true);
});

it.each(['MinIO', 'mts'])('keeps a user who is created again on %s directly after a removal', async (program) => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using other = await Member.start('other');
  const [sites, author] = [[old, third, other], program === 'MinIO' ? old : other];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  await other.join([third, old]);
  const user = new ModelUser('ada');
  await user.create(author);
  await settled();

  const { deploymentID } = (await third.sites.sites()).sites!.find(({ name }) => name === 'third')!;
  const held = old.gateway.hold(new RegExp(`"isDeleteReq":true.*"from":"${deploymentID}"`));
  await user.change(author, 'remove');
  const release = await Promise.race([held, sleep(1000)]);
  await user.create(author);
  release?.();
  await settled();
  expect(await wrongAccess(sites, user)).toEqual([]);
});

it("keeps the groups and keys of a recreated user when the author follows a third site's delivery to MinIO", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const sites = [old, third, author];
  await author.join([third, old]);
  const user = new ModelUser('ada');
  await user.create(author);
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

  const { deploymentID } = (await author.sites.sites()).sites!.find(({ name }) => name === 'author')!;
  old.gateway.refuses = new RegExp(`x-mts-sender: ${deploymentID}`, 'i');
  await user.change(author, 'recreate');
  await author.stop();
  await expect.poll(() => pendingWork([third, old]), WAIT).not.toContainEqual(expect.stringContaining('for old'));
  // The author cannot merge the group until it has this member.
  await old.putUser(keyOf('bob'));
  await old.iam.groups.add('ada-team', ['bob']);
  old.gateway.refuses = undefined;
  author.gateway.refuses = /"accessKey":"bob"/;
  await author.start();
  await sleep(1000);
  author.gateway.refuses = undefined;
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  await expect.poll(() => wrongAccess(sites, user), WAIT).toEqual([]);
});

/** Keeps the author from MinIO until the third site has compared its identities with MinIO's. */
async function letThirdCompareFirst(old: Member, author: Member, change: () => Promise<void>): Promise<void> {
  const { deploymentID } = (await author.sites.sites()).sites!.find(({ name }) => name === author.name)!;
  old.gateway.isCut = true;
  await change();
  old.gateway.refuses = new RegExp(`x-mts-sender: ${deploymentID}`, 'i');
  // A comparison ends with the export.
  const held = old.gateway.hold(/^GET [^ ]*export-iam/);
  old.gateway.isCut = false;
  (await held)();
  old.gateway.refuses = undefined;
}

it('keeps the Deny and the key of a recreated user if a third site reaches MinIO before the author', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const sites = [old, third, author];
  await author.join([third, old]);
  await old.iam.policies.create('nothing', DENY_ALL);
  for (const name of ['ada', 'bob']) await old.putUser(keyOf(name));
  await old.iam.policies.attach(['nothing'], { user: 'ada' });
  await old.addKey('ada', keyOf('ada-key'));
  await old.iam.groups.add('team', ['bob']);
  await old.iam.policies.attach(['readwrite'], { group: 'team' });
  await old.iam.users.remove('ada');
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

  await letThirdCompareFirst(old, author, async () => {
    await author.putUser(keyOf('ada'));
    await author.iam.policies.attach(['nothing'], { user: 'ada' });
    await author.iam.groups.add('team', ['ada']);
    await author.addKey('ada', keyOf('ada-key'));
  });
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  for (const site of sites) {
    expect(await site.accepts(keyOf('ada')), site.name).toBe(false);
    expect(await site.iam.users.info('ada'), site.name).toMatchObject({ policyName: 'nothing', memberOf: ['team'] });
    expect(await site.iam.accessKeys.serviceAccount('ada-key'), site.name).toMatchObject({ parentUser: 'ada' });
  }
});

it.each(['returns', 'is lost'])(
  'keeps a Deny that MinIO lacks after its own detachment if the author %s',
  async (fate) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using third = await Member.start('third');
    await using author = await Member.start('author');
    await author.join([third, old]);
    await old.iam.policies.create('nothing', DENY_ALL);
    await old.putUser(keyOf('ada'));
    await old.iam.policies.attach(['readwrite'], { user: 'ada' });
    await expect.poll(() => pendingWork([old, third, author]), WAIT).toEqual([]);

    await letThirdCompareFirst(old, author, async () => {
      third.gateway.refuses = author.gateway.refuses = FROM_MINIO;
      await old.iam.policies.detach(['readwrite'], { user: 'ada' });
      await author.iam.policies.attach(['nothing'], { user: 'ada' });
      if (fate === 'is lost') await author.stop();
    });
    for (const site of [old, third, author].filter(({ isOnline }) => isOnline))
      await expect.poll(() => site.iam.users.info('ada'), WAIT).toMatchObject({ policyName: 'nothing' });
  },
);

it('keeps accounts that were enabled in an outage of MinIO if a third site reaches it before the author', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const sites = [old, third, author];
  await author.join([third, old]);
  for (const name of ['ada', 'bob']) {
    await author.putUser(keyOf(name));
    await author.iam.policies.attach(['readwrite'], { user: name });
  }
  await author.addKey('bob', keyOf('bob-key'));
  await author.iam.users.setStatus('ada', 'disabled');
  await author.iam.accessKeys.edit('bob-key', { newStatus: 'off' });
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

  await letThirdCompareFirst(old, author, async () => {
    await author.iam.users.setStatus('ada', 'enabled');
    await author.iam.accessKeys.edit('bob-key', { newStatus: 'on' });
    // A site that has missed a comparison repeats it as soon as the peer returns.
    await third.stop();
    await third.start();
  });
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  for (const site of sites)
    for (const name of ['ada', 'bob-key'])
      expect(await site.accepts(keyOf(name)), `${name} on ${site.name}`).toBe(true);
});

it.each([0, -60_000])(
  'drops the policy of a former bucket that a third site has restored on MinIO (%i ms)',
  async (skewMs) => {
    skewClocks();
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using keeper = await Member.start('keeper');
    await using author = await Member.start('author');
    const sites = [old, keeper, author];
    const policies = (): Promise<string[]> => Promise.all(sites.map((site) => site.setting('share', 'policy')));
    keeper.skewMs = author.skewMs = skewMs;
    await author.join([keeper, old]);
    await author.makeBucket('share');
    await author.putDocument('share', '', { policy: '' }, publicPolicy('share'));
    await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

    // A comparison with MinIO would give the author the restored bucket.
    old.gateway.refuses = /^PUT \/share\/|metainfo\?[^ ]*buckets=true/;
    author.gateway.refuses = /^PUT \/share\/|bucket-ops|bucket-meta/;
    await keeper.put('share', 'unsent');
    keeper.gateway.refuses = /bucket-ops/;
    await author.s3.deleteBucket('share', { force: true });
    await expect.poll(() => old.s3.listBuckets(), WAIT).toEqual([]);
    keeper.gateway.refuses = undefined;
    await expect.poll(() => old.setting('share', 'policy'), WAIT).not.toBe('');
    await author.s3.createBucket('share');
    old.gateway.refuses = author.gateway.refuses = undefined;
    await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
    await expect.poll(policies, WAIT).toEqual(['', '', '']);
    await expect.poll(async () => (await old.versions('share')).map(({ key }) => key), WAIT).toEqual(['unsent']);
  },
);

it("takes MinIO's first policy for a recreated bucket only once MinIO has shown its bucket", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const sites = [old, third, author];
  await author.join([third, old]);
  await author.makeBucket('share');
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);
  await author.s3.deleteBucket('share');
  await author.s3.createBucket('share');
  await expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

  old.gateway.isCut = third.gateway.isCut = true;
  await old.putDocument('share', '', { policy: '' }, publicPolicy('share'));
  expect(await author.setting('share', 'policy')).toBe('');
  old.gateway.isCut = third.gateway.isCut = false;
  for (const site of sites) await expect.poll(() => site.setting('share', 'policy'), WAIT).toContain('share/*');
});
