import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { SystemClock } from '../../../src/shared/base/index.js';
import type { ErasureSet } from '../../../src/engine/cluster/index.js';
import { scheduleByTimers } from '../../../src/shared/base/index.js';
import { TaskRun, Throttle, newRecord, type Speed } from '../../../src/engine/jobs/index.js';
import { DEFAULT_SPEEDS } from '../../../src/engine/store/index.js';
import { heldLock } from '../../support/doubles/held-lock.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const TOTAL_MS = 60_000;

/** The share of simulated time in which at least one of the workers is working on an item. */
async function workingShare(
  itemsMs: readonly number[],
  isBusy: boolean,
  { speed = DEFAULT_SPEEDS.jobs, active }: { readonly speed?: Speed; readonly active?: Set<Throttle> } = {},
): Promise<number> {
  const clock = Object.assign(new SystemClock(), { monotonicMs: () => Date.now() });
  const throttle = new Throttle({
    clock,
    schedule: scheduleByTimers,
    isBusy: () => isBusy,
    speed: () => speed,
    active,
  });
  const endMs = Date.now() + TOTAL_MS;
  let workedMs = 0;
  let coveredUntilMs = 0;
  const workers = itemsMs.map(async (itemMs) => {
    const leave = throttle.enter();
    for (await throttle.pause(); Date.now() < endMs; await throttle.pause()) {
      workedMs += Math.max(0, Date.now() + itemMs - Math.max(coveredUntilMs, Date.now()));
      coveredUntilMs = Math.max(coveredUntilMs, Date.now() + itemMs);
      const { pausedMs } = throttle;
      await new Promise((resolve) => setTimeout(resolve, itemMs));
      throttle.charge(pausedMs);
    }
    leave();
  });
  await Promise.all(workers);
  return workedMs / TOTAL_MS;
}

async function simulated<T>(work: Promise<T>): Promise<T> {
  await vi.advanceTimersByTimeAsync(2 * TOTAL_MS);
  return work;
}

it.each([[[40]], [[30, 40, 70, 110]], [[900, 40]]])(
  'a throttled job works for about a quarter of the time if its items take %j ms',
  async (items) => {
    const share = await simulated(workingShare(items, true));
    expect(share).toBeGreaterThan(0.2);
    expect(share).toBeLessThan(0.3);
  },
);

it('the throttle does not pause on an idle server', async () => {
  expect(await simulated(workingShare([200], false))).toBe(1);
});

it('the throttle limits the combined working time of a job, a drive rebuild and the scanner to the largest of their individual limits', async () => {
  const active = new Set<Throttle>();
  const { jobs, heal, scanner } = DEFAULT_SPEEDS;
  const shares = await simulated(
    Promise.all([jobs, heal, scanner].map((speed) => workingShare([30], true, { speed, active }))),
  );
  expect(shares.reduce((sum, share) => sum + share)).toBeCloseTo(2 / 5, 1);
  expect(Math.min(...shares)).toBeGreaterThan(0.03);
  expect(await simulated(workingShare([30], true, { active }))).toBeCloseTo(1 / 4, 1);
});

it('a throttled job keeps to its share of time even if an item goes on working after its last pause, as when a large copy is verified', async () => {
  const clock = Object.assign(new SystemClock(), { monotonicMs: () => Date.now() });
  const timing = { clock, schedule: scheduleByTimers };
  const throttle = new Throttle({ ...timing, isBusy: () => true, speed: () => DEFAULT_SPEEDS.jobs });
  const { signal } = new AbortController();
  const lease = heldLock({ signal });
  const stored = { from: newRecord('run'), write: () => Promise.resolve() };
  const task = new TaskRun({ ...timing, ...stored, node: '', set: {} as ErasureSet, lease, signal, throttle });
  const endMs = Date.now() + TOTAL_MS;
  let [workedMs, coveredUntilMs] = [0, 0];
  const work = async (ms: number): Promise<void> => {
    workedMs += Math.max(0, Date.now() + ms - Math.max(coveredUntilMs, Date.now()));
    coveredUntilMs = Math.max(coveredUntilMs, Date.now() + ms);
    await new Promise((resolve) => setTimeout(resolve, ms));
  };
  const worker = async (tailMs: number): Promise<void> => {
    while (Date.now() < endMs)
      await task.paced(async () => {
        await work(10);
        await task.pace();
        await work(tailMs);
      });
  };
  await simulated(task.perform(async () => void (await Promise.all([worker(10), worker(150)]))));
  expect(workedMs / TOTAL_MS).toBeGreaterThan(0.2);
  expect(workedMs / TOTAL_MS).toBeLessThan(0.3);
});
