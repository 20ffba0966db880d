/**
 * Real mc drives transitions, restores and each type of batch job on mts, with a real MinIO as the other server. mts is
 * killed midway under concurrent writes. Afterwards mts, and then MinIO on the same drives, serve everything.
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { BatchCalls } from '../../src/shared/client/batch/index.js';
import type { S3 } from '../../src/shared/client/index.js';
import { RemoteLink } from '../support/doubles/remote-link.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { content, md5 } from '../support/drives/test-set.js';
import { clientOf, digestOf, hostOf, SOON, versionsIn } from '../support/clients/tiers.js';
import { MINIO } from './servers.js';

const ENV = {
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `a-key:${Buffer.alloc(32, 5).toString('base64')}`,
  MINIO_COMPRESSION_ENABLE: 'on',
  MINIO_COMPRESSION_ALLOW_ENCRYPTION: 'on',
  MINIO_COMPRESSION_EXTENSIONS: '.txt',
};
const KEYS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const SSE = { 'x-amz-server-side-encryption': 'AES256' };
const SAMPLES = [
  ['empty', content(0), {}],
  ['small', content(100), { 'x-amz-tagging': 'a=b' }],
  ['large', content(1_500_000), {}],
  ['words.txt', Buffer.from('words that repeat '.repeat(50_000)), {}],
  ['secret', content(700_000), SSE],
  ['secret.txt', Buffer.from('secret words '.repeat(50_000)), SSE],
] as const;
const MANY = Array.from({ length: 40 }, (_, index) => `key-${String(index).padStart(2, '0')}`);

const folder = temporaryFolder('tiers-batch');
const root = folder.toString();
const drives = [join(root, 'd{1...4}')];
let hot: ServerProcess;
let cold: ServerProcess;
let link: RemoteLink;
let s3: S3;
let remote: S3;
/** Every acknowledged version that must remain: bucket, key, version ID, MD5. */
const written: (readonly [string, string, string | undefined, string])[] = [];

beforeAll(async () => {
  [hot, cold] = await Promise.all([
    ServerProcess.start(drives, { ...ENV, MTS_LIFECYCLE_DAY: '2s', MINIO_SCANNER_CYCLE: '2s', MTS_JOB_SHARE: '20' }),
    ServerProcess.start([join(root, 'cold')], ENV, { program: MINIO }),
  ]);
  link = await RemoteLink.open(cold.url);
  [s3, remote] = [clientOf({ url: hot.url, ...KEYS }), clientOf({ url: cold.url, ...KEYS })];
  await Promise.all([s3.createBucket('live'), remote.createBucket('archive')]);
});

afterAll(async () => {
  for (const client of [s3, remote]) client.transport.close();
  await Promise.all([hot.end('SIGKILL'), cold.end('SIGKILL'), link[Symbol.asyncDispose]()]);
  folder[Symbol.dispose]();
});

/** The JSON objects that mc prints. */
async function mc(...words: readonly string[]): Promise<Record<string, unknown>[]> {
  const env = { HOME: root, MC_HOST_hot: hostOf({ url: hot.url, ...KEYS }) };
  const { stdout } = await promisify(execFile)(process.env['MTS_MC'] ?? 'mc', ['--json', ...words], { env });
  return stdout
    .split('\n')
    .flatMap((line) => (line.startsWith('{') ? [JSON.parse(line) as Record<string, unknown>] : []));
}

async function put(bucket: string, key: string, bytes: Buffer, headers = {}): Promise<void> {
  const { versionId } = await s3.put(bucket, key, bytes, { headers });
  written.push([bucket, key, versionId, md5(bytes)]);
}

async function versionedBucket(client: S3, bucket: string): Promise<void> {
  await client.createBucket(bucket);
  await client.setVersioning(bucket, 'Enabled');
}

/** Writes new keys to a bucket during `work`, which ends with a kill. Then restarts the server. */
async function killedUnderWrites(bucket: string, work: () => Promise<void>): Promise<void> {
  const stop = new AbortController();
  const writer = (async (): Promise<void> => {
    for (let count = 0; !stop.signal.aborted && count < 40; count++, await sleep(100))
      await put(bucket, `live/${written.length}`, content(10 + count), SSE).catch((error: unknown) => {
        if (!stop.signal.aborted) throw error;
      });
  })();
  await work().finally(() => stop.abort());
  await hot.end('SIGKILL');
  await writer;
  await hot.start();
}

async function expectEverything(): Promise<void> {
  for (const [bucket, key, versionId, digest] of written)
    expect(await digestOf(s3, bucket, key, versionId), `${bucket}/${key}`).toBe(digest);
}

const restoreOf = async (key: string): Promise<unknown> => (await s3.head('tiered', key)).headers['x-amz-restore'];

/** True when every version is on the tier, and the tier has nothing else. */
async function isSettled(): Promise<boolean> {
  const local = (await versionsIn(s3, 'tiered')).filter(({ isDeleteMarker }) => !isDeleteMarker);
  const onTier = await versionsIn(remote, 'archive');
  return local.every(({ storageClass }) => storageClass === 'COLD') && onTier.length === local.length;
}

it(
  'mts transitions objects to a tier and restores them although it is killed meanwhile, and leaves no orphaned data on the tier',
  { tags: ['soak'], timeout: 240_000 },
  async () => {
    const location = ['--endpoint', link.url, '--bucket', 'archive', '--prefix', 'site/'];
    await mc(
      'ilm',
      'tier',
      'add',
      'minio',
      'hot',
      'COLD',
      ...location,
      '--access-key',
      ACCESS_KEY,
      '--secret-key',
      SECRET_KEY,
    );
    await mc('ilm', 'tier', 'check', 'hot', 'COLD');
    expect(JSON.stringify(await mc('ilm', 'tier', 'ls', 'hot'))).toMatch(/"SecretKey":"REDACTED"/);
    await versionedBucket(s3, 'tiered');
    const current = ['--transition-days', '0', '--transition-tier', 'COLD'];
    await mc(
      'ilm',
      'rule',
      'add',
      'hot/tiered',
      ...current,
      '--noncurrent-transition-days',
      '1',
      '--noncurrent-transition-tier',
      'COLD',
    );
    for (const [key, bytes, headers] of SAMPLES) await put('tiered', key, bytes, headers);
    await expect.poll(isSettled, SOON).toBe(true);

    // When the server is killed, the tier has just stored a transitioned object, and is sending the data for a restore.
    const hold = link.hold(
      ({ method, url = '' }) => method === 'PUT' || (method === 'GET' && !url.includes('list-type')),
    );
    const body = Buffer.from('<RestoreRequest><Days>3000</Days></RestoreRequest>');
    (await s3.request({ method: 'POST', bucket: 'tiered', key: 'secret', query: { restore: '' }, body })).body.resume();
    await put('tiered', 'small', content(200));
    await killedUnderWrites('tiered', () => expect.poll(hold.count, SOON).toBeGreaterThanOrEqual(3));
    hold.release();
    await expect.poll(() => restoreOf('secret'), SOON).toMatch(/ongoing-request="false"/);
    await expect.poll(isSettled, SOON).toBe(true);

    expect(await mc('ilm', 'restore', '--days', '3000', 'hot/tiered/words.txt')).toEqual([
      { status: 'success', restored: 1 },
    ]);
    const brief = Buffer.from('<RestoreRequest><Days>1</Days></RestoreRequest>');
    (
      await s3.request({ method: 'POST', bucket: 'tiered', key: 'large', query: { restore: '' }, body: brief })
    ).body.resume();
    await expect.poll(() => restoreOf('large'), SOON).toBeUndefined();
    const versions = (await versionsIn(s3, 'tiered')).length;
    await expect
      .poll(async () => (await mc('ilm', 'tier', 'info', 'hot'))[0]?.['tiers'], { ...SOON, interval: 1000 })
      .toMatchObject([{ Name: 'STANDARD' }, { Name: 'COLD', Stats: { numVersions: versions } }]);
    await expectEverything();
    expect(hot.output).not.toContain(SECRET_KEY);
  },
);

it('mts finishes each type of batch job across a kill', { timeout: 240_000, tags: ['soak'] }, async () => {
  await Promise.all([
    ...['pushed', 'pulled', 'rotated', 'expired'].map((bucket) => versionedBucket(s3, bucket)),
    ...['pushed', 'pulled'].map((bucket) => versionedBucket(remote, bucket)),
  ]);
  for (const [key, bytes, headers] of SAMPLES) {
    await put('pushed', key, bytes, headers);
    const { versionId } = await remote.put('pulled', key, bytes, { headers });
    written.push(['pulled', key, versionId, md5(bytes)]);
  }
  await Promise.all([s3.delete('pushed', 'small'), remote.delete('pulled', 'small')]);
  await Promise.all(
    MANY.map(async (key) => {
      await put('rotated', key, content(50), SSE);
      await s3.put('expired', key, content(1));
      await put('expired', key, content(2));
    }),
  );
  const credentials = `endpoint: "${link.url}", credentials: {accessKey: ${ACCESS_KEY}, secretKey: ${SECRET_KEY}}`;
  const files = [
    `replicate:\n  source: {type: minio, bucket: pushed}\n  target: {type: minio, bucket: pushed, ${credentials}}`,
    `replicate:\n  source: {type: minio, bucket: pulled, ${credentials}}\n  target: {type: minio, bucket: pulled}`,
    'keyrotate:\n  bucket: rotated\n  encryption: {type: sse-kms, key: a-key}',
    'expire:\n  bucket: expired\n  rules:\n    - {type: object, purge: {retainVersions: 1}}',
  ].map((yaml, index) => {
    const file = join(root, `job${index}.yaml`);
    writeFileSync(file, `${yaml}\n  apiVersion: v1\n`);
    return file;
  });
  const kindOf = async (key = ''): Promise<unknown> =>
    (await s3.head('rotated', key)).headers['x-amz-server-side-encryption'];
  const rotatedBefore = await versionsIn(s3, 'rotated');
  const hold = link.hold(({ url = '' }) => url.includes('/large'));
  const ids: string[] = [];
  await killedUnderWrites('live', async () => {
    const start = async (file: string): Promise<void> =>
      void ids.push(((await mc('batch', 'start', 'hot', file))[0]?.['result'] as { id: string }).id);
    await Promise.all(files.slice(0, 2).map(start));
    await expect.poll(hold.count, SOON).toBe(2);
    await Promise.all(files.slice(2).map(start));
    await expect
      .poll(async () => [await kindOf(MANY[0]), (await versionsIn(s3, 'expired', MANY[0])).length], SOON)
      .toEqual(['aws:kms', 1]);
  });
  hold.release();
  for (const id of ids) {
    const last = (await mc('batch', 'status', 'hot', id)).at(-1);
    expect(await new BatchCalls(s3).status(id)).toMatchObject({ failures: [], error: '' });
    expect(last).toMatchObject({ status: 'complete' });
  }
  expect((await mc('batch', 'list', 'hot'))[0]?.['jobs']).toMatchObject(ids.map(() => ({ status: 'completed' })));

  for (const bucket of ['pushed', 'pulled'])
    expect(await versionsIn(s3, bucket)).toEqual(await versionsIn(remote, bucket));
  for (const [bucket, key, versionId, digest] of written)
    if (bucket === 'pushed') expect(await digestOf(remote, bucket, key, versionId)).toBe(digest);
  expect(await versionsIn(s3, 'rotated')).toEqual(rotatedBefore);
  expect(new Set(await Promise.all(MANY.map(kindOf)))).toEqual(new Set(['aws:kms']));
  expect((await versionsIn(s3, 'expired')).map(({ key }) => key)).toEqual(MANY);
  await expectEverything();
  expect(hot.output).not.toContain(SECRET_KEY);
});

it('MinIO serves all tiered and batch-copied objects from the drives that mts left', { tags: ['soak'] }, async () => {
  const listed = await versionsIn(s3, 'tiered');
  expect(await hot.end()).toBe(0);
  hot = await ServerProcess.start(drives, ENV, { program: MINIO, port: hot.port });
  // MinIO loads its tiers after it has begun to serve.
  await expect.poll(() => digestOf(s3, 'tiered', 'large'), SOON).toBe(md5(content(1_500_000)));
  await expectEverything();
  expect(await versionsIn(s3, 'tiered')).toEqual(listed);
  await mc('ilm', 'tier', 'check', 'hot', 'COLD');
  link.isOffline = true;
  expect(await digestOf(s3, 'tiered', 'secret')).toBe(md5(content(700_000)));
});
