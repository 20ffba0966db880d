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

/** Has the effect of hung drives. */
export const fillArena = (): Disposable => takeAll(() => processArena().tryAcquire(1));

/** Has the effect of many paused downloads. */
export const pinAll = (): Disposable =>
  takeAll(() => {
    const lease = transferMemory.take('test', 1);
    return lease.tryPin() ? lease : void lease.release();
  });
