/** Makes the transfer memory of this process scarce. */
import { memoryBudget, setMemoryBudget } from '../../../src/shared/base/index.js';
import { processArena } from '../../../src/shared/erasure/codec.js';
import { transferMemory, type Slab } from '../../../src/shared/erasure/index.js';

export const NO_USAGE = { workingBytes: 0, parkedBytes: 0, readerCount: 0 };
export const memoryUsage = (): typeof NO_USAGE => transferMemory.usage();

export function withBudget(mebibytes: number): Disposable {
  const before = memoryBudget();
  setMemoryBudget(mebibytes * 1024 * 1024);
  return { [Symbol.dispose]: () => setMemoryBudget(before) };
}

function takeAll(take: () => Slab | undefined): Disposable {
  const slabs: Slab[] = [];
  for (let slab = take(); slab !== undefined; slab = take()) slabs.push(slab);
  return { [Symbol.dispose]: () => slabs.forEach((slab) => slab.release()) };
}

/** Takes all free buffers of the process's memory pool, as hung drives would. */
export const fillArena = (): Disposable => takeAll(() => processArena().tryAcquire(1));

/** Pins as much transfer memory as is allowed, as many paused downloads would. */
export const pinAll = (): Disposable =>
  takeAll(() => {
    const lease = transferMemory.take('test', 1);
    return lease.tryPin() ? lease : void lease.release();
  });
