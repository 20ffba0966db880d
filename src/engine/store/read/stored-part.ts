/**
 * Wraps a part that no xl.meta lists, such as one of an open multipart upload, in a version, so that the usual readers
 * can decode it.
 */
import { encodeVersion, type ObjectVersion, type PartMeta } from '../../../shared/format/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import { indexOfSlot, type DriveShard, type StoredVersion } from './drive-shard.js';

export interface PartFiles extends Pick<StoredVersion, 'volume' | 'path'> {
  readonly dataDir: string;
  readonly set: ErasureSet;
  /** The metadata of the upload that the part files were written for. */
  readonly version: ObjectVersion;
  /** The slots (positions in the set) of the drives that have the part files. */
  readonly slots: readonly number[];
}

/** A part as a version of its own, with its shards on the drives that are online. */
export function storedPart(
  { set, version, slots, volume, path, dataDir }: PartFiles,
  { number, size, actualSize }: Pick<PartMeta, 'number' | 'size' | 'actualSize'>,
): StoredVersion {
  const own: ObjectVersion = { ...version, size, dataDir, parts: [{ number, size, actualSize }] };
  // Parts have no record in xl.meta: each drive holds the shard of its slot.
  const unrecorded = { meta: { versions: [], inline: new Map() }, record: undefined, recordedIndex: undefined };
  const shards = slots.flatMap((slot): DriveShard[] => {
    const [drive, index] = [set.drives[slot], indexOfSlot(version, slot)];
    if (drive?.state !== 'online' || index === undefined) return [];
    return [{ ...unrecorded, drive, slot, source: slot, index, own, inline: undefined }];
  });
  return { entry: encodeVersion(version, { shardIndex: 1 }), version: own, volume, path, shards };
}
