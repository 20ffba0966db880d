// @module-tag long
/** For every combination of drive states, each operation succeeds if the health model says that its kind can. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import type { Store } from '../../../src/engine/store/index.js';
import { isStorageError } from '../../../src/shared/base/index.js';
import { clusterHealth, type DriveFacts } from '../../../src/shared/health/index.js';
import { FaultyDrive } from '../../support/doubles/faulty-drive.js';
import { FreshDeployment, poolOf, storeOver } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { ALL, BUCKET, GIB, put, read } from './pools/two-pools.js';

const STATES = ['ok', 'offline', 'rebuilding', 'full', 'slow'] as const;
type State = (typeof STATES)[number];

const [SMALL, LARGE] = [content(100), content(100_000)];
const FULL = { totalBytes: GIB, usedBytes: GIB, freeBytes: 0 };
/** The delay of a slow drive. It exceeds the shortest grace period that the store gives a late drive. */
const SLOW_MS = 130;

/** Prepares an operation on healthy drives, and returns it. */
type Operation = (store: Store, key: string) => Promise<(store: Store) => Promise<unknown>>;

const plain =
  (run: (store: Store, key: string) => Promise<unknown>): Operation =>
  (_, key) =>
    Promise.resolve((store) => run(store, key));

const onObject =
  (bytes: Buffer, run: (store: Store, key: string, versionId: string) => Promise<unknown>): Operation =>
  async (healthy, key) => {
    const { versionId } = await put(healthy, key, bytes);
    return (store) => run(store, key, versionId);
  };

const addPart = (store: Store, key: string, id: string) =>
  store.putPart(BUCKET, key, id, 1, body(LARGE), { finalize: finalizeWithMd5 });

const onUpload =
  (run: (store: Store, key: string, id: string, etag: string) => Promise<unknown>): Operation =>
  async (healthy, key) => {
    const { uploadId } = await healthy.createUpload(BUCKET, key, { metaUser: new Map() });
    const { etag } = await addPart(healthy, key, uploadId);
    return (store) => run(store, key, uploadId, etag);
  };

const expecting = (code: string, request: Promise<unknown>): Promise<unknown> =>
  request.catch((error: unknown) => {
    if ((error as { code: string }).code !== code) throw error;
  });

const tag = (store: Store, key: string): Promise<unknown> =>
  store.updateMetadata(BUCKET, key, {}, ({ metaSys }) => ({ metaSys, metaUser: new Map([['X-Amz-Tagging', 'a=b']]) }));

const READS: Record<string, Operation> = {
  listBuckets: plain((store) => store.listBuckets()),
  headBucket: plain((store) => store.bucketSettings(BUCKET)),
  headMissingBucket: plain((store) => expecting('bucket-not-found', store.bucketSettings('missing'))),
  headMissingKey: plain((store, key) => expecting('object-not-found', store.stat(BUCKET, key, {}))),
  getSmall: onObject(SMALL, read),
  getLarge: onObject(LARGE, read),
  getEmpty: onObject(content(0), read),
  list: plain((store) => store.list(BUCKET, { ...ALL, prefix: 'get' })),
  listVersions: plain((store) => store.listVersions(BUCKET, { ...ALL, prefix: 'get' })),
  listParts: onUpload((store, key, id) => store.listParts(BUCKET, key, id, { after: 0, limit: 10 })),
  listUploads: onUpload((store, prefix) => store.listUploads(BUCKET, { ...ALL, prefix })),
};

const WRITES: Record<string, Operation> = {
  putSmall: plain((store, key) => put(store, key, SMALL)),
  putLarge: plain((store, key) => put(store, key, LARGE)),
  overwrite: onObject(LARGE, (store, key) => put(store, key, SMALL)),
  tagSmall: onObject(SMALL, tag),
  tagLarge: onObject(LARGE, tag),
  legalHold: onObject(SMALL, (store, key) => store.setLock(BUCKET, key, {}, { legalHold: 'ON' })),
  deleteMarker: onObject(SMALL, (store, key) => store.delete(BUCKET, key, {})),
  deleteVersion: onObject(LARGE, (store, key, versionId) => store.delete(BUCKET, key, { versionId })),
  createUpload: plain((store, key) => store.createUpload(BUCKET, key, { metaUser: new Map() })),
  putPart: onUpload(addPart),
  completeUpload: onUpload((store, key, id, etag) =>
    store
      .completeUpload(BUCKET, key, id, [{ number: 1, etag }], { finalize: () => ({ etag: 'abc-1' }) })
      .then(() => read(store, key)),
  ),
  abortUpload: onUpload((store, key, id) => store.abortUpload(BUCKET, key, id)),
  makeBucket: plain((store) => store.makeBucket('created', {})),
  updateBucket: plain((store) =>
    store.updateBucket(BUCKET, new Map([['TaggingConfigXML', Buffer.from('<Tagging/>')]])),
  ),
  async deleteBucket(healthy) {
    await healthy.makeBucket('empty', {});
    return (store) => store.deleteBucket('empty', { force: false });
  },
};

/** Returns every combination of drive states, ignoring order. The operations' keys vary which shard a drive has. */
function combinations(size: number, from = 0): State[][] {
  if (size === 0) return [[]];
  return STATES.slice(from).flatMap((state, i) => combinations(size - 1, from + i).map((rest) => [state, ...rest]));
}

function healthOf(states: readonly State[]): ReturnType<typeof clusterHealth> {
  const drives = states.map((state): DriveFacts => ({
    endpoint: '',
    node: '',
    isOnline: state !== 'offline',
    isRebuilding: state === 'rebuilding',
    refusesWrites: state === 'full' ? 'full' : undefined,
  }));
  return clusterHealth({ nodes: [], sets: [{ pool: 0, set: 0, parity: 2, drives }] });
}

function reportFull(drive: FaultyDrive): FaultyDrive {
  drive.info = async () => ({ ...(await drive.inner.info()), ...FULL });
  return drive;
}

async function failuresWith(states: readonly State[], hasFullPool: boolean): Promise<string[]> {
  await using fresh = new FreshDeployment(states.length + Number(hasFullPool));
  const drives = fresh.drives.map((drive) => new FaultyDrive(drive));
  const { id } = fresh.deployment;
  const others = drives.splice(states.length).map((drive) => poolOf([[reportFull(drive)]], id, 1));
  const deployment = { id, pools: [poolOf([drives], id), ...others] };
  const set = deployment.pools[0]!.sets[0]!;
  const healthy = storeOver({ deployment });
  await healthy.makeBucket(BUCKET, { objectLock: true });
  const operations = Object.entries({ ...READS, ...(healthOf(states).canWrite && WRITES) });
  const prepared = await Promise.all(
    operations.map(async ([name, prepare]) => [name, await prepare(healthy, name)] as const),
  );
  await healthy.idle();

  for (const [slot, drive] of drives.entries()) {
    const state = states[slot];
    if (state === 'offline') drive.misbehave('every', { fail: 'drive-not-found' }).pretend('offline');
    if (state === 'slow') drive.misbehave('every', { delayMs: SLOW_MS });
    if (state === 'full')
      for (const call of ['stage', 'writePart', 'commitPart', 'makeVolume'] as const)
        reportFull(drive).misbehave(call, { fail: 'drive-full' });
    if (state !== 'rebuilding') continue;
    for (const name of [BUCKET, 'empty', '.minio.sys/buckets', '.minio.sys/multipart'])
      rmSync(join(fresh.paths[slot]!, name), { recursive: true, force: true });
    set.setHealing(drive, true);
  }
  const store = storeOver({ deployment });
  // No background heal helps the requests.
  await store.healing.close();
  const failures: string[] = [];
  // A write waits only 2 seconds for a bucket's directory on rebuilding drives, and then asks for a retry.
  const retrying = (run: () => Promise<unknown>): Promise<unknown> => {
    const startMs = performance.now();
    return run().catch((error: unknown) => {
      const hasWaited = states.includes('rebuilding') && performance.now() - startMs >= 2000;
      if (!hasWaited || !isStorageError(error, 'write-quorum')) throw error;
      return run();
    });
  };
  await Promise.all(
    prepared.map(([name, run]) =>
      retrying(() => run(store)).catch((error: unknown) => failures.push(`${name}: ${String(error)}`)),
    ),
  );
  await store.idle();
  return failures;
}

const IN_CI = [
  'offline offline slow slow',
  'ok ok rebuilding rebuilding',
  'rebuilding rebuilding full slow, and a full pool',
  'ok ok full slow',
  'ok full slow slow, and a full pool',
];

for (const states of [...combinations(4), ...combinations(5)].filter((states) => healthOf(states).canRead))
  for (const hasFullPool of [false, true]) {
    const name = `${states.join(' ')}${hasFullPool ? ', and a full pool' : ''}`;
    const tags = IN_CI.includes(name) ? [] : ['soak'];
    it.concurrent(
      `every operation that the health model reports as possible succeeds with the drives ${name}`,
      { tags },
      async ({ expect }) => {
        expect(await failuresWith(states, hasFullPool)).toEqual([]);
      },
    );
  }
