// @module-tag long
import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { SystemClock } from '../../../../src/shared/base/index.js';
import { setFor } from '../../../../src/engine/cluster/index.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { NO_DECOMMISSION, encodeDecommission, parseXlMeta, tieredObject } from '../../../../src/shared/format/index.js';
import { objectRef } from '../../../../src/engine/store/context.js';
import { exportVersion, type Body, type Store } from '../../../../src/engine/store/index.js';
import { findUpload, writeUploadRecord } from '../../../../src/engine/store/multipart/upload.js';
import { updatePoolList } from '../../../../src/engine/store/pools/pool-list.js';
import { moveKey } from '../../../../src/engine/store/transfer/move-key.js';
import { body, content, contextOver, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { ALL, BUCKET, GIB, transition, TwoPools, WAIT, put, read, snapshot } from './two-pools.js';
import { SETUP } from '../../../support/doubles/held-lock.js';

const LARGE = 1_200_000;

async function complete(store: Store, key: string, uploadId: string): Promise<Buffer> {
  const { parts } = await store.listParts(BUCKET, key, uploadId);
  await store.completeUpload(BUCKET, key, uploadId, parts, { finalize: () => ({ etag: `etag-${parts.length}` }) });
  return read(store, key);
}

/** A body that stops halfway until `resume` is called. */
function stalling(bytes: Buffer): { body: Body; stalled: Promise<void>; resume: () => void } {
  let [onStalled, resume] = [(): void => undefined, (): void => undefined];
  const stalled = new Promise<void>((resolve) => (onStalled = resolve));
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  async function* stream(): AsyncGenerator<Uint8Array> {
    yield bytes.subarray(0, bytes.length / 2);
    onStalled();
    await resumed;
    yield bytes.subarray(bytes.length / 2);
  }
  return { body: { size: bytes.length, stream: stream(), digests: ['md5'] }, stalled, resume };
}

/** Records a running decommission without a job, as MinIO leaves it. */
async function markDraining(pools: TwoPools, index: number): Promise<void> {
  const decommission = encodeDecommission({ ...NO_DECOMMISSION, startedNs: 5n, movedVersions: 100 });
  await updatePoolList(contextOver(pools.undisturbed), 'every', (states) =>
    states.map((state) => (state.index === index ? { ...state, decommission } : state)),
  );
  await pools.store.pools.refresh();
}

it('a decommission moves every kind of version, open uploads and system objects out of the first pool', async () => {
  await using pools = new TwoPools();
  const old = pools.only(0);
  await old.makeBucket(BUCKET, { objectLock: true });
  const tagged = { metaUser: new Map([['X-Amz-Tagging', 'a=b']]), lock: { legalHold: 'ON' } } as const;
  for (const [i, key] of ['a', 'a/b', 'a/', 'a', 'a', 'empty'].entries())
    await put(old, key, content([10, LARGE, 0, 200_000, 20, 0][i]!, i), tagged);
  await old.delete(BUCKET, 'a', {});
  const lone = await put(old, 'lone marker', content(1));
  await old.delete(BUCKET, 'lone marker', {});
  await old.delete(BUCKET, 'lone marker', { versionId: lone.versionId });
  await transition(old, 'tiered');
  await old.delete(BUCKET, 'freed', { versionId: await transition(old, 'freed') });
  const { uploadId } = await old.createUpload(BUCKET, 'open', { metaUser: new Map() });
  await old.putPart(BUCKET, 'open', uploadId, 3, body(content(LARGE, 7)), { finalize: finalizeWithMd5 });
  const context = contextOver({ ...pools.undisturbed, pools: pools.undisturbed.pools.slice(0, 1) });
  const documents = ['config/iam/users/u/identity.json', 'batch-jobs/job', 'mts/unknown/document'];
  for (const path of documents) await documentsOf(context).write(path, Buffer.from(path), SETUP);
  const before = await snapshot(old);

  const moves = await pools.moves();
  const plan = await moves.planDecommission([0]);
  expect(plan).toMatchObject({ fits: true, counted: { objects: 11, versions: 14, uploads: 1 } });
  expect(plan.bytes).toBeGreaterThan(2 * LARGE);
  expect(pools.contents(1)).toEqual([]);

  expect(await pools.decommission(0)).toMatchObject({ state: 'completed', counters: { uploads: 1 } });
  expect(pools.contents(0)).toEqual([]);
  const [status] = await moves.status();
  expect(status!.decommission).toMatchObject({ isComplete: true, movedVersions: 14, movedBytes: plan.bytes });
  const remaining = pools.only(1);
  expect(await snapshot(remaining)).toEqual(before);
  expect((await remaining.bucketSettings(BUCKET)).objectLockEnabled).toBe(true);
  expect((await complete(remaining, 'open', uploadId)).equals(content(LARGE, 7))).toBe(true);
  for (const path of documents) expect((await remaining.stat('.minio.sys', path, {})).size).toBe(path.length);
  const onTier = (key: string): unknown[] =>
    parseXlMeta(readFileSync(join(pools.paths(1)[0]!, BUCKET, key, 'xl.meta'))).versions.map((entry) => [
      entry.header.isFreeVersion,
      tieredObject(entry),
    ]);
  expect([onTier('tiered'), onTier('freed')]).toEqual([[[false, 'COLD\ntiered\n']], [[true, 'COLD\nfreed\n']]]);
  await expect(moves.startDecommission([1], 'root')).rejects.toThrow('No active pool would remain');
  await expect(moves.cancelDecommission(0)).rejects.toThrow('is already decommissioned');
});

it('a decommission does not report a moved version as lost if an interrupted removal left its files on one drive of the source pool', async () => {
  await using pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, {});
  await put(pools.only(0), 'key', content(10));
  const [directory, saved] = [join(pools.paths(0)[0]!, BUCKET, 'key'), `${pools.paths(0)[0]!}-saved`];
  await expect.poll(() => readdirSync(directory)).toContain('xl.meta');
  cpSync(directory, saved, { recursive: true });
  const context = contextOver(pools.undisturbed);
  expect(await moveKey(context, objectRef(BUCKET, 'key'), setFor(pools.undisturbed.pools[0]!, 'key'))).toEqual([]);
  renameSync(saved, directory);

  expect(await pools.decommission(0)).toMatchObject({ state: 'completed' });
  expect((await pools.store.healing.losses.list('')).versions).toEqual([]);
  expect(await read(pools.only(1), 'key')).toEqual(content(10));
});

it('during a decommission, a bucket whose directory is missing in the remaining pool stays readable, and a write to it succeeds when retried', async () => {
  await using pools = new TwoPools();
  await pools.store.makeBucket(BUCKET, {});
  await put(pools.only(0), 'key', content(10));
  await markDraining(pools, 0);
  for (const drive of pools.paths(1)) rmSync(join(drive, BUCKET), { recursive: true });
  expect(await read(pools.store, 'key')).toEqual(content(10));
  await expect(read(pools.store, 'other')).rejects.toMatchObject({ code: 'object-not-found' });
  await expect(put(pools.store, 'other', content(20))).rejects.toMatchObject({ code: 'write-quorum' });
  await put(pools.store, 'other', content(20));
  expect(await read(pools.only(1), 'other')).toEqual(content(20));
});

it('a PUT and a part upload that span the whole decommission do not leave their data in the emptied pool', async () => {
  await using pools = new TwoPools();
  const { store } = pools;
  await store.makeBucket(BUCKET, {});
  await put(pools.only(0), 'key', content(10));
  const { uploadId } = await pools.only(0).createUpload(BUCKET, 'open', { metaUser: new Map() });
  const [object, part] = [stalling(content(LARGE, 1)), stalling(content(LARGE, 2))];
  const writes = Promise.all([
    store.put(BUCKET, 'key', object.body, { metaUser: new Map(), finalize: finalizeWithMd5 }),
    store.putPart(BUCKET, 'open', uploadId, 1, part.body, { finalize: finalizeWithMd5 }),
  ]);
  await Promise.all([object.stalled, part.stalled]);
  expect(await pools.decommission(0)).toMatchObject({ state: 'completed' });
  object.resume();
  part.resume();
  await writes;
  await store.idle();
  expect(pools.contents(0)).toEqual([]);
  expect((await read(pools.only(1), 'key')).equals(content(LARGE, 1))).toBe(true);
  expect((await complete(pools.only(1), 'open', uploadId)).equals(content(LARGE, 2))).toBe(true);
});

it('a read and a listing find a key that moves while they wait for its pool', async () => {
  await using pools = new TwoPools([1, 1]);
  const { store, undisturbed } = pools;
  await store.makeBucket(BUCKET, {});
  const keys = Array.from({ length: 70 }, (_, i) => `key${String(i).padStart(2, '0')}`);
  const stores = [pools.only(0), pools.only(1)];
  await Promise.all(keys.map((key, i) => put(stores[i % 20 === 1 ? 1 : 0]!, key, content(1))));
  await markDraining(pools, 0);
  await store.list(BUCKET, ALL);
  for (const drive of pools.faulty[0]!) drive.misbehave('readXlMeta', { hang: true }).misbehave('walk', { hang: true });
  const reading = Promise.all([store.stat(BUCKET, 'key00', {}), store.list(BUCKET, { ...ALL, limit: 2 })]);
  await moveKey(contextOver(undisturbed), objectRef(BUCKET, 'key00'), setFor(undisturbed.pools[0]!, 'key00'));
  for (const drive of pools.faulty[0]!) drive.behave();
  const [found, page] = await reading;
  expect([found.key, ...page.objects.map(({ key }) => key)]).toEqual(['key00', 'key00', 'key01']);
  // A delimiter makes one page read several windows of the source pool.
  expect(await store.list(BUCKET, { ...ALL, delimiter: 'y', limit: 5 })).toMatchObject({ prefixes: ['key'] });
  expect((await store.list(BUCKET, ALL)).objects.map(({ key }) => key)).toEqual(keys);
});

describe.each([0, 1])('with leftovers of an interrupted move, and pool %i as the source', (source) => {
  it('clients keep seeing the same versions', async () => {
    await using pools = new TwoPools([1, 1]);
    const [from, to] = [pools.only(source), pools.only(1 - source)];
    await pools.store.makeBucket(BUCKET, {});
    await put(from, 'overwritten', content(10, 1));
    await put(to, 'overwritten', content(10, 2));
    await put(to, 'stale copy', content(10, 3));
    await put(from, 'stale copy', content(10, 4));
    await to.importVersion(exportVersion(from, BUCKET, await put(from, 'tagged', content(200_000))));
    await pools.only(0).updateMetadata(BUCKET, 'tagged', {}, ({ metaUser, metaSys }) => ({
      metaSys,
      metaUser: new Map([...metaUser, ['X-Amz-Tagging', 'a=b']]),
    }));
    await transition(from, 'tiered');
    await to.importVersion(exportVersion(from, BUCKET, await from.stat(BUCKET, 'tiered', {})));
    const before = await snapshot(pools.store);

    expect(await pools.decommission(source)).toMatchObject({ state: 'completed' });
    expect(pools.contents(source)).toEqual([]);
    expect(await snapshot(to)).toEqual(before);
    const tiered = parseXlMeta(readFileSync(join(pools.paths(1 - source)[0]!, BUCKET, 'tiered/xl.meta')));
    expect(tiered.versions.map(({ header }) => header.isFreeVersion)).toEqual([false]);
  });
});

it('a decommission lists a version without a quorum as lost before its pool is emptied', async () => {
  await using pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, {});
  const old = pools.only(0);
  await put(old, 'key', content(10));
  await old.idle();
  for (const path of pools.paths(0).slice(1)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
  expect(await pools.decommission(0)).toMatchObject({ state: 'completed' });
  expect((await pools.store.healing.losses.list('')).versions).toMatchObject([{ key: 'key' }]);
});

it('a decommission fails and names a version that it cannot read, leaves that version in its pool, and moves the others', async () => {
  await using pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, { versioning: 'enabled' });
  const old = pools.only(0);
  await put(old, 'key', content(10));
  const { versionId, dataDir } = await put(old, 'key', content(LARGE));
  await put(old, 'other', content(10));
  const before = await snapshot(old);
  const rename = (from: string, to: string): void => {
    for (const path of pools.paths(0).slice(1))
      renameSync(join(path, BUCKET, 'key', dataDir, from), join(path, BUCKET, 'key', dataDir, to));
  };
  rename('part.1', 'hidden');
  const job = await pools.decommission(0);
  expect(job).toMatchObject({ state: 'failed', failures: [{ bucket: BUCKET, key: 'key', versionId }] });
  expect([pools.has(0, 'key'), pools.has(1, 'key'), pools.has(0, 'other')]).toEqual([true, true, false]);
  const [status] = await (await pools.moves()).status();
  expect(status!.decommission).toMatchObject({
    isFailed: true,
    isComplete: false,
    failedVersions: 1,
    failedBytes: LARGE,
  });

  rename('hidden', 'part.1');
  expect(await pools.decommission(0)).toMatchObject({ state: 'completed' });
  expect(await snapshot(pools.only(1))).toEqual(before);
});

it('a decommission into a full pool is refused, or fails without loss if the pool fills up later, and canceling it makes the source pool writable again', async () => {
  await using pools = new TwoPools([1, 1]);
  const { store } = pools;
  await store.makeBucket(BUCKET, {});
  await put(pools.only(0), 'key', content(LARGE));
  const moves = await pools.moves();
  pools.space[1]!.freeBytes = GIB;
  expect(await moves.planDecommission([0])).toMatchObject({ fits: false, availableBytes: 0 });
  await expect(moves.startDecommission([0], 'root')).rejects.toThrow('free some space or add a pool');

  pools.space[1]!.freeBytes = 50 * GIB;
  for (const drive of pools.faulty[1]!) drive.misbehave('writePart', { fail: 'drive-full' });
  expect(await pools.decommission(0)).toMatchObject({
    state: 'failed',
    error: expect.stringContaining('space') as string,
  });
  expect((await read(store, 'key')).equals(content(LARGE))).toBe(true);
  expect(pools.paths(1).flatMap((path) => readdirSync(join(path, BUCKET)))).toEqual([]);

  await moves.cancelDecommission(0);
  pools.space[1]!.freeBytes = 0;
  await put(store, 'new', content(10));
  expect(pools.has(0, 'new')).toBe(true);
  expect((await moves.status())[0]!.decommission).toMatchObject({ isCanceled: true, isFailed: false });
});

it('a decommission that is resumed after a cancellation also moves the objects that the pool accepted meanwhile', async () => {
  await using pools = new TwoPools([1, 1]);
  const { store } = pools;
  await store.makeBucket(BUCKET, {});
  for (const key of ['b', 'c']) await put(pools.only(0), key, content(key === 'b' ? 10 : LARGE));
  for (const drive of pools.faulty[1]!) drive.misbehave('verifyPart', { hang: true });
  const moves = await pools.moves();
  await moves.startDecommission([0], 'root');
  await expect.poll(() => pools.has(0, 'b'), WAIT).toBe(false);
  await expect(moves.startRebalance('root')).rejects.toThrow('is being decommissioned');
  const canceled = moves.cancelDecommission(0);
  await expect.poll(async () => (await store.jobs.list())[0]!.state, WAIT).not.toBe('running');
  for (const drive of pools.faulty[1]!) drive.behave();
  await canceled;
  const { id, state } = await pools.ended();
  expect([state, (await store.pools.leaving()).size]).toEqual(['canceled', 0]);

  await put(pools.only(0), 'a', content(10));
  await store.jobs.resume(id);
  expect(await pools.ended()).toMatchObject({ state: 'completed' });
  expect(pools.contents(0)).toEqual([]);
});

it.each([
  [[2, 1], 'completed'],
  [[2, 2], 'completed'],
  [[1, 2], 'failed'],
])(
  'mts finishes a decommission that MinIO began, unless an upload without a recorded key would have to move from one set to several: sets %j',
  async (sets, state) => {
    await using pools = new TwoPools(sets);
    const { store, undisturbed } = pools;
    await store.makeBucket(BUCKET, {});
    const { uploadId } = await pools.only(0).createUpload(BUCKET, 'open', { metaUser: new Map() });
    await store.putPart(BUCKET, 'open', uploadId, 1, body(content(100)), { finalize: finalizeWithMd5 });
    const upload = await findUpload(contextOver(undisturbed), BUCKET, 'open', uploadId);
    await writeUploadRecord(
      contextOver(undisturbed),
      {
        ...upload,
        version: { ...upload.version, metaSys: new Map() },
      },
      SETUP,
    );
    await markDraining(pools, 0);
    const moves = await pools.moves();
    await moves.adopt({ retriesFailed: false });
    expect(await pools.ended()).toMatchObject({ state });
    expect((await moves.status())[0]!.decommission.movedVersions).toBe(101);
    const holder = state === 'completed' ? pools.only(1) : store;
    expect((await complete(holder, 'open', uploadId)).equals(content(100))).toBe(true);
  },
);

it('a decommission counts its objects while it moves them, if planning ran out of time to count', async () => {
  await using pools = new TwoPools([1, 1]);
  const old = pools.only(0);
  await old.makeBucket(BUCKET, {});
  for (let i = 0; i < 20; i++) await put(old, `key${i}`, content(1000, i));
  const moves = await pools.moves();
  // The clock advances by 400 ms each time it is read, so the plan stops counting at its first key.
  let lateMs = 0;
  const clock = vi.spyOn(SystemClock.prototype, 'monotonicMs').mockImplementation(() => {
    return performance.now() + (lateMs += 400);
  });
  await moves.startDecommission([0], '').finally(() => clock.mockRestore());
  const { state, total, done } = await pools.ended();
  expect(state).toBe('completed');
  expect(total.objects).toBeGreaterThan(0);
  expect(total.bytes).toBeLessThanOrEqual(done.bytes);
});
