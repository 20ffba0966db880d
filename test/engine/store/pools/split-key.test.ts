/** A key whose versions are in two pools is never read from the pool with the older ones alone. */
import { randomUUID } from 'node:crypto';
import { expect, it, vi } from 'vitest';

import { StorageError } from '../../../../src/shared/base/index.js';
import { setFor } from '../../../../src/engine/cluster/index.js';
import { addsVersion, partsOf } from '../../../../src/engine/drive/index.js';
import { objectRef } from '../../../../src/engine/store/context.js';
import { moveKey } from '../../../../src/engine/store/transfer/move-key.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, put, snapshot, TwoPools } from './two-pools.js';

/** Sets up two pools, and writes one version of the key for each of `sizes` to the pool `pool`. */
async function begin(sizes = [1, 2], pool = 0): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, { versioning: 'enabled' });
  const own = pools.only(pool);
  for (const size of sizes) await put(own, 'key', content(size), { origin: { versionId: randomUUID() } });
  await own.idle();
  return pools;
}

/** Looks up the key while the pool `offline` is offline. Returns the size of the latest version, or the error code. */
async function latestWithout(pools: TwoPools, offline: number): Promise<unknown> {
  await pools.store.idle();
  for (const drive of pools.faulty[offline]!) drive.pretend('offline');
  const result = await pools.store.stat(BUCKET, 'key', {}).then(
    ({ size }) => size,
    (error: { code: string }) => error.code,
  );
  for (const drive of pools.faulty[offline]!) drive.pretend(undefined);
  return result;
}

async function moveOneVersion(pools: TwoPools): Promise<void> {
  const { deployment } = pools;
  pools.runOldRelease(1);
  const onMoved = (): never => {
    throw new Error('stopped');
  };
  const from = setFor(deployment.pools[0]!, 'key');
  await expect(moveKey(contextOver(deployment), objectRef(BUCKET, 'key'), from, { onMoved })).rejects.toThrow(
    'stopped',
  );
}

it.each([false, true])(
  'after a move between pools stopped partway through a key, a read fails instead of returning an older version if the pool with the latest one is offline (key overwritten before the move: %s)',
  async (isOverwritten) => {
    await using pools = await begin();
    pools.space[0]!.freeBytes = 0;
    if (isOverwritten) await put(pools.store, 'key', content(3));
    await moveOneVersion(pools);
    expect(await latestWithout(pools, 1)).toBe('read-quorum');
    expect(await latestWithout(pools, 0)).toBe(isOverwritten ? 3 : 2);
  },
);

it('if a key was overwritten into another pool during a decommission that was then canceled, a read fails while that pool is offline instead of returning the old version', async () => {
  await using pools = await begin();
  await pools.record({ isFailed: true });
  await put(pools.store, 'key', content(3));
  await pools.record({ isCanceled: true });
  expect(await latestWithout(pools, 1)).toBe('read-quorum');
});

it('if a replica of an older version arrives in one pool, a read fails while the pool with the newer version is offline instead of returning that replica', async () => {
  await using pools = await begin();
  pools.space[0]!.freeBytes = 0;
  const { modTimeNs } = await put(pools.store, 'key', content(3));
  await pools.store.idle();
  const origin = { versionId: randomUUID(), modTimeNs: modTimeNs + 2n };
  // Another node has not measured the pools yet.
  [pools.space[0], pools.space[1]] = [pools.space[1]!, pools.space[0]!];
  const node = storeOver(pools);
  await put(node, 'key', content(4), { origin });
  await put(node, 'key', content(5), { origin: { versionId: randomUUID(), modTimeNs: modTimeNs - 1n } });
  await node.delete(BUCKET, 'key', { versionId: origin.versionId });
  await node.idle();
  expect(await latestWithout(pools, 1)).toBe('read-quorum');
});

it('the store removes the "superseded" mark when a move has brought all versions of the key into one pool', async () => {
  await using pools = await begin();
  pools.space[0]!.freeBytes = 0;
  const { versionId } = await put(pools.store, 'key', content(3));
  await moveKey(contextOver(pools.deployment), objectRef(BUCKET, 'key'), setFor(pools.deployment.pools[0]!, 'key'));
  await pools.store.delete(BUCKET, 'key', { versionId });
  expect(await latestWithout(pools, 0)).toBe(2);
});

const move = ({ deployment }: TwoPools, pool = 0): ReturnType<typeof moveKey> =>
  moveKey(contextOver(deployment), objectRef(BUCKET, 'key'), setFor(deployment.pools[pool]!, 'key'));

/**
 * Runs a move that changes nothing after its first `count` transactions, as if it were killed. Returns false if the
 * move finished within those transactions.
 */
async function killedMove(pools: TwoPools, count: number, pool = 0): Promise<boolean> {
  const seen = new Set<string>();
  const spies = pools.faulty.flat().map((drive) =>
    vi.spyOn(drive, 'stage').mockImplementation((id, ...rest) => {
      const isAlive = [...seen.add(id)].indexOf(id) < count;
      return isAlive ? drive.inner.stage(id, ...rest) : Promise.reject(new StorageError('drive-not-found', 'killed'));
    }),
  );
  await move(pools, pool);
  for (const spy of spies) spy.mockRestore();
  return seen.size > count;
}

/** Kills a move after it has marked the source as superseded and copied the versions, so that both pools have them. */
async function killBeforeRemoval(pools: TwoPools, source: number, isDegraded = false): Promise<void> {
  const drive = pools.faulty[source]![0]!;
  if (isDegraded) drive.pretend('offline');
  // While a drive is offline, writing the "superseded" mark takes two transactions.
  await killedMove(pools, isDegraded ? 3 : 2, source);
  drive.pretend(undefined);
  expect([pools.has(0, 'key'), pools.has(1, 'key')]).toEqual([true, true]);
}

/** Runs `change` while the pool `offline` is offline. Returns false if the change is refused. */
async function changeWithout(pools: TwoPools, offline: number, change: () => Promise<unknown>): Promise<boolean> {
  for (const drive of pools.faulty[offline]!) drive.pretend('offline');
  const isDone = await change().then(
    () => true,
    () => false,
  );
  await pools.store.idle();
  for (const drive of pools.faulty[offline]!) drive.pretend(undefined);
  return isDone;
}

it.each([false, true])(
  'a move that is killed after any step exposes no older version, and the next move completes it (in batches: %s)',
  async (isBatched) => {
    for (let count = 1, isKilled = true; isKilled; count++) {
      await using pools = await begin([1, 2, 3]);
      if (!isBatched) pools.runOldRelease(1);
      isKilled = await killedMove(pools, count);
      expect(await pools.store.stat(BUCKET, 'key', {})).toMatchObject({ size: 3 });
      for (const offline of [0, 1]) expect([3, 'read-quorum']).toContain(await latestWithout(pools, offline));
      expect(await move(pools)).toEqual([]);
      expect(await latestWithout(pools, 0)).toBe(3);
    }
  },
);

const paint = ({ store }: TwoPools, versionId: string): Promise<unknown> =>
  store.updateMetadata(BUCKET, 'key', { versionId }, ({ metaUser, metaSys }) => ({
    metaUser: new Map(metaUser).set('x-amz-meta-color', 'red'),
    metaSys,
  }));

const idsOf = async ({ store }: TwoPools): Promise<string[]> =>
  (await store.keyVersions(BUCKET, 'key')).map(({ header }) => header.versionId);

it.each([0, 1].flatMap((source) => [0, 1].map((deleted) => ({ source, deleted }))))(
  'after a move of several versions out of pool $source was killed and $deleted versions were deleted, a change of the latest version exposes no older one',
  async ({ source, deleted }) => {
    await using pools = await begin([1, 2, 3], source);
    await killBeforeRemoval(pools, source);
    const ids = await idsOf(pools);
    for (const versionId of ids.splice(0, deleted)) await pools.store.delete(BUCKET, 'key', { versionId });
    // The change keeps only one copy of the version.
    await paint(pools, ids[0]!);
    for (const offline of [0, 1]) expect([3 - deleted, 'read-quorum']).toContain(await latestWithout(pools, offline));
  },
);

it.each([0, 1].flatMap((source) => ['PUT', 'delete marker'].map((write) => ({ source, write }))))(
  'a $write supersedes both copies of a version that were left when a move out of pool $source was killed',
  async ({ source, write }) => {
    await using pools = await begin([1], source);
    await killBeforeRemoval(pools, source);
    await (write === 'PUT' ? put(pools.store, 'key', content(2)) : pools.store.delete(BUCKET, 'key', {}));
    expect(await latestWithout(pools, source)).toBe('read-quorum');
  },
);

it.each([0, 1])(
  'after a killed move out of pool %i, a PUT while a pool is offline leaves no stale copy',
  async (source) => {
    await using pools = await begin([1], source);
    await killBeforeRemoval(pools, source);
    const write = (): Promise<unknown> => put(pools.store, 'key', content(2));
    expect(await changeWithout(pools, 1 - source, write)).toBe(false);
    expect(await changeWithout(pools, source, write)).toBe(true);
    expect(await latestWithout(pools, 1 - source)).toBe('read-quorum');
    expect(await latestWithout(pools, source)).toBe(2);
  },
);

it.each(
  [
    ...[0, 1].flatMap((source) => [0, 1].map((offline) => ({ source, offline, isDegraded: false }))),
    { source: 0, offline: 0, isDegraded: true },
  ].flatMap((row) => [1, 2].map((count) => ({ ...row, count }))),
)(
  'after a killed move out of pool $source, a metadata change without pool $offline survives the next move (degraded: $isDegraded, versions: $count)',
  async ({ source, offline, isDegraded, count }) => {
    await using pools = await begin([1, 2].slice(0, count), source);
    await killBeforeRemoval(pools, source, isDegraded);
    const versionId = (await idsOf(pools)).at(-1)!;
    const change = (): Promise<unknown> => paint(pools, versionId);
    const color = async (): Promise<unknown> =>
      (await pools.store.stat(BUCKET, 'key', { versionId })).metaUser.get('x-amz-meta-color');
    expect(await changeWithout(pools, offline, change)).toBe(true);
    expect(await color()).toBe('red');
    expect(await move(pools, source)).toEqual([]);
    expect(await color()).toBe('red');
  },
);

it('a PUT does not undo a metadata change that the source pool missed after a move between pools was killed', async () => {
  await using pools = await begin([1]);
  await killBeforeRemoval(pools, 0);
  const [versionId = ''] = await idsOf(pools);
  expect(await changeWithout(pools, 0, () => paint(pools, versionId))).toBe(true);
  await put(pools.store, 'key', content(2));
  expect((await pools.store.stat(BUCKET, 'key', { versionId })).metaUser.get('x-amz-meta-color')).toBe('red');
});

it('an older version that is moved although a newer one failed to move is not read as the latest', async () => {
  await using pools = await begin();
  const [newest] = await idsOf(pools);
  for (const drive of pools.faulty[1]!)
    vi.spyOn(drive, 'stage').mockImplementation((...request) =>
      partsOf(request[3]).some((change) => change.kind === 'put' && change.entry.header.versionId === newest)
        ? Promise.reject(new StorageError('drive-full', 'full'))
        : drive.inner.stage(...request),
    );
  expect(await move(pools)).toMatchObject([{ version: { size: 2 } }]);
  expect(await latestWithout(pools, 0)).toBe('read-quorum');
  expect(await pools.store.stat(BUCKET, 'key', {})).toMatchObject({ size: 2 });
});

it('the store moves the older versions first if the source pool has no space to mark them as superseded', async () => {
  await using pools = await begin([1, 2, 3]);
  const before = await snapshot(pools.store);
  for (const drive of pools.faulty[0]!)
    vi.spyOn(drive, 'stage').mockImplementation((...request) =>
      addsVersion(request[3]) ? Promise.reject(new StorageError('drive-full', 'full')) : drive.inner.stage(...request),
    );
  expect(await move(pools)).toEqual([]);
  expect(await snapshot(pools.only(1))).toEqual(before);
});

it('a completed move between pools leaves no "superseded" marks', async () => {
  await using pools = await begin([1, 2, 3]);
  const before = await snapshot(pools.store);
  await move(pools);
  expect(await snapshot(pools.store)).toEqual(before);
});
