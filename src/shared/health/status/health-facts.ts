/** Translates the displayed state of drives and erasure sets into the input of the quorum calculations in `health/`. */
import type { DriveFacts, SetFacts } from '../../health/index.js';
import type { ClusterState, DriveView, SetView } from './cluster-views.js';

/** True if the drive responds, even if it has other problems. */
export function isOnline({ isReadable, isWritable, refusesWrites }: DriveView): boolean {
  return isReadable || isWritable || refusesWrites !== undefined;
}

/**
 * The sets of the first pool in which no majority of the nodes is online. The nodes of the first pool grant the locks
 * for all pools by majority, even after that pool is decommissioned. Without the majority, writes fail even if the
 * drives have a quorum.
 */
export function setsWithoutLocks({ nodes, sets }: Pick<ClusterState, 'nodes' | 'sets'>): SetView[] {
  const offline = new Set(nodes.flatMap(({ endpoint, state }) => (state === 'online' ? [] : endpoint)));
  return sets.filter(({ pool, drives }) => {
    const voters = [...new Set(pool === 0 ? drives.flatMap(({ node }) => node || []) : [])];
    return voters.length > 0 && 2 * voters.filter((node) => offline.has(node)).length >= voters.length;
  });
}

function driveFacts(drive: DriveView): DriveFacts {
  const { endpoint, node, isReadable, refusesWrites, missedChanges, isHindered, healing, catchUpMs } = drive;
  return {
    endpoint,
    node,
    isOnline: isOnline(drive),
    isTakenOffline: drive.takenOffline !== undefined,
    isRebuilding: isOnline(drive) && !isReadable,
    refusesWrites,
    missedWrites: missedChanges,
    isHindered,
    remainingMs: healing === undefined ? catchUpMs : healing.remainingMs,
  };
}

export function setFacts(view: Pick<SetView, 'pool' | 'set' | 'parity' | 'drives' | 'isRetired' | 'stored'>): SetFacts {
  const { pool, set, parity, drives, isRetired, stored } = view;
  return { pool, set, parity, stored, isRetired, drives: drives.map(driveFacts) };
}
