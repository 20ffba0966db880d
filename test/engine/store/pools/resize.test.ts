import { expect, it } from 'vitest';

import type { PlannedSet } from '../../../../src/engine/store/index.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { noContents } from '../../../../src/engine/store/pools/move-plan.js';
import { estimateByUsage, shortages, summarizeLayout } from '../../../../src/engine/store/pools/resize-fit.js';
import { encodePoolBin } from '../../../../src/shared/format/index.js';
import { content, contextOver } from '../../../support/drives/test-set.js';
import { BUCKET, put, TwoPools } from './two-pools.js';
import { SETUP } from '../../../support/doubles/held-lock.js';

const nodeOf = (endpoint: string): string => endpoint[0]!;

/** `a1` is disk 1 of node a. Every disk has 1,000 bytes, and disks 1 to 4 are 60% full. */
function setOf(disks: string, parity: number): PlannedSet {
  const drives = disks.split(' ').map((endpoint) => {
    const deviceId = Number(endpoint[1]);
    const usedBytes = deviceId <= 4 ? 600 : 0;
    return { endpoint, disk: { deviceId, usedBytes, freeBytes: 1000 - usedBytes } };
  });
  return { pool: 0, parity, drives };
}

it.each([
  ['a1 a2 b1 b2 c1 c2', 3, 3000, [3, 2, 1, 1]],
  ['a1 a2 a3 a4 b1 b2 b3 b4', 4, 4000, [4, 3, 1, 0]],
  ['a1 a1 a2 a3', 2, 1000, [1, 0, 0, 0]],
])(
  'drives that share the disks %s count each disk once for capacity and failure tolerance',
  (disks, parity, bytes, failures) => {
    const { capacityBytes, tolerance } = summarizeLayout([setOf(disks, parity)], nodeOf);
    const { drives, nodes } = tolerance;
    expect([capacityBytes, drives.reads, drives.writes, nodes.reads, nodes.writes]).toEqual([bytes, ...failures]);
  },
);

it.each([
  ['the same disks', 'a1 a2 a3 a4', 10, true],
  ['the same disks, with a version that does not fit twice', 'a1 a2 a3 a4', 900, false],
  ["another node's disks that are as full", 'b1 b2 b3 b4', 10, false],
  ['empty disks', 'a5 a6 a7 a8', 1200, true],
  ['two directories on each empty disk', 'a5 a5 a6 a6', 10, false],
])(
  'the data fits the new drives only if each disk has room for its shards and for a second copy of the largest version: %s',
  (_, disks, largestBytes, fits) => {
    const source = { ...setOf('a1 a2 a3 a4', 2), contents: { ...noContents(), largestBytes } };
    const sources = estimateByUsage([source], [source], nodeOf);
    expect(sources[0]!.contents.bytes).toBe(1200);
    expect(shortages(sources, [setOf(disks, 2)], nodeOf).length === 0).toBe(fits);
  },
);

it('a resize starts only if the data fits, and lowers the failure tolerance only if that was accepted', async () => {
  await using pools = new TwoPools([1, 2]);
  Object.assign(pools.deployment.pools[1]!, { isAdded: true });
  await pools.store.makeBucket(BUCKET, {});
  await put(pools.store, 'key', content(100_000));
  const { startResize } = await pools.moves();
  const start = (allowsLowerTolerance: boolean): Promise<object> =>
    startResize({ target: 'added', nodeOf: (endpoint) => endpoint, allowsLowerTolerance }, 'root');
  expect(await start(false)).toMatchObject({ stage: 'ready', problems: [expect.stringContaining('tolerates fewer')] });
  const { freeBytes } = pools.space[1]!;
  pools.space[1]!.freeBytes = 1000;
  expect(await start(true)).toMatchObject({ stage: 'ready', problems: [expect.stringContaining('more free space')] });
  expect(pools.contents(1)).toEqual([]);
  pools.space[1]!.freeBytes = freeBytes;
  await Promise.all([start(true), start(true)]);
  await pools.ended();
  expect(await pools.store.jobs.list()).toMatchObject([{ state: 'completed' }]);
  expect([pools.has(0, 'key'), pools.has(1, 'key')]).toEqual([false, true]);
});

it('a resize reports a problem, and neither starts nor counts as complete, if MinIO has written its own pool list to the new drives', async () => {
  await using pools = new TwoPools([1, 1]);
  const added = Object.assign(pools.deployment.pools[1]!, { isAdded: true });
  const list = encodePoolBin([{ index: 0, commandLine: added.commandLine, lastUpdateNs: 0n }]);
  await documentsOf(contextOver({ ...pools.deployment, pools: [added] })).write('pool.bin', list, SETUP);
  const { startResize } = await pools.moves();
  expect(await startResize({ target: 'added', nodeOf: () => '', allowsLowerTolerance: true }, 'root')).toMatchObject({
    stage: 'ready',
    problems: [expect.stringContaining('MinIO has served')],
  });
});
