/** Assigns a distinct slot (a position in an erasure set) to each drive whose format.json is lost. */
import { UsageError } from '../../../shared/base/index.js';
import { fail } from './fail.js';
import type { Option } from './options.js';
import { slotText } from './slots.js';
import type { LostDrive, OpenSlot, RebuildPlan } from './types.js';

/**
 * Gives each drive that has only one candidate slot that slot, removes the slot from the other drives' candidates, and
 * repeats. If a drive still has several candidates, returns an OpenSlot for the first such drive, so that the operator
 * can choose.
 * @param options the candidate slots of each drive in `lost`
 * @param locations maps drive IDs to the drives' names in the server's drive arguments
 * @param silent the other drives of the deployment that could not be read
 */
export function assign(
  lost: readonly LostDrive[],
  options: readonly (readonly Option[])[],
  locations: ReadonlyMap<string, string>,
  silent: RebuildPlan['silent'],
): Option[] | OpenSlot {
  const left = options.map((list) => [...list]);
  const chosen: (Option | undefined)[] = lost.map(() => undefined);
  for (let index = next(); index >= 0; index = next()) {
    const option = left[index]?.[0] ?? fail();
    const rival = chosen.findIndex((other) => other?.slot.driveId === option.slot.driveId);
    if (rival >= 0) throw twice(lost, rival, index, option);
    chosen[index] = option;
    left.forEach((list, other) => {
      if (other === index || chosen[other] !== undefined || list.length === 1) return;
      left[other] = list.filter(({ slot }) => slot.driveId !== option.slot.driveId);
    });
  }
  const open = chosen.findIndex((option) => option === undefined);
  if (open >= 0) {
    const path = lost[open]?.observation.path ?? '';
    const candidates = (left[open] ?? []).map(({ slot }) => ({ ...slot, location: locations.get(slot.driveId) }));
    if (candidates.length === 0) throw new UsageError(`no free slot remains for ${path}`, 'specify fewer drives');
    return { index: open, path, candidates, silent };
  }
  return chosen.map((option) => option ?? fail());

  function next(): number {
    return left.findIndex((list, index) => chosen[index] === undefined && list.length === 1);
  }
}

function twice(lost: readonly LostDrive[], one: number, other: number, { slot }: Option): UsageError {
  return new UsageError(
    `${lost[one]?.observation.path ?? ''} and ${lost[other]?.observation.path ?? ''} would both be assigned slot ` +
      `${slotText(slot)} (${slot.driveId})`,
    'specify one --slot per drive, in the same order as the drives; nothing was written',
  );
}
