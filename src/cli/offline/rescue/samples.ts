/**
 * Samples the first objects on a drive. Each version's record in xl.meta has the index of this drive's shard, and the
 * distribution, which lists the shard index for each slot (position in the erasure set). Together they give the drive's
 * slot. Versions shared with other drives show which drives form a set.
 */
import { StorageError, unlessStorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  entryShardIndex,
  parseXlMetaIndex,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';

/** One version that a drive has a shard of. */
export interface Sample {
  readonly volume: string;
  /** The object's folder in the volume. */
  readonly path: string;
  readonly setSize: number;
  /** The drive's slot in its set, from 0: the position of the record's shard index in the version's distribution. */
  readonly slot: number;
  /**
   * The drive's slot on the assumption that MinIO has updated the object's metadata in place. Such an update stores the
   * slot, counted from 1, in the field for the shard index.
   */
  readonly slotInPlace: number;
  /** True if the version was written in the xl.json format of MinIO releases before 2021. */
  readonly isLegacy: boolean;
}

/**
 * Maps a version's fingerprint to its sample. The fingerprint is the same on all drives of the version's set, and
 * occurs in no other set.
 */
export type Samples = ReadonlyMap<string, Sample>;

/** Enough to outvote objects that were copied to the wrong drive, and few enough to read in about a second. */
const SAMPLES_MAX = 512;
const SYSTEM_SAMPLES_MAX = 64;

/** A read error does not make this reject: it returns the samples collected so far. */
export async function sampleDrive(drive: Drive): Promise<Samples> {
  const samples = new Map<string, Sample>();
  try {
    for (const prefix of ['config/', 'buckets/'])
      await sampleVolume(drive, SYSTEM_VOLUME, prefix, SYSTEM_SAMPLES_MAX, samples);
    for (const { name } of await drive.listVolumes()) {
      if (samples.size >= SAMPLES_MAX) break;
      await sampleVolume(drive, name, '', SAMPLES_MAX, samples);
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
  return samples;
}

async function sampleVolume(
  drive: Drive,
  volume: string,
  prefix: string,
  most: number,
  samples: Map<string, Sample>,
): Promise<void> {
  try {
    for await (const batch of drive.walk(volume, { prefix, from: '', recursive: true, detail: 'records' })) {
      for (const { key, meta } of batch) {
        if (meta === undefined || meta.length === 0) continue;
        for (const [fingerprint, sample] of samplesOf(volume, encodeObjectPath(key), meta))
          samples.set(fingerprint, sample);
        if (samples.size >= most) return;
      }
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
}

/** Returns the versions in an xl.meta that indicate a slot. */
export function samplesOf(volume: string, path: string, meta: Uint8Array): Map<string, Sample> {
  const found = new Map<string, Sample>();
  unlessStorageError(() => {
    for (const entry of parseXlMetaIndex(meta).versions) addSample(found, volume, path, entry);
  }, 'metadata-corrupt');
  return found;
}

function addSample(found: Map<string, Sample>, volume: string, path: string, entry: XlVersionEntry): void {
  const { type } = entry.header;
  if (type === 'delete-marker') return;
  const version = decodeVersion(entry);
  if (version.kind !== 'object') return;
  const { distribution } = version.erasure;
  const shardIndex = entryShardIndex(entry);
  const slot = distribution.indexOf(shardIndex);
  if (slot < 0) return;
  found.set(`${volume}/${path} ${version.versionId} ${version.modTimeNs} ${version.dataDir}`, {
    volume,
    path,
    setSize: distribution.length,
    slot,
    slotInPlace: shardIndex - 1,
    isLegacy: type === 'legacy',
  });
}
