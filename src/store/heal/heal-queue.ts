/** A priority queue for background heals, with a concurrency limit per set. FIFO within a priority. */
import { StorageError } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';

/** System objects, damage found by reads, missed writes, drive rebuilds, the scanner. */
const PRIORITIES = ['system', 'read', 'journal', 'drive', 'scanner'] as const;
export type HealPriority = (typeof PRIORITIES)[number];

interface Waiting {
  readonly start: () => void;
  readonly refuse: (error: StorageError) => void;
}

interface Turns {
  running: number;
  readonly waiting: ReadonlyMap<HealPriority, Waiting[]>;
}

export class HealQueue {
  readonly #sets = new Map<ErasureSet, Turns>();
  #isClosed = false;

  /** `atOnce`: the concurrency per set. */
  constructor(private readonly atOnce: number) {}

  /** Runs `work` in its turn and returns its result. Throws aborted if the queue is closed first. */
  async run<T>(set: ErasureSet, priority: HealPriority, work: () => Promise<T>): Promise<T> {
    const turns = this.#turns(set);
    if (this.#isClosed) throw closed();
    if (turns.running >= this.atOnce) {
      await new Promise<void>((resolve, reject) =>
        turns.waiting.get(priority)?.push({ start: resolve, refuse: reject }),
      );
    } else turns.running++;
    try {
      return await work();
    } finally {
      // The next waiter inherits the turn.
      const next = this.#next(turns);
      if (next === undefined) turns.running--;
      else next.start();
    }
  }

  /** Rejects waiting and future work; running work continues to its end. */
  close(): void {
    this.#isClosed = true;
    for (const turns of this.#sets.values())
      for (let next = this.#next(turns); next !== undefined; next = this.#next(turns)) next.refuse(closed());
  }

  #next({ waiting }: Turns): Waiting | undefined {
    for (const priority of PRIORITIES) {
      const next = waiting.get(priority)?.shift();
      if (next !== undefined) return next;
    }
    return undefined;
  }

  #turns(set: ErasureSet): Turns {
    let turns = this.#sets.get(set);
    if (turns === undefined) {
      turns = { running: 0, waiting: new Map(PRIORITIES.map((priority) => [priority, []])) };
      this.#sets.set(set, turns);
    }
    return turns;
  }
}

function closed(): StorageError {
  return new StorageError('aborted', 'Healing is shutting down');
}
