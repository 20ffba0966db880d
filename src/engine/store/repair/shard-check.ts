/** Whether one drive's shard of a version is present and intact, in whichever form the drive stores it. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { FRAME_HASH_SIZE, framedFileSize, shardSize } from '../../../shared/erasure/index.js';
import { unframeShard, type ObjectVersion } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { DriveShard, StoredVersion } from '../read/drive-shard.js';
import { verifyFile } from '../read/shard-reader.js';
import { partShapes, stateOfSizes, type DataState, type PartShape } from './object-state.js';
import type { HealScan } from './types.js';

export interface CheckedShard extends DriveShard {
  readonly state: DataState;
  /** Numbers of its intact parts. Drives can lack different parts. */
  readonly goodParts: ReadonlySet<number>;
  /**
   * True if the shard's bytes have changed on the drive. The state `corrupt` does not imply this, because it also
   * covers denied access and parts of another write.
   */
  readonly hasBitrot?: boolean;
}

type ObjectDirectory = Pick<StoredVersion, 'volume' | 'path'>;
type Check = Pick<CheckedShard, 'state' | 'goodParts' | 'hasBitrot'>;

/** The bytes that one `verifyPart` call checks. */
const VERIFY_BYTES = 16 * 1024 * 1024;

const NO_PARTS: ReadonlySet<number> = new Set();
const CORRUPT: Check = { state: 'corrupt', goodParts: NO_PARTS, hasBitrot: true };

/** A `normal` scan checks the hashes of inline data and the sizes of part files; the others check every hash. */
export async function checkShard(location: ObjectDirectory, shard: DriveShard, scan: HealScan): Promise<CheckedShard> {
  const { drive, own, inline } = shard;
  const isInline = inline !== undefined || own.size === 0;
  return { ...shard, ...(isInline ? checkInline(inline, own) : await checkParts(location, drive, own, scan)) };
}

/** Counts the distinct intact shards of each part, and returns the lowest count. */
export function goodShardCount(shards: readonly CheckedShard[], { parts }: ObjectVersion): number {
  const countOf = (number: number): number =>
    new Set(shards.filter(({ goodParts }) => goodParts.has(number)).map(({ index }) => index)).size;
  return parts.reduce((least, { number }) => Math.min(least, countOf(number)), shards.length);
}

/** True where the drive has usable data of the shard, even if only in places. */
export function hasData({ state, goodParts, outdatedParts, own }: CheckedShard): boolean {
  return outdatedParts?.size !== own.parts.length && (state === 'ok' || state === 'corrupt' || goodParts.size > 0);
}

function checkInline(stream: Uint8Array = new Uint8Array(), { size, erasure, parts }: ObjectVersion): Check {
  if (stream.length !== framedFileSize(size, erasure)) return CORRUPT;
  try {
    unframeShard(stream, shardSize(erasure.blockSizeBytes, erasure.dataShards));
    return { state: 'ok', goodParts: new Set(parts.map(({ number }) => number)) };
  } catch {
    return CORRUPT;
  }
}

async function checkParts(
  { volume, path }: ObjectDirectory,
  drive: Drive,
  own: ObjectVersion,
  scan: HealScan,
): Promise<Check> {
  const shapes = partShapes(own);
  try {
    const sizes = await drive.statParts(
      volume,
      path,
      own.dataDir,
      shapes.map(({ number }) => number),
    );
    let state = stateOfSizes(sizes, shapes);
    const right = shapes.filter(({ fileSizeBytes }, i) => sizes[i] === fileSizeBytes);
    const goodParts = new Set(right.map(({ number }) => number));
    let hasBitrot = sizes.filter((size) => size >= 0).length > right.length;
    if (scan === 'normal') return { state, goodParts, hasBitrot };
    for (const shape of right) {
      const verified = await outcomeOf(verifyAll(drive, volume, path, own.dataDir, shape));
      if (verified.ok) continue;
      if (!isStorageError(verified.error, 'frame-corrupt', 'file-access-denied')) throw verified.error;
      goodParts.delete(shape.number);
      hasBitrot ||= verified.error.code === 'frame-corrupt';
      if (state === 'ok') state = 'corrupt';
    }
    return { state, goodParts, hasBitrot };
  } catch (error) {
    if (isStorageError(error, 'file-not-found', 'volume-not-found')) return { state: 'missing', goodParts: NO_PARTS };
    if (isStorageError(error, 'drive-not-found', 'drive-unformatted', 'drive-foreign'))
      return { state: 'offline', goodParts: NO_PARTS };
    if (error instanceof StorageError) return { state: 'unknown', goodParts: NO_PARTS };
    throw error;
  }
}

async function verifyAll(drive: Drive, volume: string, path: string, dataDir: string, shape: PartShape): Promise<void> {
  const { number, fileSizeBytes, pieceSizeBytes, fileHash } = shape;
  if (fileHash !== undefined) {
    const reader = drive.openData(volume, path, dataDir);
    await verifyFile(reader, number, fileSizeBytes, fileHash).finally(() => reader.close());
    return;
  }
  const frameSize = pieceSizeBytes + FRAME_HASH_SIZE;
  const frameCount = Math.max(1, Math.floor(VERIFY_BYTES / frameSize));
  for (let firstFrame = 0; firstFrame * frameSize < fileSizeBytes; firstFrame += frameCount) {
    await drive.verifyPart(volume, path, dataDir, number, { fileSizeBytes, pieceSizeBytes, firstFrame, frameCount });
  }
}
