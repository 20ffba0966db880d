/** Finds the parts of a multipart object, without which its ETag and composite checksums cannot be verified. */
import { mapParallel, PART_NUMBER_MAX } from '../../../../shared/base/index.js';
import { planParts, type PartRange } from '../parts.js';

const HEAD_PARALLEL = 8;

/**
 * Resolves to the parts, or to undefined if their sizes are unknown or do not add up, as on a server that ignores
 * `partNumber`. If the sizes of the first and the last part fit an upload in equal parts, the others are not requested.
 */
export async function findParts(
  sizeBytes: number,
  count: number,
  sizeOf: (partNumber: number) => Promise<number | undefined>,
): Promise<PartRange[] | undefined> {
  if (count < 1 || count > PART_NUMBER_MAX || sizeBytes === 0) return undefined;
  if (count === 1) return planParts(sizeBytes, sizeBytes);
  const first = await sizeOf(1);
  if (first === undefined || first === 0 || first >= sizeBytes) return undefined;
  const rest = sizeBytes - first * (count - 1);
  if (rest > 0 && rest <= first && (count === 2 || (await sizeOf(count)) === rest)) return planParts(sizeBytes, first);
  const numbers = Array.from({ length: count - 1 }, (_, index) => index + 2);
  const parts: PartRange[] = [];
  let position = 0;
  for (const size of [first, ...(await mapParallel(numbers, HEAD_PARALLEL, sizeOf))]) {
    if (size === undefined || size === 0) return undefined;
    parts.push({ number: parts.length + 1, first: position, last: position + size - 1 });
    position += size;
  }
  return position === sizeBytes ? parts : undefined;
}
