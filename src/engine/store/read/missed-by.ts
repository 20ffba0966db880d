/** Drives that are known to lack changes, so that a missing version on them proves nothing. */
import { StorageError } from '../../../shared/base/index.js';
import { halfOf } from '../../cluster/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import type { DriveVersions } from '../quorum.js';

/** Drives that had unhealed missed writes when last checked. */
const behind = new WeakSet<Drive>();

/** True if a listing should prefer other drives. */
export function isBehind(drive: Drive): boolean {
  return behind.has(drive);
}

export function setBehind(drive: Drive, lacksChanges: boolean): void {
  if (lacksChanges) behind.add(drive);
  else behind.delete(drive);
}

/**
 * The drives' responses, with `unknown` for rebuilt drives on which this object could not be healed: they may have lost
 * a version. A drive that merely missed a change never had it.
 */
export async function withoutUnhealed(
  reports: readonly DriveVersions[],
  drives: readonly (Drive | undefined)[],
  name: ChangedName,
): Promise<DriveVersions[]> {
  const offline = new StorageError('drive-not-found', 'The drive is offline');
  const notes = drives.map((drive) =>
    outcomeOf(drive?.state === 'online' ? drive.missedBy(name) : Promise.reject(offline)),
  );
  const outcomes = await gather(notes, halfOf(drives.length), { ...SHORT_GRACE, isWaitedFor: () => true });
  return reports.map((report, slot) => {
    const noted = outcomes[slot];
    return noted?.ok === true && noted.value.includes(slot) ? 'unknown' : report;
  });
}
