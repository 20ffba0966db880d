/**
 * Identifies the erasure set and slot (position in the set) of each directory, even without format.json. A sample of
 * the objects shows which drives belong together (a group) and in which slots. Any remaining format.json supplies the
 * deployment and the pool's table of drive IDs.
 */
import { setChooser } from '../../../engine/cluster/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import { mostFrequent, SET_DRIVES_MAX } from '../../../shared/base/index.js';
import type { FormatJson } from '../../../shared/format/index.js';
import { deploymentKey, tableKey, type FormatObservation } from '../format/observation.js';
import { groupDrives } from './group.js';
import { sampleDrive, type Samples } from './samples.js';

export interface IdentifiedDrive {
  readonly path: string;
  readonly drive: Drive;
  readonly observation: FormatObservation;
  /** The drive's position in its set, from 0; undefined if unknown. */
  readonly slot: number | undefined;
  /** Objects looked at, and how many of them agree on the slot. */
  readonly sampled: number;
  readonly agreeing: number;
  /** Problems found; empty if there are none. */
  readonly remark: string;
}

export interface IdentifiedSet {
  /**
   * `pool` and `set` count from 0. They are undefined unless a format.json or the hashes of the keys determine them.
   */
  readonly pool: number | undefined;
  readonly set: number | undefined;
  readonly size: number;
  /** Sorted by slot. Two directories can have the same slot, if one is a copy of the other. */
  readonly drives: readonly IdentifiedDrive[];
  /** The pool's format.json, if any drive still has one. */
  readonly table: FormatJson | undefined;
  /** True if the set holds objects in the xl.json format of releases before 2021. */
  readonly isLegacy: boolean;
  /** A message for the operator if this set belongs to a different deployment than most of the given drives. */
  readonly foreign: string | undefined;
  /** Sampled object paths within their buckets, for verifying the set number. */
  readonly sampleKeys: readonly string[];
}

export interface Identified {
  readonly sets: readonly IdentifiedSet[];
  /** Drives that could not be identified. */
  readonly strays: readonly IdentifiedDrive[];
  /** The ID of the deployment that most drives name; empty if no drive records one. */
  readonly deploymentId: string;
}

type GivenDrive = Pick<IdentifiedDrive, 'path' | 'drive' | 'observation'>;
type Looked = GivenDrive & { readonly samples: Samples };

/** Samples the first objects of every drive. A drive that fails does not make this reject. */
export async function identify(drives: readonly GivenDrive[]): Promise<Identified> {
  const looked = await Promise.all(
    drives.map(async (one): Promise<Looked> => ({ ...one, samples: await sampleDrive(one.drive) })),
  );
  const tables = tablesOf(looked);
  const groups = joinByFormat(await groupDrives(looked), looked, tables);
  const taken = new Set<string>();
  const sets: IdentifiedSet[] = [];
  const strays: IdentifiedDrive[] = [];
  const isNamed = (group: readonly number[]): boolean => group.some((i) => looked[i]?.observation.format !== undefined);
  // Only one group can get a given pool and set number, so let the groups that have a format.json choose first.
  for (const group of groups.sort((a, b) => Number(isNamed(b)) - Number(isNamed(a)) || b.length - a.length)) {
    const members = group.flatMap((i) => looked[i] ?? []);
    const foreign = foreignOf(members, tables);
    const position = foreign === undefined ? positionOf(members, tables, taken) : NO_POSITION;
    const size =
      position.table?.sets[0]?.length ??
      mostFrequent(members.flatMap(({ samples }) => [...samples.values()].map(({ setSize }) => setSize)));
    if (size === undefined)
      strays.push(
        ...members.map((member) => ({
          ...identified(member, undefined, undefined),
          remark: foreign ?? member.observation.failure?.remark ?? 'the drive could not be identified',
        })),
      );
    else sets.push(setOf(members, position, size, foreign));
  }
  sets.sort(
    (a, b) =>
      (a.pool ?? Infinity) - (b.pool ?? Infinity) ||
      (a.set ?? Infinity) - (b.set ?? Infinity) ||
      firstPath(a).localeCompare(firstPath(b)),
  );
  return {
    sets: numberByCrc(sets),
    strays,
    deploymentId: tables.find(({ deploymentId }) => deploymentId !== '')?.deploymentId ?? '',
  };
}

function firstPath({ drives }: IdentifiedSet): string {
  return drives[0]?.path ?? '';
}

/** One format for each pool of the deployment that most drives name. */
function tablesOf(looked: readonly Looked[]): FormatJson[] {
  const formats = looked.flatMap(({ observation: { format } }) =>
    format === undefined || format.sets.length === 0 ? [] : [format],
  );
  const deployment = mostFrequent(formats.map(deploymentKey));
  const tables = new Map<string, FormatJson>();
  for (const format of formats)
    if (deploymentKey(format) === deployment && !tables.has(tableKey(format))) tables.set(tableKey(format), format);
  return [...tables.values()];
}

/**
 * Places the drives that have no objects, which sampling cannot group. Each joins the group whose drives are in the
 * same erasure set according to format.json, or else stays a group of its own.
 */
function joinByFormat(groups: number[][], looked: readonly Looked[], tables: readonly FormatJson[]): number[][] {
  const positionIn = (i: number): string | undefined => {
    const format = looked[i]?.observation.format;
    const table = tables.findIndex((one) => format !== undefined && tableKey(one) === tableKey(format));
    const set = tables[table]?.sets.findIndex((ids) => ids.includes(format?.driveId ?? '')) ?? -1;
    return set < 0 ? undefined : `${table} ${set}`;
  };
  const isEmpty = (group: readonly number[]): boolean => group.every((i) => looked[i]?.samples.size === 0);
  const joined = groups.filter((group) => !isEmpty(group)).map((group) => [...group]);
  for (const group of groups.filter(isEmpty)) {
    const position = positionIn(group[0] ?? -1);
    const same =
      position === undefined
        ? undefined
        : joined.find((other) => mostFrequent(other.flatMap((i) => positionIn(i) ?? [])) === position);
    if (same === undefined) joined.push([...group]);
    else same.push(...group);
  }
  return joined;
}

type SetPosition = Pick<IdentifiedSet, 'table' | 'pool' | 'set'>;

const NO_POSITION: SetPosition = { table: undefined, pool: undefined, set: undefined };

/** Returns a remark if most drives of a group belong to a different deployment than these tables. */
function foreignOf(members: readonly Looked[], [table]: readonly FormatJson[]): string | undefined {
  const formats = members.flatMap(({ observation: { format } }) => format ?? []);
  const named = mostFrequent(formats.map(deploymentKey));
  if (table === undefined || named === undefined || named === deploymentKey(table)) return undefined;
  const id = formats.find((format) => deploymentKey(format) === named)?.deploymentId ?? '';
  return `belongs to a different deployment than the majority of these drives${id === '' ? '' : `: ${id}`}`;
}

/**
 * Finds a group's pool and set number, and adds them to `taken`. The pool is the one that most of the group's
 * format.json files name. If they name none, it is the first pool that has the group's set size and in which the set
 * number is not yet taken. The set number is the one that most sampled keys hash to or, without samples, the one in
 * format.json.
 */
function positionOf(members: readonly Looked[], tables: readonly FormatJson[], taken: Set<string>): SetPosition {
  const named = mostFrequent(
    members
      .flatMap(({ observation: { format } }) =>
        format === undefined ? [] : [tables.findIndex((table) => tableKey(table) === tableKey(format))],
      )
      .filter((i) => i >= 0),
  );
  const size = mostFrequent(members.flatMap(({ samples }) => [...samples.values()].map(({ setSize }) => setSize)));
  const candidates = named === undefined ? tables.map((_, i) => i) : [named];
  for (const pool of candidates) {
    const table = tables[pool];
    if (table === undefined || (size !== undefined && table.sets[0]?.length !== size)) continue;
    const byFormat = mostFrequent(
      members
        .flatMap(({ observation: { format } }) =>
          format === undefined ? [] : [table.sets.findIndex((ids) => ids.includes(format.driveId))],
        )
        .filter((i) => i >= 0),
    );
    const chooser = setChooser(table.algorithm, table.deploymentId, table.sets.length);
    const set = mostFrequent(keysOf(members).map(chooser)) ?? byFormat;
    if (set === undefined || taken.has(`${pool} ${set}`)) continue;
    taken.add(`${pool} ${set}`);
    return { table, pool, set };
  }
  return NO_POSITION;
}

function keysOf(members: readonly Looked[]): string[] {
  return [...new Set(members.flatMap(({ samples }) => [...samples.values()].map(({ path }) => path)))];
}

function setOf(
  members: readonly Looked[],
  { table, pool, set }: SetPosition,
  size: number,
  foreign: string | undefined,
): IdentifiedSet {
  const drives = members.map((member) => {
    const formatSlot =
      table === undefined || set === undefined
        ? undefined
        : table.sets[set]?.indexOf(member.observation.format?.driveId ?? '');
    const found = identified(
      member,
      // Each sample votes twice for `slot`, which follows from the shard index in its xl.meta, and once for
      // `slotInPlace`. The latter is right only in the rare case that MinIO has updated the object's metadata in place,
      // which stores the slot where the shard index belongs.
      mostFrequent([...member.samples.values()].flatMap(({ slot, slotInPlace }) => [slot, slot, slotInPlace])),
      formatSlot === -1 ? undefined : formatSlot,
    );
    return foreign === undefined ? found : { ...found, remark: foreign };
  });
  const counted = new Map<number, number>();
  for (const { slot } of drives) if (slot !== undefined) counted.set(slot, (counted.get(slot) ?? 0) + 1);
  const noted = drives.map((drive) =>
    (counted.get(drive.slot ?? -1) ?? 0) > 1
      ? { ...drive, remark: joinRemarks(drive.remark, 'another directory has the same position: both are used') }
      : drive,
  );
  return {
    pool,
    set,
    size,
    table,
    drives: noted.sort(
      (a, b) => (a.slot ?? SET_DRIVES_MAX) - (b.slot ?? SET_DRIVES_MAX) || a.path.localeCompare(b.path),
    ),
    foreign,
    isLegacy: members.some(({ samples }) => [...samples.values()].some(({ isLegacy }) => isLegacy)),
    sampleKeys: keysOf(members),
  };
}

function identified(
  { path, drive, observation, samples }: Looked,
  byObjects: number | undefined,
  byFormat: number | undefined,
): IdentifiedDrive {
  const agreeing = [...samples.values()].filter(
    ({ slot, slotInPlace }) => slot === byObjects || slotInPlace === byObjects,
  ).length;
  const remarks = [
    observation.failure?.remark ?? '',
    observation.format !== undefined && byObjects !== undefined && byFormat !== byObjects
      ? byFormat === undefined
        ? 'format.json belongs to another drive'
        : `format.json indicates drive ${byFormat + 1}, but the objects indicate drive ${byObjects + 1}`
      : '',
    observation.isHealing ? 'healing was in progress' : '',
    samples.size === 0
      ? 'contains no objects'
      : agreeing < samples.size
        ? `${samples.size - agreeing} of ${samples.size} sampled objects belong to other drives`
        : '',
  ];
  return {
    path,
    drive,
    observation,
    slot: byObjects ?? byFormat,
    sampled: samples.size,
    agreeing,
    remark: remarks.reduce(joinRemarks),
  };
}

function joinRemarks(one: string, other: string): string {
  return [one, other].filter((text) => text !== '').join('; ');
}

/** The fewest sampled keys from which the order of the sets is derived. Fewer keys could fit an order by chance. */
const CRC_KEYS_MIN = 16;

/**
 * Numbers the sets if no drive has a format.json. In deployments created before 2021, the CRC of a key alone selects
 * its set, so the sampled keys reveal the order of the sets. The sets stay unnumbered if the keys do not fit that rule.
 */
function numberByCrc(sets: readonly IdentifiedSet[]): IdentifiedSet[] {
  const isKnown = sets.some(({ table }) => table !== undefined);
  if (isKnown || sets.length === 0) return [...sets];
  if (sets.length === 1) return sets.map((set) => ({ ...set, pool: 0, set: 0 }));
  const chooser = setChooser('CRCMOD', '', sets.length);
  const numbers = sets.map(({ sampleKeys }) => [...new Set(sampleKeys.map(chooser))]);
  const areSure =
    sets.reduce((sum, { sampleKeys }) => sum + sampleKeys.length, 0) >= CRC_KEYS_MIN &&
    numbers.every(({ length }) => length === 1) &&
    new Set(numbers.flat()).size === sets.length;
  if (!areSure || new Set(sets.map(({ size }) => size)).size > 1) return [...sets];
  return sets.map((set, i) => ({ ...set, pool: 0, set: numbers[i]?.[0] ?? 0 })).sort((a, b) => a.set - b.set);
}
