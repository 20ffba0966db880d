import { sharedMemory } from '../../src/base/index.js';
import { LARGE_SLAB_SIZE, tryAcquireSlab } from '../../src/erasure/index.js';
import { ReadBuffer } from '../../src/inbound/index.js';

const MIB = 1024 * 1024;

interface Held {
  readonly bytes: Uint8Array;
  release(): void;
}

function pooled(size: number): Held {
  const bytes = sharedMemory.take(size);
  return { bytes, release: () => sharedMemory.give(bytes) };
}

const POOLS: readonly (() => Held | undefined)[] = [
  () => ReadBuffer.tryTake(),
  ...[MIB, LARGE_SLAB_SIZE].map((size) => () => tryAcquireSlab(size)),
  ...[1, 2, 4].map((mib) => () => pooled(mib * MIB)),
];

/** Keeps overwriting the memory that was last returned to each pool, so that a release that comes too early shows. */
export function scribbleOnFreeMemory(): Disposable {
  const timer = setInterval(() => {
    for (const take of POOLS)
      for (const held of Array.from({ length: 6 }, take).reverse()) {
        for (let at = 0; held !== undefined && at < held.bytes.length; at += 16_384) held.bytes[at] = 0xa5;
        held?.release();
      }
  }, 1);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
