/**
 * Converts two kinds of MinIO formats to the current one: pools that predate deployment IDs (2016 to 2018-08), and
 * drives whose ID a 2025 release erased. The result depends only on what was read from the drives, so every node
 * computes the same result, also after a crash in the middle of the conversion.
 *
 * The drive table is the list in format.json of all drive IDs by erasure set, and a slot is a position in it.
 */
import { createHash } from 'node:crypto';
import type { FormatResponse } from './pool-format.js';

type Formatted = Extract<FormatResponse, { kind: 'formatted' }>;

/** Fills in the deployment ID and drive ID of each response, if they can be determined. */
export function unifyOldFormats(answers: readonly FormatResponse[]): FormatResponse[] {
  return answers.map((answer, position) => {
    if (answer.kind !== 'formatted' || (answer.format.deploymentId !== '' && answer.driveId !== '')) return answer;
    const { sets } = answer.format;
    const mates = answers.filter(
      (other): other is Formatted => other.kind === 'formatted' && tableOf(other) === tableOf(answer),
    );
    const deploymentId = mates.find(({ format }) => format.deploymentId !== '')?.format.deploymentId ?? derivedId(sets);
    const format = { ...answer.format, deploymentId };
    if (answer.driveId !== '') return { ...answer, format };
    const slotPosition = answer.evidence ?? emptyPosition(answers, position, answer);
    const driveId = slotPosition === undefined ? undefined : sets[slotPosition.setIndex]?.[slotPosition.slot];
    if (driveId === undefined)
      return {
        kind: 'damaged',
        reason: 'it has no drive ID, and the slot cannot be derived from any object on the drive',
      };
    return { ...answer, format, driveId };
  });
}

/**
 * The slot of a drive whose ID was erased and that has no objects from which to derive the slot (no `evidence`). The
 * slot is the drive's argument position, provided that at least one drive has `evidence` and that each drive with
 * `evidence` is at the argument position of its slot. Otherwise undefined.
 */
function emptyPosition(
  answers: readonly FormatResponse[],
  position: number,
  { format }: Formatted,
): { readonly setIndex: number; readonly slot: number } | undefined {
  const size = format.sets[0]?.length ?? 1;
  const isOrdered = answers.every((other, index) => {
    if (other.kind !== 'formatted' || other.evidence === undefined) return true;
    return other.evidence.setIndex * size + other.evidence.slot === index;
  });
  return isOrdered && answers.some((other) => other.kind === 'formatted' && other.evidence !== undefined)
    ? { setIndex: Math.floor(position / size), slot: position % size }
    : undefined;
}

function tableOf({ format }: Formatted): string {
  return JSON.stringify(format.sets);
}

/** Derives a deterministic ID from the drive table, which is itself random. */
function derivedId(sets: readonly (readonly string[])[]): string {
  const hex = createHash('sha256').update(JSON.stringify(sets)).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}
