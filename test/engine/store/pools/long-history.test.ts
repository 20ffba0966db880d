/** Moves of a key with many versions, which share transactions. `split-key.test.ts` tests interrupted moves. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { allSets, setFor } from '../../../../src/engine/cluster/index.js';
import { objectRef } from '../../../../src/engine/store/context.js';
import { moveKey, type MoveOptions } from '../../../../src/engine/store/transfer/move-key.js';
import { parseXlMeta, tieredObject } from '../../../../src/shared/format/index.js';
import { content, contextOver, leftovers } from '../../../support/drives/test-set.js';
import { BUCKET, put, snapshot, transition, TwoPools } from './two-pools.js';

/** A version to write: an object of this size, a delete marker, or an object whose data is on a tier. */
type Kind = number | 'marker' | 'tiered';
const PART_FILES = 70_000;

async function begin(kinds: readonly Kind[]): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, { versioning: 'enabled' });
  const own = pools.only(0);
  for (const [index, kind] of kinds.entries()) {
    if (kind === 'marker') await own.delete(BUCKET, 'key', {});
    else if (kind === 'tiered') await transition(own, 'key', `remote-${index}`);
    else await put(own, 'key', content(kind, index + 1));
  }
  await own.idle();
  return pools;
}

async function move({ deployment }: TwoPools, options?: MoveOptions): ReturnType<typeof moveKey> {
  const context = contextOver(deployment);
  const failures = await moveKey(context, objectRef(BUCKET, 'key'), setFor(deployment.pools[0]!, 'key'), options);
  await context.driveQueues.idle(allSets(deployment).flatMap(({ drives }) => drives));
  return failures;
}

const filesOfKey = (pools: TwoPools, pool: number): string[] =>
  pools.contents(pool).filter((path) => path.startsWith(`${BUCKET}/`));
const mixed = (rounds: number): Kind[] =>
  Array.from({ length: rounds }, (): Kind[] => [0, 100, 'marker', PART_FILES, 'tiered']).flat();

it('moving a key between pools takes as many transactions and reads for 40 versions as for 5, and keeps every version', async () => {
  const counts = [];
  for (const rounds of [1, 8]) {
    await using pools = await begin(mixed(rounds));
    const before = await snapshot(pools.store);
    const spies = pools.faulty.map(([drive]) => [vi.spyOn(drive!, 'stage'), vi.spyOn(drive!, 'readXlMeta')]);
    const latest: boolean[] = [];
    expect(await move(pools, { onMoved: (_, isLatest) => latest.push(isLatest) })).toEqual([]);
    counts.push(spies.map(([stage, read]) => [stage!.mock.calls.length, read!.mock.calls.length < 12]));
    expect(latest).toEqual(before.map((_, index) => index === 0));
    expect(filesOfKey(pools, 0)).toEqual([]);
    expect(await snapshot(pools.only(1))).toEqual(before);
    const { versions } = parseXlMeta(readFileSync(join(pools.paths(1)[0]!, BUCKET, 'key/xl.meta')));
    expect(versions.filter((entry) => tieredObject(entry) !== undefined)).toHaveLength(rounds);
    expect(versions.filter(({ header }) => header.isFreeVersion)).toEqual([]);
  }
  // The source pool needs three transactions: one marks the versions, and two remove those with and without data on a
  // tier. The destination needs two: one stores the copies, and one removes their marks.
  const expected = [
    [3, true],
    [2, true],
  ];
  expect(counts).toEqual([expected, expected]);
});

it('moving a key between pools moves all its free versions (records of tiered data to delete) in one transaction', async () => {
  await using pools = await begin(['tiered', 'tiered', 'tiered', 1]);
  const own = pools.only(0);
  for (const { header } of (await own.keyVersions(BUCKET, 'key')).slice(1))
    await own.delete(BUCKET, 'key', { versionId: header.versionId });
  await own.idle();
  const stage = vi.spyOn(pools.faulty[1]![0]!, 'stage');
  expect(await move(pools)).toEqual([]);
  expect(stage.mock.calls.map(([, , , { kind }]) => kind)).toEqual(['put', 'several']);
  expect(filesOfKey(pools, 0)).toEqual([]);
  const { versions } = parseXlMeta(readFileSync(join(pools.paths(1)[0]!, BUCKET, 'key/xl.meta')));
  const free = versions.filter(({ header }) => header.isFreeVersion).map(tieredObject);
  expect(free.sort()).toEqual([0, 1, 2].map((index) => `COLD\nremote-${index}\n`));
});

it('a move between pools ends a batch of versions at 32 MiB', async () => {
  await using pools = await begin([1, 20 * 2 ** 20, 20 * 2 ** 20, 1]);
  const stage = vi.spyOn(pools.faulty[0]![0]!, 'stage');
  expect(await move(pools)).toEqual([]);
  const removals = stage.mock.calls.flatMap(([, , , change]) =>
    change.kind === 'several' && change.changes[0]?.kind === 'remove' ? change.changes.length : [],
  );
  expect(removals).toEqual([2, 2]);
});

it.each([0, 1])(
  "a move of a key's history moves one version at a time while pool %i has a node of release 0.6",
  async (pool) => {
    await using pools = await begin(mixed(1));
    const before = await snapshot(pools.store);
    pools.runOldRelease(pool);
    const stage = vi.spyOn(pools.faulty[pool]![0]!, 'stage');
    expect(await move(pools)).toEqual([]);
    expect(stage.mock.calls.map(([, , , { kind }]) => kind)).not.toContain('several');
    expect(await snapshot(pools.only(1))).toEqual(before);
  },
);

it.each([0, 1])("a move of a key's history moves a batch while a drive of pool %i is offline", async (pool) => {
  await using pools = await begin(mixed(2));
  const before = await snapshot(pools.store);
  pools.faulty[pool]![0]!.pretend('offline');
  const stage = vi.spyOn(pools.faulty[1]![1]!, 'stage');
  expect(await move(pools)).toEqual([]);
  expect(stage.mock.calls.length).toBeLessThanOrEqual(3);
  expect(await snapshot(pools.only(1))).toMatchObject(before);
});

it('a move between pools leaves only the unreadable version of a batch in the source', async () => {
  await using pools = await begin([1, 2, 3, PART_FILES, 4, 5, 6]);
  for (const path of pools.paths(0))
    for (const entry of readdirSync(join(path, BUCKET, 'key')).filter((name) => name !== 'xl.meta'))
      rmSync(join(path, BUCKET, 'key', entry), { recursive: true });
  expect(await move(pools)).toMatchObject([{ version: { size: PART_FILES }, error: { code: 'read-quorum' } }]);
  expect(await pools.only(0).keyVersions(BUCKET, 'key')).toHaveLength(1);
  expect(await snapshot(pools.only(1))).toMatchObject([6, 5, 4, 3, 2, 1].map((size) => ({ size })));
});

it('a move between pools does not bring back a version that is deleted while its batch is copied without the lock', async () => {
  await using pools = await begin([500_000, 500_000, 500_000, 500_000]);
  const { store } = pools;
  const [first, deleted, tagged] = (await store.keyVersions(BUCKET, 'key')).map(({ header }) => header.versionId);
  let expected: object[] | undefined;
  const pace = async (): Promise<void> => {
    if (expected !== undefined) return;
    await store.updateMetadata(BUCKET, 'key', { versionId: tagged! }, ({ metaUser, metaSys }) => ({
      metaUser: new Map(metaUser).set('X-Amz-Tagging', 'a=b'),
      metaSys,
    }));
    // The data of the first version has been read by now, so only the check under the lock finds it missing.
    for (const versionId of [first!, deleted!]) await store.delete(BUCKET, 'key', { versionId });
    expected = await snapshot(store);
  };
  expect(await move(pools, { pace })).toEqual([]);
  expect(await snapshot(pools.only(1))).toEqual(expected);
  expect(filesOfKey(pools, 1)).toHaveLength(3);
  expect(leftovers({ paths: pools.paths(1) })).toEqual([]);
});

it('a move between pools wastes only two unlocked copies of a batch if a client keeps deleting its versions, and then moves the remaining versions', async () => {
  await using pools = await begin(Array<Kind>(40).fill(200_000));
  const source = pools.faulty[0]![0]!;
  const reads = vi.spyOn(source, 'readXlMeta');
  let [lookups, wastedCopies] = [0, 0];
  // Each unlocked copy of a batch starts with a new metadata read. Delete the newest version during each such copy.
  const pace = async (): Promise<void> => {
    if (reads.mock.calls.length === lookups) return;
    const [newest] = await pools.only(0).keyVersions(BUCKET, 'key');
    await pools.store.delete(BUCKET, 'key', { versionId: newest!.header.versionId });
    [lookups, wastedCopies] = [reads.mock.calls.length, wastedCopies + 1];
  };
  expect(await move(pools, { pace })).toEqual([]);
  expect(wastedCopies).toBe(2);
  expect(await pools.only(1).keyVersions(BUCKET, 'key')).toHaveLength(40 - wastedCopies);
});
