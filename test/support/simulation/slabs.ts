/** The arena is the process's; in a simulation, what a node's process holds of it goes with that process. */
import { Arena, type Slab } from '../../../src/shared/erasure/arena.js';
import type { SimulatedProcess, World } from './world.js';

/** Replacements for the arena's methods, and what gives back all that is still held. */
export function watchSlabs(world: World): {
  readonly methods: Pick<Arena, 'tryAcquire' | 'trySpare' | 'tryLease' | 'acquire'>;
  readonly giveBack: () => void;
} {
  const held = new Map<Slab, SimulatedProcess | undefined>();
  // eslint-disable-next-line @typescript-eslint/unbound-method -- called on the arena below
  const { tryAcquire, trySpare, tryLease, acquire } = Arena.prototype;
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
    methods: {
      tryAcquire(this: Arena, size: number) {
        const slab = tryAcquire.call(this, size);
        return slab && watched(slab);
      },
      trySpare(this: Arena, size: number) {
        const slab = trySpare.call(this, size);
        return slab && watched(slab);
      },
      tryLease(this: Arena, size: number) {
        const slab = tryLease.call(this, size);
        return slab && watched(slab);
      },
      async acquire(this: Arena, size: number, signal?: AbortSignal) {
        return watched(await acquire.call(this, size, signal));
      },
    },
    giveBack: () => {
      for (const slab of held.keys()) slab.release();
    },
  };
}
