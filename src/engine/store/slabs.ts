/** Stripe memory from the arena, or from the general pool when many clients fill the arena. */
import { sharedMemory } from '../../shared/base/index.js';
import { acquireSlab as waitForSlab, tryAcquireSlab, type Slab } from '../../shared/erasure/index.js';

/** A slow client may hold its slab for minutes; the others do not wait that long. */
const WAIT_MS_MAX = 100;

/** A slab; it never fails. The holder of one must not wait for another: `trySpareSlab` is for that. */
export async function acquireSlab(size: number): Promise<Slab> {
  return tryAcquireSlab(size) ?? waitForSlab(size, AbortSignal.timeout(WAIT_MS_MAX)).catch(() => pooledSlab(size));
}

/** A slab without a wait, for callers whose number is limited. */
export const takeSlab = (size: number): Slab => tryAcquireSlab(size) ?? pooledSlab(size);

/** A slab outside the arena, whose memory the process frees when it is idle. */
export function pooledSlab(size: number): Slab {
  const bytes = sharedMemory.take(size);
  let isHeld = true;
  const release = (): void => {
    if (isHeld) sharedMemory.give(bytes);
    isHeld = false;
  };
  return { bytes, release };
}
