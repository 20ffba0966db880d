/**
 * The state of a cluster, and of its nodes, erasure sets and drives, as the commands and the console show it. The
 * queried node is the one that answered the admin API requests.
 */
import type { LossSummary, StoredParity } from '../../client/admin/data-types.js';
import type { WireAnnouncement, WireCordon } from '../../client/admin/maintenance-types.js';
import type {
  ServerInfo,
  UnreadableObject,
  WireDriveHardware,
  WireDriveRecord,
  WireResources,
} from '../../client/admin/types.js';
import type { Health, SetTolerance, StopDecision, WriteRefusal } from '../../health/index.js';
import type { RecentHistory } from '../../history/events.js';
import type { Forecast } from './history/forecast.js';

export type DriveState =
  | 'online'
  | 'offline'
  | 'unformatted'
  | 'foreign'
  | 'doubled'
  | 'misplaced'
  | 'healing'
  | 'full'
  | 'read-only'
  | 'denied'
  | 'slow'
  | 'faulty'
  | 'corrupt'
  | 'unknown';

export interface DriveHealing {
  /** 0 to 100; undefined where the total is not known. */
  readonly percent: number | undefined;
  readonly itemsHealed: number;
  readonly itemsFailed: number;
  readonly itemsTotal: number;
  readonly bytesHealed: number;
  readonly bytesTotal: number;
  readonly bytesPerSecond: number;
  /** Undefined if it cannot be estimated. */
  readonly remainingMs: number | undefined;
  /** Bucket and object healed last. */
  readonly current: string;
}

export interface DriveView {
  readonly endpoint: string;
  /** `host:port`; empty if there is no server. */
  readonly node: string;
  readonly path: string;
  /** Zero-based; -1 if the position is unknown. */
  readonly pool: number;
  readonly set: number;
  readonly slot: number;
  readonly state: DriveState;
  /** The drive accepts writes. */
  readonly isWritable: boolean;
  /** Why an online drive accepts no writes. */
  readonly refusesWrites?: WriteRefusal;
  /** The drive is online and has the data it should have. */
  readonly isReadable: boolean;
  readonly remark: string;
  /** Healing is blocked until the problem in `remark` is fixed. */
  readonly isHindered: boolean;
  /** `MAJOR:MINOR` of its file system, if the server reports it. */
  readonly device?: string;
  readonly totalBytes: number | undefined;
  readonly usedBytes: number | undefined;
  readonly freeBytes: number | undefined;
  readonly usedInodes?: number;
  readonly freeInodes?: number;
  /** Its path is a mount point on which no disk is mounted. `state` is then `unformatted` or `offline`. */
  readonly isUnmounted?: true;
  /** Present if an operator took the drive offline. `state` is then `offline`. */
  readonly takenOffline?: WireAnnouncement & { readonly ageMs: number };
  readonly hardware?: WireDriveHardware;
  /** MinIO's count of I/O errors and timeouts since its node started. mts reports its error counts in `record`. */
  readonly errorsSinceStart?: number;
  readonly record?: WireDriveRecord & { readonly lastErrorAgeMs?: number };
  /** Writes missed while offline and not yet healed. */
  readonly missedChanges: number;
  /** The estimated time until the missed writes are healed. */
  readonly catchUpMs?: number;
  /** Mean over roughly the last minute. */
  readonly latencyMs: number | undefined;
  readonly healing: DriveHealing | undefined;
}

export type SetHealth = Health;

export interface SetView extends SetTolerance {
  readonly pool: number;
  readonly set: number;
  readonly size: number;
  readonly parity: number;
  /**
   * The parity that the set's existing versions were written with. If the server does not report it, this is absent,
   * and `readFailuresLeft` assumes that all versions have `parity`.
   */
  readonly stored?: StoredParity | undefined;
  /** Its pool is decommissioned, so no request needs its drives. */
  readonly isRetired?: true;
  /** Indexed by slot, which is a drive's position in the set. */
  readonly drives: readonly DriveView[];
}

export interface CertificateView {
  /** RFC 3339. */
  readonly expires: string;
  /** Negative once it has expired. */
  readonly leftMs: number;
}

/** The `reason` of a node that is shutting down. */
export const STOPPING = 'it is stopping';

export interface CordonView extends WireCordon {
  readonly ageMs: number;
  /** The time until the announced end of the maintenance (`until`); negative after that. */
  readonly leftMs: number;
  readonly isOverdue: boolean;
}

export interface NodeView {
  readonly endpoint: string;
  readonly state: 'online' | 'offline' | 'initializing';
  /** The node's problem; empty if there is none. */
  readonly reason: string;
  readonly version: string;
  readonly uptimeMs: number;
  /** How long it has been offline; absent unless the queried node saw it leave. */
  readonly offlineMs?: number;
  /** The node's clock minus the queried node's; undefined if not measured. */
  readonly clockOffsetMs: number | undefined;
  /** True if `reason` is about this clock offset. */
  readonly isClockSkewed?: true;
  /** The first of its TLS certificates to expire; absent if it reports none. */
  readonly certificate?: CertificateView;
  /** Present if an operator has announced maintenance of the node. */
  readonly cordon?: CordonView;
  /** Absent if the node is offline, or runs MinIO. */
  readonly resources?: WireResources;
  readonly drivesOnline: number;
  readonly drivesTotal: number;
  /** One-based. */
  readonly pools: readonly number[];
}

export interface ClusterState {
  readonly deploymentId: string;
  readonly nodes: readonly NodeView[];
  readonly sets: readonly SetView[];
  /** Drives that have no slot in a set. */
  readonly strays: readonly DriveView[];
  readonly drivesOnline: number;
  readonly drivesOffline: number;
  readonly health: SetHealth;
  /** The further drive failures that the worst set tolerates, not counting the sets of decommissioned pools. */
  readonly readFailuresLeft: number;
  readonly writeFailuresLeft: number;
  /** Whether each online node can be stopped. Absent without several nodes. */
  readonly maintenance?: readonly StopDecision[];
  readonly parity: number;
  readonly buckets: number | undefined;
  readonly objects: number | undefined;
  readonly usedByObjectsBytes: number | undefined;
  /** True if an erasure set is below its write quorum, and free space on its full drives would restore it. */
  readonly isOutOfSpace: boolean;
  readonly rawTotalBytes: number;
  readonly rawUsedBytes: number;
  /**
   * The nodes that the queried node is waiting for before it can start; empty if it waits only for drives. Absent once
   * it has started.
   */
  readonly waitingFor?: readonly string[];
  /** Present if the server was started with `--isolated`. */
  readonly isIsolated?: true;
  /** Warnings about the configuration, which do not affect `health`. Absent if there are none. */
  readonly warnings?: readonly string[];
  /** The replication backlog, which does not affect `health`. Absent if no bucket is replicated. */
  readonly replication?: NonNullable<ServerInfo['mts']>['replication'];
  /** Absent without a KMS. */
  readonly kms?: readonly { readonly endpoint: string; readonly isOffline: boolean; readonly reason: string }[];
  /** The targets of events and logs that are offline or have rejected events. Absent where there are none. */
  readonly failingTargets?: readonly {
    readonly name: string;
    readonly isOffline: boolean;
    readonly reason: string;
    readonly waiting: number;
    readonly deadLetters: number;
  }[];
  /** Absent without site replication. */
  readonly primarySite?: NonNullable<ServerInfo['mts']>['primarySite'];
  /** Absent if the server keeps no list of lost versions. */
  readonly losses?: Omit<LossSummary, 'first'>;
  /** The running jobs that move or rewrite data. Absent where there are none. */
  readonly moves?: NonNullable<ServerInfo['mts']>['moves'];
  /** This and `forecast` are absent if the server keeps no history (a stored log of events and daily space usage). */
  readonly history?: Omit<RecentHistory, 'samples'>;
  readonly forecast?: Forecast;
  /** The keys of the first 100 lost versions. Absent where there are none. */
  readonly unreadable?: readonly UnreadableObject[];
}
