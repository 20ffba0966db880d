/** MinIO dates neither a removal of tags nor the tags that mts sets there, so its requests can look older than they are. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';

import { legalHoldDocument, retentionDocument } from '../../src/shared/bucket/index.js';
import { KMS, Member, shortenTimers, skewClocks, UNPROXIED } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const DAY_MS = 86_400_000;

const settled = (members: readonly Member[]): Promise<void> =>
  expect.poll(() => pendingWork(members), WAIT).toEqual([]);

async function joinWithBucket(first: Member, others: readonly Member[]): Promise<void> {
  await first.join(others);
  await first.s3.createBucket('docs');
  await settled([first, ...others]);
}

const tagsOn = (sites: readonly Member[], key: string): Promise<unknown[]> => {
  const headers = { ...UNPROXIED, 'x-amz-tagging-directive': 'ACCESS' };
  return Promise.all(sites.map(async ({ s3 }) => (await s3.head('docs', key, { headers })).headers['x-amz-tagging']));
};

const expectTags = (sites: readonly Member[], key: string, tags: string | undefined): Promise<void> =>
  expect.poll(() => tagsOn(sites, key), { ...WAIT, message: key }).toEqual(sites.map(() => tags));

it("an mts site applies MinIO's removal of tags that mts has set, also after a restart or an outage", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO, env: KMS });
  await using near = await Member.start('near', { env: KMS });
  await using far = await Member.start('far', { env: KMS });
  const sites = [old, near, far];
  await joinWithBucket(near, [old, far]);
  const versions = new Map([
    ['from-minio', await old.put('docs', 'from-minio', 'x', { 'x-amz-tagging': 'state=first' })],
    ['from-mts', await far.put('docs', 'from-mts', 'x')],
    ['encrypted', await near.put('docs', 'encrypted', 'x', { 'x-amz-server-side-encryption': 'AES256' })],
  ]);
  for (const site of sites) await expect.poll(() => site.versions('docs'), WAIT).toHaveLength(versions.size);
  await expect.poll(() => old.statusOf('docs', 'from-minio'), WAIT).toBe('COMPLETED');
  for (const [key, versionId] of versions) await near.tag('docs', key, versionId, { state: 'second' });
  for (const key of versions.keys()) await expectTags(sites, key, 'state=second');
  await settled(sites);
  await near.stop();
  await near.start();

  for (const key of versions.keys()) await old.untag('docs', key);
  for (const key of versions.keys()) await expectTags(sites, key, undefined);
  await settled(sites);

  await near.tag('docs', 'from-mts', versions.get('from-mts'), { state: 'third' });
  await settled(sites);
  await far.stop();
  await old.untag('docs', 'from-mts');
  await expectTags([old, near], 'from-mts', undefined);
  await far.start();
  await settled(sites);
  await expectTags(sites, 'from-mts', undefined);
});

it('an mts site keeps its new tags if an earlier removal of tags on MinIO arrives after them', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  await joinWithBucket(site, [old]);
  const versionId = await old.put('docs', 'job', 'x', { 'x-amz-tagging': 'state=first' });
  await expect.poll(() => old.statusOf('docs', 'job'), WAIT).toBe('COMPLETED');

  const held = site.gateway.hold(/^PUT \/docs\/job/);
  await old.untag('docs', 'job');
  const release = await held;
  await site.tag('docs', 'job', versionId, { state: 'second' });
  await expectTags([old, site], 'job', 'state=second');
  await settled([old, site]);
  const check = old.gateway.hold(/^HEAD \/docs\/job/);
  release();
  (await check)();
  await settled([old, site]);

  await expectTags([old, site], 'job', 'state=second');
});

it('an mts site keeps its new tags if a second MinIO site, which has not received them yet, replicates the version without tags', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using late = await Member.start('late', { program: MINIO });
  await using site = await Member.start('site');
  const sites = [old, late, site];
  await joinWithBucket(site, [old, late]);
  const versionId = await late.put('docs', 'job');
  await expect.poll(() => late.statusOf('docs', 'job'), WAIT).toBe('COMPLETED');
  late.gateway.refuses = /^HEAD \/docs\/job/;
  await site.tag('docs', 'job', versionId, { state: 'first' });
  await expectTags([old, site], 'job', 'state=first');
  const held = site.gateway.hold(/^PUT \/docs\/job/);
  await late.untag('docs', 'job');
  const release = await held;
  await expectTags([old], 'job', undefined);
  const check = old.gateway.hold(/^HEAD \/docs\/job[^]*x-mts-sender/i);
  release();
  (await check)();

  late.gateway.refuses = undefined;
  await settled(sites);
  await expectTags([late, site], 'job', 'state=first');

  // The cleared copy spreads among the MinIO sites with their next change, which looks the same as this removal.
  const report = site.gateway.hold(/^PUT \/docs\/job/);
  await late.untag('docs', 'job');
  const recheck = late.gateway.hold(/^HEAD \/docs\/job[^]*x-mts-sender/i);
  (await report)();
  (await recheck)();
  await settled(sites);
  await expectTags([site], 'job', 'state=first');
});

// mts leaves MinIO's removal to MinIO. Its own removal waits until the other site has sent its tags with their time.
it.each([
  ['MinIO', 'delivered'],
  ['mts', 'waiting'],
])(
  'an mts site that delivers a delayed removal of tags to a MinIO site does not remove the tags that were set there since (removal made on %s)',
  async (remover, outcome) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using late = await Member.start('late', { program: MINIO });
    await using site = await Member.start('site');
    const sites = [old, late, site];
    await joinWithBucket(site, [old, late]);
    const versionId = await site.put('docs', 'job');
    await site.tag('docs', 'job', versionId, { state: 'first' });
    await site.tag('docs', 'job', versionId, { state: 'second' });
    await settled(sites);
    await expectTags(sites, 'job', 'state=second');
    const { deploymentID } = (await site.sites.sites()).sites!.find(({ name }) => name === 'late')!;
    const delivery = async (): Promise<string> => {
      const { failing, lastError } = (await site.targets('docs')).find(({ arn }) => arn.includes(deploymentID))!;
      if (failing.count === 0) return 'delivered';
      return lastError?.message.includes('has not sent yet') === true ? 'waiting' : 'failing';
    };
    late.gateway.refuses = /^(HEAD|PUT) \/docs\/job/;
    await (remover === 'mts' ? site : old).untag('docs', 'job');
    await expectTags([old, site], 'job', undefined);
    await expect.poll(delivery, WAIT).toBe('failing');
    old.gateway.isCut = true;
    site.gateway.isCut = true;
    await late.tag('docs', 'job', versionId, { state: 'later' });

    // Only mts reaches it, because MinIO's own late removal would clear the tags too.
    late.gateway.refuses = /^(HEAD|PUT) \/docs\/job[^]*user-agent: MinIO/i;
    await expect.poll(delivery, WAIT).toBe(outcome);
    expect(await tagsOn([late], 'job')).toEqual(['state=later']);

    site.gateway.isCut = false;
    await expectTags([late, site], 'job', 'state=later');
    await expect.poll(delivery, WAIT).toBe('delivered');
  },
);

it("an mts site sends tags and a retention to MinIO again after another site's earlier, delayed changes have replaced them there", async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const sites = [old, near, far];
  await near.join([old, far]);
  await near.makeBucket('docs', true);
  await settled(sites);
  const versionId = await near.put('docs', 'job', 'x', { 'x-amz-tagging': 'state=first' });
  await settled(sites);
  const [shorter, longer] = [1, 2].map((days) => new Date((Math.floor(Date.now() / DAY_MS) + 1 + days) * DAY_MS));
  const retain = (site: Member, until: Date): Promise<void> =>
    site.putDocument(
      'docs',
      'job',
      { retention: '', versionId },
      retentionDocument({ mode: 'GOVERNANCE', untilMs: until.getTime() }),
    );
  const retentionOn = async ({ s3 }: Member): Promise<Date> =>
    new Date(String((await s3.head('docs', 'job')).headers['x-amz-object-lock-retain-until-date']));
  const transfers = /^(HEAD|PUT) \/docs\/job/;
  const { deploymentID } = (await far.sites.sites()).sites!.find(({ name }) => name === 'far')!;
  for (const { gateway } of [near, far]) gateway.refuses = transfers;
  old.gateway.refuses = new RegExp(`${transfers.source}[^]*${deploymentID}`);
  await far.untag('docs', 'job');
  await retain(far, shorter!);
  await near.tag('docs', 'job', versionId, { state: 'later' });
  await retain(near, longer!);
  await expect.poll(() => retentionOn(old), WAIT).toEqual(longer);
  old.gateway.refuses = undefined;
  await expect.poll(() => retentionOn(old), WAIT).toEqual(shorter);
  await expectTags([old], 'job', undefined);

  for (const { gateway } of sites) gateway.refuses = undefined;
  await settled(sites);

  await expectTags(sites, 'job', 'state=later');
  expect(await Promise.all(sites.map(retentionOn))).toEqual([longer, longer, longer]);
  await old.untag('docs', 'job');
  await expectTags(sites, 'job', undefined);
});

it('after concurrent changes to an encrypted object, both sites end with the tags that were set later on MinIO and the legal hold that was set later on mts', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO, env: KMS });
  await using site = await Member.start('site', { env: KMS });
  await site.join([old]);
  await site.makeBucket('docs', true);
  await settled([old, site]);
  const versionId = await site.put('docs', 'job', 'x', { 'x-amz-server-side-encryption': 'AES256' });
  const hold = (one: Member, status: 'ON' | 'OFF'): Promise<void> =>
    one.putDocument('docs', 'job', { 'legal-hold': '', versionId }, legalHoldDocument(status));
  const holdOn = async ({ s3 }: Member): Promise<unknown> =>
    (await s3.head('docs', 'job')).headers['x-amz-object-lock-legal-hold'];
  await hold(site, 'ON');
  await settled([old, site]);
  for (const { gateway } of [old, site]) gateway.refuses = /^(HEAD|PUT) \/docs\/job/;
  await hold(old, 'OFF');
  await hold(site, 'ON');
  await site.tag('docs', 'job', versionId, { state: 'earlier' });
  await expect.poll(() => site.statusOf('docs', 'job'), WAIT).toBe('FAILED');
  await old.tag('docs', 'job', versionId, { state: 'later' });

  old.gateway.refuses = undefined;
  await expect.poll(() => holdOn(old), WAIT).toBe('ON');
  await expectTags([old], 'job', 'state=later');

  site.gateway.refuses = undefined;
  await expectTags([old, site], 'job', 'state=later');
  await settled([old, site]);
  expect([await holdOn(old), await holdOn(site)]).toEqual(['ON', 'ON']);
});

it('an mts site applies a removal of tags on MinIO to all sites, even if a client saves the same tags again meanwhile', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const sites = [old, near, far];
  await joinWithBucket(near, [old, far]);
  const versionId = await near.put('docs', 'job');
  await settled(sites);
  await near.tag('docs', 'job', versionId, { state: 'first' });
  await settled(sites);
  const held = near.gateway.hold(/^PUT \/docs\/job[^]*user-agent: MinIO/i);
  await old.untag('docs', 'job');
  const release = await held;
  for (const site of [near, far]) await site.tag('docs', 'job', versionId, { state: 'first' });
  release();

  await expectTags(sites, 'job', undefined);
});

it("an mts site applies MinIO's removal of tags with replication rules in both directions", async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  for (const one of [old, site]) await one.makeBucket('docs');
  await site.replicate('docs', old.address);
  await old.replicate('docs', site.address);
  const versionId = await site.put('docs', 'job');
  await expect.poll(() => site.statusOf('docs', 'job'), WAIT).toBe('COMPLETED');
  await site.tag('docs', 'job', versionId, { state: 'first' });
  await expectTags([old, site], 'job', 'state=first');

  await old.untag('docs', 'job');

  await expectTags([old, site], 'job', undefined);
});

it.each([
  ['a prompt change replaces', 0, 'state=second'],
  ['a delayed change yields to', -60_000, 'state=later'],
])(
  'if the replication user lacks s3:PutObjectTagging, replicating a tag change keeps the legal hold on MinIO, and %s the tags that were set there later',
  async (_, skewMs, tags) => {
    skewClocks();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    for (const one of [old, site]) await one.makeBucket('docs', true);
    const key = keyOf('sender');
    const Resource = ['arn:aws:s3:::*'];
    const Statement = [
      { Effect: 'Allow', Action: ['s3:*'], Resource },
      { Effect: 'Deny', Action: ['s3:PutObjectTagging'], Resource },
    ];
    const policy = Buffer.from(JSON.stringify({ Version: '2012-10-17', Statement }));
    await old.admin('PUT', 'add-canned-policy', { name: 'sender' }, policy);
    await old.putUser(key);
    await setPolicy(old.s3, 'sender', 'sender');
    await site.replicate('docs', { url: old.address.url, ...key });
    // A change that is dated before the server's start counts as delayed.
    site.skewMs = skewMs;
    const versionId = await site.put('docs', 'job', 'x', {
      'content-md5': createHash('md5').update('x').digest('base64'),
      'x-amz-object-lock-legal-hold': 'ON',
    });

    const delivered = (): Promise<void> => expect.poll(() => site.statusOf('docs', 'job'), WAIT).toBe('COMPLETED');
    await delivered();
    await site.tag('docs', 'job', versionId, { state: 'first' });
    await delivered();
    await expectTags([old, site], 'job', 'state=first');

    site.skewMs = -60_000;
    // MinIO dates the tags that another source sends. With a rule of its own, its attempts would revert the next change.
    const headers = {
      'x-amz-copy-source': `docs/job?versionId=${versionId}`,
      'x-amz-tagging': 'state=later',
      'x-amz-tagging-directive': 'REPLACE',
      'x-amz-object-lock-legal-hold': 'ON',
      'x-minio-source-replication-request': 'true',
      'x-amz-replication-status': 'REPLICA',
      'x-minio-source-replication-tagging-timestamp': new Date().toISOString(),
      'x-minio-source-replication-legalhold-timestamp': new Date().toISOString(),
      'x-minio-source-mtime': (await site.versions('docs'))[0]!.modifiedAt.toISOString(),
    };
    await old.call({ method: 'PUT', bucket: 'docs', key: 'job', query: { versionId }, headers });
    await expectTags([old], 'job', 'state=later');
    site.skewMs = -60_000;
    await site.tag('docs', 'job', versionId, { state: 'second' });
    await delivered();

    await expectTags([old], 'job', tags);
    expect((await old.s3.head('docs', 'job')).headers['x-amz-object-lock-legal-hold']).toBe('ON');
  },
);
