/** How many more drives each erasure set can lose, and whether the cluster as a whole serves reads and writes. */
import {
  isCurrent,
  isReadable,
  isUsedBy,
  isWritable,
  isWritableOrFull,
  type ClusterFacts,
  type DriveFacts,
  type NodeFacts,
  type SetFacts,
} from './facts.js';

export type Health = 'healthy' | 'degraded' | 'no-writes' | 'no-reads';

export interface SetTolerance {
  readonly readQuorum: number;
  readonly writeQuorum: number;
  readonly online: number;
  readonly healing: number;
  /** Further drive failures that reads or writes can tolerate; negative if they already fail. */
  readonly readFailuresLeft: number;
  readonly writeFailuresLeft: number;
  readonly health: Health;
}

export interface ClusterHealth {
  readonly health: Health;
  readonly canRead: boolean;
  readonly canWrite: boolean;
  /** The further drive failures that the worst set tolerates, not counting the sets of decommissioned pools. */
  readonly readFailuresLeft: number;
  readonly writeFailuresLeft: number;
  /** Writes fail, and free space would restore them. */
  readonly isOutOfSpace: boolean;
  /** In the order of `ClusterFacts.sets`. */
  readonly sets: readonly SetTolerance[];
}

type Drives = Pick<SetFacts, 'parity' | 'drives' | 'stored'>;

/** The parity of the set's least protected STANDARD versions, as far as it is known. */
export const lowestParity = ({ parity, stored }: Omit<Drives, 'drives'>): number =>
  Math.min(parity, stored?.lowest ?? parity);

export function quorumsOf({ drives, parity }: Drives): Pick<SetTolerance, 'readQuorum' | 'writeQuorum'> {
  const data = drives.length - parity;
  return { readQuorum: data, writeQuorum: data === parity ? data + 1 : data };
}

/**
 * Computes the set's quorums and how many more drives it can lose. Missed writes, broken connections between nodes and
 * versions with less parity reduce that number, but never below zero: they affect only some objects or nodes, and the
 * rest are still served.
 */
export function setTolerance(set: Drives, nodes: readonly NodeFacts[] = []): SetTolerance {
  const { drives } = set;
  const { readQuorum, writeQuorum } = quorumsOf(set);
  const views = nodes.flatMap((node) => (node.isOnline ? [drives.filter((drive) => isUsedBy(node, drive))] : []));
  const inWorstView = (counts: (drive: DriveFacts) => boolean): number =>
    Math.min(...[drives, ...views].map((view) => view.filter(counts).length));
  const left = (now: number, atWorst: number, quorum: number): number =>
    now < quorum ? now - quorum : Math.max(0, atWorst - quorum);
  const shortfall = set.parity - lowestParity(set);
  const readFailuresLeft = left(drives.filter(isReadable).length, inWorstView(isCurrent) - shortfall, readQuorum);
  const writeFailuresLeft = left(drives.filter(isWritable).length, inWorstView(isWritable), writeQuorum);
  const isWhole = inWorstView((drive) => isCurrent(drive) && isWritable(drive)) === drives.length;
  return {
    readQuorum,
    writeQuorum,
    online: drives.filter(({ isOnline }) => isOnline).length,
    healing: drives.filter(({ isOnline, isRebuilding }) => isOnline && isRebuilding === true).length,
    readFailuresLeft,
    writeFailuresLeft,
    health: readFailuresLeft < 0 ? 'no-reads' : writeFailuresLeft < 0 ? 'no-writes' : isWhole ? 'healthy' : 'degraded',
  };
}

/** True if the set has write quorum, or lacks it only because drives are full. */
function hasQuorumButForSpace(set: Drives): boolean {
  return set.drives.filter(isWritableOrFull).length >= quorumsOf(set).writeQuorum;
}

/** Combines the health of all sets. A full pool does not stop writes while another pool accepts them. */
export function clusterHealth({ nodes, sets }: ClusterFacts): ClusterHealth {
  const all = sets.map((set) => ({ facts: set, tolerance: setTolerance(set, nodes) }));
  const inUse = all.filter(({ facts }) => facts.isRetired !== true);
  const fullPools = new Set(
    inUse.flatMap(({ facts, tolerance }) => (tolerance.writeFailuresLeft < 0 ? facts.pool : [])),
  );
  const hasQuorum = inUse.every(({ facts }) => hasQuorumButForSpace(facts));
  const canRead = inUse.every(({ tolerance }) => tolerance.readFailuresLeft >= 0);
  const canWrite = hasQuorum && (fullPools.size === 0 || inUse.some(({ facts }) => !fullPools.has(facts.pool)));
  const isWhole =
    all.every(({ tolerance }) => tolerance.health === 'healthy') &&
    nodes.every((node) => node.isOnline && (node.unreachableNodes ?? []).length === 0);
  const written = inUse.filter(({ facts }) => !canWrite || !fullPools.has(facts.pool));
  const least = (counts: readonly number[]): number => (counts.length === 0 ? 0 : Math.min(...counts));
  return {
    readFailuresLeft: least(inUse.map(({ tolerance }) => tolerance.readFailuresLeft)),
    writeFailuresLeft: least(written.map(({ tolerance }) => tolerance.writeFailuresLeft)),
    health: !canRead ? 'no-reads' : !canWrite ? 'no-writes' : isWhole ? 'healthy' : 'degraded',
    canRead,
    canWrite,
    isOutOfSpace: canRead && hasQuorum && !canWrite,
    sets: all.map(({ tolerance }) => tolerance),
  };
}
