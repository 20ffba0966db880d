/**
 * Decides whether an erasure set's failing drives can be replaced without losing data. A replacement drive is rebuilt
 * from the set's other drives, so a version with too few shards on those is lost.
 */
import { lowestParity } from '../tolerance.js';
import type { DriveView, NodeView, SetView } from './cluster-views.js';
import { isOnline } from './health-facts.js';

type StoredSet = Pick<SetView, 'size' | 'parity' | 'stored' | 'drives' | 'isRetired'>;

/** Matches a server's advice to give up a drive's data. The server gives it without regard to the other drives. */
export const DISCARD_ADVICE = /(?:,? or |; )[a-z ]*\b(?:replace|recreate|wipe) [a-z ]*$/;

/**
 * True for a drive that an operator might replace. The checks assume that all such drives are replaced at the same
 * time.
 */
export const isFailing = (drive: DriveView): boolean =>
  !isOnline(drive) || drive.isHindered || drive.state === 'read-only' || drive.state === 'slow';

const isBehind = ({ isReadable, missedChanges }: DriveView): boolean => !isReadable || missedChanges > 0;

/** The parity of the least protected known version, including those with reduced redundancy. */
function leastParity(set: StoredSet): number {
  const counted = (set.stored?.counted?.parities ?? []).flatMap(({ parity, isReduced }) => (isReduced ? parity : []));
  return Math.min(lowestParity(set), ...counted);
}

/** True if some versions may have too few shards on the online drives, although the set may have a read quorum. */
export const mayLackShards = (set: StoredSet): boolean =>
  set.drives.some(({ isReadable }) => !isReadable) && set.drives.filter(isBehind).length > leastParity(set);

/**
 * The number of drives whose shards may be missing once the failing drives are replaced. A drive that has the same ID
 * as another (`doubled`) counts twice, because the operator may wipe the wrong one of the two, the one that is in use.
 */
function drivesAtStake({ drives }: StoredSet): number {
  const duplicates = drives.filter(({ state }) => state === 'doubled');
  return drives.filter((drive) => isFailing(drive) || isBehind(drive)).length + duplicates.length;
}

export const needsFailingDrives = (set: StoredSet): boolean =>
  set.isRetired !== true && drivesAtStake(set) > leastParity(set);

/**
 * True unless it is certain that the set can do without its failing drives. Certainty needs the scanner's count of
 * versions by parity, which MinIO lacks. It also needs every online node to be free of problems, because an impaired
 * node may not know of missed writes. Even then, only the loss of a single drive is safe: versions written since the
 * count may have reduced redundancy.
 */
export function mayNeedFailingDrives(set: StoredSet, nodes: readonly NodeView[]): boolean {
  const isKnown =
    set.stored?.counted !== undefined && nodes.every(({ state, reason }) => state !== 'online' || reason === '');
  return set.isRetired !== true && (!isKnown || drivesAtStake(set) > 1);
}

/**
 * The set's drives. If the set needs its failing drives, the advice to replace or wipe a drive is cut from all remarks.
 */
export function withSafeRemarks(set: StoredSet): readonly DriveView[] {
  if (!needsFailingDrives(set)) return set.drives;
  return set.drives.map((drive) => ({ ...drive, remark: drive.remark.replace(DISCARD_ADVICE, '') }));
}
