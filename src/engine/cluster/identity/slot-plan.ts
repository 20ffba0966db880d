/**
 * Assigns each drive of a pool to its actual or expected slot, and decides what to do with unassigned drives.
 *
 * A slot is a position in the pool's list of drive IDs, which format.json holds. A drive's position in the server's
 * arguments can differ from its slot.
 */
import {
  sameFormat,
  type FormatResponse,
  type NamedLayout,
  type PoolFormat,
  type SlotPosition,
} from './pool-format.js';
import { withoutEmptySets } from './empty-set.js';
import { vanishedMount, type PlanOptions } from './root-device.js';

/** `misplaced`: the drive belongs to another pool of this deployment (unrelated to `DrivePlan.isMisplaced`). */
export type DriveCondition =
  | 'ok'
  | 'unformatted'
  | 'missing'
  | 'old'
  | 'damaged'
  | 'offline'
  | 'foreign'
  | 'doubled'
  | 'misplaced';

interface DrivePlanOptions extends PlanOptions {
  /** No drive of the pool has ever stored anything: its first formatting was interrupted. */
  readonly isUnused: boolean;
}

/** The plan for the drive at one argument position. */
export interface DrivePlan {
  readonly path: string;
  readonly condition: DriveCondition;
  /** The slot it serves or is expected in; undefined if that is uncertain. */
  readonly slotPosition?: SlotPosition;
  /** True if its slot differs from its argument position. */
  readonly isMisplaced: boolean;
  /** True if it may be formatted with its slot's ID and then healed. */
  readonly isToFormat: boolean;
  /** Set if the drive's format.json is of an old kind and must be rewritten. The text names that kind for messages. */
  readonly oldGeneration?: string;
  /** User-facing description of the problem and its fix; empty for `ok`. */
  readonly remark: string;
}

/** Assigns slots: first by drive ID, then to the remaining drives whose slot is certain. */
export function planDrives(
  layout: NamedLayout,
  answers: readonly FormatResponse[],
  format: PoolFormat,
  options: DrivePlanOptions,
): DrivePlan[] {
  const ids = format.sets.flat();
  const owners = slotOwners(answers, format, ids);
  const order = provenOrder(layout, owners, format);
  const freeSlots = ids.flatMap((_, slot) => (owners[slot] === undefined ? [slot] : []));
  const others = answers.length - owners.filter((position) => position !== undefined).length;
  const plans = answers.map((answer, position): DrivePlan => {
    const path = layout.drives[position] ?? '';
    const owned = owners.indexOf(position);
    if (owned >= 0) {
      const oldGeneration = answer.kind === 'formatted' ? answer.oldGeneration : undefined;
      return {
        path,
        condition: 'ok',
        slotPosition: positionOf(owned, layout.setSize),
        isMisplaced: owned !== position,
        isToFormat: false,
        remark: '',
        ...(oldGeneration !== undefined && { oldGeneration }),
      };
    }
    // The slot is certain if the drive order is proven, or if only one slot and one drive are left.
    const expected =
      order !== undefined && freeSlots.includes(order[position] ?? -1)
        ? order[position]
        : freeSlots.length === 1 && others === 1
          ? freeSlots[0]
          : undefined;
    const slotPosition = expected === undefined ? {} : { slotPosition: positionOf(expected, layout.setSize) };
    const twin =
      answer.kind === 'formatted' && sameFormat(answer.format, format)
        ? owners[ids.indexOf(answer.driveId)]
        : undefined;
    if (twin !== undefined)
      return {
        path,
        ...slotPosition,
        isMisplaced: false,
        condition: 'doubled',
        isToFormat: false,
        remark: doubled(path, layout.drives[twin] ?? ''),
      };
    const inSet = expected === undefined ? [] : matesOf(expected, owners, answers, layout.setSize);
    const mates = options.isUnused && inSet.length === 0 ? answers : inSet;
    return { path, ...slotPosition, isMisplaced: false, ...planDrive(answer, path, format, expected, mates, options) };
  });
  return options.isUnused ? plans : withoutEmptySets(plans, layout.setSize, options.poolIndex ?? 0);
}

/**
 * Returns the slot for each argument position, if all drives with a known slot are consistent with one of two orders:
 * that of the arguments, or that of the sorted names (d1, d10, d11 ... d2). MinIO releases of 2016 and 2017 always
 * formatted drives in name order, so that order is tried for pools with their algorithm, CRCMOD. Undefined if neither
 * order fits.
 */
function provenOrder(
  { drives }: NamedLayout,
  owners: readonly (number | undefined)[],
  { algorithm }: PoolFormat,
): readonly number[] | undefined {
  const byName = [...drives].sort();
  const orders = [
    drives.map((_, position) => position),
    ...(algorithm === 'CRCMOD' ? [drives.map((name) => byName.indexOf(name))] : []),
  ];
  return orders.find((order) => owners.every((position, slot) => position === undefined || order[position] === slot));
}

/**
 * For each slot, the argument position of the drive that has the slot's ID. If two drives have the same ID, the drive
 * whose position equals the slot is chosen.
 */
function slotOwners(
  answers: readonly FormatResponse[],
  format: PoolFormat,
  ids: readonly string[],
): (number | undefined)[] {
  return ids.map((id, slot) => {
    const carriers = answers.flatMap((answer, position) =>
      answer.kind === 'formatted' && answer.driveId === id && sameFormat(answer.format, format) ? [position] : [],
    );
    return carriers.includes(slot) ? slot : carriers[0];
  });
}

/** The responses of the drives in use in a slot's set. */
function matesOf(
  slot: number,
  owners: readonly (number | undefined)[],
  answers: readonly FormatResponse[],
  setSize: number,
): FormatResponse[] {
  const first = slot - (slot % setSize);
  return owners.slice(first, first + setSize).flatMap((position) => {
    const answer = position === undefined ? undefined : answers[position];
    return answer === undefined ? [] : [answer];
  });
}

export function positionOf(slot: number, setSize: number): SlotPosition {
  return { setIndex: Math.floor(slot / setSize), slot: slot % setSize };
}

function doubled(path: string, twin: string): string {
  return (
    `drive ${path} has the same drive ID as ${twin} and is not used: the drive with the newer ` +
    '.minio.sys/format.json was empty when it received the ID; wipe that drive to use both'
  );
}

/** The condition of a drive that serves no slot, and whether it may be formatted. */
function planDrive(
  answer: FormatResponse,
  path: string,
  format: PoolFormat,
  expected: number | undefined,
  mates: readonly FormatResponse[],
  options: DrivePlanOptions,
): Pick<DrivePlan, 'condition' | 'isToFormat' | 'remark'> {
  const out = (condition: DriveCondition, remark: string) => ({ condition, isToFormat: false, remark });
  switch (answer.kind) {
    case 'formatted':
      if (answer.format.deploymentId === format.deploymentId && format.deploymentId !== '')
        return out(
          'misplaced',
          `drive ${path} belongs to another pool of this deployment and is not used at this path; keep its data ` +
            'and mount it at a path of its own pool, which `mts format inspect` with all drives shows',
        );
      return out(
        'foreign',
        `drive ${path} belongs to deployment ${answer.format.deploymentId || 'without an ID'}, not to this ` +
          `deployment (${format.deploymentId}); nothing is written to it: attach the correct drive; wipe this ` +
          'one only if its own deployment no longer needs it',
      );
    case 'unformatted': {
      if (expected === undefined) {
        return out(
          'unformatted',
          `drive ${path} is empty and is not used: its slot cannot be determined because the drives are out of ` +
            'order; specify the drives in the order they were formatted in',
        );
      }
      const mount = vanishedMount(path, answer, mates, options);
      if (mount !== undefined) return out('unformatted', `${mount.problem}; nothing is written to it: mount the drive`);
      return {
        condition: 'unformatted',
        isToFormat: true,
        remark: `drive ${path} has no format.json; it gets the identity of the previous drive and must be healed`,
      };
    }
    case 'missing':
      return out(
        'missing',
        `drive ${path} is offline: the directory does not exist; mount the drive, or create the directory to ` +
          'replace a lost drive with an empty one',
      );
    case 'old':
      return out('old', `drive ${path} uses ${answer.generation} and is ignored: specify the correct drive`);
    case 'rustfs':
      return out('foreign', `drive ${path} was used by RustFS (it has .rustfs.sys) and is ignored: use an empty drive`);
    case 'damaged':
      return out(
        'damaged',
        `format.json on drive ${path} is corrupted (${answer.reason}); the drive is not used and nothing is ` +
          'written to it: if it is the correct drive, remove .minio.sys/format.json to heal it',
      );
    case 'offline':
      return out('offline', `drive ${path} is offline: ${answer.reason}`);
  }
}
