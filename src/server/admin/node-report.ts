/**
 * A node's status as one serializable value. Every cluster-wide admin call is a view of its nodes' reports.
 */
import type { Entry } from '../../shared/history/index.js';
import type { DriveCondition } from '../../engine/cluster/index.js';
import type { KmsCounts } from '../../engine/content/index.js';
import type { DriveCalls, DriveInfo, DriveRecord } from '../../engine/drive/index.js';
import type { MaintenanceEntry } from '../../shared/format/index.js';
import type { LostVersion } from '../../shared/health/index.js';
import type { DeliveryState } from '../events/index.js';
import { NO_INTERNODE_TRAFFIC, type InternodeTraffic } from '../../shared/net/index.js';
import type { DiskHardware } from '../../shared/platform/index.js';
import type { TrafficReport } from '../s3/index.js';
import type {
  BackgroundHealStatus,
  DriveHealStatus,
  DriveProblem,
  HealTarget,
  JournalStatus,
  ScannerStatus,
  TierActivity,
} from '../../engine/store/index.js';
import type { TierReadCounts } from '../tiers/index.js';
import type { MachineInfo } from './proc.js';
import type { ResourceReport } from './resource-meter.js';
import { withoutSharedDisks } from '../../shared/health/index.js';

export interface DriveSpace extends Pick<
  DriveInfo,
  'totalBytes' | 'usedBytes' | 'freeBytes' | 'freeInodes' | 'deviceId' | 'diskId' | 'isRootDevice' | 'fileSystem'
> {
  readonly usedInodes: number;
}

/** MinIO's drive states. */
export type WireDriveState = 'ok' | 'offline' | 'unformatted' | 'corrupt' | 'faulty' | 'unknown';

export const DRIVE_STATES: Readonly<Record<DriveCondition, WireDriveState>> = {
  ok: 'ok',
  unformatted: 'unformatted',
  missing: 'offline',
  offline: 'offline',
  damaged: 'corrupt',
  old: 'unknown',
  foreign: 'unknown',
  doubled: 'unknown',
  misplaced: 'unknown',
};

export interface DriveReport {
  /** Path, or URL in a cluster. */
  readonly endpoint: string;
  /** Directory on its node. */
  readonly path: string;
  /** -1 if the drive's position is unknown. */
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly slot: number;
  readonly state: WireDriveState;
  /**
   * More detailed than `state`. For example, another deployment's drive and a duplicate drive ID differ here, but both
   * have the state `unknown`.
   */
  readonly condition: DriveCondition;
  /** What is wrong and what to do; empty for a healthy drive. */
  readonly remark: string;
  /** UUID; empty if it has none. */
  readonly id: string;
  readonly isHealing: boolean;
  readonly isMisplaced: boolean;
  /** Why the drive cannot be healed; `remark` says what to do. */
  readonly trouble?: DriveProblem['kind'];
  readonly refusesWrites?: DriveInfo['refusesWrites'];
  /** The estimated time until its missed writes are healed; set only while that is in progress. */
  readonly catchUpMs?: number;
  /** How long the query waited; set only if the drive did not respond. */
  readonly unansweredMs?: number;
  /** undefined if the drive did not respond. */
  readonly space: DriveSpace | undefined;
  readonly calls: DriveCalls | undefined;
  /**
   * The drive's error counts. Only the drive's own node knows this field and `hardware`. Nodes that run mts 0.6 report
   * neither.
   */
  readonly record?: DriveRecord | undefined;
  readonly hardware?: DiskHardware | undefined;
  /**
   * Set if an operator took the drive offline. The node that collects the reports adds this field, so it is present
   * even if the drive's node is down.
   */
  readonly takenOffline?: MaintenanceEntry;
}

/** The node's process and machine, as far as the operating system reports them. */
export interface ProcessReport extends MachineInfo {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly virtualBytes: number | undefined;
  readonly virtualBytesMax: number | undefined;
  readonly heapUsedBytes: number;
  readonly openFiles: number | undefined;
  readonly openFilesMax: number | undefined;
  /** Bytes of all read and write system calls, on files and sockets. */
  readonly readBytes: number | undefined;
  readonly writtenBytes: number | undefined;
  /** Bytes read from and written to block devices. */
  readonly deviceReadBytes: number | undefined;
  readonly deviceWrittenBytes: number | undefined;
  readonly readCalls: number | undefined;
  readonly writeCalls: number | undefined;
  readonly threads: number | undefined;
  readonly internode: InternodeTraffic;
}

/** What a request worker, an additional process that serves S3 requests, adds to its node's report. */
export interface WorkerReport {
  readonly traffic: TrafficReport;
  readonly process: ProcessReport;
  readonly kms: KmsCounts;
  readonly tierReads: readonly TierReadCounts[];
}

/** The endpoints of the drives that a node's worker processes are not using. */
export interface DriveUse {
  /** The drives that the workers' running uploads do not write to. */
  readonly skipped: readonly string[];
  /** The drives that the workers consider offline. */
  readonly offline: readonly string[];
}

/** Statistics on the node's full reloads of the IAM data from the drives. */
export interface IdentitySync {
  readonly successes: number;
  readonly failures: number;
  readonly last: { readonly endedMs: number; readonly durationMs: number } | undefined;
}

/** The part of a node's report from which the cluster's health is computed. */
export interface HealthReport {
  /** `host:port`. */
  readonly endpoint: string;
  readonly state: 'online' | 'offline' | 'initializing';
  /** Why the node is offline or its report is incomplete; otherwise empty. */
  readonly reason: string;
  /** It is about to stop or restart. */
  readonly isStopping?: true;
  /**
   * Set if an operator marked the node for maintenance. The node that collects the reports adds this field, so it is
   * present even if the marked node is down.
   */
  readonly cordon?: MaintenanceEntry;
  /** Its own drives. If the node did not respond, they are as the requesting node sees them. */
  readonly drives: readonly DriveReport[];
  readonly heals: readonly DriveHealStatus[];
  readonly journal: readonly JournalStatus[];
  /** Whether it is connected to each of the other nodes. Absent on a single node. */
  readonly connections?: Readonly<Record<string, boolean>>;
  /**
   * Endpoints of the other nodes' drives that this node does not use, because it considers them offline or rebuilding.
   */
  readonly unusedDrives?: readonly string[];
  /** Endpoints of the drives that this node's running uploads do not write to. */
  readonly skippedDrives?: readonly string[];
  /** A request worker did not report its uploads. */
  readonly hasUnknownUploads?: true;
}

export interface NodeReport extends HealthReport {
  readonly version: string;
  /** By its own clock, milliseconds since 1970. */
  readonly startedMs: number;
  readonly nowMs: number;
  /** Its clock minus that of the requesting node; undefined if not measured. */
  readonly clockOffsetMs: number | undefined;
  /** The lowest recent round-trip time; undefined if not measured. */
  readonly roundTripMs: number | undefined;
  /**
   * The time since the requesting node lost its connection to this node; absent if the two are connected or never were.
   */
  readonly offlineMs?: number;
  /** The earliest expiry of the TLS certificates that it serves. Nodes of release 0.6 do not report it. */
  readonly certificateExpiresMs?: number | undefined;
  /** MINIO_* variables, secrets hidden. */
  readonly environment: Readonly<Record<string, string>>;
  /** Absent without a KMS. */
  readonly kms?: KmsCounts;
  readonly resources?: ResourceReport;
  readonly tiering?: TierActivity | undefined;
  readonly tierReads?: readonly TierReadCounts[];
  readonly identitySync?: IdentitySync;
  /** Distributed locks that it has granted. Absent on a single node. */
  readonly locks?: { readonly read: number; readonly write: number };
  /** Notification targets, by name: `primary:webhook`. */
  readonly eventTargets?: Readonly<Record<string, DeliveryState>>;
  /** Audit and log targets, by name: `main:audit_webhook`. */
  readonly recordTargets?: Readonly<Record<string, DeliveryState>>;
  readonly traffic: TrafficReport | undefined;
  readonly process: ProcessReport | undefined;
  readonly background: BackgroundHealStatus | undefined;
  readonly scanner: ScannerStatus | undefined;
  /**
   * Object versions that this node has found to be unrecoverable, but could not yet add to the cluster's stored list of
   * such versions.
   */
  readonly unreadable?: readonly LostVersion[];
  readonly peerTraffic: InternodeTraffic;
  /** The problems in its event history that are still open, or ended within the last day. */
  readonly problems?: readonly Entry[];
}

export type ServiceAction = 'restart' | 'stop' | 'freeze' | 'unfreeze';

/** The live streams that a node offers. */
export type StreamKind = 'trace' | 'log';

/** A request to the node that runs a heal. `overlap` asks for a running heal whose path overlaps `target`. */
export interface HealQuery {
  readonly kind: 'poll' | 'stop' | 'overlap';
  readonly target: HealTarget;
  /** Empty except for `poll`. */
  readonly token: string;
}

/** The nodes of the deployment, this one first. No method rejects: an unreachable node is reported as such. */
export interface Nodes {
  /** `host:port` of this node. */
  readonly self: string;
  /** False for a single-node server. Responses then name the node by the host name that the client used. */
  readonly isDistributed: boolean;
  ownReport(): Promise<NodeReport>;
  reports(): Promise<readonly NodeReport[]>;
  /** Sends a service action to the other nodes, or to one of them. `error` is set if sending failed. */
  announce(
    action: ServiceAction,
    only?: string,
  ): Promise<readonly { readonly host: string; readonly error?: string }[]>;
  /** Streams from the other nodes until the signal aborts, reconnecting to nodes that go offline. */
  follow(what: StreamKind, options: unknown, push: (node: string, value: unknown) => void, signal: AbortSignal): void;
  /** The first successful response from another node; undefined if none runs that heal. */
  queryHeal(question: HealQuery): Promise<unknown>;
}

/** The report of a node that did not respond, with its drives as this node sees them. */
export function offlineNode(
  endpoint: string,
  reason: string,
  drives: readonly DriveReport[],
  nowMs: number,
): NodeReport {
  return {
    endpoint,
    state: 'offline',
    reason,
    version: '',
    startedMs: nowMs,
    nowMs,
    clockOffsetMs: undefined,
    roundTripMs: undefined,
    drives,
    environment: {},
    traffic: undefined,
    process: undefined,
    heals: [],
    background: undefined,
    scanner: undefined,
    journal: [],
    peerTraffic: NO_INTERNODE_TRAFFIC,
  };
}

/** `Nodes` for a single-node server. */
export function soleNode(self: string, report: () => Promise<NodeReport>): Nodes {
  return {
    self,
    isDistributed: false,
    ownReport: report,
    reports: async () => [await report()],
    announce: () => Promise.resolve([]),
    follow: () => {},
    queryHeal: () => Promise.resolve(undefined),
  };
}

/**
 * How long to wait for another node's report. That node waits for its drives for at most a second, so a node that
 * misses this deadline is unhealthy.
 */
export const REPORT_MS = 3000;

/** `host:port` of a drive's node; undefined for a plain path. */
export function hostOf(endpoint: string): string | undefined {
  if (!endpoint.includes('://')) return undefined;
  const url = new URL(endpoint);
  return url.port === '' ? `${url.hostname}:${url.protocol === 'https:' ? 443 : 80}` : url.host;
}

/**
 * The drives to include in the deployment's total space. A disk that serves several pools, as during a resize, is
 * included only for the last of those pools.
 */
export function countedDrives(reports: readonly NodeReport[]): DriveReport[] {
  return reports.flatMap(({ drives }) =>
    withoutSharedDisks(drives, ({ poolIndex, space }) => [poolIndex, space && String(space.diskId ?? space.deviceId)]),
  );
}
