/**
 * Combines the disk space that drives have measured with the versions' records in xl.meta. The records give the bytes
 * of data and of parity; the rest of the objects' allocated space is overhead.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import type { StoredSchema } from '../../../shared/encoding/index.js';
import { tieredObject, type XlVersionEntry } from '../../../shared/format/index.js';
import {
  addSpace,
  addTally,
  type FileSystemUse,
  type SpaceCount,
  type SpaceTally,
} from '../../../shared/space/index.js';
import { StorageError } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { storedAs } from '../repair/heal-items.js';

export const tallySchema: StoredSchema<SpaceTally> = (v) =>
  v.recordOf(v.openFields({ bytes: v.number(), inodes: v.number() }));

export const spaceCountSchema: StoredSchema<SpaceCount> = (v) =>
  v.openFields({
    fileSystems: v.array(v.openFields({ id: v.string(), atMs: v.number(), bytes: v.number(), inodes: v.number() })),
    uncounted: v.array(v.openFields({ drive: v.string(), reason: v.string() })),
    buckets: v.array(v.openFields({ bucket: v.string(), tally: tallySchema(v) })),
    rest: tallySchema(v),
  });

/** The inodes of a directory with one file: a key with its xl.meta, or a data dir with its first part. */
const PAIR_INODES = 2;

/**
 * Adds one drive's share of the data and parity of a key.
 * @param versions newest first, without free versions
 * @param stored the size and the numbers of data and parity shards of each of `versions`
 */
export function addShares(
  shares: SpaceTally,
  versions: readonly XlVersionEntry[],
  stored: readonly ReturnType<typeof storedAs>[],
): void {
  if (versions[0]?.header.type === 'delete-marker') addSpace(shares, 'noncurrent', 0, PAIR_INODES);
  for (const [index, entry] of versions.entries()) {
    const { size = 0, dataShards = 0, parityShards = 0 } = stored[index] ?? {};
    if (dataShards === 0 || (!entry.header.usesDataDir && tieredObject(entry) !== undefined)) continue;
    const bytes = size / (dataShards + parityShards);
    addSpace(shares, index === 0 ? 'current' : 'noncurrent', bytes, entry.header.isInline ? 0 : PAIR_INODES);
    addSpace(shares, 'parity', (bytes * parityShards) / dataShards, 0);
  }
}

/**
 * Divides `objects`, the space that one drive has measured for a bucket's objects, into current data, noncurrent data,
 * parity and overhead. `shares` is the result of `addShares` for the bucket.
 */
export function divided({ objects, ...tally }: SpaceTally, shares: SpaceTally): SpaceTally {
  const { bytes = 0, inodes = 0 } = objects ?? {};
  const bytesOf = (kind: keyof SpaceTally): number => shares[kind]?.bytes ?? 0;
  const expected = bytesOf('current') + bytesOf('noncurrent') + bytesOf('parity');
  // Scale the shares down if the drive uses less space than the records imply, as when the file system compresses or
  // the drive lacks shards.
  const scale = expected > bytes ? bytes / expected : 1;
  const noncurrentInodes = Math.min(inodes, shares.noncurrent?.inodes ?? 0);
  return {
    ...tally,
    current: { bytes: bytesOf('current') * scale, inodes: inodes - noncurrentInodes },
    noncurrent: { bytes: bytesOf('noncurrent') * scale, inodes: noncurrentInodes },
    parity: { bytes: bytesOf('parity') * scale, inodes: 0 },
    overhead: { bytes: Math.max(0, bytes - expected), inodes: 0 },
  };
}

/**
 * Runs a sweep (a drive's pass over its files outside the buckets) to its end, and adds the space that each step has
 * measured to `tally`. Throws the drive's errors, and those of `between`.
 */
export async function sweepInto(
  tally: SpaceTally,
  drive: Drive,
  options: Parameters<Drive['sweep']>[0],
  between: () => Promise<void> | void,
): Promise<FileSystemUse> {
  for await (const step of drive.sweep(options)) {
    addTally(tally, step.tally);
    if (step.fileSystem !== undefined) return step.fileSystem;
    await between();
  }
  throw new StorageError('drive-not-found', `drive ${drive.endpoint} stopped responding`, { drive: drive.endpoint });
}

/** The options of a walk that measures a whole bucket. */
export const WHOLE_BUCKET = { prefix: '', from: '', recursive: true, detail: 'records', measureAfter: '' } as const;

export function nothingCounted(uncounted: SpaceCount['uncounted']): SpaceCount {
  return { fileSystems: [], uncounted, buckets: [], rest: {} };
}

export function slotName({ drives, poolIndex, setIndex }: ErasureSet, slot: number): string {
  return drives[slot]?.endpoint ?? `pool ${poolIndex + 1}, set ${setIndex + 1}, drive ${slot + 1}`;
}
