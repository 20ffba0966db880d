import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { SystemClock } from '../../src/base/index.js';
import { Throttle, scheduleByTimers } from '../../src/jobs/index.js';
import { DEFAULT_SPEEDS } from '../../src/store/index.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const TOTAL_MS = 60_000;

/** The share of simulated time in which at least one of the workers is working on an item. */
async function workingShare(itemsMs: readonly number[], isBusy: boolean): Promise<number> {
  const clock = Object.assign(new SystemClock(), { monotonicMs: () => Date.now() });
  const speed = () => DEFAULT_SPEEDS.jobs;
  const throttle = new Throttle({ clock, schedule: scheduleByTimers, isBusy: () => isBusy, speed });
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
  await vi.advanceTimersByTimeAsync(2 * TOTAL_MS);
  await Promise.all(workers);
  return workedMs / TOTAL_MS;
}

it.each([[[40]], [[30, 40, 70, 110]], [[900, 40]]])(
  'works for about a quarter of the time with items of %j ms',
  async (items) => {
    const share = await workingShare(items, true);
    expect(share).toBeGreaterThan(0.2);
    expect(share).toBeLessThan(0.3);
  },
);

it('does not pause on an idle server', async () => {
  expect(await workingShare([200], false)).toBe(1);
});
