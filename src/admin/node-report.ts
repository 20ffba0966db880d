/**
 * What a node says of itself, as one value that can travel: every admin call that is about the cluster is a view of the
 * reports of its nodes.
 */
import type { DriveCondition } from '../cluster/index.js';
import type { KmsCounts } from '../content/index.js';
import type { DriveCalls } from '../drive/index.js';
import type { DeliveryState } from '../events/index.js';
import { NO_INTERNODE_TRAFFIC, type InternodeTraffic } from '../net/index.js';
import type { TrafficReport } from '../s3/index.js';
import type {
  BackgroundHealStatus,
  DriveHealStatus,
  DriveProblem,
  HealTarget,
  JournalStatus,
  ScannerStatus,
  TierActivity,
  UnreadableObject,
} from '../store/index.js';
import type { TierReadCounts } from '../tiers/index.js';
import type { MachineInfo } from './proc.js';
import type { ResourceReport } from './resource-meter.js';

export interface DriveSpace {
  readonly totalBytes: number;
  readonly usedBytes: number;
  readonly freeBytes: number;
  readonly usedInodes: number;
  readonly freeInodes: number;
  readonly deviceId: number;
  readonly isRootDevice: boolean;
}

/** MinIO's words for what a drive is. */
export type WireDriveState = 'ok' | 'offline' | 'unformatted' | 'corrupt' | 'faulty' | 'unknown';

export interface DriveReport {
  /** Path, or URL in a cluster. */
  readonly endpoint: string;
  /** Folder on its node. */
  readonly path: string;
  /** -1 where its place is not known. */
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly slot: number;
  readonly state: WireDriveState;
  /** Our own, finer word: `foreign` and `doubled` drives are `unknown` to MinIO. */
  readonly condition: DriveCondition;
  /** What is wrong and what to do; empty for a healthy drive. */
  readonly remark: string;
  /** UUID; empty where it has none. */
  readonly id: string;
  readonly isHealing: boolean;
  readonly isMisplaced: boolean;
  /** Why it does not get what it lacks; `remark` says what to do. */
  readonly trouble?: DriveProblem['kind'];
  /** So long it was asked without an answer; only where it gave none. */
  readonly unansweredMs?: number;
  /** undefined where the drive did not answer. */
  readonly space: DriveSpace | undefined;
  readonly calls: DriveCalls | undefined;
}

/** The node's process and machine, as far as its system tells. */
export interface ProcessReport extends MachineInfo {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly virtualBytes: number | undefined;
  readonly virtualBytesMax: number | undefined;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  readonly openFiles: number | undefined;
  readonly openFilesMax: number | undefined;
  /** By read and write calls of any kind, of files and sockets. */
  readonly readBytes: number | undefined;
  readonly writtenBytes: number | undefined;
  /** From and to block devices. */
  readonly deviceReadBytes: number | undefined;
  readonly deviceWrittenBytes: number | undefined;
  readonly readCalls: number | undefined;
  readonly writeCalls: number | undefined;
  readonly threads: number | undefined;
  readonly internode: InternodeTraffic;
}

/** What a request worker adds to its node's report. */
export interface WorkerReport {
  readonly traffic: TrafficReport;
  /** undefined for one that has ended. */
  readonly process: ProcessReport | undefined;
  readonly kms: KmsCounts;
  readonly tierReads: readonly TierReadCounts[];
}

/** Loads of all IAM data from the drives. */
export interface IdentitySync {
  readonly successes: number;
  readonly failures: number;
  readonly last: { readonly endedMs: number; readonly durationMs: number } | undefined;
}

export interface NodeReport {
  /** `host:port`. */
  readonly endpoint: string;
  readonly state: 'online' | 'offline' | 'initializing';
  /** Why it is not online, or what it could not tell; empty where all is well. */
  readonly reason: string;
  readonly version: string;
  /** By its own clock, milliseconds since 1970. */
  readonly startedMs: number;
  readonly nowMs: number;
  /** Its clock minus that of the node that asked; undefined where nobody measured. */
  readonly clockOffsetMs: number | undefined;
  /** How long a message to it and back takes at best, lately; undefined where nobody measured. */
  readonly roundTripMs: number | undefined;
  /** Its own drives. Those of a node that did not answer are as the asking node sees them. */
  readonly drives: readonly DriveReport[];
  /** MINIO_* variables, secrets hidden. */
  readonly environment: Readonly<Record<string, string>>;
  /** Absent without a KMS. */
  readonly kms?: KmsCounts;
  readonly resources?: ResourceReport;
  readonly tiering?: TierActivity | undefined;
  readonly tierReads?: readonly TierReadCounts[];
  readonly identitySync?: IdentitySync;
  /** Distributed locks that it has granted. Absent on a single node, like `connections`. */
  readonly locks?: { readonly read: number; readonly write: number };
  /** Whether it is connected to each of the other nodes. */
  readonly connections?: Readonly<Record<string, boolean>>;
  /** Targets of events, by name: `primary:webhook`. */
  readonly eventTargets?: Readonly<Record<string, DeliveryState>>;
  /** Who is given a record of each request, or the log: `main:audit_webhook`. */
  readonly recordTargets?: Readonly<Record<string, DeliveryState>>;
  readonly traffic: TrafficReport | undefined;
  readonly process: ProcessReport | undefined;
  readonly heals: readonly DriveHealStatus[];
  readonly background: BackgroundHealStatus | undefined;
  readonly scanner: ScannerStatus | undefined;
  readonly journal: readonly JournalStatus[];
  /** Absent where the node did not answer. */
  readonly unreadable?: readonly UnreadableObject[];
  readonly peerTraffic: InternodeTraffic;
}

export type ServiceAction = 'restart' | 'stop' | 'freeze' | 'unfreeze';

/** What can be followed on a node: values come as they happen. */
export type StreamKind = 'trace' | 'log';

/** What can be asked of the node that runs a heal; `overlap`: which of its heals overlaps the target. */
export interface HealQuery {
  readonly kind: 'poll' | 'stop' | 'overlap';
  readonly target: HealTarget;
  /** Empty but for `poll`. */
  readonly token: string;
}

/** The nodes of the deployment, this one first. Nothing here rejects: a node that does not answer is told as such. */
export interface Nodes {
  /** `host:port` of this node. */
  readonly self: string;
  /** False where this server is alone: it then calls itself what the client calls it. */
  readonly isDistributed: boolean;
  ownReport(): Promise<NodeReport>;
  reports(): Promise<readonly NodeReport[]>;
  /** Tells the other nodes what this one is about to do; `error` where one could not be told. */
  announce(action: ServiceAction): Promise<readonly { readonly host: string; readonly error?: string }[]>;
  /** Follows the other nodes until the signal aborts; one that goes away is followed again when it is back. */
  follow(what: StreamKind, wish: unknown, push: (node: string, value: unknown) => void, signal: AbortSignal): void;
  /** The first good answer of another node; undefined where none runs that heal. */
  askHeal(question: HealQuery): Promise<unknown>;
}

/** The report of a node that did not answer, with its drives as this node sees them. */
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

/** The nodes of a server that is alone. */
export function soleNode(self: string, report: () => Promise<NodeReport>): Nodes {
  return {
    self,
    isDistributed: false,
    ownReport: report,
    reports: async () => [await report()],
    announce: () => Promise.resolve([]),
    follow: () => {},
    askHeal: () => Promise.resolve(undefined),
  };
}
