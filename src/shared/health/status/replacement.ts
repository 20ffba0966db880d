/** Whether a set can do without its failed drives. A replacement is rebuilt from the others, so what they lack is lost. */
import { lowestParity } from '../tolerance.js';
import type { DriveView, NodeView, SetView } from './cluster-views.js';
import { isOnline } from './health-facts.js';

type StoredSet = Pick<SetView, 'size' | 'parity' | 'stored' | 'drives' | 'isRetired'>;

/** The end of a remark that advises giving up a drive's data. A server writes it without regard to the other drives. */
export const DISCARD_ADVICE = /(?:,? or |; )[a-z ]*\b(?:replace|recreate|wipe) [a-z ]*$/;

/** An operator may replace all of these drives at once, although their faults differ. */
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

/** The drive to wipe of two with the same ID may be the one in use, so a duplicate counts twice. */
function drivesAtStake({ drives }: StoredSet): number {
  const duplicates = drives.filter(({ state }) => state === 'doubled');
  return drives.filter((drive) => isFailing(drive) || isBehind(drive)).length + duplicates.length;
}

export const needsFailingDrives = (set: StoredSet): boolean =>
  set.isRetired !== true && drivesAtStake(set) > leastParity(set);

/**
 * MinIO reports neither stored parity nor missed writes, and an impaired node may not have read its heal journal. A
 * count also lacks the newest versions, and those with reduced redundancy survive the loss of only one drive.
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
