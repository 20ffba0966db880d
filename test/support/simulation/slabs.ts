/** Each simulated process has its own transfer memory. They share the arena, and a killed process returns its slabs. */
import { getOrInsert } from '../../../src/shared/base/index.js';
import { Arena, type Slab } from '../../../src/shared/erasure/arena.js';
import { TransferMemory } from '../../../src/shared/erasure/transfer-memory.js';
import type { SimulatedProcess, World } from './world.js';

/**
 * Returns replacements for the methods of `Arena` and `TransferMemory`, and a function that releases all buffers
 * (slabs) that are still held.
 */
export function watchSlabs(world: World): {
  readonly arena: Pick<Arena, 'tryAcquire'>;
  readonly memory: Partial<TransferMemory>;
  readonly giveBack: () => void;
} {
  const held = new Map<Slab, SimulatedProcess | undefined>();
  const memories = new Map<SimulatedProcess | undefined, TransferMemory>();
  const ownMemory = (): TransferMemory => getOrInsert(memories, world.current, () => new TransferMemory());
  const methods = Object.entries(Object.getOwnPropertyDescriptors(TransferMemory.prototype))
    .filter(([name]) => name !== 'constructor')
    .map(
      ([name, { value }]) =>
        [name, (...args: unknown[]): unknown => Reflect.apply(value as () => unknown, ownMemory(), args)] as const,
    );
  // eslint-disable-next-line @typescript-eslint/unbound-method -- called on the arena below
  const { tryAcquire } = Arena.prototype;
  const watched = (slab: Slab): Slab => {
    held.set(slab, world.current);
    return {
      bytes: slab.bytes,
      release: () => {
        held.delete(slab);
        slab.release();
      },
    };
  };
  world.onKill((incarnation) => {
    for (const [slab, holder] of held) if (holder === incarnation) slab.release();
  });
  return {
    arena: {
      tryAcquire(this: Arena, size: number) {
        const slab = tryAcquire.call(this, size);
        return slab && watched(slab);
      },
    },
    memory: Object.fromEntries(methods),
    giveBack: () => {
      for (const slab of held.keys()) slab.release();
    },
  };
}
