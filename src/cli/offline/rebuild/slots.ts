/**
 * Lists, parses and formats slots. A slot is the position of a drive in a deployment: its pool, its erasure set, and
 * its index in that set.
 */
import { UsageError } from '../../../shared/base/index.js';
import type { FormatJson } from '../../../shared/format/index.js';
import type { DriveSlot, FreeSlot, OpenSlot, SlotCandidate } from './types.js';

export function slotsOf(table: FormatJson, pool: number): FreeSlot[] {
  return table.sets.flatMap((ids, set) => ids.map((driveId, slot) => ({ pool, set, slot, driveId })));
}

/** Formats a slot as `POOL/SET/DRIVE`, numbered from 1, as in --slot. */
export function slotText({ pool, set, slot }: DriveSlot): string {
  return `${pool + 1}/${set + 1}/${slot + 1}`;
}

/** `1/2/3` -> pool 0, set 1, slot 2. Throws a UsageError. */
export function parseSlot(text: string): DriveSlot {
  const match = /^([1-9]\d{0,4})\/([1-9]\d{0,4})\/([1-9]\d{0,4})$/.exec(text);
  if (match === null)
    throw new UsageError(
      `--slot "${text}" is not POOL/SET/DRIVE`,
      'each number starts from 1, for example --slot 1/1/4; `mts format inspect` shows the slots',
    );
  return { pool: Number(match[1]) - 1, set: Number(match[2]) - 1, slot: Number(match[3]) - 1 };
}

/** Formats a candidate for a message or a selection list. */
export function candidateText(candidate: SlotCandidate): string {
  return `${slotText(candidate)} (${candidate.location === undefined ? '' : `${candidate.location}, `}${candidate.driveId})`;
}

/** The error for an ambiguous slot if prompting is not possible. */
export function openSlotError({ path, candidates, silent }: OpenSlot): UsageError {
  const unheard = silent.map((peer) => `; ${peer.path} could not be read (${peer.remark})`).join('');
  return new UsageError(
    `${path} could be any of ${candidates.length} drives that were not found among the peers: ` +
      `${candidates.map(candidateText).join(', ')}${unheard}`,
    "specify the server's drive arguments with --layout, or add the other nodes with --from. Use --slot " +
      'POOL/SET/DRIVE only if you know the position, because the other slots can belong to healthy drives',
  );
}
