/**
 * Splits an object into byte ranges, one per request.
 */
import { PART_NUMBER_MAX } from '../../../shared/base/index.js';

/** Uploads above this size are multipart, in parts of this size. mc uses the same size, so the ETags match mc's. */
export const PART_SIZE_DEFAULT = 16 * 1024 * 1024;
/** Objects up to this size are transferred in memory, without streams. */
export const SMALL_BYTES_MAX = 128 * 1024;
/** Parts of one object that are transferred concurrently. The MD5 code hashes this many streams at once, with SIMD. */
export const PART_PARALLEL_DEFAULT = 8;
/** S3's minimum size for every part but the last. */
export const PART_SIZE_MIN = 5 * 1024 * 1024;

/** Bytes `first`..`last`, both included. `last` is Infinity for the rest of a source whose size is unknown. */
export interface ByteRange {
  readonly first: number;
  readonly last: number;
}

/** The bytes of part `number` (from 1). */
export interface PartRange extends ByteRange {
  readonly number: number;
}

export function partSize(range: ByteRange): number {
  return range.last - range.first + 1;
}

/**
 * The part size for an object of `sizeBytes`: `wanted`, or the next multiple of it with which 10,000 parts are enough.
 */
export function choosePartSize(sizeBytes: number, wanted: number = PART_SIZE_DEFAULT): number {
  const least = Math.ceil(sizeBytes / PART_NUMBER_MAX);
  return least <= wanted ? wanted : Math.ceil(least / wanted) * wanted;
}

/** The parts of an object, in order and without gaps; none for an empty object. */
export function planParts(sizeBytes: number, partSizeBytes: number): PartRange[] {
  const parts: PartRange[] = [];
  for (let first = 0; first < sizeBytes; first += partSizeBytes) {
    parts.push({ number: parts.length + 1, first, last: Math.min(first + partSizeBytes, sizeBytes) - 1 });
  }
  return parts;
}
