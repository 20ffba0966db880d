/** Stripe memory from the arena, with a separate allocation as fallback when slow clients fill the arena. */
import { acquireSlab as waitForSlab, tryAcquireSlab, type Slab } from '../erasure/index.js';

/** A slow client may hold its slab for minutes; the others do not wait that long. */
const WAIT_MS_MAX = 100;

/** A slab; it never fails. The holder of one must not wait for another: `trySpareSlab` is for that. */
export async function acquireSlab(size: number): Promise<Slab> {
  const free = tryAcquireSlab(size);
  if (free !== undefined) return free;
  try {
    return await waitForSlab(size, AbortSignal.timeout(WAIT_MS_MAX));
  } catch {
    return { bytes: new Uint8Array(new SharedArrayBuffer(size)), release: () => undefined };
  }
}
