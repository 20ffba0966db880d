// @module-tag long
/** Tiering between two servers in this process. The remote bucket is versioned, so that every leftover shows. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { JobsClient } from '../../src/shared/client/admin/jobs.js';
import type { S3 } from '../../src/shared/client/index.js';
import { Identities } from '../../src/shared/client/identities/index.js';
import { TierCalls } from '../../src/shared/client/tiers/index.js';
import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { sealPayload } from '../../src/shared/encoding/index.js';
import { openAdmin, type AdminFixture } from '../support/servers/admin-server.js';
import { metricValues } from '../support/servers/metric-values.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { RemoteLink } from '../support/doubles/remote-link.js';
import { content, md5 } from '../support/drives/test-set.js';
import { clientOf, crc32Header, digestOf, hostOf, SOON, versionsIn } from '../support/clients/tiers.js';

const SECRET = 'secret-of-the-tier';
const AT_ONCE = '<Transition><Days>0</Days><StorageClass>TIER</StorageClass></Transition>';

let hot: AdminFixture;
let cold: RunningServer;
let link: RemoteLink;
let s3: S3;
let remote: S3;
let tiers: TierCalls;

beforeAll(async () => {
  [hot, cold] = await Promise.all([openAdmin(4), startServer({ accessKey: 'cold', secretKey: SECRET })]);
  link = await RemoteLink.open(cold.url);
  [s3, remote] = [clientOf(hot.server), clientOf(cold)];
  tiers = new TierCalls(s3);
  await remote.createBucket('archive');
  await remote.setVersioning('archive', 'Enabled');
});

afterAll(async () => {
  for (const client of [s3, remote]) client.transport.close();
  await hot.close();
  await link[Symbol.asyncDispose]();
  await cold.close();
});

const mts = (...words: string[]): Promise<Ended> => runMts([...words, '--json'], { MC_HOST_hot: hostOf(hot.server) });

/** Encrypts the request with PBKDF2, because the client's Argon2 takes most of a second in both client and server. */
async function addTier(Name: string, settings: object = {}, Type = 'minio'): Promise<void> {
  const MinIO = { Endpoint: link.url, AccessKey: 'cold', SecretKey: SECRET, Bucket: 'archive', Prefix: `${Name}/` };
  const json = Buffer.from(JSON.stringify({ Version: 'v1', Type, Name, MinIO: { ...MinIO, ...settings } }));
  const body = await sealPayload(hot.server.secretKey, json, { kind: 'pbkdf2-aes' });
  (await s3.request({ method: 'PUT', plainPath: '/minio/admin/v3/tier', body })).body.resume();
}

async function setRule(bucket: string, actions: string): Promise<void> {
  const rule = `<Rule><ID>r</ID><Status>Enabled</Status><Filter/>${actions.replaceAll('TIER', bucket.toUpperCase())}</Rule>`;
  const body = Buffer.from(`<LifecycleConfiguration>${rule}</LifecycleConfiguration>`);
  (await s3.request({ method: 'PUT', bucket, query: { lifecycle: '' }, body })).body.resume();
}

async function removeRules(bucket: string): Promise<void> {
  (await s3.request({ method: 'DELETE', bucket, query: { lifecycle: '' } })).body.resume();
}

/** A bucket with a tier of the same name. */
async function tieredBucket(bucket: string, actions = AT_ONCE): Promise<void> {
  await addTier(bucket.toUpperCase());
  await s3.createBucket(bucket);
  await setRule(bucket, actions);
}

const classes = async (bucket: string): Promise<string[]> =>
  (await versionsIn(s3, bucket)).map(({ storageClass }) => storageClass);
const onTier = (bucket: string): ReturnType<typeof versionsIn> =>
  versionsIn(remote, 'archive', `${bucket.toUpperCase()}/`);
const filesOf = (bucket: string, key: string): string[] =>
  hot.drives.flatMap((drive) => readdirSync(join(drive, bucket, key)));

async function restore(bucket: string, key: string, xml = '<Days>2</Days>'): Promise<number> {
  const body = Buffer.from(`<RestoreRequest>${xml}</RestoreRequest>`);
  const answer = await s3.request({ method: 'POST', bucket, key, query: { restore: '' }, body });
  answer.body.resume();
  return answer.status;
}
const restoreOf = async (bucket: string, key: string): Promise<unknown> =>
  (await s3.head(bucket, key)).headers['x-amz-restore'];

describe('the tier configuration', () => {
  it('refuses an invalid tier, with the reason and without the secret', async () => {
    await remote.put('archive', 'TAKEN/a', Buffer.from('a'));
    await addTier('FIRST');
    for (const [name, settings, code] of [
      ['FIRST', {}, 'XMinioAdminTierAlreadyExists'],
      ['lower', {}, 'XMinioAdminTierNameNotUpperCase'],
      ['STANDARD', {}, 'XMinioAdminTierReserved'],
      ['TAKEN', {}, 'XMinioAdminTierBackendInUse'],
      ['NEW', { Prefix: 'FIRST', Endpoint: `${link.url}/` }, 'XMinioAdminTierBackendInUse'],
      ['NEW', { SecretKey: `${SECRET}x` }, 'XMinioAdminTierInvalidCredentials'],
      ['NEW', { SecretKey: '' }, 'XMinioAdminTierMissingCredentials'],
      ['NEW', { Bucket: 'absent' }, 'XMinioAdminTierBucketNotFound'],
      ['NEW', { Endpoint: hostOf(cold) }, 'XMinioAdminTierInvalidConfig'],
      ['NEW', { Prefix: '../a' }, 'XMinioAdminTierInvalidConfig'],
      ['NEW', { Prefx: 'a' }, 'XMinioAdminConfigBadJSON'],
    ] as const)
      await expect(addTier(name, settings), code).rejects.toMatchObject({
        code,
        message: expect.not.stringContaining(SECRET) as string,
      });
    for (const Type of ['azure', 'gcs'])
      await expect(addTier('NEW', {}, Type)).rejects.toThrow(/only through the S3 API/);
    await expect(tiers.setKeys('FIRST', 'cold', 'wrong-secret')).rejects.toMatchObject({ status: 400 });
    await tiers.check('FIRST');
    expect(await tiers.list()).toMatchObject([{ Name: 'FIRST', Type: 'minio', MinIO: { SecretKey: 'REDACTED' } }]);
    expect(await onTier('first')).toEqual([]);
    await tiers.remove('FIRST', false);
    await expect(tiers.check('FIRST')).rejects.toMatchObject({ code: 'XMinioAdminTierNotFound' });
    await s3.createBucket('first');
    await expect(setRule('first', AT_ONCE)).rejects.toMatchObject({ code: 'InvalidStorageClass' });
  });

  it('does not count the objects of a tier whose prefix is nested in that of another', async () => {
    await addTier('OUTER');
    await addTier('INNER', { Prefix: 'OUTER/inner' });
    for (const key of ['inner/a', 'inner/b', 'inner/c', 'own']) await remote.put('archive', `OUTER/${key}`, content(1));
    const notEmpty = { code: 'XMinioAdminTierBackendNotEmpty' };
    await expect(tiers.remove('OUTER', false)).rejects.toMatchObject(notEmpty);
    await remote.delete('archive', 'OUTER/own');
    await expect(tiers.remove('INNER', false)).rejects.toMatchObject(notEmpty);
    await tiers.remove('OUTER', false);
  });

  it('cannot be listed, removed or recalled by a read-only user, who cannot restore an object either', async () => {
    const { users, policies } = new Identities(s3);
    await users.add('reader', 'reader-secret');
    await policies.attach(['readonly'], { user: 'reader' });
    const reader = clientOf({ url: hot.server.url, accessKey: 'reader', secretKey: 'reader-secret' });
    const calls = new TierCalls(reader);
    const restoring = { method: 'POST', bucket: 'first', key: 'a', query: { restore: '' } } as const;
    for (const call of [
      () => calls.list(),
      () => calls.remove('A', true),
      () => calls.recall('A'),
      () => reader.request(restoring),
    ])
      await expect(call()).rejects.toMatchObject({ code: 'AccessDenied' });
    reader.transport.close();
  });
});

describe('a transition', () => {
  it('keeps content, ETag and tags, removes the data from the drives, and deletes the tiered data after an overwrite or a deletion', async () => {
    await tieredBucket('plain');
    const objects = { empty: content(0), large: content(17_000_000), 'small ü': content(100) };
    for (const [key, bytes] of Object.entries(objects))
      await s3.put('plain', key, bytes, { headers: { 'x-amz-tagging': 'a=b' } });
    await expect.poll(() => classes('plain'), SOON).toEqual(['PLAIN', 'PLAIN', 'PLAIN']);
    for (const [key, bytes] of Object.entries(objects)) {
      expect(await digestOf(s3, 'plain', key)).toBe(md5(bytes));
      expect(await s3.head('plain', key)).toMatchObject({ etag: md5(bytes), headers: { 'x-amz-tagging-count': '1' } });
    }
    const tier = { tier: 'PLAIN' };
    expect(await metricValues(s3, 'minio_node_tier_requests_success', tier)).toEqual([2]);
    expect(await metricValues(s3, 'minio_node_tier_ttlb_seconds_distribution', { ...tier, le: '300.000' })).toEqual([
      2,
    ]);
    await expect.poll(() => new Set(filesOf('plain', 'large')), SOON).toEqual(new Set(['xl.meta']));
    await expect(tiers.remove('PLAIN', false)).rejects.toMatchObject({ code: 'XMinioAdminTierBackendNotEmpty' });

    await s3.put('plain', 'large', content(7));
    await s3.delete('plain', 'empty');
    const sizes = async (): Promise<number[]> =>
      (await onTier('plain')).map(({ sizeBytes }) => sizeBytes).sort((a, b) => a - b);
    await expect.poll(sizes, SOON).toEqual([7, 100]);
    await s3.deleteBucket('plain', { force: true });
    await expect.poll(sizes, SOON).toEqual([]);
  });

  it('of noncurrent versions leaves the current one and the newer noncurrent ones', async () => {
    const days = '<NoncurrentDays>0</NoncurrentDays><NewerNoncurrentVersions>1</NewerNoncurrentVersions>';
    await tieredBucket(
      'older',
      `<NoncurrentVersionTransition>${days}<StorageClass>TIER</StorageClass></NoncurrentVersionTransition>`,
    );
    await s3.setVersioning('older', 'Enabled');
    for (const size of [1, 2, 3, 4]) await s3.put('older', 'a', content(size));
    await expect.poll(() => classes('older'), SOON).toEqual(['STANDARD', 'STANDARD', 'OLDER', 'OLDER']);
    await expect
      .poll(() => metricValues(s3, 'minio_node_ilm_action_count_transition_version_action'), SOON)
      .toEqual([2]);
  });

  it('keeps tags that change during the upload to the tier, and is abandoned if the object is overwritten or the rule removed meanwhile', async () => {
    await tieredBucket('race');
    let hold = link.hold(({ method }) => method === 'PUT');
    await s3.put('race', 'overwritten', content(10));
    await s3.put('race', 'tagged', content(20));
    await expect.poll(hold.count, SOON).toBe(2);
    await expect.poll(() => metricValues(s3, 'minio_node_ilm_transition_active_tasks'), SOON).toEqual([2]);
    await s3.put('race', 'overwritten', content(30));
    const body = Buffer.from('<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>');
    (await s3.request({ method: 'PUT', bucket: 'race', key: 'tagged', query: { tagging: '' }, body })).body.resume();
    hold.release();
    const state = async (): Promise<unknown> => [await classes('race'), (await onTier('race')).length];
    await expect.poll(state, SOON).toEqual([['RACE', 'RACE'], 2]);
    expect(await digestOf(s3, 'race', 'overwritten')).toBe(md5(content(30)));
    expect(await s3.tagsOf('race', 'tagged')).toEqual({ a: 'b' });

    hold = link.hold(({ method }) => method === 'PUT');
    await s3.put('race', 'unruled', content(40));
    await expect.poll(hold.count, SOON).toBe(1);
    await removeRules('race');
    hold.release();
    await expect.poll(state, SOON).toEqual([['RACE', 'RACE', 'STANDARD'], 2]);
  });

  it('is retried until an offline tier is back, and so is the deletion of data on that tier', async () => {
    await tieredBucket('offline');
    await s3.put('offline', 'deleted', content(1));
    await expect.poll(() => classes('offline'), SOON).toEqual(['OFFLINE']);
    link.isOffline = true;
    const reading = new AbortController();
    s3.get('offline', 'deleted', { signal: reading.signal }).catch(() => undefined);
    const failures = async (): Promise<number | undefined> =>
      (await metricValues(s3, 'minio_node_tier_requests_failure', { tier: 'OFFLINE' }))[0];
    await expect.poll(failures, SOON).toBeGreaterThan(0);
    reading.abort();
    link.refused = 0;
    await s3.delete('offline', 'deleted');
    await s3.put('offline', 'new', content(2));
    await expect.poll(() => link.refused, SOON).toBeGreaterThanOrEqual(2);
    await expect.poll(() => metricValues(s3, 'minio_node_ilm_transition_pending_tasks'), SOON).not.toEqual([0]);
    expect(await digestOf(s3, 'offline', 'new')).toBe(md5(content(2)));
    link.isOffline = false;
    await expect
      .poll(async () => [await classes('offline'), await onTier('offline')], SOON)
      .toMatchObject([['OFFLINE'], [{ sizeBytes: 2 }]]);
  });

  it('is not delayed by another tier that stalls, nor is a deletion', async () => {
    for (const bucket of ['stalled', 'healthy']) await tieredBucket(bucket);
    const hold = link.hold(({ url = '' }) => url.includes('STALLED'));
    onTestFinished(hold.release);
    for (let key = 0; key < 10; key++) await s3.put('stalled', String(key), content(1));
    await expect.poll(hold.count, SOON).toBeGreaterThanOrEqual(4);
    await s3.put('healthy', 'a', content(1));
    await expect.poll(() => classes('healthy'), SOON).toEqual(['HEALTHY']);
    await s3.delete('healthy', 'a');
    await expect.poll(() => onTier('healthy'), SOON).toEqual([]);
    hold.release();
    await expect.poll(() => classes('stalled'), SOON).toEqual(Array(10).fill('STALLED'));
  });
});

describe('a restore', () => {
  it('creates a local copy that can be read without the remote tier', async () => {
    await tieredBucket('restore');
    const listening = await s3.stream({
      method: 'GET',
      bucket: 'restore',
      query: { events: 's3:ObjectRestore:*', ping: '1' },
    });
    let events = '';
    listening.body.on('data', (chunk: Buffer) => (events += chunk.toString())).on('error', () => undefined);
    const bytes = content(1_500_000);
    await s3.put('restore', 'a', bytes, { headers: { 'x-amz-tagging': 'a=b' } });
    await expect.poll(() => classes('restore'), SOON).toEqual(['RESTORE']);
    await expect(restore('restore', 'a', '<Days>0</Days>')).rejects.toMatchObject({ code: 'MalformedXML' });
    const hold = link.hold(({ method }) => method === 'GET');
    expect(await restore('restore', 'a')).toBe(202);
    await expect(restore('restore', 'a')).rejects.toMatchObject({ code: 'RestoreAlreadyInProgress' });
    expect(await restoreOf('restore', 'a')).toBe('ongoing-request="true"');
    hold.release();
    await expect.poll(() => restoreOf('restore', 'a'), SOON).toMatch(/"false", expiry-date=".* 00:00:00 GMT"$/);
    await expect.poll(() => events, SOON).toMatch(/s3:ObjectRestore:Post.*s3:ObjectRestore:Completed/s);
    listening.body.destroy();
    const first = await restoreOf('restore', 'a');
    expect(await restore('restore', 'a', '<Days>9</Days>')).toBe(200);
    expect(await restoreOf('restore', 'a')).not.toBe(first);
    link.isOffline = true;
    expect(await digestOf(s3, 'restore', 'a').finally(() => (link.isOffline = false))).toBe(md5(bytes));
    expect(await s3.tagsOf('restore', 'a')).toEqual({ a: 'b' });
    await s3.put('first', 'local', bytes);
    await expect(restore('first', 'local')).rejects.toMatchObject({ code: 'InvalidObjectState' });
  });

  it('fails, as does a read, if the data on the tier is corrupted', async () => {
    await remote.createBucket('unversioned');
    await addTier('ROTTEN', { Bucket: 'unversioned' });
    await s3.createBucket('rotten');
    await setRule('rotten', AT_ONCE);
    await s3.put('rotten', 'a', content(100));
    await expect.poll(() => classes('rotten'), SOON).toEqual(['ROTTEN']);
    const [stored] = await versionsIn(remote, 'unversioned');
    await remote.put('unversioned', stored?.key ?? '', content(100, 2));
    await expect(s3.request({ method: 'GET', bucket: 'rotten', key: 'a', attempts: 1 })).rejects.toMatchObject({
      status: 503,
    });
    expect(await restore('rotten', 'a')).toBe(202);
    await expect.poll(() => restoreOf('rotten', 'a'), SOON).toBeUndefined();
  });
});

it('tiering deletes the data of a deleted bucket although the tier refuses to delete one object', async () => {
  await remote.createBucket('holding', { withLock: true });
  await addTier('HELD', { Bucket: 'holding' });
  await s3.createBucket('held');
  await setRule('held', AT_ONCE);
  for (const size of [1, 2]) await s3.put('held', String(size), content(size));
  await expect.poll(() => classes('held'), SOON).toEqual(['HELD', 'HELD']);
  const { key } = (await versionsIn(remote, 'holding')).find(({ sizeBytes }) => sizeBytes === 1)!;
  const body = Buffer.from('<LegalHold><Status>ON</Status></LegalHold>');
  const headers = { 'content-md5': Buffer.from(md5(body), 'hex').toString('base64') };
  (
    await remote.request({ method: 'PUT', bucket: 'holding', key, query: { 'legal-hold': '' }, headers, body })
  ).body.resume();
  await s3.deleteBucket('held', { force: true });
  await expect.poll(() => versionsIn(remote, 'holding'), SOON).toMatchObject([{ key }]);
});

describe('one faulty object on a tier', () => {
  it.each(['truncated', 403, 507] as const)(
    '(%s) fails its own restore and the job that recalls all objects from the tier, but does not mark the tier as offline',
    async (fault) => {
      const bucket = `bad-${fault}`;
      await tieredBucket(bucket);
      for (const size of [100, 200]) await s3.put(bucket, size === 100 ? 'bad' : 'good', content(size));
      await expect.poll(() => classes(bucket), SOON).toEqual([bucket.toUpperCase(), bucket.toUpperCase()]);
      await removeRules(bucket);
      const { key, versionId } = (await onTier(bucket)).find(({ sizeBytes }) => sizeBytes === 100)!;
      onTestFinished(() => void (link.statusFor = undefined));
      if (fault !== 'truncated') link.statusFor = ({ url = '' }) => (url.includes(key) ? fault : undefined);
      else {
        await remote.delete('archive', key, { versionId });
        await remote.put('archive', key, content(10), { versionId });
      }
      await restore(bucket, 'bad');
      await expect.poll(() => restoreOf(bucket, 'bad'), SOON).toBeUndefined();
      const jobs = new JobsClient(s3);
      const id = await tiers.recall(bucket.toUpperCase());
      await expect.poll(() => jobs.status(id), SOON).toMatchObject({ state: 'failed', failures: [{ key: 'bad' }] });
      expect(await classes(bucket)).toEqual([bucket.toUpperCase(), 'STANDARD']);
    },
  );

  it('that the tier rejects is not retried as if the tier were offline', async () => {
    await tieredBucket('rejected');
    onTestFinished(() => void (link.statusFor = undefined));
    const before = link.refused;
    link.statusFor = ({ headers }) => (headers['x-amz-meta-name'] === 'bad' ? 400 : undefined);
    await s3.put('rejected', 'bad', content(1));
    await expect.poll(() => link.refused - before, SOON).toBeGreaterThanOrEqual(3);
    await s3.put('rejected', 'good', content(1));
    await expect.poll(() => classes('rejected'), SOON).toEqual(['STANDARD', 'REJECTED']);
    await s3.delete('rejected', 'bad');
  });
});

it('a recall from a tier keeps metadata that a client replaces while the object is being copied back', async () => {
  await tieredBucket('edited');
  await s3.put('edited', 'a', content(3), { headers: { 'x-amz-checksum-crc32': crc32Header(content(3)) } });
  await expect.poll(() => classes('edited'), SOON).toEqual(['EDITED']);
  await removeRules('edited');
  // The server may still be checking the data that earlier tests have removed from their tiers.
  const hold = link.hold(({ url = '', headers }) => url.includes('/EDITED/') && headers.range !== undefined);
  onTestFinished(hold.release);
  const id = await tiers.recall('EDITED');
  await expect.poll(hold.count, SOON).toBe(1);
  const headers = { 'x-amz-metadata-directive': 'REPLACE', 'content-type': 'video/mp4' };
  await s3.copy({ bucket: 'edited', key: 'a' }, 'edited', 'a', { headers });
  hold.release();
  await expect.poll(async () => (await new JobsClient(s3).status(id)).state, SOON).toBe('completed');
  expect(await classes('edited')).toEqual(['STANDARD']);
  expect((await s3.head('edited', 'a')).contentType).toBe('video/mp4');
});

it('a resumed recall from a tier also copies back the objects that were transitioned while the recall was canceled', async () => {
  await tieredBucket('resumed');
  for (const size of [1, 2]) await s3.put('resumed', size === 1 ? 'a' : 'b', content(size));
  await expect.poll(() => classes('resumed'), SOON).toEqual(['RESUMED', 'RESUMED']);
  await removeRules('resumed');
  const { key: second } = (await onTier('resumed')).find(({ sizeBytes }) => sizeBytes === 2)!;
  const hold = link.hold(({ url = '' }) => url.includes(second));
  onTestFinished(hold.release);
  const jobs = new JobsClient(s3);
  const id = await tiers.recall('RESUMED');
  await expect.poll(async () => (await jobs.status(id)).tasks, SOON).toMatchObject([{ bucket: 'resumed', key: 'a' }]);
  await jobs.cancel(id);
  await expect.poll(async () => (await jobs.status(id)).state, SOON).toBe('canceled');
  hold.release();
  await setRule('resumed', AT_ONCE);
  await s3.put('resumed', 'a', content(3));
  await expect.poll(async () => (await classes('resumed'))[0], SOON).toBe('RESUMED');
  await removeRules('resumed');
  await jobs.resume(id);
  await expect.poll(async () => (await jobs.status(id)).state, SOON).toBe('completed');
  expect(await classes('resumed')).toEqual(['STANDARD', 'STANDARD']);
});

it('a tier that points to the bucket itself gets each object once, and the tiered copy is not transitioned again', async () => {
  const { url: Endpoint, accessKey: AccessKey, secretKey: SecretKey } = hot.server;
  await s3.createBucket('loop');
  await addTier('LOOP', { Endpoint, AccessKey, SecretKey, Bucket: 'loop' });
  await setRule('loop', AT_ONCE);
  const expected: string[] = [];
  for (const key of ['a', 'b', 'c']) {
    await s3.put('loop', key, content(100));
    expected.unshift('STANDARD');
    expected.push('LOOP');
    await expect.poll(() => classes('loop'), SOON).toEqual(expected);
  }
  expect(await digestOf(s3, 'loop', 'a')).toBe(md5(content(100)));
});

it('tiering stops transitioning when a cycle of tiers leads the data back to its bucket', async () => {
  const { url: Endpoint, accessKey: AccessKey, secretKey: SecretKey } = hot.server;
  const buckets = ['ring1', 'ring2', 'ring3'];
  for (const bucket of buckets) await s3.createBucket(bucket);
  for (const [index, bucket] of buckets.entries()) {
    await addTier(bucket.toUpperCase(), { Endpoint, AccessKey, SecretKey, Bucket: buckets[(index + 1) % 3] });
    await setRule(bucket, AT_ONCE);
  }
  const expected: string[][] = [[], [], []];
  for (const key of ['a', 'b']) {
    await s3.put('ring1', key, content(100));
    expected[0]!.unshift('STANDARD');
    for (const [index, bucket] of buckets.entries()) expected[index]!.push(bucket.toUpperCase());
    await expect.poll(() => Promise.all(buckets.map(classes)), SOON).toEqual(expected);
  }
  expect(await digestOf(s3, 'ring1', 'a')).toBe(md5(content(100)));
  for (const key of ['a', 'b']) await s3.delete('ring1', key);
  await expect.poll(() => Promise.all(buckets.map(classes)), SOON).toEqual([[], [], []]);
});

it('tiering is managed with the ilm commands, up to a recall that empties the tier', async () => {
  const keys = ['--access-key', 'cold', '--secret-key', SECRET];
  const location = ['--endpoint', link.url, '--bucket', 'archive', '--prefix', 'RECALL/'];
  expect((await mts('ilm', 'tier', 'add', 's3', 'hot', 'recall', ...location, ...keys)).objects).toMatchObject([
    { status: 'success', tierName: 'RECALL', tierType: 's3' },
  ]);
  await s3.createBucket('recall', { withLock: true });
  await setRule('recall', AT_ONCE);
  const headers = { 'x-amz-object-lock-legal-hold': 'ON', 'x-amz-checksum-crc32': 'AAAAAA==' };
  await s3.put('recall', 'held', content(0), { headers });
  await s3.put('recall', 'a', content(600_000));
  await expect.poll(() => classes('recall'), SOON).toEqual(['RECALL', 'RECALL']);
  const before = await versionsIn(s3, 'recall');
  expect((await mts('ilm', 'restore', 'hot/recall/a')).objects).toEqual([{ status: 'success', restored: 1 }]);
  expect((await mts('ilm', 'tier', 'update', 'hot', 'RECALL', ...keys)).code).toBe(0);
  expect((await mts('ilm', 'tier', 'ls', 'hot')).stdout).not.toContain(SECRET);

  await expect(tiers.recall('RECALL')).rejects.toThrow(/rule r of bucket recall/);
  await removeRules('recall');
  const { stdout } = await runMts(['ilm', 'tier', 'recall', 'hot', 'RECALL'], { MC_HOST_hot: hostOf(hot.server) });
  const [, suggested = ''] = /Follow it with `mts (.*)`/.exec(stdout) ?? [];
  expect((await mts(...suggested.split(' '), '--wait')).code).toBe(0);
  await expect.poll(() => onTier('recall'), SOON).toEqual([]);
  expect((await mts('ilm', 'tier', 'rm', 'hot', 'RECALL')).code).toBe(0);
  expect(await versionsIn(s3, 'recall')).toEqual(before.map((version) => ({ ...version, storageClass: 'STANDARD' })));
  expect(await digestOf(s3, 'recall', 'a')).toBe(md5(content(600_000)));
  expect(await restoreOf('recall', 'a')).toBeUndefined();
  expect((await s3.head('recall', 'held')).headers['x-amz-object-lock-legal-hold']).toBe('ON');
});
