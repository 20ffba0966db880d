/**
 * Finds the slots (positions in an erasure set) that a drive whose format.json is lost can have had. Its peers are the
 * other drives of the deployment, and the layout is the server's drive arguments.
 */
import { UsageError } from '../../../shared/base/index.js';
import type { FormatJson } from '../../../shared/format/index.js';
import { sharesDrives } from '../format/report.js';
import { locationKey } from '../format/observation.js';
import { fail } from './fail.js';
import { describe } from './peers.js';
import { slotsOf, slotText } from './slots.js';
import type { FreeSlot, LostDrive, RebuildPlan } from './types.js';

interface Known {
  readonly tables: readonly FormatJson[];
  /** The pool index, from 0, of each entry of `tables`, which holds one format.json per pool. */
  readonly pools: readonly number[];
  readonly free: readonly FreeSlot[];
  readonly claims: ReadonlyMap<string, string>;
  /** The slot of each drive that the layout names, by `locationKey`. */
  readonly locations: ReadonlyMap<string, FreeSlot>;
  readonly silent: RebuildPlan['silent'];
}

export interface Option {
  readonly slot: FreeSlot;
  readonly because: string;
  /** True if nothing but the operator's choice indicates this slot. */
  readonly isUnverified?: boolean;
}

/** The candidate slots of a lost drive. Throws if the drive must not be modified. */
export function optionsOf(
  drive: LostDrive,
  { tables, pools, free, claims, locations, silent }: Known,
): readonly Option[] {
  const { observation, wanted, evidence = [], layoutName } = drive;
  const { path, format, failure } = observation;
  if (failure !== undefined && failure.condition !== 'unformatted' && observation.bytes === undefined) {
    throw new UsageError(
      `cannot assign an identity to ${path}: ${failure.remark}`,
      failure.condition === 'missing'
        ? `mount the drive, or create the directory: mkdir -p ${path}`
        : 'make sure that the current user can read and write the directory',
    );
  }
  const all = tables.flatMap((table, index) => slotsOf(table, pools[index] ?? fail()));
  const own =
    format !== undefined && format.driveId !== '' ? all.find(({ driveId }) => driveId === format.driveId) : undefined;
  if (format !== undefined && own === undefined && !tables.some((table) => sharesDrives(table, format))) {
    throw new UsageError(
      `${path} belongs to another deployment (${describe(format)}) and was not modified`,
      'specify the correct directory, or an empty one',
    );
  }
  if (format !== undefined && format.driveId !== '' && own === undefined)
    throw new UsageError(
      `${path} has identity ${format.driveId}, which is unknown to its peers`,
      "compare the drives with `mts format inspect`; if the drive's data is no longer needed, empty it first",
    );
  const indicated = evidence.flatMap((seen, index) =>
    seen === undefined
      ? []
      : all
          .filter((slot) => slot.pool === pools[index] && slot.set === seen.setIndex && slot.slot === seen.slot)
          .map((slot) => ({ slot, because: `derived from object ${seen.object} on the drive` })),
  );
  const named = wanted === undefined ? undefined : all.find((slot) => slotText(slot) === slotText(wanted));
  if (wanted !== undefined && named === undefined)
    throw new UsageError(
      `slot ${slotText(wanted)} does not exist: the deployment has ` +
        `${tables.map(({ sets }) => `${sets.length} set${sets.length === 1 ? '' : 's'} of ${sets[0]?.length ?? 0} drives`).join(' and ')}`,
      'specify --slot POOL/SET/DRIVE, each numbered from 1',
    );
  const location = layoutName === undefined ? undefined : locations.get(locationKey(layoutName));
  const certain: Option[] = [
    ...(own === undefined ? [] : [{ slot: own, because: "recorded in the drive's format.json" }]),
    ...(indicated.length === 1 ? indicated : []),
    ...(named === undefined ? [] : [{ slot: named, because: 'specified explicitly' }]),
    ...(location === undefined ? [] : [{ slot: location, because: 'derived from the layout' }]),
  ];
  const [first] = certain;
  if (first === undefined) {
    if (free.length === 0)
      throw new UsageError(
        `no slot is free: every drive of ${describe(tables[0] ?? fail())} was found among the peers, so ` +
          `${path} was not part of it`,
        'specify the directory of the lost drive, and drives of the same deployment with --from',
      );
    const [quiet] = silent;
    // A slot looks free if no readable peer has it, so the slots of unreadable peers (`silent`) look free too. Refuse
    // if there are so many unreadable peers that every slot that looks free could be theirs.
    if (quiet !== undefined && free.length <= silent.length) {
      throw new UsageError(
        `cannot determine the slot of ${path}: ${quiet.path} could not be read (${quiet.remark}), and ` +
          `${free.length === 1 ? 'the only apparently free slot may belong to that peer' : 'the apparently free slots may belong to unreadable peers'}`,
        `make ${quiet.path} readable and retry, omit it from --from if it is permanently lost, or specify the ` +
          "server's drive arguments with --layout",
      );
    }
    return free
      .map((slot) => ({
        slot,
        because:
          free.length === 1
            ? 'the only slot not used by a peer'
            : indicated.length > 1
              ? "consistent with the drive's objects"
              : 'not used by any peer',
      }))
      .filter(
        ({ slot }) =>
          indicated.length < 2 ||
          indicated.some((option) => option.slot === slot || option.slot.driveId === slot.driveId),
      );
  }
  const rival = certain.find(({ slot }) => slot.driveId !== first.slot.driveId);
  if (rival !== undefined)
    throw new UsageError(
      `conflicting evidence for ${path}: slot ${slotText(first.slot)} (${first.because}) and slot ` +
        `${slotText(rival.slot)} (${rival.because})`,
      'check the drive with `mts inspect` and review the layout before you continue; nothing was written',
    );
  const taken = claims.get(first.slot.driveId);
  if (taken !== undefined)
    throw new UsageError(
      `slot ${slotText(first.slot)} for ${path} (${first.because}) is already in use: ${taken} is present and ` +
        `has identity ${first.slot.driveId}`,
      'check which drive is lost; two drives must not have the same identity',
    );
  return [{ ...first, isUnverified: named !== undefined && certain.length === 1 }];
}
