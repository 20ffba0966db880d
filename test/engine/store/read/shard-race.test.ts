import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Drive } from '../../../../src/engine/drive/index.js';
import { Latency } from '../../../../src/engine/store/read/latency.js';
import { raceShards } from '../../../../src/engine/store/read/shard-race.js';

const READER_COUNT = 30;
const HUNG_MS = 60_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  { name: 'a burst of large reads', delaysMs: [250, 300, 2, 2], isLarge: true, hedges: 2, endMs: 300 },
  { name: 'a burst of small reads', delaysMs: [250, 300, 2, 2], isLarge: false, hedges: 60, endMs: 102 },
  { name: 'one hung drive', delaysMs: [2, HUNG_MS, 2, 2], isLarge: true, hedges: 30, endMs: 104 },
  { name: 'one hung drive of two', delaysMs: [HUNG_MS, 2], isLarge: true, hedges: 30, endMs: 102 },
  { name: 'two hung drives', delaysMs: [HUNG_MS, HUNG_MS, 2, 2], isLarge: true, hedges: 60, endMs: 502 },
])('$name causes $hedges hedged reads and takes $endMs ms', async ({ delaysMs, isLarge, hedges, endMs }) => {
  const drives = delaysMs.map((delayMs) => ({ delayMs, drive: {} as Drive }));
  const [needed, startMs] = [drives.length / 2, performance.now()];
  const read = vi.fn(({ delayMs }: { delayMs: number }) => new Promise((done) => setTimeout(done, delayMs)));
  const races = Array.from({ length: READER_COUNT }, () => {
    const participants = drives.map((drive) => ({ ...drive, isSlow: false, failure: undefined }));
    return raceShards(needed, participants, read, new Latency(), isLarge);
  });
  const elapsedMs = Promise.all(races).then(() => performance.now() - startMs);
  await vi.runAllTimersAsync();
  expect([read.mock.calls.length - needed * READER_COUNT, await elapsedMs]).toEqual([hedges, endMs]);
});
