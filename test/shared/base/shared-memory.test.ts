import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SharedMemory } from '../../../src/shared/base/index.js';

const MIB = 1024 * 1024;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Takes and returns buffers of one size. */
function use(pool: SharedMemory, count: number, size: number): Set<ArrayBufferLike> {
  const taken = Array.from({ length: count }, () => pool.take(size));
  for (const bytes of taken) pool.give(bytes);
  return new Set(taken.map(({ buffer }) => buffer));
}

const countCommon = <T>(a: Set<T>, b: Set<T>): number => [...a].filter((one) => b.has(one)).length;

it('the pool of shared buffers keeps at most 64 MiB', () => {
  const pool = new SharedMemory();
  expect(countCommon(use(pool, 40, 4 * MIB), use(pool, 40, 3 * MIB))).toBe(16);
});

it('the pool of shared buffers reuses the buffers of a new load after an earlier load has filled it with another size', () => {
  const pool = new SharedMemory();
  use(pool, 40, 4 * MIB);
  expect(countCommon(use(pool, 20, MIB), use(pool, 20, MIB))).toBe(20);
});

it('the pool of shared buffers drops its buffers when it is idle', () => {
  const pool = new SharedMemory();
  const before = use(pool, 3, MIB);
  vi.advanceTimersByTime(20_000);
  expect(countCommon(before, use(pool, 3, MIB))).toBe(0);
});
