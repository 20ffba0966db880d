/**
 * The store's healing interface: requested heals, background status, missed writes, the quarantine and data usage. The
 * admin API defines their wire format.
 */

import type { StorageErrorCode } from '../../../shared/base/index.js';
import type { BucketUsage, HealingTracker } from '../../../shared/format/index.js';
import type { LossPage, LossSummary, LostVersion, StoredParity } from '../../../shared/health/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { JobStatus } from '../../jobs/index.js';
import type { ScanTotals } from '../scan/totals.js';
import type { Space } from '../space/types.js';

/**
 * `normal` checks metadata, and the existence and size of part files. `deep` checks every bitrot hash. `parity` also
 * compares every stripe with its parity, the only way to detect a shard with a valid hash from another write; `deep`
 * does that for multipart objects.
 */
export type HealScan = 'normal' | 'deep' | 'parity';

/** Nothing given: the whole deployment. A prefix without `recursive` names one object. */
export interface HealTarget {
  readonly bucket?: string;
  readonly prefix?: string;
  /** Only the sets of this pool, only this set of it; 0-based. */
  readonly poolIndex?: number;
  readonly setIndex?: number;
}

export interface HealOptions {
  /** Heals everything in a bucket or directory; if nothing is named exactly as the prefix, every key with it. */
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
  /** UUID; empty where the slot has no drive. */
  readonly driveId: string;
  readonly before: HealDriveState;
  /** As `before` where nothing was done. */
  readonly after: HealDriveState;
  /** Why an attempt to heal the drive failed. */
  readonly reason?: string;
  /** The kind of that failure. */
  readonly code?: StorageErrorCode;
}

/**
 * `ok`: nothing to do. `healable`: it would have been healed, but this is a dry run. `healed`: every online drive has
 * it now. `failed`: see `reason`. `skipped`: not checked (deleted). `dangling`: too
 * few drives have it; it awaits the second check or offline drives. `quarantined`: it was moved to the quarantine.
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
  /** Its owner chose the storage class REDUCED_REDUNDANCY. */
  readonly isReduced?: boolean;
  /** No heal can bring it back, and it is or was on the list of lost versions. */
  readonly isLost?: boolean;
  /** It has left that list, because it was restored or its loss was acknowledged. */
  readonly isAccepted?: boolean;
  /** It is unreadable, and whether it is lost depends on offline drives or on an interrupted write. */
  readonly isUndecided?: boolean;
  /** By slot; for a bucket, the drives of all sets. */
  readonly drives: readonly HealDrive[];
  readonly outcome: HealOutcome;
  /** A sentence; empty for `ok`, and for `healed` unless something was removed. */
  readonly reason: string;
}

/** An object that a heal could not heal. */
export interface HealFailure {
  readonly bucket: string;
  readonly object: string;
  readonly versionId: string;
  readonly reason: string;
}

export interface Losses {
  /** One page, without the versions that have been restored. Throws read-quorum. */
  list(after: string): Promise<LossPage>;
  /** Waits at most a second for a current count. Never rejects. */
  summary(): Promise<LossSummary>;
  /** What this node has found but could not add to the stored list yet. */
  unsaved(): LostVersion[];
  /** Takes versions off the list, and returns how many of them were on it. */
  acknowledge(ids: readonly string[]): Promise<number>;
}

/** A drive's rebuild according to its tracker. Finished ones are reported until the drive is removed. */
export interface DriveHealStatus extends Pick<
  HealingTracker,
  | 'endpoint'
  | 'driveId'
  | 'poolIndex'
  | 'setIndex'
  | 'slot'
  | 'healId'
  | 'isFinished'
  | 'object'
  | 'queuedBuckets'
  | 'healedBuckets'
> {
  readonly startedMs: number;
  readonly lastUpdateMs: number;
  readonly retryAttempts: number;
  /** From the last usage count; 0 where nothing was counted yet. */
  readonly objectsTotal: number;
  readonly bytesTotal: number;
  /** Versions. */
  readonly itemsHealed: number;
  readonly itemsFailed: number;
  readonly itemsSkipped: number;
  readonly bytesHealed: number;
  readonly bytesFailed: number;
  readonly bytesSkipped: number;
  /** What was healed last. */
  readonly bucket: string;
  /** The most recent failures; `itemsFailed` counts all. */
  readonly failures: readonly HealFailure[];
  /** The same as a job; only on the drive's own node. */
  readonly job?: JobStatus | undefined;
}

/**
 * Why a drive cannot be healed. `denied`: the server may not change its files; `full`: it has no free space; `small`:
 * it will run out of space before the rebuild ends; `failing`: any other repeated failure.
 */
export interface DriveProblem {
  readonly endpoint: string;
  readonly driveId: string;
  readonly kind: 'denied' | 'full' | 'small' | 'failing';
  /** What is wrong, where, and what to do. */
  readonly reason: string;
}

/** What the heals of reads, the journal and the scanner did since the start. */
export interface BackgroundHealStatus {
  readonly itemsHealed: number;
  readonly bytesHealed: number;
  readonly itemsFailed: number;
  /** Queued objects. */
  readonly queued: number;
  readonly failures: readonly HealFailure[];
}

export type ScanOperation = 'keys' | 'versions' | 'checks';

export interface ScanOperationCounts {
  /** Since this node started. */
  readonly total: number;
  /** In the last minute, and the time that they took. */
  readonly recent: number;
  readonly recentMs: number;
}

export interface ScannerStatus {
  /** True on the node that starts cycles and publishes their results. */
  readonly isLeader: boolean;
  readonly isRunning: boolean;
  /** Cycles done, all servers and starts included. */
  readonly cycle: number;
  readonly startedMs: number | undefined;
  readonly finishedMs: number | undefined;
  /** When the last few cycles finished, oldest first. */
  readonly history?: readonly number[] | undefined;
  /** The bucket that this node is scanning. */
  readonly bucket: string;
  /** Keys that this node has visited in this cycle, and those that it has checked on all drives. */
  readonly scanned: number;
  readonly checked: number;
  readonly operations?: Readonly<Record<ScanOperation, ScanOperationCounts>> | undefined;
  /** Absent where no scanner runs. */
  readonly totals?: Readonly<ScanTotals>;
}

export type { BucketUsage };

export interface DataUsage {
  /** Milliseconds since 1970; undefined where nothing was counted yet. */
  readonly lastUpdateMs: number | undefined;
  readonly buckets: ReadonlyMap<string, BucketUsage>;
}

/** The missed writes still to be healed on the drives of a set. */
export interface JournalStatus {
  readonly poolIndex: number;
  readonly setIndex: number;
  /** The estimated time until this server's drives have caught up; set only while they are being healed. */
  readonly remainingMs?: number | undefined;
  /** Only drives that miss something. */
  readonly drives: readonly {
    readonly slot: number;
    readonly endpoint: string;
    readonly driveId: string;
    /** Changes that it missed. */
    readonly missed: number;
    /** True where the journal was too long to be kept: the whole drive is healed. */
    readonly isWholeDrive: boolean;
  }[];
}

/** An object version, or its remains, that was quarantined because too few drives had it or another site deleted it. */
export interface QuarantinedObject extends HealFailure {
  readonly id: string;
  readonly size: number;
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly quarantinedMs: number;
  /** Endpoints of the drives that hold a copy. */
  readonly drives: readonly string[];
}

/** They are called only for a version that site replication has dropped. */
export interface RestoreHooks {
  readonly before?: (bucket: string) => Promise<void>;
  readonly after?: (bucket: string, key: string, versionId: string) => Promise<void>;
}

export interface Quarantine {
  /** The versions that site replication has dropped, with the `BUCKET/KEY` of one. */
  dropped(): Promise<{ readonly count: number; readonly example: string }>;
  /** Newest first. */
  list(): Promise<QuarantinedObject[]>;
  /** Restores an entry to its drives. Throws object-not-found, or precondition-failed if the version was rewritten. */
  restore(id: string, hooks?: RestoreHooks): Promise<void>;
  /** Permanently deletes the entries quarantined longer ago than this, and returns their number. */
  empty(options: { readonly olderThanMs: number }): Promise<number>;
}

export interface Healing {
  /** Buckets first, then their objects, with an item for each version. Failures are items, not rejections. */
  heal(target: HealTarget, options: HealOptions): AsyncIterable<HealItem>;
  /** Drives with a healing tracker. */
  driveHeals(): DriveHealStatus[];
  /** Drives that cannot be healed until an operator intervenes. */
  problems(): DriveProblem[];
  background(): BackgroundHealStatus;
  scanner(): ScannerStatus;
  /** The scan cycle in progress on all nodes, else the last one; undefined before the first. Throws read-quorum. */
  scannerJob(): Promise<JobStatus | undefined>;
  /** Another node has started or finished a scan cycle, or its part of one. */
  wakeScanner(options?: { readonly rescans: boolean }): void;
  usage(): DataUsage;
  storedParity(set: ErasureSet): StoredParity;
  /** Records the parity of new objects after its setting has changed. Never rejects. */
  recordParity(): Promise<void>;
  /** Missed writes, as recorded on this server's drives. */
  journal(): Promise<JournalStatus[]>;
  readonly space: Space;
  readonly quarantine: Quarantine;
  readonly losses: Losses;
  /** Starts background healing. Call it after `recover`. */
  start(): void;
  /** Stops background healing and waits for the work in progress. */
  close(): Promise<void>;
}
