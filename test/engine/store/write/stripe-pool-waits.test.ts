// @module-tag long
/** How long an upload waits for memory, in virtual time, after rounds of slow clients, failures and hung drives. */
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { BodyReader } from '../../../../src/engine/store/write/body-reader.js';
import { StripePool } from '../../../../src/engine/store/write/stripe-pool.js';
import { scaled } from '../../../support/soak.js';
import { content } from '../../../support/drives/test-set.js';

const BLOCK_SIZE = 256 * 1024;
const CHUNK_BYTES = 48 * 1024;
/** A round's stalls and hangs end by then. */
const STALL_MS = 60_000;
const source = content(8 * 1024 * 1024);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface Plan {
  readonly set: { readonly poolIndex: number; readonly setIndex: number };
  readonly blockCount: number;
  /** What the client does in its last block. */
  readonly ending: 'sends' | 'pauses' | 'trickles' | 'stalls' | 'breaks off';
  /** The time that the drives take for the last block. */
  readonly writeMs: number;
}

async function upload(pool: StripePool, id: number, { set, blockCount, ending, writeMs }: Plan): Promise<void> {
  const bytes = source.subarray(id, id + blockCount * BLOCK_SIZE);
  async function* stream(): AsyncGenerator<Uint8Array> {
    let at = bytes.length - BLOCK_SIZE + CHUNK_BYTES;
    yield bytes.subarray(0, at);
    if (ending === 'pauses') await sleep(200);
    if (ending === 'stalls' || ending === 'breaks off') await sleep(STALL_MS);
    if (ending === 'breaks off') throw new Error('broken off');
    for (; at < bytes.length; at += CHUNK_BYTES) {
      await sleep(ending === 'trickles' ? 5000 : 1);
      yield bytes.subarray(at, at + CHUNK_BYTES);
    }
  }
  const body = { size: bytes.length, stream: stream(), digests: [] };
  const reader = new BodyReader(body, { bucket: 'bucket', key: `key-${id}` }, undefined);
  for (let at = 0; at < bytes.length; at += BLOCK_SIZE) {
    const { slab, size } = await pool.receive({ reader, set, blockSize: BLOCK_SIZE, slabSize: 2 * BLOCK_SIZE });
    expect(reader.receivedBytes).toBe(at + size);
    if (reader.size === bytes.length) await sleep(writeMs);
    expect(bytes.subarray(at, at + BLOCK_SIZE).equals(slab.bytes.subarray(0, size))).toBe(true);
    slab.release();
  }
}

const HEALTHY_SET = { poolIndex: 0, setIndex: 0 };
const otherSet = fc.constantFrom({ poolIndex: 1, setIndex: 0 }, { poolIndex: 0, setIndex: 1 });
const blockCount = fc.constantFrom(1, 2, 20);
const slowClients = fc.record({
  set: fc.oneof(fc.constant(HEALTHY_SET), otherSet),
  blockCount,
  ending: fc.constantFrom('trickles', 'stalls', 'breaks off'),
  writeMs: fc.constant(5),
});
const hungDrives = fc.record({
  set: otherSet,
  blockCount,
  ending: fc.constantFrom('sends', 'pauses'),
  writeMs: fc.constant(STALL_MS),
});
const group = fc.record({ count: fc.constantFrom(5, 23, 24, 25, 28, 40), plan: fc.oneof(slowClients, hungDrives) });
const rounds = fc.array(fc.array(group, { minLength: 1, maxLength: 2 }), { minLength: 2, maxLength: 4 });

it('a fast upload to healthy drives waits less than 50 ms, and all others end', async () => {
  await fc.assert(
    fc.asyncProperty(rounds, async (all) => {
      const pool = new StripePool();
      for (const groups of all) {
        const plans = groups.flatMap(({ count, plan }) => Array<Plan>(count).fill(plan));
        const outcomes = plans.map(() => 'running');
        for (const [id, plan] of plans.entries())
          void upload(pool, id, plan)
            .then(() => 'stored', String)
            .then((outcome) => (outcomes[id] = outcome));
        await vi.advanceTimersByTimeAsync(4500);
        const stored = vi.fn();
        void upload(pool, 0, { set: HEALTHY_SET, blockCount: 1, ending: 'sends', writeMs: 0 }).then(stored);
        await vi.advanceTimersByTimeAsync(50);
        expect(stored).toHaveBeenCalled();
        await vi.advanceTimersByTimeAsync(5 * STALL_MS);
        expect(outcomes).toEqual(plans.map(({ ending }) => (ending === 'breaks off' ? 'Error: broken off' : 'stored')));
        expect(vi.getTimerCount()).toBe(0);
      }
    }),
    { numRuns: scaled(6, 300), endOnFailure: true, unbiased: true },
  );
});

it.each([
  { state: 'waits for encryption', isWaiting: false, bytesPerMs: 0, ms: 400, expected: 24 },
  { state: 'reads ahead from a fast client', isWaiting: true, bytesPerMs: 65_536, ms: 25, expected: 24 },
  { state: 'reads ahead from a slow client', isWaiting: true, bytesPerMs: 1000, ms: 25, expected: 40 },
  { state: 'compresses a fast client to nothing', isWaiting: true, bytesPerMs: 65_536, ms: 50, expected: 40 },
])('if each encoder $state, $expected of 40 bodies are read', async ({ isWaiting, bytesPerMs, ms, expected }) => {
  const pool = new StripePool();
  let startedCount = 0;
  async function* stream(): AsyncGenerator<Uint8Array> {
    startedCount++;
    await sleep(500);
    yield source.subarray(0, BLOCK_SIZE);
  }
  const uploads = Array.from({ length: 40 }, async () => {
    const input = () => ({ isWaiting, receivedBytes: 4 * BLOCK_SIZE + performance.now() * bytesPerMs });
    const body = { size: BLOCK_SIZE, stream: stream(), digests: [], input };
    const reader = new BodyReader(body, { bucket: 'bucket', key: 'key' }, undefined);
    const { slab } = await pool.receive({ reader, set: HEALTHY_SET, blockSize: BLOCK_SIZE, slabSize: 2 * BLOCK_SIZE });
    slab.release();
  });
  await vi.advanceTimersByTimeAsync(ms);
  expect(startedCount).toBe(expected);
  await vi.advanceTimersByTimeAsync(1000);
  await Promise.all(uploads);
});
