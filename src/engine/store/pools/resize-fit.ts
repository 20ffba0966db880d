/**
 * Computes the capacity and fault tolerance of a layout (a list of pools with their erasure sets and drives), and
 * whether another layout's objects fit into it. Drives on the same disk share its space. No I/O.
 */
import { groupBy, sum } from '../../../shared/base/index.js';
import { halfOf, majorityOf, writeQuorum } from '../../cluster/index.js';
import { toleratedFailures, type LayoutSummary } from '../../../shared/health/index.js';
import { KEY_OVERHEAD_BYTES, RESERVED_SHARE, type Contents } from './move-plan.js';
import type { PlannedSet, ResizeRequest } from './types.js';

type NodeOf = ResizeRequest['nodeOf'];
type PlannedDrive = PlannedSet['drives'][number];

export interface SourceSet extends PlannedSet {
  readonly contents: Contents;
}

const dataShardsOf = ({ drives, parity }: PlannedSet): number => drives.length - parity;
const keysOf = ({ contents }: SourceSet): number => contents.objects + contents.uploads;
const least = (values: readonly number[]): number => values.reduce((a, b) => Math.min(a, b), Infinity);
const poolsOf = (sets: readonly PlannedSet[]): PlannedSet[][] => [
  ...groupBy(sets, ({ pool }) => String(pool)).values(),
];

/** A drive that was not measured is assumed to have a disk of its own. */
function diskOf({ endpoint, disk }: PlannedDrive, nodeOf: NodeOf): string {
  return disk === undefined ? endpoint : `${nodeOf(endpoint)} ${disk.diskId ?? disk.deviceId}`;
}

/** A key that is equal for drives that report the same used space: those on one disk, or in one dataset on ZFS. */
function usageOf(drive: PlannedDrive, nodeOf: NodeOf): string {
  return `${diskOf(drive, nodeOf)} ${drive.disk?.diskId?.startsWith('zfs:') === true ? drive.disk.deviceId : ''}`;
}

/**
 * Adds `valueOf(set)` to the total of a disk once for each drive that the set has on that disk. Returns a function that
 * gives the total of a drive's disk.
 */
function perDisk<Set extends PlannedSet>(
  sets: readonly Set[],
  nodeOf: NodeOf,
  valueOf: (set: Set) => number,
  keyOf = diskOf,
): (drive: PlannedDrive) => number {
  const sums = new Map<string, number>();
  for (const set of sets) {
    const value = valueOf(set);
    for (const disk of set.drives.map((drive) => keyOf(drive, nodeOf))) sums.set(disk, (sums.get(disk) ?? 0) + value);
  }
  return (drive) => sums.get(keyOf(drive, nodeOf)) ?? 0;
}

/**
 * The usable bytes of a pool. Keys spread evenly over its drives, so the drive with the smallest `bytesOf` limits it.
 */
function poolBytes(sets: readonly PlannedSet[], bytesOf: (drive: PlannedDrive) => number): number {
  return sum(sets.map(dataShardsOf)) * least(sets.flatMap(({ drives }) => drives.map(bytesOf)));
}

export function summarizeLayout(sets: readonly PlannedSet[], nodeOf: NodeOf): LayoutSummary {
  const drives = sets.flatMap((set) => set.drives);
  const pools = poolsOf(sets);
  const sharing = perDisk(sets, nodeOf, () => 1);
  const sharingUsage = perDisk(sets, nodeOf, () => 1, usageOf);
  const sizeOf = (drive: PlannedDrive): number =>
    (drive.disk?.usedBytes ?? 0) / sharingUsage(drive) + (drive.disk?.freeBytes ?? 0) / sharing(drive);
  const tolerated = (locate: (drive: PlannedDrive) => string): { reads: number; writes: number } => ({
    reads: least(sets.map((set) => toleratedFailures(set.drives.map(locate), dataShardsOf(set)))),
    writes: least(
      sets.map((set) => toleratedFailures(set.drives.map(locate), writeQuorum(dataShardsOf(set), set.parity))),
    ),
  });
  const nodeCount = (some: readonly PlannedDrive[]): number =>
    new Set(some.map(({ endpoint }) => nodeOf(endpoint))).size;
  const nodes = tolerated(({ endpoint }) => nodeOf(endpoint));
  // Locks need a quorum of the nodes of a set in the first pool, which also limits how many nodes may fail.
  const voters = least((pools[0] ?? []).map((set) => nodeCount(set.drives)));
  return {
    nodes: nodeCount(drives),
    drives: drives.length,
    pools: pools.flatMap((pool) =>
      pool.slice(0, 1).map((set) => ({ sets: pool.length, dataShards: dataShardsOf(set), parityShards: set.parity })),
    ),
    ...(drives.every(({ disk }) => disk !== undefined) && {
      capacityBytes: Math.floor(sum(pools.map((pool) => poolBytes(pool, sizeOf)))),
    }),
    tolerance: {
      drives: tolerated((drive) => diskOf(drive, nodeOf)),
      nodes: {
        reads: Math.min(nodes.reads, voters - halfOf(voters)),
        writes: Math.min(nodes.writes, voters - majorityOf(voters)),
      },
    },
  };
}

/**
 * Estimates the contents of sets that have too many objects to count. It assumes that the drives on a disk hold equal
 * shares of that disk's used space.
 *
 * @param inUse all sets that hold objects
 */
export function estimateByUsage(
  sources: readonly SourceSet[],
  inUse: readonly PlannedSet[],
  nodeOf: NodeOf,
): SourceSet[] {
  const sharing = perDisk(inUse, nodeOf, () => 1, usageOf);
  return sources.map((set) => {
    const shares = set.drives.flatMap((drive) => (drive.disk ? drive.disk.usedBytes / sharing(drive) : []));
    const shardBytes = shares.length === 0 ? 0 : least(shares);
    const bytes = Math.round(shardBytes * dataShardsOf(set));
    return { ...set, contents: { ...set.contents, objects: 0, uploads: 0, shardBytes, bytes } };
  });
}

/**
 * The target disks that lack space for the move, the largest shortage first. If a disk also has source drives, the
 * space that the move frees on them counts as available. But a version is removed only after its copy is complete, so
 * the largest version must fit while both of its copies exist.
 */
export function shortages(
  sources: readonly SourceSet[],
  targets: readonly PlannedSet[],
  nodeOf: NodeOf,
): { readonly endpoint: string; readonly missingBytes: number }[] {
  // Limit the estimated overhead per key by what the disks really use, because on many file systems a directory takes
  // no block.
  const keyBytes = Math.max(
    0,
    least([
      KEY_OVERHEAD_BYTES,
      ...sources.map((set) => {
        const usedBytes = Math.max(...set.drives.map(({ disk }) => disk?.usedBytes ?? 0));
        return (usedBytes - set.contents.shardBytes) / Math.max(1, keysOf(set));
      }),
    ]),
  );
  const freed = perDisk(sources, nodeOf, (set) => set.contents.shardBytes + keysOf(set) * keyBytes);
  const free = ({ disk }: PlannedDrive): number =>
    disk === undefined ? Infinity : disk.freeBytes - (disk.usedBytes + disk.freeBytes) * RESERVED_SHARE;
  const sharing = perDisk(targets, nodeOf, () => 1);
  const pools = poolsOf(targets);
  // New objects are spread over the target pools in proportion to the pools' available space.
  const weights = pools.map((pool) =>
    poolBytes(pool, (drive) =>
      Math.min(Number.MAX_SAFE_INTEGER, Math.max(1, free(drive) + freed(drive)) / sharing(drive)),
    ),
  );
  const shares = new Map(pools.map((pool, at) => [pool[0]?.pool, (weights[at] ?? 0) / sum(weights) / pool.length]));
  const [bytes, keys] = [sum(sources.map(({ contents }) => contents.bytes)), sum(sources.map(keysOf))];
  const added = perDisk(
    targets,
    nodeOf,
    (set) => (shares.get(set.pool) ?? 0) * (bytes / dataShardsOf(set) + keys * keyBytes),
  );
  const largestShare = Math.max(0, ...sources.map(({ contents }) => contents.largestBytes)) / Math.max(1, bytes);
  const disks = targets.flatMap((set) =>
    set.drives.map((drive) => {
      const firstCopy = largestShare * Math.max(added(drive), bytes / dataShardsOf(set));
      const lastCopy = added(drive) - freed(drive) * (1 - largestShare);
      const missingBytes = Math.ceil(Math.max(firstCopy, lastCopy) - free(drive));
      return [diskOf(drive, nodeOf), { endpoint: drive.endpoint, missingBytes }] as const;
    }),
  );
  return [...new Map(disks).values()]
    .filter(({ missingBytes }) => missingBytes > 0)
    .sort((a, b) => b.missingBytes - a.missingBytes);
}
