/**
 * The state of replication as the admin API reports it. At any time, one node of the cluster replicates ("sends for") a
 * bucket. That node keeps the counters of the bucket's targets in memory, and starts them at zero.
 */

export interface Amount {
  readonly count: number;
  readonly bytes: number;
}

export interface Level {
  readonly current: number;
  readonly average: number;
  readonly max: number;
}

export interface Load {
  /** The number of keys that are being sent. */
  readonly transfers: Level;
  readonly backlogCount: Level;
  readonly backlogBytes: Level;
  readonly bytesPerSecond: Level;
  /** The rates for objects below 128 MiB, and for larger ones. */
  readonly smallBytesPerSecond: Level;
  readonly largeBytesPerSecond: Level;
}

export interface NodeLoad extends Load {
  readonly node: string;
}

export interface TargetStatus {
  readonly bucket: string;
  readonly arn: string;
  /** `http://host:port`. */
  readonly endpoint: string;
  readonly targetBucket: string;
  /** True for a peer in site replication. */
  readonly isSite: boolean;
  /** The node that sends for the bucket. */
  readonly node: string;
  readonly online: boolean;
  /** The changes that the target has not received, including the failed ones. */
  readonly backlog: Amount & { readonly oldestAgeSeconds: number };
  /** The part of the backlog whose last attempt failed. */
  readonly failing: Amount;
  /** True while the bucket is being listed to find unsent changes. The backlog may then be larger than reported. */
  readonly scanning: boolean;
  readonly lastError?: { readonly message: string; readonly time: string; readonly key?: string };
  readonly replicated: Amount;
  /** Failed attempts. */
  readonly failed: {
    readonly lastMinute: Amount;
    readonly lastHour: Amount;
    readonly totals: Amount;
    /** The attempts that the target refused because of invalid credentials or missing permissions. */
    readonly deniedCount: number;
  };
  /**
   * The average upload duration for each range of object sizes, keyed by MinIO's name for the range, such as
   * `LESS_THAN_1_MiB`. Each average covers the minute that ended with the most recent upload in that range.
   */
  readonly uploadMs: Readonly<Record<string, number>>;
  readonly activeTransfers: number;
  /**
   * The transfer rate in bytes per second, measured over ten seconds. `limit` is the configured limit, or 0 for none.
   */
  readonly bandwidth: Level & { readonly limit: number };
  /** The latency of health checks. */
  readonly latencyMs: Level;
  readonly lastOnline?: string;
  /** The duration of the current outage; 0 while the target is online. */
  readonly offlineSeconds: number;
  /** The total duration of all outages. */
  readonly downtimeSeconds: number;
  readonly offlineCount: number;
}

/** Requests that arrived for a bucket. */
export interface BucketCounts {
  readonly bucket: string;
  /** Replicas that other servers wrote. */
  readonly received: Amount;
  /** Client requests that were proxied to a replication target, keyed by the name of the operation. */
  readonly proxied: Readonly<Record<string, { readonly total: number; readonly failed: number }>>;
}

export interface ReplicationStatus {
  readonly targets: readonly TargetStatus[];
  readonly buckets: readonly BucketCounts[];
  /** The load of each node. The status of one bucket has only that bucket's load, on the node that sends for it. */
  readonly loads: readonly NodeLoad[];
}
