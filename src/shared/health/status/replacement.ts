/** Whether a set can do without its failed drives. A replacement is rebuilt from the others, so what they lack is lost. */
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
 * The drives whose data may be missing after replacements. A drive with a duplicate ID counts twice, because the
 * operator may wipe the one that is in use.
 */
function drivesAtStake({ drives }: StoredSet): number {
  const duplicates = drives.filter(({ state }) => state === 'doubled');
  return drives.filter((drive) => isFailing(drive) || isBehind(drive)).length + duplicates.length;
}

export const needsFailingDrives = (set: StoredSet): boolean =>
  set.isRetired !== true && drivesAtStake(set) > leastParity(set);

/**
 * True unless it is certain that the set can do without its failing drives. That needs a count of the stored parities,
 * which MinIO lacks, and healthy nodes, because an impaired one may not know of missed writes. Even then only one drive
 * is safe: the count lacks the newest versions, which may have reduced redundancy.
 */
export function mayNeedFailingDrives(set: StoredSet, nodes: readonly NodeView[]): boolean {
  const isKnown =
    set.stored?.counted !== undefined && nodes.every(({ state, reason }) => state !== 'online' || reason === '');
  return set.isRetired !== true && (!isKnown || drivesAtStake(set) > 1);
}

/** The set's drives, without any advice to give up one that is needed. */
export function withSafeRemarks(set: StoredSet): readonly DriveView[] {
  if (!needsFailingDrives(set)) return set.drives;
  return set.drives.map((drive) => ({ ...drive, remark: drive.remark.replace(DISCARD_ADVICE, '') }));
}
