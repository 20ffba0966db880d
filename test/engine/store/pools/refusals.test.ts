// @module-tag long
/** When a decommission or a rebalance does not start, and when a pool is not declared empty. */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import type { JobStatus, Task } from '../../../../src/engine/jobs/index.js';
import type { PoolMoves } from '../../../../src/engine/store/index.js';
import { decommissionJob } from '../../../../src/engine/store/pools/decommission-job.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, put, read, TwoPools } from './two-pools.js';

const [RUNNING, FAILED, COMPLETE] = [{ startedNs: 5n }, { isFailed: true }, { isComplete: true }];
const DATA = content(300_000);

/** The first pool has one object. */
async function begin(): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, {});
  const first = pools.only(0);
  await put(first, 'key', DATA);
  await first.idle();
  return pools;
}

function removeParts(pools: TwoPools, pool: number): void {
  for (const directory of pools
    .paths(pool)
    .slice(1)
    .map((path) => join(path, BUCKET, 'key')))
    rmSync(
      join(
        directory,
        readdirSync(directory).find((name) => name !== 'xl.meta')!,
      ),
      { recursive: true },
    );
}

const firstRecord = async (pools: TwoPools): Promise<object> => (await (await pools.moves()).status())[0]!.decommission;

it.each<[string, (object | undefined)[], (moves: PoolMoves) => Promise<unknown>]>([
  ['No active pool would remain', [], (moves) => moves.startDecommission([0, 1], 'root')],
  ['No active pool would remain', [undefined, FAILED], (moves) => moves.startDecommission([0], 'root')],
  ['No active pool would remain', [undefined, COMPLETE], (moves) => moves.startDecommission([0], 'root')],
  ['/pool1 is already being decommissioned', [undefined, RUNNING], (moves) => moves.startDecommission([0], 'root')],
  ['/pool0 is not being decommissioned', [], (moves) => moves.cancelDecommission(0)],
  ['/pool1 is already decommissioned', [undefined, COMPLETE], (moves) => moves.cancelDecommission(1)],
  ['No rebalance has been started', [], (moves) => moves.rebalanceStatus()],
])(
  'a decommission or rebalance request that the state of the pools does not allow is refused and changes nothing: "%s", records %o',
  async (message, records, request) => {
    await using pools = await begin();
    await pools.record(...records);
    const before = await pools.store.pools.leaving();
    await expect(request(await pools.moves())).rejects.toThrow(message);
    expect([await pools.store.jobs.list(), await pools.store.pools.leaving()]).toEqual([[], before]);
  },
);

it('the store does not decommission or rebalance the only pool', async () => {
  await using pools = await begin();
  const moves = await pools.only(0).pools.moves();
  for (const request of [() => moves.startDecommission([0], 'root'), () => moves.startRebalance('root')])
    await expect(request()).rejects.toMatchObject({ code: 'single-pool' });
});

it('the store does not assume free space in a pool whose drives cannot be measured', async () => {
  await using pools = await begin();
  const moves = await pools.moves();
  for (const drive of pools.faulty[1]!) drive.info = () => Promise.reject(new Error('no response'));
  await expect(moves.startRebalance('root')).rejects.toThrow('The free space of pool 2 is unknown');
  await expect(moves.startDecommission([0], 'root')).rejects.toThrow('only 0 B available');
});

it('a decommission does not start, and its pool stays in use, if the other pool cannot store the pool list', async () => {
  await using pools = await begin();
  for (const drive of pools.faulty[1]!) {
    const stage = drive.stage.bind(drive);
    drive.stage = (...args) =>
      args[2] === 'pool.bin' ? Promise.reject(new StorageError('drive-full', 'full')) : stage(...args);
  }
  await expect((await pools.moves()).startDecommission([0], 'root')).rejects.toMatchObject({ code: 'storage-full' });
  expect([(await pools.store.pools.leaving()).size, pools.has(0, 'key')]).toEqual([0, true]);
});

it.each([
  ['keeps its last state', false, [[0, 'emptying']]],
  [
    'closes both layouts of a resize',
    true,
    [
      [0, 'emptying'],
      [1, 'emptying'],
    ],
  ],
])(
  'while no copy of the pool list is readable, a decommission cannot be canceled, and the store still treats its pool (in a resize, both pools) as being emptied: it %s',
  async (_, isAdded, states) => {
    await using pools = await begin();
    Object.assign(pools.deployment.pools[1]!, { isAdded });
    await pools.record(FAILED);
    for (const drive of pools.faulty.flat()) drive.misbehave('readXlMeta', { fail: 'drive-timeout' });
    await pools.store.pools.refresh();
    expect([...(await pools.store.pools.leaving())]).toEqual(states);
    await expect((await pools.moves()).cancelDecommission(0)).rejects.toMatchObject({ code: 'read-quorum' });
  },
);

it.each([
  ['an intact copy', 1, DATA],
  ['a damaged copy', 1, DATA],
  ['a later version', 0, content(10)],
])('a key stays readable after a decommission if the other pool already has %s', async (copy, source, expected) => {
  await using pools = await begin();
  if (copy === 'a later version') await put(pools.only(1), 'key', expected);
  else
    for (const [slot, path] of pools.paths(0).entries())
      cpSync(join(path, BUCKET, 'key'), join(pools.paths(1)[slot]!, BUCKET, 'key'), { recursive: true });
  if (copy === 'a damaged copy') removeParts(pools, 0);
  expect(await pools.decommission(source)).toMatchObject({ state: 'completed' });
  expect([pools.has(source, 'key'), await read(pools.only(1 - source), 'key')]).toEqual([false, expected]);
});

describe('the decommission job', () => {
  const JOB = { id: 'job', params: { pools: ['/pool0'] } };
  const TASKS_DONE = { state: 'completed', tasks: [] } as unknown as JobStatus;

  const jobOn = ({ deployment, store }: TwoPools, ...adopting: string[]): ReturnType<typeof decommissionJob> =>
    decommissionJob({
      ...contextOver(deployment),
      leavingPools: () => store.pools.leaving(),
      jobs: store.jobs,
      schedule: fastPause,
      listBuckets: () => store.listBuckets(),
      announce: () => store.pools.refresh().then(() => true),
      rescan: () => Promise.resolve(),
      adopting: new Set(adopting),
    });

  it('moves an object that its tasks have missed before it declares the pool empty', async () => {
    await using pools = await begin();
    await pools.record(RUNNING);
    await jobOn(pools).finish!(JOB, TASKS_DONE);
    expect(await firstRecord(pools)).toMatchObject({ isComplete: true });
    expect(await read(pools.only(1), 'key')).toEqual(DATA);
  });

  it('fails if an object that its tasks have missed cannot be moved', async () => {
    await using pools = await begin();
    await pools.record(RUNNING);
    removeParts(pools, 0);
    await expect(jobOn(pools).finish!(JOB, TASKS_DONE)).rejects.toThrow('bucket/key is still in the pool');
    expect([await firstRecord(pools), pools.has(0, 'key')]).toMatchObject([
      { isComplete: false, isFailed: true },
      true,
    ]);
  });

  it('neither completes nor fails while the destination lacks a write quorum', async () => {
    await using pools = await begin();
    await pools.record(RUNNING);
    for (const drive of pools.faulty[1]!.slice(2)) drive.pretend('offline');
    await expect(jobOn(pools).finish!(JOB, TASKS_DONE)).rejects.toMatchObject({ code: 'write-quorum' });
    expect([await firstRecord(pools), pools.has(0, 'key')]).toMatchObject([
      { isComplete: false, isFailed: false },
      true,
    ]);
  });

  it('moves nothing out of a pool that was reopened, or that is no longer part of the deployment', async () => {
    await using pools = await begin();
    await pools.record({ isCanceled: true });
    const task = { set: pools.deployment.pools[0]!.sets[0]! } as Task<string>;
    await expect(jobOn(pools).run(task, JOB)).rejects.toThrow('no longer marks pool 1');
    await expect(jobOn(pools).finish!(JOB, TASKS_DONE)).rejects.toThrow('no longer marks /pool0');
    await expect(jobOn(pools, 'job').begin!(JOB)).rejects.toThrow('The decommission has ended');
    await expect(jobOn(pools).begin!({ ...JOB, params: { pools: ['/gone'] } })).rejects.toThrow('no longer part');
    expect([await firstRecord(pools), pools.has(1, 'key')]).toMatchObject([{ isComplete: false }, false]);
  });
});
