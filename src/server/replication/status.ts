/** The state of replication as the admin API reports it. Counters start with the node that sends for the bucket. */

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
  /** Keys that are being sent. */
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
  readonly failed: {
    readonly lastMinute: Amount;
    readonly lastHour: Amount;
    readonly totals: Amount;
    /** The attempts that the target refused because of their credentials or permissions. */
    readonly deniedCount: number;
  };
  /** By MinIO's name of a size range: the average duration of the uploads in the minute before the last one ended. */
  readonly uploadMs: Readonly<Record<string, number>>;
  readonly activeTransfers: number;
  /** Bytes per second: the configured limit, 0 for none, and the rate over periods of ten seconds. */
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
  /** Requests that were passed to a target, by `ProxiedOperation`. */
  readonly proxied: Readonly<Record<string, { readonly total: number; readonly failed: number }>>;
}

export interface ReplicationStatus {
  readonly targets: readonly TargetStatus[];
  readonly buckets: readonly BucketCounts[];
  /** The load of each node. The status of one bucket has only that bucket's load, on the node that sends for it. */
  readonly loads: readonly NodeLoad[];
}
