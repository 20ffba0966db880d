/**
 * Types for recovery without a quorum, from any number of drives of one set, in any order and with any damage. A
 * drive's shard index is taken from its record and its data, never from its position on the command line.
 */
import type { Drive } from '../../drive/index.js';
import type { Version, XlVersionEntry } from '../../../shared/format/index.js';
import type { HealDriveState } from '../repair/types.js';
import type { DriveShard } from '../read/drive-shard.js';

/** One drive of the set, or a second copy of one. */
export interface SalvageSource {
  readonly drive: Drive;
  /** The drive's 0-based position in the set, according to most of its objects; undefined if there is no evidence. */
  readonly homeSlot: number | undefined;
  /** False for a drive that was wiped or was being healed: data missing on it proves nothing. */
  readonly isComplete: boolean;
}

export interface SalvageSet {
  readonly sources: readonly SalvageSource[];
  /** Number of slots in the set, whether or not their drives are present. */
  readonly size: number;
}

/**
 * The condition of a version. `whole`: every drive of the set has it intact. `degraded`: it is missing or damaged on
 * some drives, but can be read. `lost`: too few shards are left. `leftover`: a dangling version from an unfinished
 * write, or one overwritten or deleted while the drives that still hold it were offline; not a data loss.
 */
export type SalvageCondition = 'whole' | 'degraded' | 'lost' | 'leftover';

/** `misplaced`: an intact shard that belongs on another drive. */
export type SalvageState = HealDriveState | 'misplaced';

export interface SalvagedVersion {
  readonly entry: XlVersionEntry;
  readonly version: Version;
  /** The version that a read without a version ID should return: the newest readable one, or a newer delete marker. */
  readonly isLatest: boolean;
  readonly verdict: SalvageCondition;
  /** Number of distinct good shards; for a version without data, the drives that hold it. */
  readonly good: number;
  readonly needed: number;
  /** In the order of the set's sources. */
  readonly states: readonly SalvageState[];
  /** The shards to read it from, intact ones first; `source` is the position among the set's sources. */
  readonly shards: readonly DriveShard[];
}
