/**
 * The topology of a running deployment: pools, their erasure sets, and the drive in each slot (position in a set). The
 * object store (engine/store) calls the drives in `ErasureSet.drives` directly and counts quorums itself. A slot is
 * reassigned when its drive is replaced or moved.
 */
import type { Drive } from '../drive/index.js';
import type { StorageClasses } from './parity.js';
import type { SetChooser } from './placement.js';

export interface ErasureSet {
  /**
   * The drive UUID that format.json lists for the set's first slot. Unlike the indexes, it stays the same when a pool
   * is removed or its drive arguments change.
   */
  readonly id: string;
  readonly poolIndex: number;
  readonly setIndex: number;
  /** Number of slots: the drives that erasure-code together, whether online or not. */
  readonly size: number;
  /** Parity shards of the STANDARD storage class. */
  readonly defaultParity: number;
  /** Parity shards of the REDUCED_REDUNDANCY storage class. */
  readonly reducedParity: number;
  /**
   * By slot. undefined if no drive was given for the slot; a drive that is present but not `online` rejects calls. Read
   * it again for each operation: a drive that comes back under another path is put into its slot here.
   */
  readonly drives: readonly (Drive | undefined)[];
  /** True if the drive is being healed, or may be. An object's absence from such a drive does not show a deletion. */
  isHealing(drive: Drive): boolean;
  /** True if `isHealing` holds only because the file that marks a healing drive (its tracker) could not be read. */
  isHealingUnknown(drive: Drive): boolean;
  /** Called after a tracker on the drive is written, finished or read. Undefined: it could not be read. */
  setHealing(drive: Drive, isHealing: boolean | undefined): void;
}

/**
 * True only if the drive is known to be healing, not if its tracker is merely unreadable. Status reports and the
 * decision to start rebuilding a drive need that certainty.
 */
export function isKnownHealing(set: ErasureSet, drive: Drive): boolean {
  return set.isHealing(drive) && !set.isHealingUnknown(drive);
}

export interface Pool {
  readonly index: number;
  /** The drives as they were typed; it names the pool in messages and in pool.bin. */
  readonly commandLine: string;
  readonly sets: readonly ErasureSet[];
  /** Index of the set that stores a key. */
  readonly setIndexOf: SetChooser;
  /** True for a new pool of a resize (a move to other drives): one that follows `resize-to` in the arguments. */
  readonly isAdded?: boolean | undefined;
}

export interface Deployment {
  /** UUID, the same on all drives of all pools. */
  readonly id: string;
  readonly pools: readonly Pool[];
}

/** The set of a pool that stores a key. The key is the on-disk object name (`dir__XLDIR__`), without the bucket. */
export function setFor(pool: Pool, key: string): ErasureSet {
  const set = pool.sets[pool.sets.length === 1 ? 0 : pool.setIndexOf(key)];
  if (set === undefined) throw new Error(`assertion failed: pool ${pool.index + 1} has a set for every key`);
  return set;
}

/** A snapshot of the set's current drives, for multi-step work during which a slot may be reassigned. */
export function withCurrentDrives(set: ErasureSet): ErasureSet {
  const { id, poolIndex, setIndex, size, defaultParity, reducedParity } = set;
  return {
    id,
    poolIndex,
    setIndex,
    size,
    defaultParity,
    reducedParity,
    drives: [...set.drives],
    isHealing: (drive) => set.isHealing(drive),
    isHealingUnknown: (drive) => set.isHealingUnknown(drive),
    setHealing: (drive, isHealing) => set.setHealing(drive, isHealing),
  };
}

/** True during a resize, when the server's arguments name both the old and the new drives. */
export function isResizing({ pools }: { readonly pools: readonly Pick<Pool, 'isAdded'>[] }): boolean {
  return pools.some(({ isAdded }) => isAdded === true);
}

/** All sets of all pools, in order. */
export function allSets(deployment: Deployment): ErasureSet[] {
  return deployment.pools.flatMap((pool) => pool.sets);
}

/** An erasure set with assignable slots; only this module changes them. */
export class SlottedSet implements ErasureSet {
  readonly drives: (Drive | undefined)[];
  readonly #healing = new Map<Drive, 'known' | 'unknown'>();

  constructor(
    readonly id: string,
    readonly poolIndex: number,
    readonly setIndex: number,
    readonly size: number,
    private classes: StorageClasses,
  ) {
    this.drives = new Array<Drive | undefined>(size).fill(undefined);
  }

  get defaultParity(): number {
    return this.classes.standard;
  }

  get reducedParity(): number {
    return this.classes.reduced;
  }

  /** Sets the parity of objects that are written from now on. */
  setClasses(classes: StorageClasses): void {
    this.classes = classes;
  }

  isHealing(drive: Drive): boolean {
    return this.#healing.has(drive);
  }

  isHealingUnknown(drive: Drive): boolean {
    return this.#healing.get(drive) === 'unknown';
  }

  assign(slot: number, drive: Drive | undefined): void {
    this.drives[slot] = drive;
  }

  setHealing(drive: Drive, isHealing: boolean | undefined): void {
    if (isHealing === true) this.#healing.set(drive, 'known');
    else if (isHealing === false) this.#healing.delete(drive);
    else if (!this.#healing.has(drive)) this.#healing.set(drive, 'unknown');
  }
}
