import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Drive } from '../../../../src/engine/drive/index.js';
import { Latency } from '../../../../src/engine/store/read/latency.js';
import { raceShards } from '../../../../src/engine/store/read/shard-race.js';

const READER_COUNT = 30;
const HUNG_MS = 60_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  { name: 'a burst of large reads', delaysMs: [250, 300, 2, 2], isLarge: true, hedges: 0, endMs: 300 },
  { name: 'a burst of small reads', delaysMs: [250, 300, 2, 2], isLarge: false, hedges: 60, endMs: 102 },
  { name: 'one hung drive', delaysMs: [2, HUNG_MS, 2, 2], isLarge: true, hedges: 30, endMs: 104 },
  { name: 'one hung drive of two', delaysMs: [HUNG_MS, 2], isLarge: true, hedges: 30, endMs: 102 },
  { name: 'two hung drives', delaysMs: [HUNG_MS, HUNG_MS, 2, 2], isLarge: true, hedges: 60, endMs: 502 },
])(
  'extra (hedged) shard reads start for a hung drive or a slow small read, but not for large reads on busy drives: $name',
  async ({ delaysMs, isLarge, hedges, endMs }) => {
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
  },
);

it.each([
  { name: 'no read while all disks are equally busy', readMs: [60, 60, 60, 60], hedges: 0 },
  { name: 'only the reads of a hung disk while the others are busy', readMs: [HUNG_MS, 60, 60, 60], hedges: 16 },
])(
  'when every disk has a queue of reads, extra (hedged) shard reads are sent only for a hung disk: hedging duplicates $name',
  async ({ readMs, hedges }) => {
    const disks = readMs.map((ms) => ({ drive: {} as Drive, disk: { ms, queuedUntilMs: 0 } }));
    const read = vi.fn(({ disk }: (typeof disks)[number]) => {
      disk.queuedUntilMs = Math.max(disk.queuedUntilMs, performance.now()) + disk.ms;
      return new Promise((done) => setTimeout(done, disk.queuedUntilMs - performance.now()));
    });
    const startMs = performance.now();
    const races = Array.from({ length: 32 }, (_, first) => {
      const participants = disks.map((_, at) => ({ ...disks[(first + at) % 4]!, isSlow: false, failure: undefined }));
      return raceShards(2, participants, read, new Latency(), true);
    });
    const elapsedMs = Promise.all(races).then(() => performance.now() - startMs);
    await vi.runAllTimersAsync();
    expect(read.mock.calls.length - 2 * races.length).toBe(hedges);
    expect(await elapsedMs).toBeLessThan(3000);
  },
);
