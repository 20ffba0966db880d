// @module-tag long
/** Batch jobs between two servers in this process. */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { silentLog } from '../../src/shared/base/index.js';
import { BatchCalls } from '../../src/shared/client/batch/index.js';
import { md5Header, type BatchStatus, type S3 } from '../../src/shared/client/index.js';
import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { openServer, type OpenServer } from '../../src/server/main/server.js';
import { sealPayload } from '../../src/shared/encoding/index.js';
import { metricValues } from '../support/servers/metric-values.js';
import { RemoteLink } from '../support/doubles/remote-link.js';
import { temporaryFolder } from '../support/folders.js';
import { content, md5 } from '../support/drives/test-set.js';
import { clientOf, crc32Header, digestOf, hostOf, SOON, versionsIn, type Endpoint } from '../support/clients/tiers.js';
import { runMts, type Ended } from '../support/clients/mts.js';

const folder = temporaryFolder('batch');
let server: OpenServer;
let endpoint: Endpoint;
let other: RunningServer;
let link: RemoteLink;
let s3: S3;
let remote: S3;
let batch: BatchCalls;

beforeAll(async () => {
  const keys = { accessKey: 'operator', secretKey: 'operator-secret' };
  const environment = { MINIO_KMS_SECRET_KEY: `main:${Buffer.alloc(32, 1).toString('base64')}` };
  const drives = [join(folder.toString(), 'drive')];
  server = await openServer({
    drives,
    address: '127.0.0.1:0',
    ...keys,
    environment,
    log: silentLog,
    allowRootDrive: true,
  });
  endpoint = { url: `http://127.0.0.1:${server.port}`, ...keys };
  other = await startServer({ accessKey: 'other', secretKey: 'other-secret' });
  link = await RemoteLink.open(other.url);
  [s3, remote] = [clientOf(endpoint), clientOf(other)];
  batch = new BatchCalls(s3);
});

afterAll(async () => {
  for (const client of [s3, remote]) client.transport.close();
  await server.close(5000);
  await link[Symbol.asyncDispose]();
  await other.close();
  folder[Symbol.dispose]();
});

/** Job definitions are YAML, and JSON is valid YAML. */
const job = (type: string, fields: object): string => JSON.stringify({ [type]: { apiVersion: 'v1', ...fields } });
const here = (bucket: string, more: object = {}): object => ({ type: 'minio', bucket, ...more });
const there = (bucket: string, more: object = {}): object =>
  here(bucket, { endpoint: link.url, credentials: { accessKey: 'other', secretKey: 'other-secret' }, ...more });

async function ended(id: string): Promise<BatchStatus> {
  await expect.poll(async () => (await batch.status(id)).state, SOON).toMatch(/completed|failed|canceled/);
  return batch.status(id);
}
const run = async (yaml: string, calls = batch): Promise<BatchStatus> => ended((await calls.start(yaml)).id);

async function versionedBucket(client: S3, bucket: string): Promise<void> {
  await client.createBucket(bucket);
  await client.setVersioning(bucket, 'Enabled');
}
const keysIn = async (client: S3, bucket: string): Promise<string[]> =>
  (await versionsIn(client, bucket)).map(({ key }) => key);

async function admin(path: string, query: Record<string, string>, body?: Uint8Array): Promise<void> {
  (await s3.request({ method: 'PUT', plainPath: `/minio/admin/v3/${path}`, query, body })).body.resume();
}

function failRequests(statusFor: RemoteLink['statusFor']): void {
  link.statusFor = statusFor;
  onTestFinished(() => void (link.statusFor = undefined));
}

/** Creates a user whose policy allows starting jobs and also contains `statements`. */
async function userWith(name: string, ...statements: object[]): Promise<S3> {
  const secretKey = `${name}-secret`;
  const user = Buffer.from(JSON.stringify({ secretKey, status: 'enabled' }));
  await admin('add-user', { accessKey: name }, await sealPayload(endpoint.secretKey, user, { kind: 'pbkdf2-aes' }));
  const Statement = [{ Effect: 'Allow', Action: ['admin:StartBatchJob'] }, ...statements];
  await admin('add-canned-policy', { name }, Buffer.from(JSON.stringify({ Version: '2012-10-17', Statement })));
  await admin('set-user-or-group-policy', { policyName: name, userOrGroup: name, isGroup: 'false' });
  return clientOf({ url: endpoint.url, accessKey: name, secretKey });
}
const on = (Effect: string, action: string, resource: string): object => ({
  Effect,
  Action: [action],
  Resource: [`arn:aws:s3:::${resource}`],
});

describe('expire', () => {
  it('does not replicate its deletions, and keeps a version that has not been replicated yet', async () => {
    await Promise.all([versionedBucket(s3, 'mirrored'), versionedBucket(remote, 'mirrored')]);
    const target = `${hostOf({ ...other, url: link.url })}/mirrored`;
    const words = ['replicate', 'add', 'srv/mirrored', '--remote-bucket', target, '--priority', '1', '--sync'];
    expect(await runMts(words, { MC_HOST_srv: hostOf(endpoint) })).toMatchObject({ code: 0 });
    await s3.put('mirrored', 'sent', content(1));
    await expect
      .poll(async () => (await s3.head('mirrored', 'sent')).headers['x-amz-replication-status'], SOON)
      .toBe('COMPLETED');
    failRequests(({ url = '' }) => (url.includes('/unsent') ? 403 : undefined));
    await s3.put('mirrored', 'unsent', content(1));
    const status = await run(
      job('expire', { bucket: 'mirrored', rules: [{ type: 'object' }], retry: { attempts: 1 } }),
    );
    expect(status.failures).toMatchObject([{ key: 'unsent', reason: expect.stringMatching(/replication/) as string }]);
    expect(await keysIn(s3, 'mirrored')).toEqual(['unsent']);
    link.statusFor = undefined;
    await expect.poll(() => keysIn(remote, 'mirrored'), SOON).toEqual(['sent', 'unsent']);
  });

  it('deletes what its dry run lists, by the first rule that matches the latest version', async () => {
    await versionedBucket(s3, 'expire');
    const headers = { 'x-amz-tagging': 'kind=scratch' };
    for (const key of ['a/gone', 'a/kept', 'a/tagged', 'a/tagged', 'a/tagged', 'a/large', 'b/tagged'])
      await s3.put('expire', key, content(key === 'a/large' ? 2000 : 10), key === 'a/kept' ? {} : { headers });
    await s3.delete('expire', 'a/gone');
    const before = await versionsIn(s3, 'expire');
    const rules = [
      { type: 'object', olderThan: '1h' },
      {
        type: 'object',
        tags: [{ key: 'kind', value: 'scr*' }],
        size: { lessThan: '1KiB' },
        purge: { retainVersions: 1 },
      },
      { type: 'deleted', name: 'a/g*' },
    ];
    const yaml = job('expire', { bucket: 'expire', prefix: 'a/', rules });
    const planned: string[] = [];
    for await (const { versionId } of batch.dryRun(yaml)) planned.push(versionId);
    expect(await versionsIn(s3, 'expire')).toEqual(before);
    expect((await run(yaml)).LastMetric).toMatchObject({ complete: true, expired: { objects: 3, deleteMarkers: 1 } });
    expect(await versionsIn(s3, 'expire')).toEqual(before.filter(({ versionId }) => !planned.includes(versionId)));
    expect(await keysIn(s3, 'expire')).toEqual(['a/kept', 'a/large', 'a/tagged', 'b/tagged']);
  });

  it('keeps locked versions and the delete marker that hides one, and reports the failure', async () => {
    await s3.createBucket('locked', { withLock: true });
    const until = new Date(Date.now() + 86_400_000).toISOString();
    for (const mode of ['COMPLIANCE', 'GOVERNANCE']) {
      const headers = { 'x-amz-object-lock-mode': mode, 'x-amz-object-lock-retain-until-date': until };
      await s3.put('locked', mode, content(0), { headers: { ...headers, 'x-amz-checksum-crc32': 'AAAAAA==' } });
    }
    await s3.delete('locked', 'COMPLIANCE');
    await s3.put('locked', 'free', content(1));
    const reports: unknown[] = [];
    await using hook = createServer((request, response) => {
      void json(request).then((report) => reports.push([request.headers.authorization, report]) && response.end());
    });
    await new Promise<void>((resolve) => hook.listen(0, '127.0.0.1', resolve));
    const notify = { endpoint: `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`, token: 'Bearer t' };
    const status = await run(
      job('expire', { bucket: 'locked', rules: [{ type: 'object' }, { type: 'deleted' }], notify }),
    );
    const counts = { objects: 1, objectsFailed: 2, deleteMarkersFailed: 1 };
    expect(status.LastMetric).toMatchObject({ complete: false, failed: true, expired: counts });
    const labels = { bucket: 'locked', jobId: status.LastMetric.jobID };
    await expect.poll(() => metricValues(s3, 'minio_bucket_batch_expire_objects', labels), SOON).toEqual([1]);
    await expect.poll(() => metricValues(s3, 'minio_bucket_batch_expire_objects_failed', labels), SOON).toEqual([2]);
    expect(reports).toMatchObject([['Bearer t', { failed: true, ...counts }]]);
    expect(await keysIn(s3, 'locked')).toEqual(['COMPLIANCE', 'COMPLIANCE', 'GOVERNANCE']);
  });

  it('has only the permissions of the user who started the job', async () => {
    await s3.createBucket('shared');
    for (const key of ['mine', 'theirs']) await s3.put('shared', key, content(1));
    const user = await userWith(
      'cleaner',
      on('Allow', 's3:*', 'shared*'),
      on('Deny', 's3:DeleteObject', 'shared/theirs'),
    );
    const calls = new BatchCalls(user);
    const rules = [{ type: 'object' }];
    await expect(calls.start(job('expire', { bucket: 'expire', rules }))).rejects.toMatchObject({
      code: 'AccessDenied',
    });
    const { id } = await calls.start(job('expire', { bucket: 'shared', rules }));
    expect((await ended(id)).failures).toMatchObject([
      { key: 'theirs', reason: 'cleaner is not allowed s3:DeleteObject' },
    ]);
    expect(await keysIn(s3, 'shared')).toEqual(['theirs']);
    for (const call of [() => calls.list(), () => calls.describe(id), () => calls.cancel(id)])
      await expect(call()).rejects.toMatchObject({ code: 'AccessDenied' });
    user.transport.close();
  });

  it('applies a denial of s3:DeleteObjectVersion to the null version once the bucket is versioned', async () => {
    for (const bucket of ['history', 'history-none']) {
      await s3.createBucket(bucket);
      await s3.put(bucket, 'old', content(1));
    }
    await s3.setVersioning('history', 'Enabled');
    const denial = on('Deny', 's3:DeleteObjectVersion', 'history*');
    const user = await userWith('pruner', on('Allow', 's3:*', 'history*'), denial);
    await expect(user.delete('history', 'old', { versionId: 'null' })).rejects.toMatchObject({ code: 'AccessDenied' });
    for (const bucket of ['history', 'history-none'])
      await run(job('expire', { bucket, rules: [{ type: 'object' }] }), new BatchCalls(user));
    expect([await keysIn(s3, 'history'), await keysIn(s3, 'history-none')]).toEqual([['old'], []]);
    user.transport.close();
  });
});

it('keyrotate rewraps the object keys and changes nothing else', async () => {
  await versionedBucket(s3, 'rotate');
  const headers = { 'x-amz-server-side-encryption': 'AES256', 'x-amz-tagging': 'a=b' };
  for (const size of [100, 300_000]) await s3.put('rotate', 'secret', content(size), { headers });
  await s3.put('rotate', 'plain', content(1));
  const before = await versionsIn(s3, 'rotate');
  const rotate = (encryption: object): string => job('keyrotate', { bucket: 'rotate', encryption });
  await expect(batch.start(rotate({ type: 'sse-kms', key: 'absent' }))).rejects.toThrow(/cannot provide the new key/);
  for (const encryption of [{ type: 'sse-s3' }, { type: 'sse-kms', key: 'main', context: btoa('{"a":"b"}') }])
    expect((await run(rotate(encryption))).LastMetric).toMatchObject({ complete: true, rotation: { objects: 2 } });
  expect(await versionsIn(s3, 'rotate')).toEqual(before);
  for (const { key, versionId, sizeBytes } of before)
    expect(await digestOf(s3, 'rotate', key, versionId)).toBe(md5(content(sizeBytes)));
  expect((await s3.head('rotate', 'secret')).headers).toMatchObject({
    'x-amz-server-side-encryption': 'aws:kms',
    'x-amz-tagging-count': '1',
  });
  expect((await run(rotate({ type: 'sse-s3' }))).LastMetric).toMatchObject({
    failed: true,
    rotation: { objectsFailed: 2 },
  });
});

describe('replicate', () => {
  it('pushes and pulls versions and delete markers with their IDs, times, ETags and metadata', async () => {
    await Promise.all([versionedBucket(s3, 'source'), versionedBucket(remote, 'middle'), versionedBucket(s3, 'back')]);
    const headers = { 'x-amz-tagging': 'a=b%20c', 'x-amz-meta-owner': 'me', 'content-type': 'text/plain' };
    for (const size of [0, 10, 700_000]) await s3.put('source', 'a ü', content(size), { headers });
    await s3.put('source', 'deleted', content(1));
    await s3.delete('source', 'deleted');
    const uploadId = await s3.createUpload('source', 'parts');
    const parts = [];
    for (const [index, size] of [5 * 1024 * 1024, 9].entries()) {
      const { etag } = await s3.uploadPart('source', 'parts', uploadId, index + 1, content(size));
      parts.push({ partNumber: index + 1, etag });
    }
    await s3.completeUpload('source', 'parts', uploadId, parts);
    const push = job('replicate', { source: here('source'), target: there('middle') });
    const pull = job('replicate', { source: there('middle'), target: here('back') });
    for (const yaml of [push, pull, pull])
      expect(await run(yaml)).toMatchObject({
        failures: [],
        error: '',
        LastMetric: { replicate: { objects: 5, deleteMarkers: 1 } },
      });
    expect(await versionsIn(s3, 'back')).toEqual(await versionsIn(s3, 'source'));
    for (const key of ['a ü', 'parts']) expect(await digestOf(s3, 'back', key)).toBe(await digestOf(s3, 'source', key));
    expect((await s3.head('back', 'a ü')).headers).toMatchObject({
      'x-amz-meta-owner': 'me',
      'content-type': 'text/plain',
    });
    expect(await s3.tagsOf('back', 'a ü')).toEqual({ a: 'b c' });
  });

  it("with an endpoint of type s3 copies only the latest versions that pass the filter, and applies the target bucket's default encryption", async () => {
    await Promise.all([remote.createBucket('flat'), s3.createBucket('sealed')]);
    await s3.setEncryption('sealed', { algorithm: 'AES256' });
    await expect(batch.start(job('replicate', { source: here('source'), target: there('flat') }))).rejects.toThrow(
      /versioning/,
    );
    const flags = { filter: { tags: [{ key: 'a', value: 'b*' }] } };
    await run(job('replicate', { source: here('source'), target: there('flat', { type: 's3', prefix: 'x' }), flags }));
    await run(job('replicate', { source: there('flat', { type: 's3' }), target: here('sealed'), flags }));
    expect(await keysIn(remote, 'flat')).toEqual(['x/a ü']);
    expect(await s3.head('sealed', 'x/a ü')).toMatchObject({
      sizeBytes: 700_000,
      headers: { 'x-amz-server-side-encryption': 'AES256' },
    });
  });

  it.each(['push', 'pull'])(
    'appends each new null version of the source to the history of a versioned target exactly once: %s',
    async (direction) => {
      const bucket = `history-${direction}`;
      const [from, to] = direction === 'push' ? [s3, remote] : [remote, s3];
      await Promise.all([from.createBucket(bucket), to.createBucket(bucket)]);
      await to.put(bucket, 'a', content(1));
      await to.setVersioning(bucket, 'Enabled');
      const sides = direction === 'push' ? [here(bucket), there(bucket)] : [there(bucket), here(bucket)];
      const yaml = job('replicate', { source: sides[0], target: sides[1] });
      for (const size of [2, 3, 2]) {
        await from.put(bucket, 'a', content(size));
        expect(await run(yaml)).toMatchObject({ state: 'completed' });
      }
      await from.setVersioning(bucket, 'Suspended');
      await from.delete(bucket, 'a');
      for (const _ of [1, 2]) expect(await run(yaml)).toMatchObject({ state: 'completed' });
      expect((await versionsIn(to, bucket)).map(({ sizeBytes }) => sizeBytes)).toEqual([0, 2, 3, 2, 1]);
    },
  );

  it('copies later changes of tags and locks, and never unlocks a copy', async () => {
    await Promise.all([s3, remote].map((client) => client.createBucket('held', { withLock: true })));
    const set = async (resource: string, xml: string): Promise<void> => {
      const body = Buffer.from(xml);
      const request = { bucket: 'held', key: 'a', query: { [resource]: '' }, body, headers: md5Header(body) };
      (await s3.request({ method: 'PUT', ...request })).body.resume();
    };
    await s3.put('held', 'a', content(1));
    const yaml = job('replicate', { source: here('held'), target: there('held') });
    await run(yaml);
    await set('tagging', '<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>');
    await set(
      'retention',
      '<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate></Retention>',
    );
    for (const hold of ['ON', 'OFF']) {
      await set('legal-hold', `<LegalHold><Status>${hold}</Status></LegalHold>`);
      expect(await run(yaml)).toMatchObject({ state: 'completed' });
    }
    expect((await remote.head('held', 'a')).headers).toMatchObject({
      'x-amz-tagging-count': '1',
      'x-amz-object-lock-mode': 'GOVERNANCE',
      'x-amz-object-lock-legal-hold': 'ON',
    });
  });

  it('pulls delete markers and checksums for a user who has only write permissions on the target', async () => {
    await Promise.all([versionedBucket(remote, 'summed'), versionedBucket(s3, 'summed')]);
    const headers = { 'x-amz-checksum-crc32': crc32Header(content(9)) };
    for (const key of ['deleted', 'whole']) await remote.put('summed', key, content(9), { headers });
    await remote.delete('summed', 'deleted');
    for (const type of ['COMPOSITE', 'FULL_OBJECT']) {
      const scope = { 'x-amz-checksum-algorithm': 'CRC32', 'x-amz-checksum-type': type };
      const uploadId = await remote.createUpload('summed', type, { headers: scope });
      const { etag } = await remote.uploadPart('summed', type, uploadId, 1, content(9), { headers });
      const checksum = { ChecksumCRC32: headers['x-amz-checksum-crc32'] };
      await remote.completeUpload('summed', type, uploadId, [{ partNumber: 1, etag, checksum }]);
    }
    const actions = ['PutObject', 'ReplicateObject', 'DeleteObject', 'ReplicateDelete'];
    const user = await userWith('puller', ...actions.map((action) => on('Allow', `s3:${action}`, 'summed/*')));
    const yaml = job('replicate', { source: there('summed'), target: here('summed') });
    for (const _ of [1, 2]) expect(await run(yaml, new BatchCalls(user))).toMatchObject({ failures: [], error: '' });
    user.transport.close();
    expect(await versionsIn(s3, 'summed')).toEqual(await versionsIn(remote, 'summed'));
    const checksumOf = async (client: S3, key: string): Promise<unknown> =>
      (await client.head('summed', key, { headers: { 'x-amz-checksum-mode': 'ENABLED' } })).headers[
        'x-amz-checksum-crc32'
      ];
    for (const key of ['whole', 'COMPOSITE', 'FULL_OBJECT'])
      expect(await checksumOf(s3, key), key).toBe((await checksumOf(remote, key)) ?? 'a checksum');
  });

  it('fails if the remote server lists an object that cannot be read, or acknowledges an upload without storing it', async () => {
    await Promise.all([s3.createBucket('absent'), remote.createBucket('absent')]);
    await Promise.all([remote.put('absent', 'theirs', content(1)), s3.put('absent', 'ours', content(1))]);
    const flags = { retry: { attempts: 1 } };
    failRequests(({ method }) => (method === 'HEAD' ? 404 : undefined));
    const pulled = await run(job('replicate', { source: there('absent'), target: here('absent'), flags }));
    expect(pulled).toMatchObject({ state: 'failed', failures: [{ key: 'theirs' }] });
    failRequests(({ method }) => (method === 'PUT' ? 200 : undefined));
    const pushed = await run(job('replicate', { source: here('absent'), target: there('absent'), flags }));
    expect(pushed).toMatchObject({ state: 'failed', failures: [{ key: 'ours' }] });
  });

  it('does not push an object that no longer passes the filter after an overwrite', async () => {
    await Promise.all([s3.createBucket('filtered'), remote.createBucket('filtered')]);
    await s3.put('filtered', 'a', content(1), { headers: { 'x-amz-tagging': 'public=yes' } });
    const hold = link.hold(({ method }) => method === 'HEAD');
    const flags = { filter: { tags: [{ key: 'public', value: 'yes' }] } };
    const { id } = await batch.start(job('replicate', { source: here('filtered'), target: there('filtered'), flags }));
    await expect.poll(hold.count, SOON).toBe(1);
    await s3.put('filtered', 'a', content(2));
    hold.release();
    expect(await ended(id)).toMatchObject({ state: 'completed' });
    expect(await keysIn(remote, 'filtered')).toEqual([]);
  });

  it('fails if the other server goes offline or the user who started the job is disabled, and can be canceled', async () => {
    await Promise.all([s3.createBucket('many'), remote.createBucket('many')]);
    await Promise.all(Array.from({ length: 20 }, (_, index) => s3.put('many', `${index}`, content(1))));
    const user = await userWith('copier', on('Allow', 's3:*', 'many*'));
    const yaml = job('replicate', { source: here('many'), target: there('many'), flags: { retry: { delay: '1ms' } } });
    const interrupted = async (interrupt: (id: string) => unknown): Promise<BatchStatus> => {
      // The job sends a HEAD request first for every key, even for a key that an earlier job has copied.
      const hold = link.hold(({ method }) => method === 'HEAD');
      const { id } = await new BatchCalls(user).start(yaml);
      await expect.poll(hold.count, SOON).toBeGreaterThan(0);
      await interrupt(id);
      hold.release();
      return ended(id).finally(() => (link.isOffline = false));
    };
    const failed = { complete: false, failed: true };
    expect(await interrupted((id) => batch.cancel(id))).toMatchObject({ state: 'canceled', LastMetric: failed });
    expect((await interrupted(() => (link.isOffline = true))).error).toMatch(/remote bucket .* cannot be used/);
    const disable = (): Promise<void> => admin('set-user-status', { accessKey: 'copier', status: 'disabled' });
    expect(await interrupted(disable)).toMatchObject({
      error: expect.stringMatching(/no longer/) as string,
      LastMetric: failed,
    });
    user.transport.close();
  });
});

it('mts batch previews, starts, lists and describes an expire job, shows its status, and fails to cancel an unknown job', async () => {
  const mts = (...words: string[]): Promise<Ended> =>
    runMts(['batch', ...words, '--json'], { MC_HOST_srv: hostOf(endpoint) });
  await s3.createBucket('commands');
  await s3.put('commands', 'a', content(3));
  const file = join(folder.toString(), 'job.yaml');
  writeFileSync(file, job('expire', { bucket: 'commands', rules: [{ type: 'object' }] }));
  expect((await mts('start', 'srv', file, '--dry-run')).objects).toMatchObject([
    { key: 'a', wouldDelete: true },
    { total: { versions: 1, bytes: 3 } },
  ]);
  const { id } = (await mts('start', 'srv', file)).objects[0]?.['result'] as { id: string };
  expect((await mts('status', 'srv', id)).objects.at(-1)).toMatchObject({
    status: 'complete',
    metric: { expired: { objects: 1 } },
  });
  expect((await mts('list', 'srv', '--type', 'expire')).objects[0]?.['jobs']).toContainEqual(
    expect.objectContaining({ id, status: 'completed' }),
  );
  expect((await mts('describe', 'srv', id)).stdout).toContain('bucket: commands');
  expect(await mts('cancel', 'srv', 'nosuch')).toMatchObject({ code: 1 });
});
