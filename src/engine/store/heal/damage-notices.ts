/**
 * The queue of objects that operations found missing or corrupted on some drive. It buffers them for healing, which is
 * initialized after the operations. The queue is bounded and holds each object once.
 */
import type { ErasureSet } from '../../cluster/index.js';
import type { HealNotices } from '../context.js';
import type { HealScan } from '../repair/types.js';

/** The queue limit. Further objects are left to the next read or the scanner. */
export const WAITING_MAX = 10_000;

export interface DamagedObject {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  scan: HealScan;
  /** True if a request waits for the heal. */
  readonly isUrgent?: boolean;
}

export class DamageNotices implements HealNotices {
  readonly #waiting = new Map<string, DamagedObject>();
  #onNew: ((object: DamagedObject) => Promise<void>) | undefined;

  /**
   * Called when an overwrite has stored a key's new null version in another pool, so that the old copy gets removed. It
   * is set only while background healing runs; the scanner finds the old copies that are not reported.
   */
  replaced: HealNotices['replaced'];

  /** The number of queued objects. */
  get count(): number {
    return this.#waiting.size;
  }

  damaged(set: ErasureSet, volume: string, path: string, scan: HealScan): void {
    const object = { set, volume, path, scan };
    const known = this.#waiting.get(nameOf(object));
    if (known !== undefined) {
      if (scan === 'deep') known.scan = scan;
      return;
    }
    if (this.#waiting.size >= WAITING_MAX) return;
    this.#waiting.set(nameOf(object), object);
    void this.#onNew?.(object);
  }

  async healNow(set: ErasureSet, volume: string, path: string, scan: 'normal' | 'deep' = 'normal'): Promise<void> {
    await this.#onNew?.({ set, volume, path, scan, isUrgent: true });
  }

  /** Calls `onNew` for every queued object, and for each new one. */
  listen(onNew: (object: DamagedObject) => Promise<void>): void {
    this.#onNew = onNew;
    for (const object of this.#waiting.values()) void onNew(object);
  }

  /** Dequeues the object, so that a later report queues it again. */
  dequeue(object: DamagedObject): void {
    if (this.#waiting.get(nameOf(object)) === object) this.#waiting.delete(nameOf(object));
  }
}

function nameOf({ set, volume, path }: DamagedObject): string {
  return `${set.poolIndex}/${set.setIndex}/${volume}/${path}`;
}
