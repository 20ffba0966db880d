/** How much a decommission or a rebalance would move, and whether the other pools have space for it. */
import { halfOf, type ErasureSet, type Pool } from '../../cluster/index.js';
import type { DriveInfo } from '../../drive/index.js';
import type { Version } from '../../../shared/format/index.js';
import type { LeavingPools } from '../context.js';
import { uploadsOfSet } from '../multipart/find-uploads.js';
import { readParts } from '../multipart/part-metas.js';
import { uploadInfoOf } from '../multipart/upload.js';
import { SHORT_GRACE, gather, offlineError, outcomeOf } from '../outcomes.js';
import { storedBytes } from '../transfer/move-key.js';
import { decodedVersions, keysToMove, rangesToMove } from './pool-contents.js';
import type { MoveContext } from './set-drain.js';
import type { MovePlan, PoolCapacity } from './types.js';

/** Writes leave this share of each drive free, so a plan does not count it as available. */
export const RESERVED_SHARE = 0.01;
/** A directory and an xl.meta take at least one block each, on every drive of a set. */
export const KEY_OVERHEAD_BYTES = 2 * 4096;
/**
 * The time limit for counting objects. It applies to a dry run, and to the start of a decommission if the drives' used
 * space suggests that the objects do not fit.
 */
export const COUNTING_MS = 20_000;
/** A pool whose share of free space is this close to the average is balanced. */
const BALANCED_WITHIN = 0.01;

export async function capacityOf({ sets }: Pool): Promise<PoolCapacity> {
  const measured = await Promise.all(sets.map(measureSet));
  const sum = (field: 'totalBytes' | 'freeBytes'): number =>
    Math.round(measured.reduce((bytes, set) => bytes + (set?.[field] ?? 0), 0));
  const { size = 1, defaultParity = 0 } = sets[0] ?? {};
  return {
    totalBytes: sum('totalBytes'),
    freeBytes: sum('freeBytes'),
    dataShare: (size - defaultParity) / size,
    isKnown: !measured.includes(undefined),
  };
}

/**
 * The info of each drive, in the set's order; undefined for a drive that fails, or is much slower than `quorum` others.
 */
export async function driveInfos(
  { drives, size }: ErasureSet,
  quorum = halfOf(size),
): Promise<(DriveInfo | undefined)[]> {
  const requested = drives.map((drive) =>
    outcomeOf(drive?.state === 'online' ? drive.info() : Promise.reject(offlineError(drive))),
  );
  const outcomes = await gather(requested, quorum, { ...SHORT_GRACE, isWaitedFor: () => true });
  return outcomes.map((outcome) => (outcome?.ok === true ? outcome.value : undefined));
}

async function measureSet(set: ErasureSet): Promise<Pick<PoolCapacity, 'totalBytes' | 'freeBytes'> | undefined> {
  const infos = (await driveInfos(set)).filter((info) => info !== undefined);
  if (infos.length === 0) return undefined;
  const scale = set.size / infos.length;
  return {
    totalBytes: infos.reduce((sum, info) => sum + info.totalBytes, 0) * scale,
    freeBytes: infos.reduce((sum, info) => sum + info.freeBytes, 0) * scale,
  };
}

export function usable({ totalBytes, freeBytes, dataShare }: PoolCapacity): { totalBytes: number; freeBytes: number } {
  return { totalBytes: Math.floor(totalBytes * dataShare), freeBytes: Math.floor(freeBytes * dataShare) };
}

export interface Contents {
  objects: number;
  versions: number;
  uploads: number;
  bytes: number;
  /**
   * The space that `bytes` take on a single drive of the set: each version's size divided by its number of data shards.
   */
  shardBytes: number;
  /** The size of the largest version or upload. */
  largestBytes: number;
}

export const noContents = (): Contents => ({
  objects: 0,
  versions: 0,
  uploads: 0,
  bytes: 0,
  shardBytes: 0,
  largestBytes: 0,
});

function addBytes(counts: Contents, version: Version, bytes: number): void {
  counts.bytes += bytes;
  if (version.kind === 'object' && bytes > 0) counts.shardBytes += bytes / version.erasure.dataShards;
  counts.largestBytes = Math.max(counts.largestBytes, bytes);
}

interface DecommissionPlanOptions {
  /**
   * Returns the time limit for counting objects. If the count takes longer, the plan is estimated from the used space
   * of the source pools' drives. `fitsByUsage` is true if the other pools have space for that estimate.
   */
  readonly countingMs: (fitsByUsage: boolean) => number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Plans from a count of the objects in the pools `sources`. If the count runs out of time, plans from the drives' used
 * space, which is only an estimate because other data can share their file systems.
 */
export async function planDecommission(
  context: MoveContext,
  sources: readonly number[],
  { countingMs, signal }: DecommissionPlanOptions,
): Promise<MovePlan> {
  const { pools } = context.deployment;
  const [leaving, capacities] = await Promise.all([context.leavingPools(), Promise.all(pools.map(capacityOf))]);
  const used = capacities.map(usable).map(({ totalBytes, freeBytes }) => totalBytes - freeBytes);
  const planOf = (bytes: readonly number[], overheadBytes: number): MovePlan =>
    summarize(context, { leaving, capacities, overheadBytes }, (index) =>
      sources.includes(index) ? bytes[index] : undefined,
    );
  const estimate = planOf(used, 0);
  const deadlineMs = context.clock.monotonicMs() + countingMs(estimate.fits);
  const isOver = (): boolean => context.clock.monotonicMs() > deadlineMs || signal?.aborted === true;
  const buckets = (await context.listBuckets()).map(({ name }) => name);
  const contents = pools.map(noContents);
  for (const [index, counts] of contents.entries())
    for (const set of sources.includes(index) ? (pools[index]?.sets ?? []) : [])
      if (!(await countSet(context, set, { buckets, counts, isOver }))) return estimate;
  const sum = (field: keyof Contents): number => contents.reduce((total, counts) => total + counts[field], 0);
  const others = pools.filter(({ index }) => !sources.includes(index)).flatMap(({ sets }) => sets);
  const dataShards = Math.max(1, ...others.map(({ size, defaultParity }) => size - defaultParity));
  return {
    ...planOf(
      contents.map(({ bytes }) => bytes),
      (sum('objects') + sum('uploads')) * KEY_OVERHEAD_BYTES * dataShards,
    ),
    counted: { objects: sum('objects'), versions: sum('versions'), uploads: sum('uploads') },
  };
}

/** Adds the set's objects and uploads to `counts`. Returns false if `isOver` ended the count early. */
export async function countSet(
  context: MoveContext,
  set: ErasureSet,
  {
    buckets,
    counts,
    isOver,
  }: { readonly buckets: readonly string[]; counts: Contents; readonly isOver: () => boolean },
): Promise<boolean> {
  for await (const { versions } of keysToMove(set, await rangesToMove(context, set, buckets))) {
    if (isOver()) return false;
    counts.objects++;
    counts.versions += versions.length;
    for (const version of decodedVersions(versions)) addBytes(counts, version, storedBytes(version));
  }
  for await (const { version, directory, name } of uploadsOfSet(context, set)) {
    if (isOver()) return false;
    if (version === undefined) continue;
    const ref = { bucket: '', key: directory, path: directory };
    const parts = await outcomeOf(
      readParts(context, { ref, set, directory, version, info: uploadInfoOf(directory, name, version) }),
    );
    counts.uploads++;
    if (parts.ok)
      addBytes(
        counts,
        version,
        [...parts.value.values()].reduce((bytes, { meta }) => bytes + meta.size, 0),
      );
  }
  return true;
}

export interface RebalanceGoal {
  /**
   * The share of free space that each pool should reach: that of all pools together, without decommissioned ones and
   * others that objects are moving out of.
   */
  readonly freeGoal: number;
  readonly capacities: readonly PoolCapacity[];
  /** By pool index: the bytes, including parity, that have to leave the pool; undefined if it is not a source. */
  readonly excessBytes: readonly (number | undefined)[];
  readonly plan: MovePlan;
}

export async function planRebalance(context: MoveContext): Promise<RebalanceGoal> {
  const { pools } = context.deployment;
  const [leaving, capacities] = await Promise.all([context.leavingPools(), Promise.all(pools.map(capacityOf))]);
  const staying = capacities.filter((_, index) => !leaving.has(index));
  const sum = (field: 'totalBytes' | 'freeBytes'): number => staying.reduce((bytes, pool) => bytes + pool[field], 0);
  const freeGoal = sum('freeBytes') / Math.max(sum('totalBytes'), 1);
  const excessBytes = capacities.map(({ totalBytes, freeBytes }, index) => {
    const excess = totalBytes * freeGoal - freeBytes;
    return leaving.has(index) || excess <= totalBytes * BALANCED_WITHIN ? undefined : Math.round(excess);
  });
  const plan = summarize(context, { leaving, capacities, overheadBytes: 0 }, (index) => {
    const excess = excessBytes[index];
    return excess === undefined ? undefined : Math.round(excess * (capacities[index]?.dataShare ?? 1));
  });
  return { freeGoal, capacities, excessBytes, plan };
}

/** @param moveBytesOf undefined for a pool that is not a source */
function summarize(
  { deployment }: MoveContext,
  {
    leaving,
    capacities,
    overheadBytes,
  }: { leaving: LeavingPools; capacities: readonly PoolCapacity[]; overheadBytes: number },
  moveBytesOf: (index: number) => number | undefined,
): MovePlan {
  const pools = capacities.map((capacity, id): MovePlan['pools'][number] => {
    const moveBytes = moveBytesOf(id);
    const role = moveBytes !== undefined ? 'source' : leaving.has(id) ? 'none' : 'destination';
    return {
      id,
      cmdline: deployment.pools[id]?.commandLine ?? '',
      role,
      ...usable(capacity),
      moveBytes: moveBytes ?? 0,
    };
  });
  const bytes = pools.reduce((sum, { moveBytes }) => sum + moveBytes, 0);
  const availableBytes = pools
    .filter(({ role }) => role === 'destination')
    .reduce((sum, pool) => sum + Math.max(0, Math.floor(pool.freeBytes - pool.totalBytes * RESERVED_SHARE)), 0);
  const requiredBytes = bytes + overheadBytes;
  return { pools, bytes, requiredBytes, availableBytes, fits: requiredBytes <= availableBytes };
}
