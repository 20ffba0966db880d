/**
 * Reading and writing the identity of a drive: `.minio.sys/format.json` and the healing tracker beside it.
 *
 * The tracker is a file that marks a drive as being rebuilt. A slot is a drive's position in its erasure set.
 */
import {
  errorMessage,
  isStorageError,
  orUndefined,
  shortageOf,
  toError,
  UsageError,
  type Clock,
} from '../../../shared/base/index.js';
import { PeerError } from '../../../shared/net/index.js';
import type { Drive } from '../../drive/index.js';
import {
  decodeFormatJson,
  decodeHealingTracker,
  encodeFormatJson,
  encodeHealingTracker,
  generationName,
  msToNs,
  newHealingTracker,
  SYSTEM_VOLUME,
  type FormatJson,
} from '../../../shared/format/index.js';
import type { FormatResponse, PoolFormat, SlotPosition } from './pool-format.js';
import { anyObject, slotEvidence } from './slot-evidence.js';

const FORMAT_PATH = 'format.json';
const TRACKER_PATH = 'buckets/.healing.bin';
/** Backup of an old release's format.json, made before it is rewritten. Only mts uses this path. */
const KEPT_PATH = 'mts/format.json.before';
/** Where RustFS keeps its users and bucket settings. */
const RUSTFS_VOLUME = '.rustfs.sys';
const FS_HINT =
  'stop the server that uses it and migrate its objects to new drives: mts convert /mnt/old /mnt/new{1...4}';

/**
 * Reads and interprets format.json. Never rejects. `drive.attach(id)` must not have been called yet, because it makes
 * every later call on the drive fail unless format.json has that ID.
 */
export async function requestFormat(drive: Drive): Promise<FormatResponse> {
  try {
    const { isRootDevice, usedBytes, freeBytes } = await drive.info();
    if (await hasRustFsData(drive)) return { kind: 'rustfs' };
    const bytes = await readIfThere(drive, FORMAT_PATH);
    if (bytes === undefined) return { kind: 'unformatted', isRootDevice, totalBytes: usedBytes + freeBytes };
    const answer = formatResponseOf(bytes, isRootDevice);
    if (answer.kind !== 'formatted' || answer.driveId !== '') return answer;
    const evidence = await slotEvidence(drive, answer.format);
    return evidence === undefined ? answer : { ...answer, evidence };
  } catch (error) {
    // A broken connection to the drive's node is also `drive-not-found`, but does not mean that the directory is
    // missing.
    if (isStorageError(error, 'drive-not-found') && !(error.cause instanceof PeerError)) return { kind: 'missing' };
    return { kind: 'offline', reason: errorMessage(error) };
  }
}

async function hasRustFsData(drive: Drive): Promise<boolean> {
  return (await orUndefined(drive.statVolume(RUSTFS_VOLUME), 'volume-not-found')) !== undefined;
}

/** Interprets the bytes of a drive's format.json. `isEmpty` is always false in the result; see `isEmptyDrive`. */
export function formatResponseOf(bytes: Uint8Array, isRootDevice: boolean): FormatResponse {
  let format: FormatJson;
  try {
    format = decodeFormatJson(bytes);
  } catch (error) {
    return { kind: 'damaged', reason: errorMessage(error) };
  }
  const { generation, driveId, deploymentId } = format;
  if (generation === 'fs 1' || generation === 'fs 2')
    return { kind: 'old', generation: generationName(generation), hint: FS_HINT };
  const isCurrent = generation === 'xl 3' && driveId !== '' && deploymentId !== '';
  const oldGeneration =
    driveId === '' ? 'a format.json whose drive ID was erased by a 2025 release' : generationName(generation);
  return { kind: 'formatted', format, driveId, isEmpty: false, isRootDevice, ...(!isCurrent && { oldGeneration }) };
}

/** True if the drive has no buckets, users or settings. */
export async function isEmptyDrive(drive: Drive): Promise<boolean> {
  const volumes = await drive.listVolumes().catch(() => undefined);
  if (volumes?.length !== 0) return false;
  const names = await drive.listDir(SYSTEM_VOLUME, '').catch(() => undefined);
  return names?.includes('config/') === false;
}

/** Formats an empty drive. Throws drive-foreign if a formatted disk has been mounted at its path in the meantime. */
export async function formatDrive(drive: Drive, format: PoolFormat, driveId: string): Promise<void> {
  await drive.writeFile(SYSTEM_VOLUME, FORMAT_PATH, encodeFormatJson({ ...format, driveId }), { isFormatting: true });
}

/** Rewrites format.json in the current format. `attach` must not have been called on this `Drive` instance. */
export async function rewriteFormat(drive: Drive, format: PoolFormat, driveId: string): Promise<void> {
  await drive.writeFile(SYSTEM_VOLUME, FORMAT_PATH, encodeFormatJson({ ...format, driveId }));
}

/** Backs up an old release's format.json. A backup from an earlier attempt is preserved. */
export async function keepOldFormat(drive: Drive): Promise<void> {
  if ((await readIfThere(drive, KEPT_PATH)) !== undefined) return;
  await drive.writeFile(SYSTEM_VOLUME, KEPT_PATH, await drive.readFile(SYSTEM_VOLUME, FORMAT_PATH));
}

/** Restores format.json from its backup. */
export async function restoreOldFormat(drive: Drive): Promise<void> {
  await drive.writeFile(SYSTEM_VOLUME, FORMAT_PATH, await drive.readFile(SYSTEM_VOLUME, KEPT_PATH));
}

/** Removes a format.json that was just written, to undo a formatting that failed on another drive. Ignores errors. */
export async function removeFormat(drive: Drive): Promise<void> {
  await drive.remove(SYSTEM_VOLUME, FORMAT_PATH).catch(() => undefined);
}

interface TrackerInfo extends SlotPosition {
  readonly driveId: string;
  readonly poolIndex: number;
}

/** Writes the healing tracker to an empty drive before it is formatted, so that either mts or MinIO will rebuild it. */
export async function writeTracker(drive: Drive, facts: TrackerInfo, clock: Clock): Promise<void> {
  const tracker = newHealingTracker({
    ...facts,
    path: drive.endpoint,
    endpoint: drive.endpoint,
    startedNs: msToNs(clock.now()),
  });
  await drive.writeFile(SYSTEM_VOLUME, TRACKER_PATH, encodeHealingTracker(tracker), { isFormatting: true });
}

/**
 * True if the drive has an unfinished healing tracker that names `driveId`. A damaged tracker also gives true: healing
 * a healthy drive only costs time, but trusting an empty drive loses data. Undefined if the drive or its node is
 * overloaded or does not respond.
 */
export async function hasUnfinishedTracker(drive: Drive, driveId: string): Promise<boolean | undefined> {
  try {
    const bytes = await readIfThere(drive, TRACKER_PATH);
    if (bytes === undefined) return false;
    const tracker = decodeHealingTracker(bytes);
    return tracker.driveId === driveId && !tracker.isFinished;
  } catch (error) {
    const isUnanswered = shortageOf(error) !== undefined || isStorageError(error, 'drive-timeout', 'drive-not-found');
    return isUnanswered ? undefined : true;
  }
}

const PROBE_PATH = 'tmp/.writable-check';

/**
 * Writes and removes a small file. Returns the error if that fails, unless the error says nothing about whether the
 * drive is writable, such as a lack of file descriptors.
 */
export async function checkWritable(drive: Drive): Promise<Error | undefined> {
  try {
    await drive.writeFile(SYSTEM_VOLUME, PROBE_PATH, new Uint8Array(1));
    await drive.remove(SYSTEM_VOLUME, PROBE_PATH);
    return undefined;
  } catch (error) {
    // These errors do not show that the drive is read-only: another node may have emptied the temporary directory, or
    // the drive may just have gone offline.
    if (isStorageError(error, 'file-not-found', 'drive-not-found', 'drive-foreign', 'drive-unformatted'))
      return undefined;
    return shortageOf(error) === undefined ? toError(error) : undefined;
  }
}

async function readIfThere(drive: Drive, path: string): Promise<Uint8Array | undefined> {
  return orUndefined(drive.readFile(SYSTEM_VOLUME, path), 'file-not-found', 'volume-not-found');
}

/**
 * Throws a UsageError if drives that have all lost format.json hold objects that a new format would hide or corrupt.
 * With several sets, a new deployment ID hashes keys to different sets. Within one set, drives that are given in
 * another order appear corrupted, and healing would overwrite them.
 */
export async function refuseHiding(drives: readonly Drive[], format: PoolFormat): Promise<void> {
  for (const [position, drive] of drives.entries()) {
    const object = format.sets.length > 1 ? await anyObject(drive) : await misplacedObject(drive, position, format);
    if (object === undefined) continue;
    throw new UsageError(
      `drive ${drive.endpoint} contains objects (${object}), but format.json is missing from every drive of ` +
        'its pool',
      'run `mts rescue format` with all drives to rebuild it, or use empty drives for a new deployment',
    );
  }
}

async function misplacedObject(drive: Drive, position: number, format: PoolFormat): Promise<string | undefined> {
  const evidence = await slotEvidence(drive, format);
  return evidence === undefined || evidence.slot === position ? undefined : evidence.object;
}
