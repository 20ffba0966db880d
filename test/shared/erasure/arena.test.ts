import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Arena, LARGE_SLAB_SIZE, SMALL_SLAB_SIZE, type Slab } from '../../../src/shared/erasure/index.js';

/** An arena with room for so many large slabs. */
const arenaOf = (slots: number) => new Arena({ sizeBytes: slots * LARGE_SLAB_SIZE });

describe('an arena, which hands out fixed-size buffers (slabs) of shared memory,', () => {
  it('fits all shards of a 1 MiB block and their hashes into one large slab, for any number of data and parity shards', () => {
    for (let k = 1; k <= 15; k++) {
      for (let m = 0; m <= Math.min(k, 16 - k); m++)
        expect((Math.ceil(2 ** 20 / k) + 32) * (k + m)).toBeLessThanOrEqual(LARGE_SLAB_SIZE);
    }
  });

  it('allocates slabs of the requested size in its shared memory', () => {
    const arena = arenaOf(2);
    const slab = arena.tryAcquire(1000)!;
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

  it('returns no slab for a request that is larger than a large slab', () => {
    expect(arenaOf(2).tryAcquire(LARGE_SLAB_SIZE + 1)).toBeUndefined();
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
