/**
 * Admin API responses from mts and MinIO. Either server may omit optional members; only mts sends `mts` members.
 * Durations are in nanoseconds, sizes in bytes, times in RFC 3339.
 */
import type { RecentHistory } from '../../history/events.js';
import type { WireAnnouncement, WireCordon } from './maintenance-types.js';
import type { PrimaryStatus } from './primary-types.js';
import type { LossSummary, StoredParity } from './data-types.js';

export interface WireCallCounts {
  readonly count?: number;
  readonly acc_time_ns?: number;
}

export interface WireHealInfo {
  readonly heal_id?: string;
  readonly started?: string;
  readonly last_update?: string;
  readonly objects_total_count?: number;
  readonly objects_total_size?: number;
  readonly items_healed?: number;
  readonly items_failed?: number;
  readonly items_skipped?: number;
  readonly bytes_done?: number;
  readonly bytes_failed?: number;
  readonly bytes_skipped?: number;
  readonly current_bucket?: string;
  readonly current_object?: string;
  readonly finished?: boolean;
  /** The server's own estimates. */
  readonly mts?: { readonly percent?: number; readonly remaining?: number };
}

/** The faults of one drive. The counts survive a restart, and start again when the drive is replaced. */
export interface WireDriveRecord {
  /** When counting began. */
  readonly since: string;
  /** A shard counts once, however often it is read before it is repaired. */
  readonly corruptShards: number;
  readonly ioErrors: number;
  readonly timeouts: number;
  /** When one of the three counts last rose. */
  readonly lastError?: string;
  /** When a scan that verified every shard on the drive last finished. */
  readonly lastDeepScan?: string;
}

/** The disk that holds a drive, as far as the operating system shows it. */
export interface WireDriveHardware {
  /** For example `/dev/sdb1`. */
  readonly device?: string;
  readonly model?: string;
  readonly serial?: string;
}

export interface WireDrive {
  readonly endpoint: string;
  readonly path?: string;
  readonly state: string;
  readonly uuid?: string;
  readonly rootDisk?: boolean;
  readonly healing?: boolean;
  readonly scanning?: boolean;
  /** `major` and `minor` are the device numbers of the drive's file system. */
  readonly major?: number;
  readonly minor?: number;
  readonly totalspace?: number;
  readonly usedspace?: number;
  readonly availspace?: number;
  readonly used_inodes?: number;
  readonly free_inodes?: number;
  readonly metrics?: {
    readonly lastMinute?: Readonly<Record<string, WireCallCounts>>;
    readonly totalWaiting?: number;
    /** MinIO's count of I/O errors and timeouts; omitted if 0. */
    readonly totalErrorsAvailability?: number;
  };
  readonly heal_info?: WireHealInfo;
  readonly pool_index: number;
  readonly set_index: number;
  readonly disk_index: number;
  readonly mts?: {
    readonly condition?: string;
    /** The type as `mount` prints it. Older releases and offline drives report none. */
    readonly fileSystem?: string;
    readonly remark?: string;
    readonly misplaced?: boolean;
    readonly readOnly?: boolean;
    readonly denied?: boolean;
    readonly full?: boolean;
    /** The estimated time until its missed writes are healed. */
    readonly catchUp?: number;
    /**
     * Why healing cannot finish: `denied` (no permission to write), `full`, `small` (too small for the rebuild) or
     * `failing` (any other repeated failure). `remark` describes the fix.
     */
    readonly trouble?: string;
    readonly latency?: number;
    readonly record?: WireDriveRecord;
    readonly hardware?: WireDriveHardware;
    /** An operator took it offline. `state` is then `offline`. Also reported while the drive's node is down. */
    readonly takenOffline?: WireAnnouncement;
  };
}

export interface WireScanner {
  readonly isLeader?: boolean;
  readonly isRunning?: boolean;
  readonly cycle?: number;
  readonly startedMs?: number;
  readonly finishedMs?: number;
  readonly bucket?: string;
  readonly scanned?: number;
  readonly checked?: number;
}

/** The scanner's cycles, as MinIO reports them in the stream of the `metrics` admin call. */
export interface WireScannerMetrics {
  /** Go's zero time (year 1) if no cycle is running. */
  readonly current_started?: string;
  /** When recent cycles were completed, newest last. */
  readonly cycle_complete_times?: readonly string[] | null;
  /** How often each scanner operation has run since the servers started. */
  readonly life_time_ops?: Readonly<Record<string, number>>;
}

/** An object that is damaged on more drives than parity covers. */
export interface UnreadableObject {
  readonly bucket: string;
  readonly key: string;
  readonly reason: string;
}

/** The load of a node's machine. Rates are means over at least ten seconds. What is not known is absent. */
export interface WireResources {
  /** Of all cores together, from 0 to 100. */
  readonly cpuPercent?: number;
  readonly memoryUsedBytes?: number;
  readonly memoryTotalBytes?: number;
  /** The resident memory of the server, including its request workers (the processes that serve S3 requests). */
  readonly serverMemoryBytes?: number;
  /** On all network interfaces except loopback. */
  readonly receivedBytesPerSecond?: number;
  readonly sentBytesPerSecond?: number;
}

export interface WireServer {
  /** `online`, `offline`, or `initializing` while the node is starting. */
  readonly state: string;
  readonly endpoint: string;
  /** Seconds. */
  readonly uptime?: number;
  readonly version?: string;
  readonly network?: Readonly<Record<string, string>>;
  readonly drives?: readonly WireDrive[];
  readonly poolNumber?: number;
  readonly poolNumbers?: readonly number[];
  /** Secrets are redacted. */
  readonly minio_env_vars?: Readonly<Record<string, string>>;
  readonly mts?: {
    readonly unreadable?: readonly UnreadableObject[];
    readonly time?: string;
    readonly started?: string;
    readonly stopping?: boolean;
    /** Set if an operator has announced that the node will be stopped. Also reported while the node is down. */
    readonly cordon?: WireCordon;
    readonly resources?: WireResources;
    /** Other nodes' drives that this node considers offline or rebuilding. */
    readonly unusedDrives?: readonly string[];
    /** Drives that this node's running uploads are not writing to. */
    readonly skippedDrives?: readonly string[];
    /** A request worker did not report its running uploads, so `skippedDrives` may be incomplete. */
    readonly unknownUploads?: boolean;
    /**
     * How far this node's clock is ahead of the clock of the queried node (the one that answers the admin call). Also
     * reported if the queried node refuses to connect to this node because their clocks differ too much.
     */
    readonly clockOffset?: number;
    /** The earliest expiry of the TLS certificates that it serves. */
    readonly certificateExpires?: string;
    readonly roundTrip?: number;
    /** The time since the queried node lost its connection to this one. */
    readonly offlineFor?: number;
    readonly reason?: string;
    readonly scanner?: WireScanner;
    readonly background?: {
      readonly itemsHealed: number;
      readonly bytesHealed: number;
      readonly itemsFailed: number;
      readonly queued: number;
    };
    readonly journal?: readonly {
      readonly poolIndex: number;
      readonly setIndex: number;
      readonly drives: readonly { readonly endpoint: string; readonly missed: number }[];
    }[];
  };
}

export interface EventTargetStatus {
  readonly status?: string;
  readonly mts?: {
    readonly waiting: number;
    readonly deadLetters?: number;
    readonly dropped?: number;
    readonly node?: string;
    readonly reason?: string;
  };
}

/** A dead letter: an event that a notification or log target has rejected, and that the server has stored. */
export interface DeadLetterEntry {
  readonly id: string;
  readonly node: string;
  /** `NAME:TYPE`, such as `primary:webhook`. */
  readonly target: string;
  readonly rejected: string;
  readonly reason: string;
  /** For bucket notifications only. */
  readonly eventName?: string;
  readonly key?: string;
  /** null if the stored event is damaged. */
  readonly record: unknown;
}

/** A node that did not report its dead letters. */
export interface NodeFailure {
  readonly node: string;
  readonly reason: string;
}

export interface DeadLetterPage {
  readonly events: readonly DeadLetterEntry[];
  /** The `after` parameter of the next page. */
  readonly next?: string;
  readonly failures: readonly NodeFailure[];
}

export interface DeadLetterResult {
  readonly count: number;
  /** The number of selected events that were not replayed or removed, and so remain dead letters. */
  readonly skipped: number;
  readonly notFound: readonly string[];
  readonly failures: readonly NodeFailure[];
}

/** The replication of one bucket to one target, as mts reports it. */
export interface ReplicationTargetStatus {
  readonly arn: string;
  readonly endpoint: string;
  readonly targetBucket: string;
  readonly online: boolean;
  readonly backlog: { readonly count: number; readonly bytes: number; readonly oldestAgeSeconds: number };
  readonly failing: { readonly count: number; readonly bytes: number };
  /** True while the bucket is being listed to find unsent changes. The backlog may then be larger than reported. */
  readonly scanning: boolean;
  readonly lastError?: { readonly message: string; readonly time: string; readonly key?: string };
}

/** The changes that one remote server has not received, over all buckets. */
export interface ReplicationLag {
  readonly endpoint: string;
  readonly buckets: number;
  readonly online: boolean;
  readonly count: number;
  readonly bytes: number;
  /** The changes whose last attempt failed. */
  readonly failing?: number;
  readonly oldestAgeSeconds: number;
  readonly lastError?: string;
}

export interface ServerInfo {
  readonly mode: string;
  readonly sqsARN?: readonly string[];
  readonly deploymentID?: string;
  readonly region?: string;
  /** Only from an mts server. */
  readonly mts?: {
    /**
     * True if the server's drives were used with --isolated. That flag is for a server that runs on a copy of another
     * server's drives, and keeps it from contacting other servers.
     */
    readonly isolated?: boolean;
    readonly history?: RecentHistory;
    readonly warnings?: readonly string[];
    readonly replication?: readonly ReplicationLag[];
    /**
     * Only with site replication: the site whose identities and buckets the others copy, and their lag. The lists
     * `differences` and `saved[].changes` are empty here.
     */
    readonly primarySite?: PrimaryStatus;
    /** By pool and set. */
    readonly storedParity?: readonly (readonly StoredParity[])[];
    readonly losses?: Omit<LossSummary, 'first'>;
    readonly moves?: readonly { readonly id: string; readonly kind: string; readonly percent?: number }[];
    /**
     * By pool: the parity of the STANDARD storage class. Only while the data is moved to a new layout of drives (a
     * resize), when it can differ between pools.
     */
    readonly poolParities?: readonly number[];
    /** Indexes of the pools whose decommission is complete. */
    readonly retiredPools?: readonly number[];
    /** Only from a node that has not started: the nodes that it cannot reach. */
    readonly waitingFor?: readonly string[];
  };
  readonly buckets?: { readonly count?: number };
  /** Has `error` if the objects were not counted. */
  readonly objects?: { readonly count?: number; readonly error?: string };
  readonly versions?: { readonly count?: number };
  readonly deletemarkers?: { readonly count?: number };
  readonly usage?: { readonly size?: number };
  readonly backend?: {
    readonly backendType?: string;
    readonly onlineDisks?: number;
    readonly offlineDisks?: number;
    readonly standardSCParity?: number;
    readonly rrSCParity?: number;
    readonly totalSets?: readonly number[];
    readonly totalDrivesPerSet?: readonly number[];
  };
  readonly services?: {
    /** MinIO reports a status only if LDAP is enabled. */
    readonly ldap?: { readonly status?: string };
    readonly kmsStatus?: readonly {
      readonly status?: string;
      readonly endpoint?: string;
      readonly mts?: { readonly reason?: string };
    }[];
    /** Log and audit log targets: `{"audit-main":{"status":"online"}}`. */
    readonly logger?: readonly Readonly<Record<string, EventTargetStatus>>[];
    readonly audit?: readonly Readonly<Record<string, EventTargetStatus>>[];
    /** Targets of events by kind: `{"webhook":[{"primary":{"status":"online"}}]}`. */
    readonly notifications?: readonly Readonly<
      Record<string, readonly Readonly<Record<string, EventTargetStatus>>[]>
    >[];
  };
  readonly servers?: readonly WireServer[];
  readonly pools?: Readonly<
    Record<
      string,
      Readonly<
        Record<
          string,
          {
            readonly id?: number;
            readonly rawUsage?: number;
            readonly rawCapacity?: number;
            readonly usage?: number;
            readonly healDisks?: number;
          }
        >
      >
    >
  >;
}

export interface KmsKeyStatus {
  readonly 'key-id': string;
  readonly 'encryption-error'?: string;
  readonly 'decryption-error'?: string;
}

export interface StorageInfo {
  readonly Disks?: readonly WireDrive[];
  readonly Backend?: {
    readonly TotalSets?: readonly number[];
    readonly DrivesPerSet?: readonly number[];
    readonly StandardSCParity?: number;
  };
}

export interface DataUsageInfo {
  readonly lastUpdate?: string;
  readonly objectsCount?: number;
  readonly versionsCount?: number;
  readonly deleteMarkersCount?: number;
  readonly objectsTotalSize?: number;
  readonly bucketsCount?: number;
  readonly bucketsUsageInfo?: Readonly<
    Record<
      string,
      {
        readonly size?: number;
        readonly objectsCount?: number;
        readonly versionsCount?: number;
        readonly deleteMarkersCount?: number;
      }
    >
  >;
}

export interface BackgroundHeal {
  readonly offline_nodes?: readonly string[] | null;
  readonly ScannedItemsCount?: number;
  readonly HealDisks?: readonly string[] | null;
  readonly sets?:
    | readonly {
        readonly id?: string;
        readonly pool_index: number;
        readonly set_index: number;
        readonly disks?: readonly WireDrive[] | null;
      }[]
    | null;
  readonly mrf?: Readonly<Record<string, { readonly bytes_healed?: number; readonly items_healed?: number }>> | null;
  readonly sc_parity?: Readonly<Record<string, number>>;
}

export interface HealSettings {
  readonly recursive: boolean;
  readonly dryRun: boolean;
  readonly remove: boolean;
  /** 1 normal, 2 deep. */
  readonly scanMode: 1 | 2;
  readonly pool?: number;
  readonly set?: number;
}

export interface HealStart {
  readonly clientToken: string;
  readonly clientAddress: string;
  readonly startTime: string;
}

export interface HealResultDrive {
  readonly uuid?: string;
  readonly endpoint?: string;
  readonly state: string;
}

export interface HealResultItem {
  readonly resultId: number;
  readonly type: string;
  readonly bucket: string;
  readonly object: string;
  readonly versionId?: string;
  readonly detail?: string;
  readonly parityBlocks?: number;
  readonly dataBlocks?: number;
  readonly diskCount?: number;
  readonly setCount?: number;
  readonly before: { readonly drives?: readonly HealResultDrive[] | null };
  readonly after: { readonly drives?: readonly HealResultDrive[] | null };
  readonly objectSize?: number;
  readonly mts?: {
    readonly outcome?: string;
    readonly isDeleteMarker?: boolean;
    readonly isLost?: boolean;
    readonly isRemains?: boolean;
  };
}

export interface HealStatus {
  readonly Summary: string;
  readonly StartTime: string;
  readonly Settings?: Partial<HealSettings> | null;
  readonly Items: readonly HealResultItem[] | null;
  readonly Detail?: string;
  /** `resultsSent` counts the results that the server has sent to any client, including `Items`. */
  readonly mts?: { readonly resultsSent?: number };
}

export interface TraceLine {
  readonly type: number;
  readonly nodename: string;
  readonly funcname: string;
  readonly time: string;
  readonly path: string;
  readonly dur: number;
  readonly bytes?: number;
  readonly error?: string;
  readonly msg?: string;
  /** Set for an authenticated request. */
  readonly mts?: { readonly user: string };
  readonly http?: {
    readonly request: {
      readonly time: string;
      readonly proto: string;
      readonly method: string;
      readonly path?: string;
      readonly rawquery?: string;
      readonly headers?: Readonly<Record<string, readonly string[]>>;
      readonly body?: string;
      readonly client?: string;
    };
    readonly response: {
      readonly time: string;
      readonly headers?: Readonly<Record<string, readonly string[]>>;
      readonly body?: string;
      readonly statuscode?: number;
    };
    readonly stats: {
      readonly inputbytes?: number;
      readonly outputbytes?: number;
      readonly latency?: number;
      readonly timetofirstbyte?: number;
    };
  };
}

export interface LogLine {
  readonly deploymentid?: string;
  readonly level?: string;
  readonly errKind?: string;
  readonly time?: string;
  readonly node?: string;
  readonly ConsoleMsg?: string;
  readonly api?: { readonly name?: string; readonly args?: Readonly<Record<string, unknown>> };
  readonly error?: {
    readonly message?: string;
    readonly source?: readonly string[];
    readonly variables?: Readonly<Record<string, unknown>>;
  };
}

export interface ServiceResult {
  readonly action: string;
  readonly dryRun: boolean;
  readonly results?: readonly { readonly host: string; readonly err?: string }[];
}

export interface QuarantinedItem {
  readonly id: string;
  readonly bucket: string;
  readonly object: string;
  readonly versionId: string;
  readonly size: number;
  readonly quarantined: string;
  readonly reason: string;
  readonly drives: readonly string[];
}

/** One drive's copy of a file requested with `inspect-data`. */
export interface InspectedFile {
  /** The server's name for the drive, or the archive entry's name if it sends none. */
  readonly drive: string;
  /** Undefined if the drive does not have the file. */
  readonly bytes: Uint8Array | undefined;
  /** The server's error code for a missing file. */
  readonly error?: string;
}

/** The result of importing a bucket's metadata. `isSet` marks the settings that the archive contained. */
export type BucketImport = Readonly<
  Partial<
    Record<
      'olock' | 'versioning' | 'policy' | 'tagging' | 'sse' | 'lifecycle' | 'notification' | 'quota' | 'cors',
      { readonly isSet: boolean; readonly error?: string }
    >
  >
> & { readonly error?: string };

/** `quota` and `size` both give the limit in bytes, or 0 for no limit. Older servers support only `quota`. */
export interface BucketQuota {
  readonly quota: number;
  readonly size?: number;
  readonly quotatype?: string;
}
