/**
 * A resize moves all objects to another layout of drives, which may be on the same disks. A disk then holds a version
 * twice until its move is complete. `Headroom` limits the bytes that are being moved at a time, so that concurrent
 * moves do not fill the disk. The resize has one task for each erasure set that is being emptied.
 */
import { allSets, isResizing } from '../../cluster/index.js';
import { movingPools, type StoreContext } from '../context.js';
import type { SetKey } from '../list/set-keys.js';
import { driveInfos } from './move-plan.js';
import { MOVE_CONCURRENCY } from './set-drain.js';

/**
 * The share of the free space that concurrent moves may use. The rest is left for clients' writes, and for a key that
 * is larger than the limit by itself.
 */
const USED_SHARE = 0.25;
const AGE_MAX_MS = 1000;

export class Headroom {
  /** The bytes that one task may be moving at a time. */
  #bytes = Infinity;
  #measuredMs = -Infinity;

  constructor(private readonly context: StoreContext) {}

  /** How many of a task's concurrent moves this key counts as. A larger key counts as more. */
  weightOf(key: SetKey): number {
    return MOVE_CONCURRENCY.weightOf(key, this.#bytes);
  }

  async refresh(): Promise<void> {
    const { deployment, clock } = this.context;
    if (!isResizing(deployment) || clock.monotonicMs() - this.#measuredMs < AGE_MAX_MS) return;
    this.#measuredMs = clock.monotonicMs();
    const leaving = await this.context.leavingPools();
    const sets = allSets(deployment);
    const tasks = sets.filter(({ poolIndex }) => movingPools(leaving).includes(poolIndex)).length;
    const free = sets
      .filter(({ poolIndex }) => !leaving.has(poolIndex))
      .map(async (set) => {
        const least = Math.min(...(await driveInfos(set)).map((info) => info?.freeBytes ?? Infinity));
        return least * (set.size - set.defaultParity);
      });
    this.#bytes = Math.max(1, (Math.min(...(await Promise.all(free))) * USED_SHARE) / Math.max(1, tasks));
  }
}
