/** Drives and heals as admin clients read them. Durations are nanoseconds, times RFC 3339, sizes bytes. */
import type { MaintenanceEntry } from '../../shared/format/index.js';
import type { WireAnnouncement, WireCordon } from '../../shared/health/index.js';
import type { DriveCalls, DriveRecord } from '../../engine/drive/index.js';
import { percentOf } from '../../engine/jobs/index.js';
import type { DriveHealStatus } from '../../engine/store/index.js';
import { deviceNumbers } from '../../shared/platform/index.js';
import type { DriveReport } from './node-report.js';

/** Go's zero time, sent when there is no time to report. Clients can safely subtract it from the current time. */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

export function wireTime(ms: number | undefined): string {
  return ms === undefined ? ZERO_TIME : new Date(ms).toISOString().replace(/\.?0+Z$/, 'Z');
}

export const nanoseconds = (ms: number): number => Math.round(ms * 1e6);

interface DriveOptions {
  readonly withMetrics: boolean;
  readonly heal?: DriveHealStatus | undefined;
}

export function wireDrive(drive: DriveReport, { withMetrics, heal }: DriveOptions): object {
  const { space } = drive;
  const refusal = drive.refusesWrites;
  return {
    endpoint: drive.endpoint,
    path: drive.path,
    state: drive.state,
    ...(drive.id !== '' && { uuid: drive.id }),
    // MinIO never uses a drive on the root device, so clients count every drive with `rootDisk` as lost. mts can use
    // such a drive, and therefore sets the flag only if the drive is not in use.
    ...(space?.isRootDevice === true && drive.state !== 'ok' && { rootDisk: true }),
    ...(drive.isHealing && { healing: true }),
    ...(space !== undefined && {
      ...deviceNumbers(space.deviceId),
      totalspace: space.totalBytes,
      usedspace: space.usedBytes,
      availspace: space.freeBytes,
      used_inodes: space.usedInodes,
      free_inodes: space.freeInodes,
      utilization: space.totalBytes === 0 ? 0 : (space.usedBytes / space.totalBytes) * 100,
    }),
    metrics: withMetrics && drive.calls !== undefined ? wireCalls(drive.calls) : {},
    ...(heal !== undefined && drive.isHealing && !heal.isFinished && { heal_info: wireHealInfo(heal) }),
    local: true,
    pool_index: drive.poolIndex,
    set_index: drive.setIndex,
    disk_index: drive.slot,
    // mts extensions.
    mts: {
      condition: drive.condition,
      ...(space?.fileSystem !== undefined && { fileSystem: space.fileSystem }),
      ...(drive.remark !== '' && { remark: drive.remark }),
      ...(drive.isMisplaced && { misplaced: true }),
      ...(refusal === 'read-only' && { readOnly: true }),
      ...(refusal === 'denied' && { denied: true }),
      ...(refusal === 'full' && { full: true }),
      ...(drive.trouble !== undefined && { trouble: drive.trouble }),
      ...(drive.catchUpMs !== undefined && { catchUp: nanoseconds(drive.catchUpMs) }),
      ...latencyOf(drive),
      ...(drive.record !== undefined && { record: wireRecord(drive.record) }),
      ...(drive.hardware?.device !== undefined && { hardware: drive.hardware }),
      ...(drive.takenOffline !== undefined && { takenOffline: wireAnnouncement(drive.takenOffline) }),
    },
  };
}

const wireAnnouncement = ({ by, sinceMs }: MaintenanceEntry): WireAnnouncement => ({ by, since: wireTime(sinceMs) });

export const wireCordon = (entry: MaintenanceEntry): WireCordon => ({
  ...wireAnnouncement(entry),
  until: wireTime(entry.untilMs),
});

function wireRecord({ sinceMs, corruptShards, ioErrors, timeouts, lastErrorMs, lastDeepScanMs }: DriveRecord): object {
  return {
    since: wireTime(sinceMs),
    corruptShards,
    ioErrors,
    timeouts,
    ...(lastErrorMs !== undefined && { lastError: wireTime(lastErrorMs) }),
    ...(lastDeepScanMs !== undefined && { lastDeepScan: wireTime(lastDeepScanMs) }),
  };
}

/** Mean latency of recent calls; for an unresponsive drive, at least the time waited for it. */
function latencyOf({ calls, unansweredMs = 0 }: DriveReport): { latency?: number } {
  const counts = Object.values(calls?.recent ?? {});
  const count = counts.reduce((sum, call) => sum + call.count, 0);
  const meanMs = count === 0 ? 0 : counts.reduce((sum, call) => sum + call.totalMs, 0) / count;
  return count === 0 && unansweredMs === 0 ? {} : { latency: nanoseconds(Math.max(meanMs, unansweredMs)) };
}

function wireCalls(calls: DriveCalls): object {
  const lastMinute = Object.entries(calls.recent).map(
    ([name, { count, totalMs }]) => [name, { count, acc_time_ns: nanoseconds(totalMs) }] as const,
  );
  return {
    lastMinute: Object.fromEntries(lastMinute),
    apiCalls: Object.fromEntries(Object.entries(calls.total).map(([name, { count }]) => [name, count])),
    totalWaiting: calls.waiting,
    totalErrorsAvailability: calls.availabilityErrors,
    totalErrorsTimeout: calls.timeoutErrors,
  };
}

function wireHealInfo(heal: DriveHealStatus): object {
  const { job } = heal;
  return {
    id: heal.driveId,
    heal_id: heal.healId,
    pool_index: heal.poolIndex,
    set_index: heal.setIndex,
    disk_index: heal.slot,
    endpoint: heal.endpoint,
    path: heal.endpoint,
    started: wireTime(heal.startedMs),
    last_update: wireTime(heal.lastUpdateMs),
    retry_attempts: heal.retryAttempts,
    objects_total_count: heal.objectsTotal,
    objects_total_size: heal.bytesTotal,
    items_healed: heal.itemsHealed,
    items_failed: heal.itemsFailed,
    items_skipped: heal.itemsSkipped,
    bytes_done: heal.bytesHealed,
    bytes_failed: heal.bytesFailed,
    bytes_skipped: heal.bytesSkipped,
    objects_healed: heal.itemsHealed,
    objects_failed: heal.itemsFailed,
    current_bucket: heal.bucket,
    current_object: heal.object,
    queued_buckets: heal.queuedBuckets,
    healed_buckets: heal.healedBuckets,
    finished: heal.isFinished,
    // In MinIO's numbering of heal reasons, 0 means a fresh drive.
    reason: 0,
    // Pass on the estimates of the job that rebuilds the drive, so that this view agrees with the list of jobs.
    ...(job !== undefined && {
      mts: { percent: percentOf(job), remaining: job.etaMs === undefined ? undefined : nanoseconds(job.etaMs) },
    }),
  };
}
