/** Writes of a key that a full pool holds. */
import { expect, it, vi } from 'vitest';

import { pause } from '../../../../src/shared/base/index.js';
import { OVERLAP_MS } from '../../../../src/engine/store/context.js';
import { PoolStates } from '../../../../src/engine/store/pools/pool-states.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { ALL, BUCKET, GIB, put, read, snapshot, TwoPools } from './two-pools.js';

/** The first pool has the key, and is full. */
async function begin(versioning: 'enabled' | 'unversioned' = 'unversioned'): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, { versioning });
  pools.space[1]!.freeBytes = 0;
  for (const size of [200_000, 10]) await put(pools.store, 'key', content(size));
  await pools.store.idle();
  [pools.space[0]!.freeBytes, pools.space[1]!.freeBytes] = [0, 50 * GIB];
  return pools;
}

it.each(['unversioned', 'enabled'] as const)('leaves no older copy in the full pool (%s)', async (versioning) => {
  await using pools = await begin(versioning);
  const before = await snapshot(pools.store);
  await put(pools.store, 'key', content(300_000));
  await pools.store.idle();
  expect([pools.has(0, 'key'), await read(pools.store, 'key')]).toEqual([false, content(300_000)]);
  const older = versioning === 'enabled' ? before.map((version) => ({ ...version, isLatest: false })) : [];
  expect((await snapshot(pools.store)).slice(1)).toEqual(older);
  for (const drive of pools.faulty[1]!) drive.pretend('offline');
  await expect(read(pools.store, 'key')).rejects.toMatchObject({ code: 'read-quorum' });
});

it('begins a multipart upload in the pool with space', async () => {
  await using pools = await begin();
  const { uploadId } = await pools.store.createUpload(BUCKET, 'key', { metaUser: new Map() });
  await pools.store.idle();
  expect(pools.contents(0).filter((name) => /^bucket|multipart/.test(name))).toEqual([]);
  expect((await pools.store.listUploads(BUCKET, ALL)).uploads).toMatchObject([{ uploadId }]);
  expect(await read(pools.store, 'key')).toEqual(content(10));
});

it.each([
  ['its pool has space', GIB * 5, 50 * GIB],
  ['the other pool is full too', 0, 0],
])('keeps the key where it is if %s', async (_, own, other) => {
  await using pools = await begin();
  [pools.space[0]!.freeBytes, pools.space[1]!.freeBytes] = [own, other];
  await put(pools.store, 'key', content(20));
  expect([pools.has(0, 'key'), pools.has(1, 'key')]).toEqual([true, false]);
});

it('is found by a read that asked the new pool before the move and the old pool after it', async () => {
  await using pools = await begin();
  let release = (): void => undefined;
  const moved = new Promise<void>((resolve) => (release = resolve));
  const spies = pools.faulty[0]!.map((drive) => {
    const readXlMeta = drive.readXlMeta.bind(drive);
    return vi.spyOn(drive, 'readXlMeta').mockImplementation(async (...request) => {
      if (request[0] === BUCKET) await moved;
      return readXlMeta(...request);
    });
  });
  const reading = read(pools.store, 'key');
  await expect.poll(() => spies.some(({ mock }) => mock.calls.some(([volume]) => volume === BUCKET))).toBe(true);
  await pause(OVERLAP_MS, undefined);
  await put(pools.only(1), 'key', content(20));
  const others = pools.undisturbed.pools[0]!.sets[0]!.drives;
  for (const drive of others) await drive!.remove(BUCKET, 'key');
  release();
  expect(await reading).toEqual(content(20));
});

it('repeats a slow listing with the full pool first, and keeps that order', async () => {
  await using pools = await begin();
  const context = contextOver(pools.deployment);
  const states = new PoolStates(() => context);
  const orders: (readonly number[])[] = [];
  const list = (readFirst: readonly number[]): Promise<void> => {
    orders.push(readFirst);
    return pause(OVERLAP_MS + 20, undefined);
  };
  await states.listing(list);
  await states.listing(list);
  expect(orders).toEqual([[], [0], [0]]);
});
