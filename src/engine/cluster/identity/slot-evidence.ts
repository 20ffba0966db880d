/**
 * Derives the slot (the position in its erasure set) of a drive without an ID from its objects. Their metadata says
 * which shard the drive holds, and which slot each shard belongs in.
 */
import { isStorageError, mostFrequent } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  entryShardIndex,
  parseXlMetaIndex,
  type FormatJson,
} from '../../../shared/format/index.js';
import { setChooser } from '../placement.js';
import type { SlotPosition } from './pool-format.js';

/** Maximum number of objects examined. */
const OBJECTS_MAX = 1000;
/**
 * The number of objects that vote on the slot. One is not enough: metadata that MinIO updated in place can indicate a
 * wrong slot.
 */
const VOTES_MAX = 32;

export interface SlotEvidence extends SlotPosition {
  /** `bucket/key` of the object that indicates the slot. */
  readonly object: string;
}

/**
 * The slot that most of the drive's first objects indicate, or undefined. Only objects whose shard count equals the
 * pool's set size get a vote. Propagates drive errors.
 */
export async function slotEvidence(
  drive: Drive,
  { sets, algorithm, deploymentId }: Pick<FormatJson, 'sets' | 'algorithm' | 'deploymentId'>,
): Promise<SlotEvidence | undefined> {
  const setIndexOf = setChooser(algorithm, deploymentId, sets.length);
  const size = sets[0]?.length ?? 0;
  const votes: SlotEvidence[] = [];
  let seen = 0;
  for (const { name } of await drive.listVolumes()) {
    for await (const batch of drive.walk(name, { prefix: '', from: '', recursive: true, detail: 'records' })) {
      for (const { key, meta } of batch) {
        const slot = meta === undefined ? undefined : slotOf(meta, size);
        if (slot !== undefined)
          votes.push({ setIndex: setIndexOf(encodeObjectPath(key)), slot, object: `${name}/${key}` });
        if (++seen >= OBJECTS_MAX || votes.length >= VOTES_MAX) return mostFrequent(votes, positionOf);
      }
    }
  }
  return mostFrequent(votes, positionOf);
}

const positionOf = ({ setIndex, slot }: SlotPosition): string => `${setIndex} ${slot}`;

/** `bucket/key` of any object on the drive, or undefined if there is none. Propagates drive errors. */
export async function anyObject(drive: Drive): Promise<string | undefined> {
  for (const { name } of await drive.listVolumes())
    for await (const batch of drive.walk(name, { prefix: '', from: '', recursive: true, detail: 'records' }))
      for (const { key } of batch) return `${name}/${key}`;
  return undefined;
}

function slotOf(meta: Uint8Array, size: number): number | undefined {
  try {
    for (const entry of parseXlMetaIndex(meta).versions) {
      const version = decodeVersion(entry);
      if (version.kind !== 'object' || version.erasure.distribution.length !== size) continue;
      const slot = version.erasure.distribution.indexOf(entryShardIndex(entry));
      if (slot >= 0) return slot;
    }
  } catch (error) {
    // Skip a corrupted object; the next one may be readable.
    if (!isStorageError(error)) throw error;
  }
  return undefined;
}
