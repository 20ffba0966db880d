/** Translates the views of a cluster into the input of the health model. */
import type { DriveFacts, SetFacts } from '../../health/index.js';
import type { DriveView, SetView } from './cluster-views.js';

/** True if the drive responds, even if it has other problems. */
export function isOnline({ isReadable, isWritable, refusesWrites }: DriveView): boolean {
  return isReadable || isWritable || refusesWrites !== undefined;
}

/**
 * True if the set's other drives have enough shards of every version. A drive that missed writes does not count, and
 * a version with a lower parity needs more drives, so the set may lack this although it has a read quorum.
 */
export function isCompleteWithout(set: SetView, excluded: ReadonlySet<DriveView> = new Set()): boolean {
  const current = set.drives.filter((drive) => drive.isReadable && drive.missedChanges === 0 && !excluded.has(drive));
  return current.length >= set.size - Math.min(set.parity, set.stored?.lowest ?? set.parity);
}

function driveFacts(drive: DriveView): DriveFacts {
  const { endpoint, node, isReadable, refusesWrites, missedChanges, isHindered, healing, catchUpMs } = drive;
  return {
    endpoint,
    node,
    isOnline: isOnline(drive),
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
