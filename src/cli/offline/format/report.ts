/**
 * `mts format inspect`: identifies the drive and deployment of each directory, and checks that none is missing.
 * The reference is the deployment that most of the readable drives name.
 */
import { groupBy, mostFrequent } from '../../../shared/base/index.js';
import { generationName, OFFLINE_DRIVE_ID, type FormatJson } from '../../../shared/format/index.js';
import { summarize } from './summary.js';
import type { SourceAccess } from './sources.js';
import { deploymentKey, eachOnce, expandLocations, lookAt, tableKey, type FormatObservation } from './observation.js';
import type { DriveCondition, DriveFinding, FormatReport, MissingDrive } from './findings.js';

/**
 * Reads and compares each directory's format.json (`/data{1...4}` is expanded). With `access`, `paths` may also name
 * servers, and other machines to reach over SSH. Throws a UsageError only for a malformed range or location.
 */
export async function inspectFormats(paths: readonly string[], access?: SourceAccess): Promise<FormatReport> {
  if (access === undefined) return compareFormats(await Promise.all(expandLocations(paths).map(lookAt)));
  const { inspectLocations } = await import('./sources.js');
  return compareFormats(
    await eachOnce((await inspectLocations(paths, access)).flatMap(({ observations }) => observations)),
  );
}

/** Compares the format.json files that were read. It does no I/O. */
function compareFormats(observations: readonly FormatObservation[]): FormatReport {
  const formats = observations.flatMap(({ format }) => (format === undefined ? [] : [format]));
  const reference = mostFrequent(formats.map(deploymentKey));
  const tables = poolTables(formats.filter((format) => deploymentKey(format) === reference));
  const named = observations.filter(({ format }) => format !== undefined && format.driveId !== '');
  const byId = groupBy(named, ({ format }) => format?.driveId ?? '');
  const drives = observations.map((observation) =>
    findingOf(observation, { reference, tables, byId, isAlone: observations.length === 1 }),
  );
  const missing = tables.flatMap((table, pool) => missingFrom(table, pool, byId));
  const [first] = tables;
  const pools = tables.map((table) => ({
    setCount: Math.max(1, table.sets.length),
    drivesPerSet: table.sets[0]?.length ?? 1,
    algorithm: table.algorithm,
    generation: table.generation,
  }));
  const isWhole = drives.length > 0 && missing.length === 0 && drives.every(({ condition }) => condition === 'ok');
  const info = { drives, deploymentId: first?.deploymentId ?? '', pools, missing, isWhole };
  return { ...info, summary: summarize(info) };
}

/**
 * One format.json per pool, in the order of the given drives. Formats whose drive tables (lists of drive IDs) overlap
 * describe the same pool; of those, the one that most drives have is returned.
 */
function poolTables(formats: readonly FormatJson[]): FormatJson[] {
  const bySize = [...groupBy(formats, tableKey).values()].sort((a, b) => b.length - a.length);
  const pools: FormatJson[] = [];
  for (const [format] of bySize)
    if (format !== undefined && !pools.some((pool) => sharesDrives(pool, format))) pools.push(format);
  return pools.sort((a, b) => formats.indexOf(a) - formats.indexOf(b));
}

export function sharesDrives(one: FormatJson, other: FormatJson): boolean {
  const ids = new Set(one.sets.flat());
  return other.sets.flat().some((id) => id !== OFFLINE_DRIVE_ID && ids.has(id));
}

interface Comparison {
  readonly reference: string | undefined;
  readonly tables: readonly FormatJson[];
  readonly byId: ReadonlyMap<string, readonly FormatObservation[]>;
  /** Only one directory was given. */
  readonly isAlone: boolean;
}

function findingOf(observation: FormatObservation, { reference, tables, byId, isAlone }: Comparison): DriveFinding {
  const { path, format, failure, isHealing } = observation;
  if (format === undefined)
    return { path, condition: failure?.condition ?? 'unreadable', remark: failure?.remark ?? '', isHealing };
  const { deploymentId, driveId } = format;
  const info = { path, generation: format.generation, deploymentId, driveId, isHealing };
  const found = (condition: DriveCondition, remark: string, pool?: number): DriveFinding => {
    const position = pool === undefined ? undefined : positionOf(tables[pool], driveId);
    return { ...info, condition, remark, ...(pool !== undefined && { pool }), ...position };
  };
  const isReference = deploymentKey(format) === reference;
  const exact = isReference ? tables.findIndex((table) => tableKey(table) === tableKey(format)) : -1;
  const pool = exact >= 0 ? exact : tables.findIndex((table) => sharesDrives(table, format));
  if (format.sets.length === 0)
    return isAlone ? found('ok', '', 0) : found('foreign', 'an FS-mode drive is a separate deployment');
  if (driveId === '')
    return found('nameless', "a 2025 release erased the drive ID; the slot was derived from the drive's objects");
  const twins = (byId.get(driveId) ?? []).filter((other) => other !== observation);
  if (twins.length > 0)
    return found(
      'doubled',
      `has the same identity as ${twins.map((other) => other.path).join(', ')}`,
      pool < 0 ? undefined : pool,
    );
  if (isReference && exact >= 0) return found('ok', isHealing ? 'is healing' : '', exact);
  if (pool < 0) return found('foreign', `belongs to deployment ${deploymentId || 'without an ID'}`);
  return found('different', differenceOf(format, tables[pool]), pool);
}

function positionOf(
  table: FormatJson | undefined,
  driveId: string,
): { readonly set: number; readonly slot: number } | undefined {
  const set = table?.sets.findIndex((ids) => ids.includes(driveId)) ?? -1;
  return set < 0 ? undefined : { set, slot: table?.sets[set]?.indexOf(driveId) ?? 0 };
}

function differenceOf(format: FormatJson, table: FormatJson | undefined): string {
  if (table === undefined) return '';
  if (format.generation !== table.generation)
    return `uses a different format version: ${generationName(format.generation)}`;
  if (format.deploymentId !== table.deploymentId) return `has deployment ID ${format.deploymentId || '(none)'}`;
  if (format.algorithm !== table.algorithm) return `uses distribution algorithm ${format.algorithm}`;
  return 'lists different drives, or a different drive order, than the majority of its pool';
}

function missingFrom(table: FormatJson, pool: number, byId: ReadonlyMap<string, unknown>): MissingDrive[] {
  return table.sets.flatMap((ids, set) =>
    ids.flatMap((driveId, slot) => (byId.has(driveId) ? [] : [{ pool, set, slot, driveId }])),
  );
}
