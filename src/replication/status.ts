/** The state of replication as the admin API reports it. Counters start with the node that sends for the bucket. */

export interface Amount {
  readonly count: number;
  readonly bytes: number;
}

export interface TargetStatus {
  readonly bucket: string;
  readonly arn: string;
  /** `http://host:port`. */
  readonly endpoint: string;
  readonly targetBucket: string;
  /** The node that sends. */
  readonly node: string;
  readonly online: boolean;
  /** The changes that the target has not received, including the failed ones. */
  readonly backlog: Amount & { readonly oldestAgeSeconds: number };
  /** The part of the backlog whose last attempt failed. */
  readonly failing: Amount;
  /** The bucket is being listed, so the backlog may be larger than reported. */
  readonly scanning: boolean;
  readonly lastError?: { readonly message: string; readonly time: string; readonly key?: string };
  readonly replicated: Amount;
  /** Failed attempts. */
  readonly failed: { readonly lastMinute: Amount; readonly lastHour: Amount; readonly totals: Amount };
  readonly activeTransfers: number;
  /** Bytes per second: the configured limit, 0 for none, and the rate of the last seconds. */
  readonly bandwidth: { readonly limit: number; readonly current: number };
  /** Of health checks. */
  readonly latencyMs: { readonly current: number; readonly average: number; readonly max: number };
  readonly lastOnline?: string;
  readonly downtimeSeconds: number;
  readonly offlineCount: number;
}

/** Requests that arrived for a bucket. */
export interface BucketCounts {
  readonly bucket: string;
  /** Replicas that other servers wrote. */
  readonly received: Amount;
  /** Reads that were passed to a target, by operation: `get`, `head`, `get_tagging`. */
  readonly proxied: Readonly<Record<string, { readonly total: number; readonly failed: number }>>;
}

export interface ReplicationStatus {
  readonly targets: readonly TargetStatus[];
  readonly buckets: readonly BucketCounts[];
}
