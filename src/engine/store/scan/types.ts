/** The scanner's status and the data usage that it counts. */
import type { BucketUsage } from '../../../shared/format/index.js';
import type { ScanTotals } from './totals.js';

export type ScanOperation = 'keys' | 'versions' | 'checks';

export interface ScanOperationCounts {
  /** Since this node started. */
  readonly total: number;
  /** The number of operations in the last minute, and the time that they took. */
  readonly recent: number;
  readonly recentMs: number;
}

export interface ScannerStatus {
  /** True on the node that starts cycles and publishes their results. */
  readonly isLeader: boolean;
  readonly isRunning: boolean;
  /** The number of cycles that the deployment has finished, on any node. A restart does not reset it. */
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

export interface DataUsage {
  /** Milliseconds since 1970; undefined where nothing was counted yet. */
  readonly lastUpdateMs: number | undefined;
  readonly buckets: ReadonlyMap<string, BucketUsage>;
}
