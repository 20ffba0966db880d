/**
 * Objects of which an operation noticed that some drive lacks or has damaged what it should have. They wait here for healing, which is opened
 * after the operations. What waits is bounded, and an object waits once.
 */
import type { ErasureSet } from '../../cluster/index.js';
import type { HealNotices } from '../context.js';
import type { HealScan } from './types.js';

/** Objects that wait; what comes beyond is left to the next read, or to the scanner. */
export const WAITING_MAX = 10_000;

export interface DamagedObject {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  /** How it is to be looked at. */
  scan: HealScan;
  /** True where a request waits for the heal. */
  readonly isUrgent?: boolean;
}

export class DamageNotices implements HealNotices {
  readonly #waiting = new Map<string, DamagedObject>();
  #onNew: ((object: DamagedObject) => Promise<void>) | undefined;

  /** Objects that wait. */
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

  async healNow(set: ErasureSet, volume: string, path: string): Promise<void> {
    await this.#onNew?.({ set, volume, path, scan: 'normal', isUrgent: true });
  }

  /** Tells of every object that waits, and of each that comes. */
  listen(onNew: (object: DamagedObject) => Promise<void>): void {
    this.#onNew = onNew;
    for (const object of this.#waiting.values()) void onNew(object);
  }

  /** The object waits no more: what is noticed from here on is something new. */
  take(object: DamagedObject): void {
    if (this.#waiting.get(nameOf(object)) === object) this.#waiting.delete(nameOf(object));
  }
}

function nameOf({ set, volume, path }: DamagedObject): string {
  return `${set.poolIndex}/${set.setIndex}/${volume}/${path}`;
}
