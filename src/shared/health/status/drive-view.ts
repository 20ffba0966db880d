/** Classifies a drive from what the admin API reports of it. */
import { groupBy } from '../../base/values.js';
import type { WireDrive, WireHealInfo } from '../../client/admin/types.js';
import { exhausted, type WriteRefusal } from '../../health/index.js';
import type { DriveHealing, DriveState, DriveView } from './cluster-views.js';

/** A drive is slow if its latency exceeds both this multiple of the median of its set, and this minimum. */
const SLOW_FACTOR = 5;
const SLOW_MIN_MS = 100;

export function slowThresholds(drives: readonly WireDrive[]): (drive: WireDrive) => number {
  const setOf = (drive: WireDrive): string => `${drive.pool_index} ${drive.set_index}`;
  const sets = groupBy(drives, setOf);
  const latencies = new Map(drives.map((drive) => [drive, latencyOf(drive)]));
  return (drive) => {
    const others = (sets.get(setOf(drive)) ?? [])
      .filter((other) => other !== drive)
      .flatMap((other) => latencies.get(other) ?? [])
      .sort((a, b) => a - b);
    const median = others[Math.floor(others.length / 2)];
    return median === undefined ? Infinity : Math.max(SLOW_MIN_MS, SLOW_FACTOR * median);
  };
}

function latencyOf({ metrics, mts }: WireDrive): number | undefined {
  if (mts?.latency !== undefined) return mts.latency / 1e6;
  const calls = Object.values(metrics?.lastMinute ?? {});
  const count = calls.reduce((total, call) => total + (call.count ?? 0), 0);
  return count === 0 ? undefined : calls.reduce((total, call) => total + (call.acc_time_ns ?? 0), 0) / count / 1e6;
}

interface DriveContext {
  readonly node: string;
  readonly slowAtMs: number;
  readonly missedChanges: number;
  readonly isUnmounted: boolean;
  /** The deployment has several pools. */
  readonly hasPools: boolean;
  readonly nowMs: number;
}

export function driveView(
  drive: WireDrive,
  { node, slowAtMs, missedChanges, isUnmounted, hasPools, nowMs }: DriveContext,
): DriveView {
  const latencyMs = latencyOf(drive);
  const isOnline = drive.state === 'ok';
  const takenOffline = drive.mts?.takenOffline;
  const refusesWrites = isOnline ? refusalOf(drive, hasPools) : undefined;
  const state = stateOf(drive, latencyMs !== undefined && latencyMs > slowAtMs);
  return {
    endpoint: drive.endpoint,
    node,
    // MinIO reports only the endpoint of an offline drive.
    path: (drive.path ?? drive.endpoint).replace(/^https?:\/\/[^/]*/, ''),
    pool: drive.pool_index,
    set: drive.set_index,
    slot: drive.disk_index,
    state,
    isWritable: isOnline && refusesWrites === undefined,
    ...(refusesWrites !== undefined && { refusesWrites }),
    // Test `drive.healing` and not `state`: a drive whose rebuild is blocked can have another state, such as `full`,
    // but still lacks data.
    isReadable: isOnline && drive.healing !== true,
    // For an empty mount point, the server's remark ends with a hint on how to format the directory although no disk is
    // mounted. Cut off that hint, because following it would fill the root file system.
    remark: remarkOn(drive, state, missedChanges).replace(/, or set MINIO_CI_CD.*/, ''),
    ...(isUnmounted && { isUnmounted }),
    isHindered: drive.mts?.trouble !== undefined,
    missedChanges,
    ...(missedChanges > 0 && drive.mts?.catchUp !== undefined && { catchUpMs: drive.mts.catchUp / 1e6 }),
    ...((drive.major ?? 0) + (drive.minor ?? 0) > 0 && { device: `${drive.major ?? 0}:${drive.minor ?? 0}` }),
    totalBytes: drive.totalspace,
    usedBytes: drive.usedspace,
    freeBytes: drive.availspace,
    ...(drive.used_inodes !== undefined && { usedInodes: drive.used_inodes, freeInodes: drive.free_inodes ?? 0 }),
    ...(drive.mts?.hardware !== undefined && { hardware: drive.mts.hardware }),
    ...recordOf(drive, nowMs),
    ...(takenOffline !== undefined && {
      takenOffline: { ...takenOffline, ageMs: nowMs - Date.parse(takenOffline.since) },
    }),
    ...(drive.mts === undefined &&
      drive.metrics !== undefined && { errorsSinceStart: drive.metrics.totalErrorsAvailability ?? 0 }),
    // The last latency of an offline drive is stale.
    latencyMs: drive.state === 'ok' ? latencyMs : undefined,
    healing: state === 'healing' ? healingOf(drive.heal_info, nowMs) : undefined,
  };
}

function recordOf({ mts }: WireDrive, nowMs: number): Pick<DriveView, 'record'> {
  if (mts?.record === undefined) return {};
  const { lastError } = mts.record;
  return {
    record: { ...mts.record, ...(lastError !== undefined && { lastErrorAgeMs: nowMs - Date.parse(lastError) }) },
  };
}

/**
 * Returns a test of whether a drive's path is a mount point without its disk, that is, an unusable directory on the
 * root file system. Being on the root file system is no such sign if working drives of the same node are on it too.
 */
export function unmountedTest(
  drives: readonly { readonly drive: WireDrive; readonly node: string }[],
): (drive: WireDrive, node: string) => boolean {
  const diskOf = ({ major = 0, minor = 0 }: WireDrive, node: string): string => `${node} ${major}:${minor}`;
  const inUse = new Set(drives.flatMap(({ drive, node }) => (drive.state === 'ok' ? diskOf(drive, node) : [])));
  return (drive, node) => {
    if (drive.state !== 'unformatted' && drive.state !== 'offline') return drive.state === 'root-mount';
    const isOnRoot = drive.rootDisk === true && !inUse.has(diskOf(drive, node));
    return isOnRoot || drive.mts?.remark?.includes('is probably not mounted') === true;
  };
}

function refusalOf(drive: WireDrive, hasPools: boolean): WriteRefusal | undefined {
  const { mts } = drive;
  if (mts?.readOnly === true) return 'read-only';
  if (mts?.denied === true) return 'denied';
  const isFull =
    mts?.full === true || mts?.trouble === 'full' || lacking(drive, hasPools || mts === undefined) !== undefined;
  return isFull ? 'full' : undefined;
}

function lacking(drive: WireDrive, keepsReserve: boolean): ReturnType<typeof exhausted> {
  const { usedspace: usedBytes = 0, availspace: freeBytes = 0 } = drive;
  const { used_inodes: usedInodes = 0, free_inodes: freeInodes = 0 } = drive;
  return exhausted({ usedBytes, freeBytes, usedInodes, freeInodes }, keepsReserve);
}

/**
 * The text shown with the drive's state. A fault is reported in preference to missed writes, because those cannot be
 * healed until the fault is fixed.
 */
function remarkOn(drive: WireDrive, state: DriveState, missedChanges: number): string {
  if (state === 'read-only')
    return 'the file system is read-only: check the kernel log for I/O errors, then remount it read-write or replace the drive';
  if (drive.mts?.remark !== undefined && (state !== 'denied' || drive.mts.trouble !== undefined))
    return drive.mts.remark;
  if (state === 'denied') return "the server may not write to .minio.sys: give the drive's files to the server's user";
  if (state === 'full' && lacking(drive, true) === 'inodes')
    return 'the file system has free space but no free inodes: delete objects with `mts rm`, or add a pool';
  if (missedChanges > 0) {
    const outlook = state === 'full' ? 'free some space so that they can be healed' : 'healing is pending';
    return `missed ${missedChanges} write${missedChanges === 1 ? '' : 's'}; ${outlook}`;
  }
  if (drive.state !== 'ok') return drive.state === state ? '' : drive.state;
  return state === 'misplaced'
    ? 'served from its current position; MinIO requires the drive to be in its original position'
    : '';
}

function stateOf(drive: WireDrive, isSlow: boolean): DriveState {
  const { state, mts } = drive;
  if (state !== 'ok') {
    const condition = mts?.condition;
    if (condition === 'foreign' || condition === 'doubled' || condition === 'misplaced') return condition;
    if (state === 'unformatted' || state === 'offline' || state === 'faulty' || state === 'corrupt') return state;
    // MinIO's term for a drive whose identity belongs to another slot.
    if (state.includes('inconsistent')) return 'misplaced';
    return state === 'missing' || state === 'permission-denied' || state === 'root-mount' ? 'offline' : 'unknown';
  }
  if (mts?.readOnly === true) return 'read-only';
  if (mts?.trouble === 'denied' || mts?.denied === true) return 'denied';
  if (drive.healing === true) return mts?.trouble === 'full' ? 'full' : 'healing';
  if (mts?.full === true || lacking(drive, true) !== undefined) return 'full';
  if (mts?.misplaced === true) return 'misplaced';
  return isSlow ? 'slow' : 'online';
}

function healingOf(info: WireHealInfo | undefined, nowMs: number): DriveHealing {
  const {
    items_healed: itemsHealed = 0,
    items_failed: itemsFailed = 0,
    items_skipped: itemsSkipped = 0,
    objects_total_count: itemsTotal = 0,
  } = info ?? {};
  const {
    bytes_done: bytesHealed = 0,
    bytes_skipped: bytesSkipped = 0,
    objects_total_size: bytesTotal = 0,
  } = info ?? {};
  const elapsedMs = info?.started === undefined ? 0 : Math.max(1, nowMs - Date.parse(info.started));
  const bytesPerSecond = elapsedMs === 0 ? 0 : (bytesHealed * 1000) / elapsedMs;
  const fraction =
    bytesTotal > 0
      ? (bytesHealed + bytesSkipped) / bytesTotal
      : itemsTotal > 0
        ? (itemsHealed + itemsSkipped) / itemsTotal
        : undefined;
  const known = fraction === undefined ? undefined : Math.min(1, fraction);
  return {
    percent: known === undefined ? undefined : known * 100,
    itemsHealed,
    itemsFailed,
    itemsTotal,
    bytesHealed,
    bytesTotal,
    bytesPerSecond,
    remainingMs: known === undefined || known === 0 ? undefined : (elapsedMs * (1 - known)) / known,
    ...(info?.mts !== undefined && {
      percent: info.mts.percent,
      remainingMs: info.mts.remaining === undefined ? undefined : info.mts.remaining / 1e6,
    }),
    current: [info?.current_bucket, info?.current_object].filter((name) => name !== undefined && name !== '').join('/'),
  };
}
