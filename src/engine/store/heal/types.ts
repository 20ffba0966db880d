/**
 * The store's healing interface: requested heals, background status, missed writes, the quarantine and data usage. The
 * admin API defines their wire format.
 *
 * A rebuild heals a whole drive, and records its progress in a file on that drive, the healing tracker. The journal
 * lists the writes that drives have missed. The quarantine is a directory on each drive for versions that are taken out
 * of their bucket but can be restored.
 */

import type { HealingTracker } from '../../../shared/format/index.js';
import type { StoredParity } from '../../../shared/health/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { JobStatus } from '../../jobs/index.js';
import type { Losses } from '../losses/loss-list.js';
import type { HealFailure, HealItem, HealOptions } from '../repair/types.js';
import type { DataUsage, ScannerStatus } from '../scan/types.js';
import type { Space } from '../space/types.js';

/**
 * What to heal; without any field, the whole deployment. Unless the heal has the option `recursive`, `prefix` is the
 * key of one object.
 */
export interface HealTarget {
  readonly bucket?: string;
  readonly prefix?: string;
  /** `poolIndex` limits the heal to one pool, and `setIndex` to one erasure set. Both are 0-based. */
  readonly poolIndex?: number;
  readonly setIndex?: number;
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
  /** Counts versions, not keys. */
  readonly itemsHealed: number;
  readonly itemsFailed: number;
  readonly itemsSkipped: number;
  readonly bytesHealed: number;
  readonly bytesFailed: number;
  readonly bytesSkipped: number;
  /** The bucket that the rebuild worked on last. */
  readonly bucket: string;
  /** The most recent failures; `itemsFailed` counts all. */
  readonly failures: readonly HealFailure[];
  /** The rebuild in the form of a job status; set only on the drive's own node. */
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

/** Totals since the server started, for the heals that were triggered by reads, by the journal and by the scanner. */
export interface BackgroundHealStatus {
  readonly itemsHealed: number;
  readonly bytesHealed: number;
  readonly itemsFailed: number;
  /** Queued objects. */
  readonly queued: number;
  readonly failures: readonly HealFailure[];
}

/** The missed writes still to be healed on the drives of a set. */
export interface JournalStatus {
  readonly poolIndex: number;
  readonly setIndex: number;
  /** The estimated time until this server's drives have caught up; set only while they are being healed. */
  readonly remainingMs?: number | undefined;
  /** Only the drives that have missed a write. */
  readonly drives: readonly {
    readonly slot: number;
    readonly endpoint: string;
    readonly driveId: string;
    /** The number of changes that the drive has missed. */
    readonly missed: number;
    /** True where the journal was too long to be kept: the whole drive is healed. */
    readonly isWholeDrive: boolean;
  }[];
}

/**
 * An object version, or the files that are left of it. It was quarantined because too few drives had it, or because
 * another site deleted it.
 */
export interface QuarantinedObject extends HealFailure {
  readonly id: string;
  readonly size: number;
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly quarantinedMs: number;
  /** Endpoints of the drives that hold a copy. */
  readonly drives: readonly string[];
}

/** These hooks are called only when restoring a version that site replication has dropped. */
export interface RestoreHooks {
  readonly before?: (bucket: string) => Promise<void>;
  readonly isCatchingUp?: (bucket: string) => Promise<boolean>;
  readonly after?: (bucket: string, key: string, versionId: string) => Promise<void>;
}

export interface Restored {
  /** Set if the version's files have left the quarantine, but are too few for a read. `name` is `BUCKET/KEY`. */
  readonly unreadable?: { readonly name: string; readonly reason: string };
}

export interface Quarantine {
  /**
   * Counts the versions that site replication has dropped because another site deleted them. `example` is the
   * `BUCKET/KEY` of one.
   */
  dropped(): Promise<{ readonly count: number; readonly example: string }>;
  /** Newest first. */
  list(): Promise<QuarantinedObject[]>;
  /** Restores an entry to its drives. Throws object-not-found, or precondition-failed if the version was rewritten. */
  restore(id: string, hooks?: RestoreHooks): Promise<Restored>;
  /**
   * Permanently deletes the entries with these IDs, or those quarantined at least `olderThanMs` ago. Returns their
   * number.
   */
  empty(selection: { readonly ids: ReadonlySet<string> } | { readonly olderThanMs: number }): Promise<number>;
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
  /**
   * Wakes this node's scanner, for example because another node has started or finished a scan cycle, or its part of
   * one. With `rescans`, the node that leads the scan starts a new cycle without the usual pause.
   */
  wakeScanner(options?: { readonly rescans: boolean }): void;
  usage(): DataUsage;
  storedParity(set: ErasureSet): StoredParity;
  /**
   * Stores the current parity setting for new objects, which `storedParity` takes into account. Call it after the
   * setting has changed. Never rejects.
   */
  recordParity(): Promise<void>;
  /** Missed writes, as recorded on this server's drives. The journal on the endpoint `withoutDrive` is not read. */
  journal(withoutDrive?: string): Promise<JournalStatus[]>;
  readonly space: Space;
  readonly quarantine: Quarantine;
  readonly losses: Losses;
  /** Starts background healing. Call it after the store's `recover` has dealt with interrupted writes. */
  start(): void;
  /** Stops background healing and waits for the work in progress. */
  close(): Promise<void>;
}
