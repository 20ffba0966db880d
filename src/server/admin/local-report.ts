/** Builds this node's report from a fresh query of its drives and its current counters. */
import { errorMessage, redactedUrl, sanitize, withLimit, type Clock } from '../../shared/base/index.js';
import type { Kms, KmsCounts } from '../../engine/content/index.js';
import type { DriveStatus } from '../../engine/cluster/index.js';
import type { DriveInfo } from '../../engine/drive/index.js';
import type { EventTargets, LogTargets } from '../events/index.js';
import { sumTraffic, type Traffic } from '../s3/index.js';
import type { DriveProblem, Healing } from '../../engine/store/index.js';
import { TierReadCounter } from '../tiers/index.js';
import {
  DRIVE_STATES,
  type DriveReport,
  type DriveSpace,
  type HealthReport,
  type NodeReport,
  type WireDriveState,
  type WorkerReport,
} from './node-report.js';
import { processReport, sumProcesses } from './process-report.js';
import type { ResourceMeter } from './resource-meter.js';

export interface LocalNodeInfo {
  readonly health: () => Promise<HealthReport>;
  readonly version: string;
  readonly startedMs: number;
  readonly clock: Clock;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly traffic: Traffic;
  readonly kms: Kms | undefined;
  readonly eventTargets: Pick<EventTargets, 'states'>;
  readonly recordTargets: Pick<LogTargets, 'states'>;
  /** Reports of this process's request workers, if any. */
  readonly workers: () => Promise<readonly WorkerReport[]>;
  readonly healing: Healing;
  readonly resources: ResourceMeter;
  /** Requests that wait in this process while the service is frozen. */
  readonly waiting: () => number;
  /** Returns the report fields that other modules provide. */
  readonly more: () => Pick<
    NodeReport,
    'certificateExpiresMs' | 'identitySync' | 'locks' | 'problems' | 'tiering' | 'tierReads'
  >;
}

/** A drive that does not respond within this time is reported without its capacity. */
export const DRIVE_ANSWER_MS = 1000;

/** Never rejects. */
export async function localReport(node: LocalNodeInfo): Promise<NodeReport> {
  const { version, startedMs, clock, healing } = node;
  const [health, process, workers] = await Promise.all([node.health(), processReport(), node.workers()]);
  const processes = sumProcesses([process, ...workers.flatMap((worker) => worker.process ?? [])]);
  const deviceIds = health.drives.flatMap(({ space }) => space?.deviceId ?? []);
  const resources = await node.resources.report(process, deviceIds);
  const more = node.more();
  return {
    ...more,
    ...health,
    version,
    startedMs,
    nowMs: clock.now(),
    clockOffsetMs: 0,
    roundTripMs: 0,
    environment: shownEnvironment(node.environment),
    ...(node.kms && { kms: sumKms([node.kms.counts, ...workers.map(({ kms }) => kms)]) }),
    tierReads: new TierReadCounter().add([more, ...workers].flatMap(({ tierReads }) => tierReads ?? [])).counts,
    eventTargets: Object.fromEntries(node.eventTargets.states()),
    recordTargets: Object.fromEntries(node.recordTargets.states()),
    traffic: sumTraffic([node.traffic.report(node.waiting()), ...workers.map(({ traffic }) => traffic)]),
    process: processes,
    resources,
    background: healing.background(),
    scanner: healing.scanner(),
    unreadable: healing.losses.unsaved(),
    peerTraffic: processes.internode,
  };
}

const sumKms = (all: readonly KmsCounts[]): KmsCounts =>
  all.reduce((sum, one) => ({
    answered: sum.answered + one.answered,
    refused: sum.refused + one.refused,
    failed: sum.failed + one.failed,
  }));

export function withTrouble(drive: DriveReport, trouble: DriveProblem | undefined): DriveReport {
  return trouble === undefined || drive.state !== 'ok'
    ? drive
    : { ...drive, trouble: trouble.kind, remark: trouble.reason };
}

/** One drive as this node sees it. Never rejects; waits for the drive for at most a second. */
export async function driveReport(status: DriveStatus): Promise<DriveReport> {
  const { drive, condition } = status;
  if (drive === undefined || condition === 'missing') return describeDrive(status);
  let failure = `drive ${drive.endpoint} is not responding`;
  const asked = drive.info().catch((error: unknown) => void (failure = errorMessage(error)));
  const report = describeDrive(status, await withDriveTimeout(asked));
  // A drive that has just failed has no `remark` until the next periodic check of its pool. Until then, use the error
  // of this query as the remark.
  return report.state === 'faulty' && report.remark === '' ? { ...report, remark: failure } : report;
}

/**
 * Builds a drive's report without querying the drive. `answer` is the result of the caller's own query, if any; `late`
 * means that it timed out.
 */
export function describeDrive(status: DriveStatus, answer?: DriveInfo | 'late'): DriveReport {
  const { drive, condition } = status;
  const info = answer === 'late' ? undefined : answer;
  // The query may have changed the drive's state.
  const isOnline = status.isOnline && drive?.state === 'online';
  return {
    endpoint: drive?.endpoint ?? status.path,
    path: folderOf(drive?.endpoint ?? status.path),
    poolIndex: status.poolIndex,
    setIndex: status.setIndex ?? -1,
    slot: status.slot ?? -1,
    state: wordFor({ ...status, isOnline }),
    condition,
    // A healthy drive shows no remark, unless it is being healed.
    remark: condition === 'ok' && isOnline && !status.isHealing ? '' : status.remark,
    id: drive?.id ?? '',
    isHealing: status.isHealing,
    isMisplaced: status.isMisplaced,
    ...(info?.refusesWrites !== undefined && { refusesWrites: info.refusesWrites }),
    ...(answer === 'late' && { unansweredMs: DRIVE_ANSWER_MS }),
    space: info === undefined ? undefined : spaceOf(info),
    calls: drive?.calls,
    // Omit the error counts (`record`) and the hardware if the drive is unformatted or belongs to another deployment
    // (`foreign`). They describe the disk that was mounted there before.
    ...(drive?.state !== 'unformatted' &&
      drive?.state !== 'foreign' && { record: drive?.record, hardware: drive?.hardware }),
  };
}

/** Returns the drive's response, `late` on a timeout, or undefined on an error. */
export async function withDriveTimeout<T>(work: Promise<T>): Promise<T | 'late' | undefined> {
  let answer: T | 'late' | undefined = 'late';
  const asked = work.then(
    (value) => (answer = value),
    () => (answer = undefined),
  );
  await withLimit(asked, DRIVE_ANSWER_MS);
  return answer;
}

export function spaceOf(info: DriveInfo): DriveSpace {
  const { usedBytes, freeBytes, totalInodes, freeInodes, deviceId, diskId, isRootDevice, fileSystem } = info;
  // As in MinIO, blocks reserved for root are neither used nor free, so the total excludes them.
  return {
    totalBytes: usedBytes + freeBytes,
    usedBytes,
    freeBytes,
    usedInodes: totalInodes - freeInodes,
    freeInodes,
    deviceId,
    ...(diskId !== undefined && { diskId }),
    isRootDevice,
    fileSystem,
  };
}

function wordFor({ isOnline, condition, drive }: DriveStatus): WireDriveState {
  if (isOnline) return 'ok';
  if (condition !== 'ok' && DRIVE_STATES[condition] !== 'offline') return DRIVE_STATES[condition];
  if (drive?.state === 'faulty' || drive?.state === 'unformatted') return drive.state;
  return drive?.state === 'foreign' ? 'unknown' : 'offline';
}

export function folderOf(endpoint: string): string {
  return endpoint.includes('://') ? decodeURIComponent(new URL(endpoint).pathname) : endpoint;
}

const SECRET = /PASSW|SECRET|TOKEN|KEY|CREDENTIAL|ROOT_USER|_DSN_STRING|_CONNECTION_STRING/;
/** The addresses of webhooks and other services, which may be credentials. */
const SERVICE_URL = /_WEBHOOK_ENDPOINT|_HTTP_ENDPOINT|_PLUGIN_URL|_OPA_URL|^MINIO_NOTIFY_[A-Z]+_URL/;

function shownValue(name: string, value: string): string {
  if (SECRET.test(name)) return '*** EXISTS, REDACTED ***';
  return SERVICE_URL.test(name) ? redactedUrl(value) : sanitize(value, { isJsonValue: true });
}

function shownEnvironment(environment: LocalNodeInfo['environment']): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).flatMap(([name, value]) =>
      value === undefined || !(name.startsWith('MINIO_') || name === 'MTS_POLICY_EVALUATION')
        ? []
        : [[name, shownValue(name, value)] as const],
    ),
  );
}
