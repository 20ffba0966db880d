/** The problems that a resize reports before its first restart, and the operations that wait while it moves objects. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import type { PlannedSet } from '../../../../src/engine/store/index.js';
import type { ResizeRequest } from '../../../../src/engine/store/pools/types.js';
import { FixtureDeployment, storeOver } from '../../../support/drives/deployment.js';
import { content } from '../../../support/drives/test-set.js';
import { BUCKET, GIB, put, read, TwoPools, WAIT } from './two-pools.js';

function toSets(count: number): ResizeRequest {
  const target = Array.from({ length: count }, (_, set): PlannedSet => {
    const drives = [0, 1, 2, 3].map((slot) => {
      return { endpoint: `new${set}${slot}`, disk: { deviceId: set * 4 + slot, usedBytes: 0, freeBytes: 500 * GIB } };
    });
    return { pool: 2, parity: 2, drives };
  });
  return { target, nodeOf: () => '', allowsLowerTolerance: true };
}
const containing = (...texts: string[]): unknown[] => texts.map((text) => expect.stringContaining(text) as unknown);

it.each([
  ['2025-xl4', 1, [], []],
  ['2025-xl4', 2, ['that MinIO began cannot move'], []],
  ['2020-xl4', 1, [], []],
  ['2020-xl4', 2, [], ['from before 2021 will stay']],
])(
  "a resize plan reports MinIO's open uploads only if the new layout has several sets: as a problem, or as a warning if they predate 2021: %s, %i sets",
  async (name, sets, problems, warnings) => {
    await using old = new FixtureDeployment(name);
    const store = storeOver(old);
    const plan = await (await store.pools.moves()).planResize(toSets(sets));
    await store.idle();
    expect(plan).toMatchObject({ problems: containing(...problems), warnings: containing(...warnings) });
  },
);

it('a resize plan refuses full drives only if they lack spare files (preallocated files that let a full drive delete), and starting the resize creates those files', async () => {
  await using pools = new TwoPools([1, 1]);
  const moves = await pools.moves();
  const spares = pools.paths(0).map((path) => join(path, '.minio.sys/mts/spare'));
  pools.space[0]!.freeBytes = 0;
  expect((await moves.startResize(toSets(1), 'root')).problems).toEqual(containing('is full, so free 1'));
  pools.space[0]!.freeBytes = 2 ** 20;
  expect((await moves.startResize(toSets(1), 'root')).problems).toEqual([]);
  await pools.store.idle();
  expect(spares.map((directory) => readdirSync(directory).length)).toEqual([32, 32, 32, 32]);
  expect(pools.contents(0)).toEqual([]);
  pools.space[0]!.freeBytes = 0;
  const problemsWithout = async (slot: number): Promise<readonly string[]> => {
    rmSync(spares[slot]!, { recursive: true });
    return (await moves.planResize(toSets(1))).problems;
  };
  expect(await problemsWithout(0)).toEqual([]);
  expect(await problemsWithout(1)).toEqual(containing('cannot record the move'));
});

it('a version that is restored from the quarantine after its pool was decommissioned goes to the remaining pool', async () => {
  await using pools = new TwoPools([1, 1]);
  const { store } = pools;
  await store.makeBucket(BUCKET, { versioning: 'enabled' });
  const { versionId } = await put(pools.only(0), 'key', content(1_200_000));
  await store.delete(BUCKET, 'key', { versionId, quarantineReason: 'a peer deleted it' });
  expect(await pools.decommission(0)).toMatchObject({ state: 'completed' });
  const [entry] = await store.healing.quarantine.list();
  const after = (): Promise<void> => Promise.reject(new Error('interrupted'));
  await expect(store.healing.quarantine.restore(entry!.id, { after })).rejects.toThrow('interrupted');
  await store.healing.quarantine.restore(entry!.id);
  await store.idle();
  expect([pools.has(0, 'key'), await store.healing.quarantine.list()]).toEqual([false, []]);
  expect((await read(pools.only(1), 'key')).equals(content(1_200_000))).toBe(true);
});

it('a decommission waits for a replication resync that started before it, and a resync that starts later waits for the decommission', async () => {
  await using pools = new TwoPools([1, 1]);
  const { jobs } = pools.store;
  await pools.store.makeBucket(BUCKET, {});
  await put(pools.only(0), 'key', content(10));
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const seen: string[] = [];
  jobs.register('replication-resync', () =>
    Promise.resolve({
      waitsFor: ['decommission'],
      run: (_, { id }) => released.then(() => void seen.push(`${id} ${pools.has(0, 'key') ? 'before' : 'after'}`)),
    }),
  );
  const sets = pools.deployment.pools[1]!.sets;
  const resync = (id: string) => jobs.start({ kind: 'replication-resync', id, params: {}, description: id, sets });
  try {
    await resync('first');
    await (await pools.moves()).startDecommission([0], 'root');
    await resync('second');
    const errors = async (): Promise<string> => JSON.stringify(await jobs.list());
    await expect.poll(errors, WAIT).toContain('Waiting for job first');
    await expect.poll(errors, WAIT).toContain('Waiting for job decommission');
  } finally {
    release();
  }
  await expect.poll(() => seen, WAIT).toEqual(['first before', 'second after']);
});
