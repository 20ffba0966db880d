/**
 * Changes an object's xl.meta on a single drive, as a heal does. Ordinary writes change all drives of the set together.
 */
import type { Held } from '../../cluster/index.js';
import type { Drive, VersionChange } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';
import { stageOver } from '../commit/stage-over.js';
import type { HealSubject } from '../repair/survey.js';

/** An object whose lock the caller holds. */
export interface LockedObject {
  readonly subject: Pick<HealSubject, 'volume' | 'path'>;
  readonly lock: Held;
}

/** Changes nothing if the lock is lost before the commit: another writer may have replaced the version. */
export async function changeDrive(
  drive: Drive,
  transaction: string,
  { subject: { volume, path }, lock }: LockedObject,
  change: VersionChange,
): Promise<void> {
  try {
    await stageOver(drive, transaction, volume, path, change, () => lock.signal.aborted);
    await lock.on(drive).commit(transaction);
  } finally {
    await outcomeOf(drive.settle(transaction));
  }
}
