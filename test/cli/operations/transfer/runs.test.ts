/** How many items a run copies at once, and how it counts those that it has not planned yet. */
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import {
  CopyRun,
  runTransfers,
  type CopyItem,
  type DryRun,
  type RunOptions,
} from '../../../../src/cli/operations/transfer/index.js';
import { SMALL_BYTES_MAX } from '../../../../src/cli/operations/transfer/parts.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { Scene } from './scene.js';

const COPY = { metadata: {}, isPreserving: false, isMove: false };
const QUIET = { onStart: () => {}, onFailed: () => {} };
const KEEP = { keepsExisting: true };

/** The number of items in flight as each of 100 items of a dry run begins. */
async function inFlight(scene: Scene, sizeBytes: number, options: object, each = (): unknown => 0): Promise<number[]> {
  const [counts, running] = [[] as number[], new Set()];
  const checkCopy = async (item: unknown): Promise<void> => {
    counts.push(running.add(item).size);
    // Keep this item in flight until no further item begins.
    for (let seen = 0; seen < counts.length; await setImmediate()) {
      seen = counts.length;
      each();
    }
    running.delete(item);
  };
  const items = Array.from({ length: 100 }, (_, index) => ({
    source: scene.at(`x/b/${index}`),
    target: scene.at(`y/b/${index}`),
    sizeBytes,
  }));
  const all = { ...COPY, ...options, dryRun: { checkCopy } as unknown as DryRun };
  await runTransfers(Readable.from(items), all, scene.context(), QUIET);
  return counts;
}

it.each<[number, Partial<RunOptions>, number]>([
  [1, { itemParallel: 5 }, 1],
  [1, { itemParallel: 5, ...KEEP }, 5],
  [1, { itemParallel: 5, prepare: () => Promise.resolve() }, 5],
  [SMALL_BYTES_MAX, KEEP, 32],
  [SMALL_BYTES_MAX + 1, KEEP, 10],
  [SMALL_BYTES_MAX + 1, { itemParallel: 20, ...KEEP }, 16],
])(
  'a run starts more concurrent copies for small items than for large ones, and a plain dry run one at a time: %i bytes with %j',
  async (sizeBytes, options, expected) => {
    expect(Math.max(...(await inFlight(new Scene(), sizeBytes, options)).slice(0, 40))).toBe(expected);
  },
);

it.each(['x', 'y'] as const)(
  'a run of copies starts fewer items at once while server %s throttles requests',
  async (name) => {
    const scene = new Scene();
    const counts = await inFlight(scene, 1, KEEP, () => scene[name].throttledCount++);
    expect(Math.max(...counts.slice(-20))).toBeLessThanOrEqual(16);
  },
);

it('a run of copies does not list its source a second time for the totals if the plan is short', async () => {
  const [scene, totals] = [new Scene('f'), Object.assign(new TransferTotals(true), { isCounted: true })];
  const planAfter = vi.fn();
  const seen: boolean[] = [];
  async function* items(): AsyncGenerator<CopyItem> {
    seen.push(totals.isCounted);
    yield await Promise.resolve({
      source: scene.at('f'),
      target: scene.at('g'),
      sizeBytes: 1,
      modifiedMs: 1,
      etag: '',
    });
  }
  await runTransfers(items(), { ...COPY, planAfter }, scene.context(), QUIET, totals);
  expect([seen, totals.isCounted, planAfter.mock.calls]).toEqual([[false], true, []]);
});

it('the progress totals of a run include the items of all sources, even those beyond the 10,000 that are planned ahead', async () => {
  const [scene, totals, stop] = [new Scene('x/c/a=22 x/c/b'), new TransferTotals(true), new AbortController()];
  scene.x.set('b/k', '1');
  const [entry] = (await scene.x.listObjects('b')).entries;
  const entries = Array.from({ length: 10_050 }, (_, index) => ({ ...entry, key: String(10_000 + index) }));
  const { listObjects } = scene.x;
  vi.spyOn(scene.x, 'listObjects').mockImplementation((bucket, options) =>
    bucket === 'b' ? Promise.resolve({ entries, prefixes: [] } as never) : listObjects(bucket, options),
  );
  let seen: unknown;
  const prepare = async (): Promise<void> => {
    await vi.waitUntil(() => totals.isCounted, { interval: 5, timeout: 10_000 });
    seen = [totals.itemCount < entries.length, totals.expected];
    stop.abort();
  };
  const { signal } = stop;
  const run = new CopyRun([scene.at('x/b/'), scene.at('x/c/')], scene.at('y/b/'), { isRecursive: true, signal });
  await expect(
    run.run({ ...COPY, itemParallel: 1, prepare }, scene.context({ signal }), QUIET, totals),
  ).rejects.toThrow();
  expect(seen).toEqual([true, { itemCount: 10_052, sizeBytes: 10_053 }]);
});
