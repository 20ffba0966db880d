/** The interface, counters and dependencies of tiering, which moves the data of versions to remote tiers and back. */
import type { EventName } from '../../../shared/bucket/index.js';
import type { BucketSettingsFile } from '../settings/bucket-settings.js';
import type { StoreContext } from '../context.js';
import type { ObjectInfo } from '../types.js';
import type { TierJournal } from './journal.js';

export interface TierEvent {
  readonly name: EventName;
  readonly bucket: string;
  readonly info: ObjectInfo;
}

/** The transitions in one hour. Hours are counted from 1970. */
export interface TransitionCount {
  readonly tier: string;
  readonly hour: number;
  readonly size: number;
  readonly versions: number;
  readonly objects: number;
}

/** Counted on one node since it started. */
export interface TierTotals {
  /** Versions that are being uploaded now. */
  transitioning: number;
  transitionedCurrent: number;
  transitionedNoncurrent: number;
  /** Restored copies that were deleted when their time ended. */
  expiredCopiesCurrent: number;
  expiredCopiesNoncurrent: number;
  /** Keys that were left to the scanner because the queue was full. */
  missed: number;
}

export interface TierActivity extends Readonly<TierTotals> {
  /** Keys that wait for a transition, a restore or a remote deletion. */
  readonly queued: number;
}

export interface RecallRequest {
  readonly bucket: string;
  readonly key: string;
  readonly tier: string;
  readonly signal: AbortSignal;
  /** Called for each version that was moved back to the drives, with its size. */
  readonly onMoved: (bytes: number) => void;
}

/** The background work of tiering on one node. */
export interface Tiering {
  start(): void;
  /** Queues the work that a key needs. An empty key requests a pass over the tier journal (journal.ts) instead. */
  notify(bucket: string, key: string): void;
  /**
   * Moves the data of a key's versions from a tier to the drives permanently, and deletes it from the tier. Throws
   * tier-away, tier-data-lost, and what a write throws.
   */
  recall(request: RecallRequest): Promise<void>;
  /** What this node transitioned in the last 24 hours. */
  recentTransitions(): readonly TransitionCount[];
  /** undefined if this store does no tier work. */
  activity(): TierActivity | undefined;
  close(): Promise<void>;
}

export interface TierContext {
  readonly context: StoreContext;
  readonly settings: Pick<BucketSettingsFile, 'read'>;
  readonly journal: TierJournal;
}
