// @module-tag long
import { expect, it } from 'vitest';
import {
  IDLE_POOL,
  ZERO_TIME_NS,
  decodeRebalanceBin,
  encodeRebalanceBin,
  type Rebalance,
} from '../../../../src/shared/format/index.js';
import { updateRebalance } from '../../../../src/engine/store/pools/pool-list.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, TwoPools, WAIT, put, snapshot } from './two-pools.js';

const SIZE = 100_000;
const KEYS = Array.from({ length: 20 }, (_, i) => `key${i}`);

/** The second pool holds 20 keys with two versions, 400 kB each with parity; 8 of them have to move. */
async function unbalanced(): Promise<TwoPools> {
  const pools = new TwoPools([2, 1]);
  await pools.store.makeBucket(BUCKET, { versioning: 'enabled' });
  const full = pools.only(1);
  await full.importBucket(BUCKET, await pools.store.bucketSettings(BUCKET));
  for (const seed of [1, 2]) await Promise.all(KEYS.map((key) => put(full, key, content(SIZE, seed))));
  pools.space[0] = { totalBytes: 10_000_000, freeBytes: 9_000_000 };
  pools.space[1] = { totalBytes: 10_000_000, freeBytes: 7_400_000 };
  return pools;
}

it('a rebalance moves whole keys until the pools have the same share of free space', async () => {
  await using pools = await unbalanced();
  const before = await snapshot(pools.store);
  const moves = await pools.moves();
  await expect(moves.rebalanceStatus()).rejects.toMatchObject({ code: 'rebalance-not-started' });
  expect(await moves.planRebalance()).toMatchObject({
    bytes: 1_600_000,
    pools: [{ role: 'destination' }, { role: 'source' }],
  });
  const id = await moves.startRebalance('root');
  const job = await pools.ended();
  expect(job.state).toBe('completed');
  const moved = KEYS.filter((key) => pools.has(0, key));
  expect(moved).toHaveLength(8);
  expect(moved.filter((key) => pools.has(1, key))).toEqual([]);
  expect(await snapshot(pools.store)).toEqual(before);
  expect((await moves.rebalanceStatus()).rebalance).toMatchObject({
    id,
    pools: [{ status: 'None' }, { status: 'Completed', objects: 8, versions: 16, bytes: 3_200_000 }],
  });
  await expect(pools.store.jobs.resume(job.id)).rejects.toThrow('is completed');
});

it('a rebalance can be stopped, excludes a decommission while it runs, and does nothing on balanced pools', async () => {
  await using pools = await unbalanced();
  const { store } = pools;
  const before = await snapshot(store);
  const moves = await pools.moves();
  for (const drive of pools.faulty[0]!) drive.misbehave('verifyPart', { hang: true });
  await moves.startRebalance('root');
  await expect(moves.startRebalance('root')).rejects.toMatchObject({ code: 'rebalance-running' });
  await expect(moves.startDecommission([1], 'root')).rejects.toMatchObject({ code: 'rebalance-running' });
  const stopped = moves.stopRebalance();
  await expect.poll(async () => (await store.jobs.list())[0]!.state, WAIT).not.toBe('running');
  for (const drive of pools.faulty[0]!) drive.behave();
  await stopped;
  const { id, state } = await pools.ended();
  expect([state, (await moves.rebalanceStatus()).rebalance.pools[1]!.status]).toEqual(['canceled', 'Stopped']);
  expect(await snapshot(store, { ignoresMarks: true })).toEqual(before);
  await expect(store.jobs.resume(id)).rejects.toThrow('start a new one');

  pools.space[1] = { ...pools.space[0]! };
  await moves.startRebalance('root');
  expect(await pools.ended()).toMatchObject({ state: 'completed', done: { objects: 0 } });
});

it('mts continues a rebalance that MinIO began, and counts the bytes that MinIO has already moved', async () => {
  await using pools = await unbalanced();
  const giving = { initialTotalBytes: 10_000_000, initialFreeBytes: 3_000_000, bytes: 1_200_000, startedNs: 5n };
  const begun: Rebalance = {
    id: 'gu3ARKEMVavqTSYuGWtUpK',
    stoppedNs: ZERO_TIME_NS,
    freeGoal: 0.5,
    pools: [IDLE_POOL, { ...IDLE_POOL, ...giving, queuedBuckets: [BUCKET], isParticipating: true, status: 'Started' }],
  };
  expect(decodeRebalanceBin(encodeRebalanceBin(begun))).toEqual(begun);
  await updateRebalance(contextOver(pools.undisturbed), () => begun);
  const moves = await pools.moves();
  await moves.adopt({ retriesFailed: false });
  expect(await pools.ended()).toMatchObject({ state: 'completed', done: { objects: 4 } });
  expect((await moves.rebalanceStatus()).rebalance.pools[1]).toMatchObject({ status: 'Completed', bytes: 2_000_000 });
});
