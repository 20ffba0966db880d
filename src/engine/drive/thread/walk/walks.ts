/**
 * The open walks of a drive's thread. A walk traverses the keys of a volume in order, and returns them in batches. Each
 * batch is produced on demand.
 */
import { assert } from '../../../../shared/base/index.js';
import type { WalkRequest } from '../../drive.js';
import { guarded } from '../../failures.js';
import type { WalkBatch } from '../../messages.js';
import type { DriveRoot } from '../files/root.js';
import { drainEvents, nextTurn } from './directory-watch.js';
import { DirectoryCache } from './directory-cache.js';
import { Walk } from './walk.js';
import { MeasuredWalk } from '../space/measured-walk.js';

/**
 * A batch ends when it reaches any of these three limits. They are chosen so that most pages of a listing fit in one
 * batch, and other calls to the drive wait a few milliseconds at most.
 */
const BATCH_ENTRIES_MAX = 1024;
const BATCH_BYTES_MAX = 512 * 1024;
const BATCH_MS = 5;
/** Steps between two clock checks. */
const STEPS_PER_CLOCK_CHECK = 16;

export class Walks {
  readonly #walks = new Map<number, { readonly walk: Walk | MeasuredWalk; expected: number }>();
  readonly #directories: DirectoryCache;
  #metas = new Uint8Array(BATCH_BYTES_MAX);

  constructor(private readonly root: DriveRoot) {
    this.#directories = new DirectoryCache(root);
  }

  /** Returns the first batch. The walk finds every key that was on the drive before this call. */
  async open(id: number, volume: string, options: WalkRequest): Promise<WalkBatch> {
    const Kind = options.measureAfter === undefined ? Walk : MeasuredWalk;
    const walk = guarded(
      `walk ${volume}`,
      this.root.path,
      () => new Kind(this.root, this.#directories, volume, options),
    );
    this.#walks.set(id, { walk, expected: options.expected ?? Infinity });
    return this.#nextAfter(id, this.#directories.isWatching ? drainEvents() : nextTurn());
  }

  next(id: number): Promise<WalkBatch> {
    return this.#nextAfter(id, nextTurn());
  }

  /**
   * Produces a batch after `turn`, in a later turn of the event loop, and not in the thread's message handler. Node.js
   * handles up to a thousand messages in a row while more arrive. If each produced a batch at once, other requests
   * whose fsync has finished could not continue until all those batches were done.
   */
  async #nextAfter(id: number, turn: Promise<void>): Promise<WalkBatch> {
    const open = this.#walks.get(id);
    assert(open !== undefined, 'batches are requested only from an open walk');
    // The walk may be closed during this wait. That is harmless, because a closed walk yields no more entries.
    await turn;
    this.root.check();
    const batch = guarded('walk', this.root.path, () =>
      this.#batch(open.walk, Math.min(open.expected, BATCH_ENTRIES_MAX)),
    );
    const left = open.expected - batch.sizes.length;
    open.expected = left > 0 ? left : Infinity;
    if (batch.isLast) this.#walks.delete(id);
    return batch;
  }

  close(id: number): void {
    this.#walks.get(id)?.walk.close();
    this.#walks.delete(id);
  }

  closeAll(): void {
    for (const id of this.#walks.keys()) this.close(id);
    this.#directories.clear();
  }

  #batch(walk: Walk | MeasuredWalk, entriesMax: number): WalkBatch {
    const keys: string[] = [];
    const sizes: number[] = [];
    let used = 0;
    let isLast = false;
    const endMs = performance.now() + BATCH_MS;
    for (let steps = 1; keys.length < entriesMax && used < BATCH_BYTES_MAX; steps++) {
      if (steps % STEPS_PER_CLOCK_CHECK === 0 && performance.now() > endMs) break;
      const step = walk.step();
      if (step === undefined) {
        isLast = true;
        break;
      }
      if (step === 'slow' && performance.now() > endMs) break;
      if (typeof step === 'string') continue;
      keys.push(step.key);
      sizes.push(step.meta?.length ?? -1);
      if (step.meta !== undefined) {
        this.#reserve(used, step.meta.length);
        this.#metas.set(step.meta, used);
        used += step.meta.length;
      }
    }
    const batch = { keys: keys.join('\0'), sizes: Int32Array.from(sizes), metas: this.#metas.slice(0, used), isLast };
    return walk instanceof MeasuredWalk ? { ...batch, measured: walk.report(isLast) } : batch;
  }

  #reserve(used: number, size: number): void {
    if (used + size <= this.#metas.length) return;
    const larger = new Uint8Array(2 * (used + size));
    larger.set(this.#metas.subarray(0, used));
    this.#metas = larger;
  }
}
