/**
 * Derives from the objects the format.json that each drive needs for a server to start: a pure function. A pool's drive
 * table (the list of drive IDs in format.json) is reused if any drive still has it. Otherwise a new one is created,
 * with each drive in the slot, or position in its set, that its objects indicate.
 */
import { randomUUID } from 'node:crypto';
import { UsageError } from '../../../shared/base/index.js';
import { setChooser } from '../../../engine/cluster/index.js';
import {
  encodeFormatJson,
  isUuid,
  OFFLINE_DRIVE_ID,
  withDriveId,
  type FormatAlgorithm,
  type FormatJson,
} from '../../../shared/format/index.js';
import { tableKey } from '../format/observation.js';
import type { RebuiltDrive } from '../rebuild/types.js';
import type { IdentifiedDrive, IdentifiedSet } from './identify.js';

export type FormattedDrive = Omit<RebuiltDrive, 'hasTracker'>;

export interface FormatPlan {
  readonly deploymentId: string;
  /** True if no drive has a drive table, so that all tables are new. */
  readonly isNewDeployment: boolean;
  /** For each pool, its sets as lists of drive paths in slot order; undefined for a drive that was not given. */
  readonly pools: readonly { readonly sets: readonly (readonly (string | undefined)[])[]; readonly isNew: boolean }[];
  readonly drives: readonly FormattedDrive[];
  /** Notes for the operator, as complete sentences. */
  readonly notes: readonly string[];
}

export interface FormatPlanOptions {
  readonly sets: readonly IdentifiedSet[];
  /** The deployment ID recorded on the drives; empty if there is none. */
  readonly deploymentId: string;
  /** The deployment ID that the operator specified. */
  readonly knownId?: string | undefined;
}

/** Throws a UsageError if two directories have the same slot, or the given ID is invalid or contradicts the drives. */
export function planFormats({ sets, deploymentId: remembered, knownId }: FormatPlanOptions): FormatPlan {
  if (sets.length === 0)
    throw new UsageError('none of these drives could be identified', 'inspect them with `mts rescue scan`');
  if (knownId !== undefined && !isUuid(knownId))
    throw new UsageError(
      `"${knownId}" is not a valid deployment ID`,
      'use a UUID such as 34985dc1-0b5b-41f9-9ce6-59a6b67f56ac; servers return it in the x-minio-deployment-id ' +
        'header of every response',
    );
  if (knownId !== undefined && remembered !== '' && knownId !== remembered)
    throw new UsageError(`the drives already record deployment ID ${remembered}`, 'omit --deployment-id');
  refuseForeign(sets);
  refuseDoubles(sets);
  const known = sets.filter(({ table }) => table !== undefined);
  // If a drive table survives without a deployment ID (from before 2018-08), leave the ID empty; a server assigns one.
  const deploymentId = remembered !== '' ? remembered : (knownId ?? (known.length > 0 ? '' : randomUUID()));
  const unknown = sets.filter(({ table }) => table === undefined);
  const notes: string[] = [];
  const tables = new Map<IdentifiedSet, { readonly table: FormatJson; readonly set: number }>();
  for (const one of known)
    if (one.table !== undefined && one.set !== undefined) tables.set(one, { table: one.table, set: one.set });
  for (const pool of newPools(unknown, knownId ?? remembered, notes)) {
    const [first] = pool.sets;
    const ids = pool.sets.map(({ size }) => Array.from({ length: size }, () => randomUUID()));
    const isSingle = sets.length === 1 && first?.size === 1;
    const table: FormatJson = {
      generation: 'xl 3',
      isSingle,
      deploymentId,
      driveId: '',
      sets: ids,
      algorithm: pool.algorithm,
    };
    pool.sets.forEach((one, set) => tables.set(one, { table, set }));
  }
  const pools = [...new Set([...tables.values()].map(({ table }) => tableKey(table)))];
  const drives: FormattedDrive[] = [];
  const paths = pools.map((key) => {
    const { table } = [...tables.values()].find((one) => tableKey(one.table) === key) ?? {};
    return {
      isNew: [...tables].some(([one, own]) => unknown.includes(one) && tableKey(own.table) === key),
      sets: (table?.sets ?? []).map((ids) => ids.map((): string | undefined => undefined)),
    };
  });
  for (const [one, { table, set }] of tables) {
    const pool = pools.indexOf(tableKey(table));
    for (const drive of one.drives) {
      const { slot } = drive;
      const driveId = table.sets[set]?.[slot ?? -1];
      if (slot === undefined || driveId === undefined) continue;
      if (driveId === OFFLINE_DRIVE_ID)
        throw new UsageError(
          `the drive table has no ID for the position of ${drive.path}`,
          'omit that drive; the server will heal its data onto a replacement drive',
        );
      const row = paths[pool]?.sets[set];
      if (row !== undefined) row[slot] = drive.path;
      drives.push({ ...identityOf(drive, one, table, driveId), pool, set, slot });
    }
  }
  return { deploymentId, isNewDeployment: known.length === 0, pools: paths, drives, notes };
}

function identityOf(
  { path, observation, agreeing, sampled }: IdentifiedDrive,
  { drives }: IdentifiedSet,
  table: FormatJson,
  driveId: string,
) {
  const { format } = observation;
  const isDone =
    format?.driveId === driveId && format.deploymentId === table.deploymentId && tableKey(format) === tableKey(table);
  // If another drive of the set still has a matching format.json, copy that file and change only the drive ID. This
  // preserves any other fields that the MinIO release wrote into it.
  const peer = drives.find(
    (other) =>
      other.observation.bytes !== undefined &&
      other.observation.format?.deploymentId === table.deploymentId &&
      tableKey(other.observation.format) === tableKey(table),
  );
  const bytes =
    peer?.observation.bytes === undefined
      ? encodeFormatJson({ ...table, driveId })
      : withDriveId(peer.observation.bytes, driveId);
  const because =
    sampled > 0 ? `${agreeing} of ${sampled} sampled objects agree` : "recorded in the drive's format.json";
  return { path, driveId, bytes, replaces: observation.bytes, because, isDone };
}

interface NewPool {
  readonly sets: readonly IdentifiedSet[];
  readonly algorithm: FormatAlgorithm;
}

/** Creates pools for sets whose drive table is lost. */
function newPools(sets: readonly IdentifiedSet[], deploymentId: string, notes: string[]): NewPool[] {
  if (sets.length === 0) return [];
  const isLegacy = sets.some((one) => one.isLegacy);
  const areNumbered = sets.every(({ set }) => set !== undefined);
  if (areNumbered)
    return [
      {
        sets: [...sets].sort((a, b) => (a.set ?? 0) - (b.set ?? 0)),
        algorithm: isLegacy || sets.length > 1 ? 'CRCMOD' : 'SIPMOD+PARITY',
      },
    ];
  const ordered = deploymentId === '' ? undefined : orderByHash(sets, deploymentId);
  if (ordered !== undefined) return [{ sets: ordered, algorithm: 'SIPMOD+PARITY' }];
  if (deploymentId !== '')
    notes.push(
      `The key distribution does not match these ${sets.length} sets under deployment ${deploymentId}: some ` +
        'sets may be missing, or the sets may be separate pools.',
    );
  if (sets.length > 1) {
    notes.push(
      'No drive records how keys were distributed across the sets. Each set becomes a separate pool; the ' +
        'server searches all pools for a key, so every object remains accessible.',
    );
  }
  return sets.map((one) => ({ sets: [one], algorithm: one.isLegacy ? 'CRCMOD' : 'SIPMOD+PARITY' }));
}

/**
 * Orders the sets so that each one's sampled keys hash to its index under this deployment ID; undefined if no order
 * does.
 */
function orderByHash(sets: readonly IdentifiedSet[], deploymentId: string): IdentifiedSet[] | undefined {
  if (new Set(sets.map(({ size }) => size)).size > 1) return undefined;
  const chooser = setChooser('SIPMOD', deploymentId, sets.length);
  const order = new Map<number, IdentifiedSet>();
  for (const one of sets) {
    const [number, ...others] = new Set(one.sampleKeys.map(chooser));
    if (number === undefined || others.length > 0 || order.has(number)) return undefined;
    order.set(number, one);
  }
  return [...order].sort(([a], [b]) => a - b).map(([, one]) => one);
}

function refuseForeign(sets: readonly IdentifiedSet[]): void {
  const [path] = sets.flatMap(({ foreign, drives }) =>
    foreign === undefined ? [] : drives.map((drive) => `${drive.path}: ${foreign}`),
  );
  if (path !== undefined)
    throw new UsageError(
      path,
      'specify the drives of one deployment at a time; `mts rescue scan` shows the deployment of each drive',
    );
}

function refuseDoubles(sets: readonly IdentifiedSet[]): void {
  for (const { drives } of sets) {
    for (const { path, slot } of drives) {
      const double =
        slot === undefined ? undefined : drives.find((other) => other.path !== path && other.slot === slot);
      if (double !== undefined)
        throw new UsageError(
          `${path} and ${double.path} have the same position in the set`,
          'omit one of them: the older copy, or the one with fewer objects (`mts rescue scan` counts them)',
        );
    }
  }
}
