/** Replication as the admin API of mts and MinIO reports it. Durations are nanoseconds. */
import type { ReplicationTargetStatus } from '../admin/types.js';
import type { PrimaryStatus } from '../admin/primary-types.js';

export interface RemoteTarget {
  readonly arn?: string;
  readonly sourcebucket?: string;
  /** `host:port`. */
  readonly endpoint: string;
  readonly secure: boolean;
  /** Listings omit the secret key. */
  readonly credentials: { readonly accessKey: string; readonly secretKey?: string };
  readonly targetbucket: string;
  readonly type?: string;
  readonly api?: string;
  readonly path?: string;
  readonly region?: string;
  readonly bandwidthlimit?: number;
  readonly replicationSync?: boolean;
  readonly disableProxy?: boolean;
  readonly healthCheckDuration?: number;
  readonly isOnline?: boolean;
}

export type TargetPart = 'creds' | 'sync' | 'proxy' | 'bandwidth' | 'healthcheck' | 'path';

interface Amount {
  readonly count?: number;
  readonly bytes?: number;
}

export interface ReplicationMetrics {
  readonly currStats?: {
    readonly Stats?: Readonly<
      Record<
        string,
        {
          readonly replicationCount?: number;
          readonly completedReplicationSize?: number;
          readonly failed?: { readonly lastMinute?: Amount; readonly totals?: Amount };
        }
      >
    > | null;
    readonly queued?: { readonly curr?: Amount };
  };
  readonly queueStats?: {
    readonly nodes?:
      | readonly {
          readonly nodeName: string;
          readonly activeWorkers?: { readonly curr?: number };
          readonly queueStats?: { readonly curr?: Amount };
        }[]
      | null;
  };
  readonly mts?: readonly ReplicationTargetStatus[];
}

export interface ResyncInfo {
  readonly target?:
    | readonly {
        readonly arn: string;
        readonly resetid: string;
        readonly resyncStatus?: string;
        readonly replicationCount?: number;
        readonly completedReplicationSize?: number;
        readonly failedReplicationCount?: number;
        readonly failedReplicationSize?: number;
      }[]
    | null;
}

/** A line of `replication/diff` or `replication/mrf`. */
export interface BacklogEntry {
  readonly object?: string;
  readonly versionId?: string;
  readonly rStatus?: string;
  readonly dStatus?: string;
  readonly deletemarker?: boolean;
  readonly retryCount?: number;
  readonly error?: string;
}

export interface Site {
  readonly name: string;
  readonly endpoint: string;
  readonly deploymentID: string;
  readonly sync?: string;
  readonly defaultbandwidth?: { readonly bandwidthLimitPerBucket: number; readonly set: boolean };
  readonly 'replicate-ilm-expiry'?: boolean;
}

export interface SitesInfo {
  readonly enabled: boolean;
  readonly name?: string;
  readonly sites?: readonly Site[];
}

export interface SitesResult {
  readonly success?: boolean;
  readonly status: string;
  readonly errorDetail?: string;
  readonly initialSyncErrorMessage?: string;
}

/** By the name of an entity, then by deployment ID: flags such as `HasBucket` and `TagMismatch`. */
export type SiteDifferences = Readonly<
  Record<string, Readonly<Record<string, Readonly<Record<string, unknown>>>>>
> | null;

export interface SitesStatus {
  readonly Enabled: boolean;
  readonly Sites?: Readonly<Record<string, Site>> | null;
  readonly MaxBuckets?: number;
  readonly MaxPolicies?: number;
  readonly MaxUsers?: number;
  readonly MaxGroups?: number;
  readonly MaxILMExpiryRules?: number;
  readonly BucketStats?: SiteDifferences;
  readonly PolicyStats?: SiteDifferences;
  readonly UserStats?: SiteDifferences;
  readonly GroupStats?: SiteDifferences;
  readonly ILMExpiryStats?: SiteDifferences;
  readonly Metrics?: {
    readonly queued?: { readonly curr?: Amount };
    readonly replMetrics?: Readonly<
      Record<string, { readonly isOnline: boolean; readonly replicatedCount: number; readonly replicatedSize: number }>
    > | null;
  };
  /** By deployment ID, for the sites that were compared. */
  readonly StatsSummary?: Readonly<Record<string, object>> | null;
  readonly mts?: {
    /** The site whose identities and buckets the other sites copy, and their lag. mts 0.6 does not report it. */
    readonly primary?: PrimaryStatus;
    /**
     * Messages for the operator. They describe what the sites have yet to send each other after a site was added or
     * restored from a backup, and the changes that this site or a peer has refused.
     */
    readonly waits?: readonly string[];
    /**
     * For each site that has set versions aside because its peers had deleted them, a text with the command that
     * restores them. That happens when a site rejoins the others, or is restored from a backup.
     */
    readonly quarantined?: readonly string[];
    /** The buckets that have not yet received the existing versions of the `awaited` sites. */
    readonly incomplete?: readonly {
      readonly bucket: string;
      readonly site: string;
      readonly awaited: readonly string[];
      readonly waits?: readonly string[];
    }[];
    readonly peers: readonly {
      readonly name: string;
      readonly online: boolean;
      readonly pendingChanges: number;
      readonly oldestAgeSeconds: number;
      readonly errors: readonly string[];
    }[];
  };
}

export interface SiteResyncResult {
  readonly id: string;
  readonly errorDetail?: string;
  readonly buckets?: readonly { readonly bucket: string; readonly errorDetail?: string }[] | null;
}

export interface SiteResyncProgress {
  readonly resyncID: string;
  readonly resyncStatus?: string;
  readonly numBuckets: number;
  readonly replicationCount: number;
  readonly completedReplicationSize: number;
  readonly failedReplicationCount: number;
  readonly failedBuckets?: readonly string[] | null;
}
