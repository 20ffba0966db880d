/** A priority queue for background heals, with a concurrency limit per set. FIFO within a priority. */
import { getOrInsert, Slots, StorageError } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';

/** Highest first: system objects, damage found by reads, missed writes, drive rebuilds, the scanner. */
const PRIORITIES = ['system', 'read', 'journal', 'drive', 'scanner'] as const;
export type HealPriority = (typeof PRIORITIES)[number];

export class HealQueue {
  readonly #sets = new Map<ErasureSet, Slots>();
  #isClosed = false;

  /** @param concurrency the most heals that run at a time in one erasure set */
  constructor(readonly concurrency: number) {}

  /** Runs `work` in its turn and returns its result. Throws aborted if the queue is closed first. */
  async run<T>(set: ErasureSet, priority: HealPriority, work: () => Promise<T>): Promise<T> {
    if (this.#isClosed) throw closed();
    return getOrInsert(this.#sets, set, () => new Slots(this.concurrency)).run(work, PRIORITIES.indexOf(priority));
  }

  /** Rejects waiting and future work; running work continues to its end. */
  close(): void {
    this.#isClosed = true;
    for (const slots of this.#sets.values()) slots.refuseWaiting(closed);
  }
}

function closed(): StorageError {
  return new StorageError('aborted', 'Healing is shutting down');
}
