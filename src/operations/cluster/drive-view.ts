/** Classifies a drive from what the admin API reports of it. */
import type { WireDrive, WireHealInfo } from '../../client/admin/types.js';
import type { DriveHealing, DriveState, DriveView } from './cluster-views.js';

/** A drive is slow if its latency exceeds both this multiple of the median of its set, and this minimum. */
const SLOW_FACTOR = 5;
const SLOW_MIN_MS = 100;

export function slowThresholds(drives: readonly WireDrive[]): (drive: WireDrive) => number {
  return (drive) => {
    const others = drives
      .filter(
        (other) => other !== drive && other.pool_index === drive.pool_index && other.set_index === drive.set_index,
      )
      .flatMap((other) => latencyOf(other) ?? [])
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

/** As in MinIO, a drive with less than 1% free space accepts no more data. */
const FULL_FRACTION = 0.99;

export function driveView(
  drive: WireDrive,
  node: string,
  slowAtMs: number,
  missedChanges: number,
  nowMs: number,
): DriveView {
  const latencyMs = latencyOf(drive);
  const state = stateOf(drive, latencyMs !== undefined && latencyMs > slowAtMs);
  return {
    endpoint: drive.endpoint,
    node,
    path: drive.path ?? drive.endpoint,
    pool: drive.pool_index,
    set: drive.set_index,
    slot: drive.disk_index,
    state,
    isWritable:
      ['online', 'healing', 'slow', 'misplaced', 'denied'].includes(state) &&
      (state !== 'misplaced' || drive.state === 'ok'),
    isReadable:
      // A drive whose heal is blocked still lacks data.
      drive.healing !== true &&
      (['online', 'slow', 'full', 'read-only', 'denied'].includes(state) ||
        (state === 'misplaced' && drive.state === 'ok')),
    remark: drive.mts?.remark ?? remarkOn(drive, state, missedChanges),
    isHindered: drive.mts?.trouble !== undefined,
    missedChanges,
    totalBytes: drive.totalspace,
    usedBytes: drive.usedspace,
    freeBytes: drive.availspace,
    // The last latency of an offline drive is stale.
    latencyMs: drive.state === 'ok' ? latencyMs : undefined,
    healing: state === 'healing' ? healingOf(drive.heal_info, nowMs) : undefined,
  };
}

/** The fallback if the server sends no remark. */
function remarkOn(drive: WireDrive, state: DriveState, missedChanges: number): string {
  if (state === 'full' && lacksInodes(drive))
    return (
      'the file system has free space but no free inodes: delete files, or replace it with a file system that ' +
      'has more inodes'
    );
  if (missedChanges > 0) return `missed ${missedChanges} write${missedChanges === 1 ? '' : 's'}; healing is pending`;
  if (drive.state !== 'ok') return drive.state === state ? '' : drive.state;
  return state === 'misplaced'
    ? 'served from its current position; MinIO requires the drive to be in its original position'
    : '';
}

function stateOf(drive: WireDrive, isSlow: boolean): DriveState {
  const { state, mts } = drive;
  if (state !== 'ok') {
    const condition = mts?.condition;
    if (condition === 'foreign' || condition === 'doubled') return condition;
    if (state === 'unformatted' || state === 'offline' || state === 'faulty' || state === 'corrupt') return state;
    // MinIO's term for a drive whose identity belongs to another slot.
    if (state.includes('inconsistent')) return 'misplaced';
    return state === 'missing' || state === 'permission-denied' || state === 'root-mount' ? 'offline' : 'unknown';
  }
  if (mts?.trouble === 'denied') return 'denied';
  if (drive.healing === true) return mts?.trouble === 'full' ? 'full' : 'healing';
  if (mts?.readOnly === true) return 'read-only';
  if (mts?.full === true || isAlmostFull(drive) || lacksInodes(drive)) return 'full';
  if (mts?.misplaced === true) return 'misplaced';
  return isSlow ? 'slow' : 'online';
}

function isAlmostFull({ totalspace = 0, availspace = 0, usedspace = 0 }: WireDrive): boolean {
  return usedspace + availspace > 0 && totalspace > 0 && usedspace / (usedspace + availspace) >= FULL_FRACTION;
}

/** File systems without a fixed inode count report zero. */
function lacksInodes({ used_inodes: used = 0, free_inodes: free = 0 }: WireDrive): boolean {
  return used > 0 && used / (used + free) >= FULL_FRACTION;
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
    current: [info?.current_bucket, info?.current_object].filter((name) => name !== undefined && name !== '').join('/'),
  };
}
