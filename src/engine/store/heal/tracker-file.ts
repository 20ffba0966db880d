/**
 * The healing tracker, `.minio.sys/buckets/.healing.bin`: the file in MinIO's format in which a drive records the
 * progress of its rebuild (the heal of the whole drive).
 */
import { isStorageError, orUndefined, type Clock } from '../../../shared/base/index.js';
import { isKnownHealing, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  SYSTEM_VOLUME,
  decodeHealingTracker,
  encodeHealingTracker,
  msToNs,
  newHealingTracker,
  nsToMs,
  type HealingCounter,
  type HealingTracker,
} from '../../../shared/format/index.js';
import type { DriveHealStatus } from './types.js';
import type { HealFailure } from '../repair/types.js';

const PATH = 'buckets/.healing.bin';

/** undefined if the tracker is missing, corrupted or another drive's. Throws what the drive throws. */
export async function readTracker(drive: Drive): Promise<HealingTracker | undefined> {
  try {
    const tracker = decodeHealingTracker(await drive.readFile(SYSTEM_VOLUME, PATH));
    return tracker.driveId === (drive.id ?? '') ? tracker : undefined;
  } catch (error) {
    if (isStorageError(error, 'file-not-found', 'volume-not-found', 'metadata-corrupt')) return undefined;
    throw error;
  }
}

export function writeTracker(drive: Drive, tracker: HealingTracker): Promise<void> {
  return drive.writeFile(SYSTEM_VOLUME, PATH, encodeHealingTracker(tracker));
}

/** The tracker of a heal that begins now. */
export function freshTracker(set: ErasureSet, slot: number, drive: Drive, clock: Clock): HealingTracker {
  const { poolIndex, setIndex } = set;
  const { endpoint, id = '' } = drive;
  const startedNs = msToNs(clock.now());
  return newHealingTracker({ driveId: id, poolIndex, setIndex, slot, path: endpoint, endpoint, startedNs });
}

/**
 * Marks a drive for a rebuild. Does nothing if the drive is not online, or is marked already. Returns true if the
 * rebuild's final check is still to come, which finds every key that the drive has missed so far.
 */
export async function healWholeDrive(set: ErasureSet, slot: number, clock: Clock): Promise<boolean> {
  const drive = set.drives[slot];
  if (drive?.state !== 'online') return false;
  if (isKnownHealing(set, drive)) {
    const tracker = await orUndefined(readTracker(drive));
    // The final check follows the last queued bucket. Both lists are empty until the rebuild begins.
    return tracker !== undefined && (tracker.queuedBuckets.length > 0 || tracker.healedBuckets.length === 0);
  }
  await writeTracker(drive, freshTracker(set, slot, drive, clock));
  set.setHealing(drive, true);
  return true;
}

/** The tracker with some counters incremented. */
export function counted(tracker: HealingTracker, add: Partial<Record<HealingCounter, number>>): HealingTracker {
  const counters = new Map(tracker.counters);
  for (const [name, value] of Object.entries(add) as [HealingCounter, number][])
    counters.set(name, (counters.get(name) ?? 0) + value);
  return { ...tracker, counters };
}

export function statusOf(tracker: HealingTracker, failures: readonly HealFailure[]): DriveHealStatus {
  const count = (name: HealingCounter): number => tracker.counters.get(name) ?? 0;
  return {
    endpoint: tracker.endpoint,
    driveId: tracker.driveId,
    poolIndex: tracker.poolIndex,
    setIndex: tracker.setIndex,
    slot: tracker.slot,
    healId: tracker.healId,
    startedMs: nsToMs(tracker.startedNs),
    lastUpdateMs: nsToMs(tracker.lastUpdateNs),
    isFinished: tracker.isFinished,
    retryAttempts: count('RetryAttempts'),
    objectsTotal: count('ObjectsTotalCount'),
    bytesTotal: count('ObjectsTotalSize'),
    itemsHealed: count('ItemsHealed'),
    itemsFailed: count('ItemsFailed'),
    itemsSkipped: count('ItemsSkipped'),
    bytesHealed: count('BytesDone'),
    bytesFailed: count('BytesFailed'),
    bytesSkipped: count('BytesSkipped'),
    bucket: tracker.bucket,
    object: tracker.object,
    queuedBuckets: tracker.queuedBuckets,
    healedBuckets: tracker.healedBuckets,
    failures,
  };
}
