// @module-tag long
/**
 * Many concurrent uploads and downloads in virtual time, with slow clients, failures and hung drives. The drives are
 * simulated, and the data that arrives is compared with the data that was sent. A slab is a buffer of the memory pool,
 * and a share is the part of the pool that the reads or the writes of one erasure set use.
 */
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { ReadWindow, type WindowSource } from '../../../src/engine/store/read/read-window.js';
import { BodyReader } from '../../../src/engine/store/encode/body-reader.js';
import { receiveBlock } from '../../../src/engine/store/encode/receive-block.js';
import { transferMemory } from '../../../src/shared/erasure/index.js';
import { scribbleOnFreeMemory } from '../../support/doubles/scribbler.js';
import { memoryUsage, NO_USAGE, withBudget } from '../../support/drives/slabs.js';
import { content } from '../../support/drives/test-set.js';
import { sampled, scaled } from '../../support/soak.js';

const MIB = 1024 * 1024;
const CHUNK_BYTES = 200_000;
/** How long a client stalls or a drive hangs. */
const STALL_MS = 60_000;
const source = content(31 * MIB);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface Plan {
  readonly set: string;
  readonly size: number;
  readonly client: 'is fast' | 'hesitates' | 'trickles' | 'stalls' | 'breaks off';
  /** The drives respond only after STALL_MS. */
  readonly isHung?: boolean;
}

/**
 * Delays the bytes from offset `at` as the client would. A client that trickles transfers 128 KB/s. The other slow
 * clients pause once, in the middle of the object.
 */
async function clientWait({ client, size }: Plan, at: number, length: number): Promise<void> {
  if (client === 'trickles') return sleep(length / 128);
  if (client === 'is fast' || at > size / 2 || at + length <= size / 2) return;
  await sleep(client === 'hesitates' ? 250 : STALL_MS);
  if (client === 'breaks off') throw new Error('broken off');
}

function drivesOf({ isHung }: Plan): () => Promise<void> {
  const backMs = performance.now() + (isHung === true ? STALL_MS : 0);
  return () => sleep(Math.max(2, backMs - performance.now()));
}

async function receive(reader: BodyReader, share: string): ReturnType<typeof receiveBlock> {
  return receiveBlock(await transferMemory.acquire(share, 2 * MIB), {
    reader,
    share,
    blockSize: MIB,
    slabSize: 2 * MIB,
  });
}

async function upload(id: number, plan: Plan): Promise<void> {
  const bytes = source.subarray(id, id + plan.size);
  const driveCall = drivesOf(plan);
  async function* stream(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
      await clientWait(plan, at, CHUNK_BYTES);
      yield bytes.subarray(at, at + CHUNK_BYTES);
    }
  }
  const reader = new BodyReader(
    { size: plan.size, stream: stream(), digests: [] },
    { bucket: 'b', key: 'k' },
    undefined,
  );
  for (let at = 0; at < bytes.length; at += MIB) {
    const { slab, size } = await receive(reader, `write ${plan.set}`);
    await driveCall();
    expect(bytes.subarray(at, at + MIB).equals(slab.bytes.subarray(0, size))).toBe(true);
    slab.release();
  }
}

/** Every third download starts inside the first block. */
async function download(id: number, plan: Plan, counts = { read: 0, sent: 0 }): Promise<void> {
  const { size } = plan;
  const bytes = source.subarray(id, id + size);
  const driveCall = drivesOf(plan);
  const version = { size, parts: [{ number: 1, size }], erasure: { dataShards: 1, blockSizeBytes: MIB } };
  const window = new ReadWindow({
    version: version as unknown as WindowSource['version'],
    share: `read ${plan.set}`,
    dataShards: [0],
    roundTripMs: 2,
    async readRun(run) {
      await driveCall();
      return run.map(({ block, memory }) => {
        const piece = memory.lend(0);
        counts.read += bytes.copy(piece, 0, block.index * MIB);
        memory.readEnded(undefined);
        return [piece.subarray(block.from, block.to)];
      });
    },
  });
  try {
    await window.load();
    let at = id % 3 === 2 ? 12_345 : 0;
    for await (const piece of window.read({ start: at, length: size - at })) {
      await clientWait(plan, at, piece.length);
      if (!bytes.subarray(at, (at += piece.length)).equals(piece)) throw new Error(`wrong bytes before ${at}`);
      counts.sent += piece.length;
    }
    expect(at).toBe(size);
  } finally {
    window.close();
  }
}

const size = fc.constantFrom(250_000, MIB, MIB + 1, 3 * MIB + 77);
const slowClients = fc.record({
  set: fc.constantFrom('healthy', 'a'),
  size,
  client: fc.constantFrom('trickles', 'stalls', 'breaks off'),
});
const hungDrives = fc.record({
  set: fc.constantFrom('a', 'b'),
  size,
  client: fc.constantFrom('is fast', 'hesitates'),
  isHung: fc.constant(true),
});
const group = fc.record({
  count: fc.constantFrom(3, 12, 50),
  isUpload: fc.boolean(),
  plan: fc.oneof(slowClients, hungDrives),
});

it('under any mix of slow, stalled and broken transfers, fast ones wait only briefly, memory stays within the budget, and all of it is freed', async () => {
  const groups = fc.array(group, { minLength: 2, maxLength: 4 });
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(40, 85, 1024), groups, async (budget, all) => {
      using _scribbler = scribbleOnFreeMemory();
      using _budget = withBudget(budget);
      const transfers = all.flatMap((one) => Array<typeof one>(one.count).fill(one));
      const outcomes = transfers.map(() => 'running');
      for (const [id, { plan, isUpload }] of transfers.entries())
        void (isUpload ? upload : download)(id, plan)
          .then(() => 'complete', String)
          .then((outcome) => (outcomes[id] = outcome));
      await vi.advanceTimersByTimeAsync(4500);
      // Each of the groups' shares may exceed the limit by one slab.
      expect(memoryUsage().workingBytes / MIB).toBeLessThan(Math.min(budget / 2, 128) + 2.1 * all.length);
      const completed = vi.fn();
      for (const run of [upload, download])
        void run(0, { set: 'healthy', size: MIB, client: 'is fast' }).then(completed);
      // While other erasure sets hang, the healthy set may have only one slab. Each slow client that is ahead in the
      // queue holds that slab briefly, so allow 25 ms for each transfer.
      await vi.advanceTimersByTimeAsync(all.some(({ plan }) => 'isHung' in plan) ? 25 * transfers.length : 400);
      const completedCount = completed.mock.calls.length;
      await vi.advanceTimersByTimeAsync(10 * STALL_MS);
      expect(completedCount).toBe(2);
      expect(outcomes).toEqual(
        transfers.map(({ plan }) => (plan.client === 'breaks off' ? 'Error: broken off' : 'complete')),
      );
      expect([memoryUsage(), vi.getTimerCount()]).toEqual([NO_USAGE, 0]);
    }),
    { numRuns: scaled(4, 200), endOnFailure: true, unbiased: true },
  );
});

it.each(sampled([0], [100]))('100 slow downloads, %i ms apart, read at most 1.3 bytes per byte sent', async (gapMs) => {
  using _budget = withBudget(256);
  const counts = { read: 0, sent: 0 };
  const downloads = Array.from({ length: 100 }, async (_, id) => {
    await sleep(id * gapMs);
    await download(id, { set: 'healthy', size: 4 * MIB, client: 'trickles' }, counts);
  });
  await Promise.all([...downloads, vi.runAllTimersAsync()]);
  expect(counts.read / counts.sent).toBeLessThanOrEqual(1.3);
});

it('paused downloads give up their buffered blocks, and resume with the right bytes', async () => {
  using _budget = withBudget(85);
  const downloads = Array.from({ length: 100 }, (_, id) =>
    download(id, { set: 'healthy', size: MIB, client: 'stalls' }),
  );
  await vi.advanceTimersByTimeAsync(5000);
  expect(memoryUsage().parkedBytes).toBeGreaterThan(0);
  expect(memoryUsage().parkedBytes + memoryUsage().workingBytes).toBeLessThanOrEqual(85 * MIB);
  await vi.advanceTimersByTimeAsync(15_000);
  expect(memoryUsage().parkedBytes).toBe(0);
  await Promise.all([...downloads, vi.runAllTimersAsync()]);
});

it.each([
  { state: 'waits for encryption', isWaiting: false, bytesPerMs: 0, ms: 400, expected: 22 },
  { state: 'reads ahead from a fast client', isWaiting: true, bytesPerMs: 65_536, ms: 25, expected: 22 },
  { state: 'reads ahead from a slow client', isWaiting: true, bytesPerMs: 1000, ms: 25, expected: 40 },
  { state: 'compresses a fast client to nothing', isWaiting: true, bytesPerMs: 65_536, ms: 100, expected: 40 },
])(
  'the memory budget admits more concurrent uploads if they wait for their clients than if they are busy encoding: the encoder $state',
  async ({ isWaiting, bytesPerMs, ms, expected }) => {
    using _budget = withBudget(128);
    let startedCount = 0;
    async function* stream(): AsyncGenerator<Uint8Array> {
      startedCount++;
      await sleep(500);
      yield source.subarray(0, MIB);
    }
    const uploads = Array.from({ length: 40 }, async () => {
      const input = () => ({ isWaiting, receivedBytes: 4 * MIB + performance.now() * bytesPerMs });
      const reader = new BodyReader(
        { size: MIB, stream: stream(), digests: [], input },
        { bucket: 'b', key: 'k' },
        undefined,
      );
      (await receive(reader, 'write')).slab.release();
    });
    await vi.advanceTimersByTimeAsync(ms);
    expect(startedCount).toBe(expected);
    await Promise.all([...uploads, vi.runAllTimersAsync()]);
  },
);
