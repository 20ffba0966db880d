/** MinIO does not repeat the deletion of a bucket that it has created again. Its peers must not reuse the old settings. */
import { describe, expect, it, vi } from 'vitest';

import { EXPIRE_NONCURRENT, publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const TAGS = '<Tagging><TagSet><Tag><Key>team</Key><Value>former</Value></Tag></TagSet></Tagging>';
/** MinIO applies such a deletion at once, although it cannot replicate it. */
const PURGING = { 'x-amz-replication-status': 'REPLICA', 'x-minio-source-replication-request': 'true' };
const BUCKET_LISTING = /metainfo\?[^ ]*buckets=true/;

const settled = (members: readonly Member[]): Promise<void> =>
  expect.poll(() => pendingWork(members), WAIT).toEqual([]);

const makePublic = (site: Member, bucket: string, policy = publicPolicy(bucket)): Promise<unknown> =>
  site.putDocument(bucket, '', { policy: '' }, policy);

const effectsOf = async (site: Member, bucket: string): Promise<string[]> =>
  (await site.setting(bucket, 'policy')).match(/Allow|Deny/g) ?? [];

async function recreate(site: Member, bucket: string): Promise<void> {
  await site.s3.deleteBucket(bucket, { force: false });
  await site.s3.createBucket(bucket);
}

function cut(members: readonly Member[], isCut: boolean): void {
  for (const { gateway } of members) gateway.isCut = isCut;
}

/** The first site adds the others and creates the bucket `share`. Returns all of them. */
async function joinWithBucket(site: Member, ...others: Member[]): Promise<Member[]> {
  await site.join(others);
  await site.s3.createBucket('share');
  return [site, ...others];
}

async function joinWithPublicBucket(old: Member, site: Member): Promise<void> {
  await joinWithBucket(site, old);
  await makePublic(site, 'share');
  await settled([old, site]);
}

describe('a bucket that MinIO has recreated during an outage', () => {
  it.each([0, 20_000, -20_000])('loses the former grants, rules and tags on three sites (skew: %i ms)', async (ms) => {
    skewClocks();
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    near.skewMs = far.skewMs = ms;
    const members = [old, near, far];
    await near.join([old, far], false, true);
    const [allow] = (JSON.parse(publicPolicy('mixed')) as { Statement: [object] }).Statement;
    const deny = { ...allow, Sid: 'keep', Effect: 'Deny', Action: 's3:DeleteObject' };
    for (const bucket of ['kept', 'share', 'mixed']) {
      await near.s3.createBucket(bucket);
      const mixed = JSON.stringify({ Version: '2012-10-17', Statement: [allow, deny] });
      await makePublic(near, bucket, bucket === 'mixed' ? mixed : undefined);
      await near.putDocument(bucket, '', { lifecycle: '' }, EXPIRE_NONCURRENT);
      await near.putDocument(bucket, '', { tagging: '' }, TAGS);
    }
    await settled(members);
    await far.stop();
    cut(members, true);
    for (const bucket of ['share', 'mixed']) await recreate(old, bucket);
    cut(members, false);

    const stateOf = async (site: Member, bucket: string): Promise<unknown[]> => [
      await effectsOf(site, bucket),
      (await site.setting(bucket, 'lifecycle')).includes('<Rule>'),
      (await site.setting(bucket, 'tagging')).includes('former'),
    ];
    await expect.poll(() => stateOf(near, 'share'), WAIT).toEqual([[], false, false]);
    await far.start();
    await settled(members);
    for (const one of members) {
      await expect.poll(() => stateOf(one, 'share'), WAIT).toEqual([[], false, false]);
      await expect.poll(() => stateOf(one, 'mixed'), WAIT).toEqual([['Deny'], false, false]);
      expect(await stateOf(one, 'kept'), one.name).toEqual([['Allow'], true, true]);
    }

    await makePublic(far, 'share');
    await far.putDocument('share', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
    await settled(members);
    for (const one of members) expect(await stateOf(one, 'share'), one.name).toEqual([['Allow'], true, false]);
  });

  it("is not shown to MinIO's healing with the former policy", async () => {
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    cut([old, site], true);
    await recreate(old, 'share');
    const healingRead = (): Promise<string> =>
      site.call({
        method: 'GET',
        plainPath: '/minio/admin/v3/site-replication/metainfo',
        query: { entity: 'bucket', entityvalue: 'share' },
        headers: { 'user-agent': 'MinIO (linux; amd64) madmin-go/3.0.109' },
      });

    await expect(healingRead()).rejects.toThrow(/share.*site old/);
    old.gateway.refuses = BUCKET_LISTING;
    old.gateway.isCut = false;
    void old.gateway.hold(/entityvalue=share/);
    await expect(healingRead()).rejects.toThrow(/share.*within 5 s/);
    expect(await healingRead()).not.toContain('Allow');
    expect(await effectsOf(site, 'share')).toEqual([]);
  });

  it('is private when its creation is acknowledged, if only the deletion was missed', async () => {
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    site.gateway.discards = /operation=delete-bucket/;
    old.gateway.refuses = BUCKET_LISTING;
    await recreate(old, 'share');

    expect(await effectsOf(site, 'share')).toEqual([]);
  });

  it('does not serve its objects through a site that still has the former policy', async () => {
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    const anonymousGet = async (key: string): Promise<number> => {
      const response = await fetch(`${site.address.url}/share/${key}`);
      await response.arrayBuffer();
      return response.status;
    };
    site.gateway.isCut = true;
    old.gateway.refuses = BUCKET_LISTING;
    const versionId = await old.put('share', 'unsent');
    expect(await anonymousGet('unsent')).toBe(200);

    await old.call({ method: 'DELETE', bucket: 'share', key: 'unsent', query: { versionId }, headers: PURGING });
    await recreate(old, 'share');
    await old.put('share', 'secret');
    expect(await anonymousGet('secret')).toBe(404);
    expect((await site.s3.head('share', 'secret')).sizeBytes).toBeGreaterThan(0);
  });

  it('does not get local expiration rules on a site for which another site has linked it', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    await settled(await joinWithBucket(near, old, far));
    await far.putDocument('share', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
    cut([old, near, far], true);
    await recreate(old, 'share');
    cut([near, far], false);
    const link = (): Promise<unknown> =>
      old.admin('PUT', 'site-replication/peer/bucket-ops', { bucket: 'share', operation: 'configure-replication' });
    await vi.waitFor(link, WAIT);
    old.gateway.isCut = false;

    await expect.poll(() => far.setting('share', 'lifecycle'), WAIT).toBe('');
  });

  it('is recognized after a script has set its versioning and policy', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    await site.putDocument('share', '', { tagging: '' }, TAGS);
    await settled([old, site]);
    cut([old, site], true);
    await recreate(old, 'share');
    await old.s3.setVersioning('share', 'Enabled');
    await makePublic(old, 'share', publicPolicy('share', 'second'));
    cut([old, site], false);

    await expect.poll(() => site.setting('share', 'policy'), WAIT).toContain('second');
    await settled([old, site]);
    for (const one of [old, site]) expect(await one.setting('share', 'tagging'), one.name).toBe('');
  });

  it('keeps a later revocation on mts, although MinIO has made the new bucket public', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    cut([old, site], true);
    await recreate(old, 'share');
    await makePublic(old, 'share');
    await site.call({ method: 'DELETE', bucket: 'share', query: { policy: '' } });
    cut([old, site], false);

    await settled([old, site]);
    for (const one of [old, site]) expect(await effectsOf(one, 'share'), one.name).toEqual([]);
  });

  it('gets no grant from a third site until that site has compared the bucket with MinIO', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    const members = await joinWithBucket(near, old, far);
    await makePublic(near, 'share');
    await settled(members);
    cut(members, true);
    await recreate(old, 'share');
    await makePublic(far, 'share', publicPolicy('share', 'edited'));
    await far.stop();
    cut([old, near], false);
    await expect.poll(() => effectsOf(near, 'share'), WAIT).toEqual([]);
    old.gateway.isCut = true;
    far.gateway.isCut = false;
    await far.start();
    const stateOfNear = async (): Promise<string> =>
      `${(await pendingWork([near, far]).catch(() => [])).join()} ${await near.setting('share', 'policy')}`;
    await expect.poll(stateOfNear, WAIT).toMatch(/edited|has yet to compare/);
    expect(await effectsOf(near, 'share')).toEqual([]);

    old.gateway.isCut = false;
    await settled(members);
    for (const one of members) await expect.poll(() => effectsOf(one, 'share'), WAIT).toEqual([]);
    await makePublic(far, 'share');
    for (const one of members) await expect.poll(() => effectsOf(one, 'share'), WAIT).toEqual(['Allow']);
  });

  it.each(['before', 'after'])('gets no policy or rule that mts gave the former bucket %s that', async (when) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await joinWithPublicBucket(old, site);
    cut([old, site], true);
    if (when === 'after') await recreate(old, 'share');
    await makePublic(site, 'share', publicPolicy('share', 'queued'));
    await site.putDocument('share', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
    if (when === 'before') await recreate(old, 'share');
    cut([old, site], false);

    await settled([old, site]);
    for (const one of [old, site]) expect(await effectsOf(one, 'share'), one.name).toEqual([]);
    expect(await site.setting('share', 'lifecycle')).toBe('');
  });
});

describe('a bucket with another creation time on MinIO keeps its policy', () => {
  it('if both of two sites have created it during an outage', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using site = await Member.start('site');
    await site.join([old]);
    await settled([old, site]);
    cut([old, site], true);
    await site.s3.createBucket('share');
    await makePublic(site, 'share');
    await old.s3.createBucket('share');
    cut([old, site], false);

    await settled([old, site]);
    for (const one of [old, site]) expect(await effectsOf(one, 'share'), one.name).toEqual(['Allow']);
  });

  it('if an mts site has recreated it, and a third site compares before the policy arrives on MinIO', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    const members = await joinWithBucket(near, old, far);
    await settled(members);
    old.gateway.isCut = true;
    await recreate(near, 'share');
    await makePublic(near, 'share');
    await expect.poll(() => effectsOf(far, 'share'), WAIT).toEqual(['Allow']);
    await far.stop();
    old.gateway.refuses = /peer\/bucket-meta/;
    old.gateway.isCut = false;
    const createdMs = async (site: Member): Promise<number> =>
      (await site.s3.listBuckets())[0]?.createdAt?.getTime() ?? 0;
    const nearMs = await createdMs(near);
    await expect.poll(() => createdMs(old), WAIT).toBeGreaterThan(nearMs);
    await far.start();
    const warnings: string[] = [];
    far.onWarning = (text) => warnings.push(text);
    await expect.poll(() => warnings.join(), WAIT).toMatch(/refused a change|is dropped/);
    old.gateway.refuses = undefined;

    await settled(members);
    for (const one of members) expect(await effectsOf(one, 'share'), one.name).toEqual(['Allow']);
  });
});
