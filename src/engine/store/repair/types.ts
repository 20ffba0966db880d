/**
 * The options and results of healing one object or bucket. The admin API defines their wire format.
 *
 * A version is dangling if too few drives have it to read it. A background heal moves such a version to the quarantine,
 * a directory from which it can be restored, but only after a second check some minutes later agrees.
 */
import type { StorageErrorCode } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { ChangedName } from '../../drive/index.js';

/**
 * `normal` checks metadata, and the existence and size of part files. `deep` checks every bitrot hash. `parity` also
 * compares every stripe with its parity, the only way to detect a shard with a valid hash from another write. `deep`
 * makes this comparison only for multipart objects.
 */
export type HealScan = 'normal' | 'deep' | 'parity';

export interface HealOptions {
  /**
   * Heals everything in a bucket or directory. If no object has the prefix as its exact name, heals every key that
   * begins with it.
   */
  readonly recursive: boolean;
  /** Reports what would be done, and changes nothing. */
  readonly isDryRun: boolean;
  readonly scan: HealScan;
  /** Quarantines dangling versions immediately, without the second check of background heals. */
  readonly remove: boolean;
  /** Ends the iteration with an `aborted` StorageError, between two items. */
  readonly signal?: AbortSignal;
}

/**
 * `missing`: the drive lacks the version. `outdated`: its state of the version differs from the quorum's. `corrupt`:
 * its copy is damaged. `offline`: it is unreachable. `unknown`: its response was inconclusive.
 */
export type HealDriveState = 'ok' | 'offline' | 'missing' | 'corrupt' | 'outdated' | 'unknown';

export interface HealDrive {
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly slot: number;
  readonly endpoint: string;
  /** UUID; empty if no drive is present at this position (slot) of the set. */
  readonly driveId: string;
  readonly before: HealDriveState;
  /** Equal to `before` if the heal changed nothing on this drive. */
  readonly after: HealDriveState;
  /** Why an attempt to heal the drive failed. */
  readonly reason?: string;
  /** The kind of that failure. */
  readonly code?: StorageErrorCode;
}

/**
 * What the heal did with an item (a version or a bucket):
 * - `ok`: there was nothing to do.
 * - `healable`: the item would have been healed, but this is a dry run.
 * - `healed`: every online drive has the item now.
 * - `failed`: see `HealItem.reason`.
 * - `skipped`: the item was not checked, because it has been deleted.
 * - `dangling`: too few drives have the item. It is kept until the second check, or until offline drives return.
 * - `quarantined`: the item was moved to the quarantine.
 */
export type HealOutcome = 'ok' | 'healable' | 'healed' | 'failed' | 'skipped' | 'dangling' | 'quarantined';

export interface HealItem {
  /** `metadata`: an object of the server's own, below `.minio.sys`. */
  readonly type: 'metadata' | 'bucket' | 'object';
  readonly bucket: string;
  /** Empty for a bucket. */
  readonly object: string;
  /** Empty for a bucket; `null` for a version written without versioning. */
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  /** A free version only tells MinIO to delete data from a tier; it is not a version of the object. */
  readonly isFreeVersion?: boolean;
  /** The object's size; 0 for other items. */
  readonly size: number;
  /** 0 for a bucket, or if unknown. */
  readonly dataShards: number;
  readonly parityShards: number;
  /** The version was written with the storage class REDUCED_REDUNDANCY. */
  readonly isReduced?: boolean;
  /** The version's data is on a remote tier, and not on the drives. */
  readonly isOnTier?: boolean;
  /**
   * No heal can restore the version. It is, or was, on the list of lost versions that the server keeps for operators.
   */
  readonly isLost?: boolean;
  /** The version has left the list of lost versions, because it was restored or its loss was acknowledged. */
  readonly isAccepted?: boolean;
  /** The version is, certainly or probably, what a deletion or a failed write has left on a few drives. */
  readonly isRemains?: boolean;
  /** The version is unreadable, and whether it is lost depends on offline drives or on an interrupted write. */
  readonly isUndecided?: boolean;
  /** By slot; for a bucket, the drives of all sets. */
  readonly drives: readonly HealDrive[];
  readonly outcome: HealOutcome;
  /** A sentence that explains `outcome`. Empty for `ok`, and for `healed` unless something was removed. */
  readonly reason: string;
}

/** An object that a heal could not heal. */
export interface HealFailure {
  readonly bucket: string;
  readonly object: string;
  readonly versionId: string;
  readonly reason: string;
}

export interface MissedObject extends ChangedName {
  readonly set: ErasureSet;
  /** Drives that missed a change and are back online. */
  readonly slots: ReadonlySet<number>;
}
