/** Drives that are known to lack changes: that they do proves nothing. */
import { StorageError } from '../../base/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import { absenceQuorumOf, type DriveVersions } from '../quorum.js';

/** Drives that were last seen to lack changes which they missed. */
const behind = new WeakSet<Drive>();

/** True where a listing should rather go by other drives. */
export function isBehind(drive: Drive): boolean {
  return behind.has(drive);
}

export function setBehind(drive: Drive, lacksChanges: boolean): void {
  if (lacksChanges) behind.add(drive);
  else behind.delete(drive);
}

/**
 * What drives say, but for those that were healed as a whole and could not be given this object: they may have had a version that they lack.
 * One that missed a change never had it.
 */
export async function withoutUnhealed(
  says: readonly DriveVersions[],
  drives: readonly (Drive | undefined)[],
  name: ChangedName,
): Promise<DriveVersions[]> {
  const offline = new StorageError('drive-not-found', 'The drive is offline');
  const notes = drives.map((drive) =>
    outcomeOf(drive?.state === 'online' ? drive.missedBy(name) : Promise.reject(offline)),
  );
  const outcomes = await gather(notes, absenceQuorumOf(drives.length), { ...SHORT_GRACE, isWaitedFor: () => true });
  return says.map((say, slot) => {
    const noted = outcomes[slot];
    return noted?.ok === true && noted.value.includes(slot) ? 'unknown' : say;
  });
}
