import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { scheduleAligned } from '../../../src/shared/base/index.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('polls that use scheduleAligned all run at the same moment, once per interval, whenever they start and however long they take', () => {
  const poll = fc.record({ startMs: fc.nat(1999), workMs: fc.integer({ min: 10, max: 1900 }) });
  fc.assert(
    fc.property(fc.array(poll, { minLength: 2 }), (polls) => {
      const calls: number[] = [];
      const pauses: number[] = [];
      for (const { startMs, workMs } of polls) {
        const plan = (): void => {
          const plannedMs = performance.now();
          scheduleAligned(() => {
            calls.push(performance.now());
            pauses.push(performance.now() - plannedMs);
            setTimeout(plan, workMs);
          }, 2000);
        };
        setTimeout(plan, startMs);
      }
      vi.advanceTimersByTime(6000);
      calls.length = 0;
      vi.advanceTimersByTime(10_000);
      vi.clearAllTimers();
      expect([calls.length, new Set(calls).size]).toEqual([5 * polls.length, 5]);
      expect(Math.max(...pauses)).toBeLessThanOrEqual(2000);
    }),
  );
});

it('scheduleAligned waits a whole interval if it is called just before an interval ends, as happens when a timer fires early', () => {
  vi.advanceTimersByTime(1999);
  const times: number[] = [];
  scheduleAligned(() => times.push(performance.now()), 2000);
  vi.runAllTimers();
  expect(times).toEqual([3999]);
});
