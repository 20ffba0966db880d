import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  Arena,
  LARGE_SLAB_SIZE,
  SMALL_SLAB_SIZE,
  SPARE_THRESHOLD_SLOTS,
  acquireSlab,
  tryAcquireSlab,
  type Slab,
} from '../../../src/shared/erasure/index.js';
import { countSlabs } from '../../support/drives/slabs.js';

/** An arena with room for so many large slabs. */
const arenaOf = (slots: number) => new Arena({ sizeBytes: slots * LARGE_SLAB_SIZE });

describe('an arena', () => {
  it('holds the stripe of a 1 MiB block of any shape, with its hashes, in a large slab', () => {
    for (let k = 1; k <= 15; k++) {
      for (let m = 0; m <= Math.min(k, 16 - k); m++)
        expect((Math.ceil(2 ** 20 / k) + 32) * (k + m)).toBeLessThanOrEqual(LARGE_SLAB_SIZE);
    }
  });

  it('allocates slabs of the requested size in its shared memory', async () => {
    const arena = arenaOf(2);
    const slab = await arena.acquire(1000);
    expect(slab.bytes.length).toBe(1000);
    expect(slab.bytes.buffer).toBe(arena.memory.buffer);
    expect(slab.bytes.buffer).toBeInstanceOf(SharedArrayBuffer);
  });

  it('does not allocate from its reserved region', () => {
    const arena = new Arena({ sizeBytes: LARGE_SLAB_SIZE, reservedBytes: 5000 });
    expect(arena.tryAcquire(10)!.bytes.byteOffset).toBe(8192);
  });

  it('splits a large slab into seven small ones, and merges them when all are released', () => {
    const arena = arenaOf(1);
    const small = Array.from({ length: 7 }, () => arena.tryAcquire(SMALL_SLAB_SIZE)!);
    expect(arena.tryAcquire(1)).toBeUndefined();
    small.slice(1).forEach((slab) => slab.release());
    expect(arena.tryAcquire(LARGE_SLAB_SIZE)).toBeUndefined();
    small[0]!.release();
    expect(arena.tryAcquire(LARGE_SLAB_SIZE)).toBeDefined();
  });

  it('fits two blocks without parity into a large slab', () => {
    const arena = arenaOf(1);
    const blocks = [1, 2, 3].map(() => arena.tryAcquire(2 ** 20 + 16));
    expect(blocks.map((slab) => slab !== undefined)).toEqual([true, true, false]);
  });

  it('reuses the most recently released slab', () => {
    const arena = arenaOf(10);
    const [first, second] = [arena.tryAcquire(LARGE_SLAB_SIZE)!, arena.tryAcquire(LARGE_SLAB_SIZE)!];
    second.release();
    first.release();
    expect(arena.tryAcquire(LARGE_SLAB_SIZE)!.bytes.byteOffset).toBe(first.bytes.byteOffset);
    expect(arena.tryAcquire(LARGE_SLAB_SIZE)!.bytes.byteOffset).toBe(second.bytes.byteOffset);
  });

  it('ignores a second release of the same slab', () => {
    const arena = arenaOf(1);
    const slab = arena.tryAcquire(LARGE_SLAB_SIZE)!;
    slab.release();
    const next = arena.tryAcquire(LARGE_SLAB_SIZE)!;
    slab.release();
    expect(arena.tryAcquire(1)).toBeUndefined();
    next.release();
  });

  it('serves waiters in order, a large request before later small ones', async () => {
    const arena = arenaOf(1);
    const held = Array.from({ length: 7 }, () => arena.tryAcquire(1)!);
    const served: string[] = [];
    const large = arena.acquire(LARGE_SLAB_SIZE).then((slab) => (served.push('large'), slab));
    const small = arena.acquire(1).then((slab) => (served.push('small'), slab));
    for (const slab of held) slab.release();
    (await large).release();
    (await small).release();
    expect(served).toEqual(['large', 'small']);
  });

  it('does not let new requests overtake waiters', async () => {
    const arena = arenaOf(1);
    const held = arena.tryAcquire(1)!;
    const large = arena.acquire(LARGE_SLAB_SIZE);
    expect(arena.tryAcquire(1)).toBeUndefined();
    held.release();
    (await large).release();
    expect(arena.tryAcquire(1)).toBeDefined();
  });

  it('rejects an aborted wait with its reason, and serves later waiters', async () => {
    const arena = arenaOf(1);
    const held = arena.tryAcquire(1)!;
    const impatient = new AbortController();
    const large = arena.acquire(LARGE_SLAB_SIZE, impatient.signal);
    const small = arena.acquire(1);
    impatient.abort(new Error('client went away'));
    await expect(large).rejects.toThrow('client went away');
    (await small).release();
    held.release();
    await expect(arena.acquire(1, impatient.signal)).rejects.toThrow('client went away');
    expect(arena.tryAcquire(LARGE_SLAB_SIZE)).toBeDefined();
  });

  it('limits the number of second slabs', () => {
    const arena = arenaOf(SPARE_THRESHOLD_SLOTS + 2);
    for (let count = 1; count < SPARE_THRESHOLD_SLOTS; count++) expect(arena.trySpare(LARGE_SLAB_SIZE)).toBeDefined();
    const spare = arena.trySpare(LARGE_SLAB_SIZE)!;
    expect(arena.trySpare(1)).toBeUndefined();
    spare.release();
    spare.release();
    const next = arena.trySpare(1);
    expect(next).toBeDefined();
    expect(arena.trySpare(1)).toBeUndefined();
  });

  it('leaves some leases when all spare slabs are taken, and slabs when all leases are', () => {
    const arena = new Arena();
    const countOf = (take: (size: number) => Slab | undefined): number =>
      Array.from({ length: 100 }, () => take(LARGE_SLAB_SIZE)).filter(Boolean).length;
    expect(countOf((size) => arena.trySpare(size))).toBe(32);
    expect(countOf((size) => arena.tryLease(size))).toBe(4);
    expect(countOf((size) => arena.tryAcquire(size))).toBe(35);
  });

  it('leases 32 slabs when there are no spare slabs', () => {
    const arena = new Arena();
    expect(countSlabs(() => arena.tryLease(LARGE_SLAB_SIZE))).toBe(32);
  });

  it.each([
    [8, 32],
    [20, 24],
    [32, 12],
    [50, 12],
  ])('has, for some seconds after %i concurrent transfers, %i slabs to spare', (transfers, spares) => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const arena = new Arena();
    const countSpares = (): number => countSlabs(() => arena.trySpare(LARGE_SLAB_SIZE));
    const own = Array.from({ length: transfers }, () => arena.tryAcquire(LARGE_SLAB_SIZE)!);
    expect(countSpares()).toBe(Math.max(0, 32 - transfers));
    for (const slab of own) slab.release();
    for (let second = 0; second < 5; second++) {
      expect(countSpares()).toBe(spares);
      vi.advanceTimersByTime(1000);
    }
    vi.advanceTimersByTime(5000);
    expect(countSpares()).toBe(32);
  });

  it('also counts transfers that never asked for a spare slab', () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const arena = new Arena();
    for (let burst = 0; burst < 2; burst++) {
      for (const slab of Array.from({ length: 40 }, () => arena.tryAcquire(LARGE_SLAB_SIZE)!)) slab.release();
      expect(countSlabs(() => arena.trySpare(LARGE_SLAB_SIZE))).toBe(12);
      vi.advanceTimersByTime(10_000);
    }
  });

  it('allocates separate memory for requests above the large size', async () => {
    const arena = arenaOf(1);
    const held = arena.tryAcquire(LARGE_SLAB_SIZE)!;
    const slab = await arena.acquire(20 * 1024 * 1024);
    expect(slab.bytes.length).toBe(20 * 1024 * 1024);
    expect(slab.bytes.buffer).not.toBe(arena.memory.buffer);
    slab.release();
    held.release();
  });

  it('never allocates the same bytes twice, and leaks none', () => {
    const step = fc.oneof(
      fc.record({
        take: fc.oneof(
          fc.integer({ min: 1, max: SMALL_SLAB_SIZE }),
          fc.integer({ min: SMALL_SLAB_SIZE + 1, max: LARGE_SLAB_SIZE }),
        ),
      }),
      fc.record({ give: fc.nat(20) }),
    );
    fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const arena = arenaOf(3);
        const held: Slab[] = [];
        for (const action of steps) {
          if ('take' in action) {
            const slab = arena.tryAcquire(action.take);
            if (slab) held.push(slab);
          } else if (held.length > 0) {
            held.splice(action.give % held.length, 1)[0]!.release();
          }
          const spans = held
            .map(({ bytes }) => [bytes.byteOffset, bytes.byteOffset + bytes.length] as const)
            .sort((a, b) => a[0] - b[0]);
          for (let i = 1; i < spans.length; i++) expect(spans[i]![0]).toBeGreaterThanOrEqual(spans[i - 1]![1]);
        }
        for (const slab of held) slab.release();
        expect([0, 1, 2].map(() => arena.tryAcquire(LARGE_SLAB_SIZE) !== undefined)).toEqual([true, true, true]);
      }),
    );
  });

  it('touches only the pages that are used', () => {
    const before = process.memoryUsage.rss();
    const arena = new Arena();
    for (let i = 0; i < 200; i++) {
      const slab = arena.tryAcquire(LARGE_SLAB_SIZE)!;
      slab.bytes.fill(i);
      slab.release();
    }
    expect(process.memoryUsage.rss() - before).toBeLessThan(32 * 1024 * 1024);
  });
});

describe('the arena of the process', () => {
  it('supports waiting and non-waiting allocation', async () => {
    const first = await acquireSlab(100);
    const second = tryAcquireSlab(100);
    expect(second?.bytes.buffer).toBe(first.bytes.buffer);
    second?.release();
    first.release();
  });
});
