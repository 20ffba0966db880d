/**
 * How features act on the versions that the scanner visits.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import type { BucketSettings } from '../../../shared/bucket/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { FailedItem } from '../../jobs/index.js';
import type { SetKey } from '../list/set-keys.js';
import type { ScanTotals } from './totals.js';

/** The scan of one bucket in one erasure set. */
export interface BucketScan {
  readonly bucket: string;
  readonly set: ErasureSet;
  /** The bucket's settings when this scan began. */
  readonly settings: BucketSettings;
  /** When this scan began. */
  readonly nowMs: number;
  /** True after the clock jumped far ahead. Do nothing that depends on a version's age then. */
  readonly isClockSuspect: boolean;
  readonly signal: AbortSignal;
  /** Shows the item in the scanner's status, and causes another scan cycle even if nothing changes. */
  readonly fail: (item: FailedItem) => void;
  /** The counters behind the node's metrics. */
  readonly totals?: ScanTotals;
}

export interface ScanVisitor {
  /**
   * Called for each key, for several keys at a time. `key.versions` are the versions on one drive, newest first,
   * including free versions. They may be outdated, so any action must be decided again under the object's lock. The
   * scan's checkpoint does not advance past the key until the returned promise has settled. An error is recorded as if
   * `BucketScan.fail` had been called.
   */
  visit(key: SetKey): Promise<void> | undefined;
  /** Called when the scan has ended or was interrupted. */
  end?(): Promise<void>;
}

/**
 * Returns undefined if there is nothing to do in this bucket. A hook should check this before it imports its feature's
 * code, so that an unused feature is not loaded.
 */
export type ScanHook = (scan: BucketScan) => Promise<ScanVisitor | undefined> | ScanVisitor | undefined;
