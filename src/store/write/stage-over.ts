/** Staging on a drive where another server may have left a change of the same object, or be making one. */
import { StorageError } from '../../base/index.js';
import type { Drive, StageResult, VersionChange } from '../../drive/index.js';

/**
 * Stages a change in the place of one that was never committed: its server went away, or is late. The object's lock tells which of the
 * two counts: `isLate` says whether the caller has let go of that since it asked. Throws drive-timeout then, and what the drive throws.
 */
export async function stageOver(
  drive: Drive,
  transaction: string,
  volume: string,
  path: string,
  change: VersionChange,
  isLate = (): boolean => false,
): Promise<StageResult> {
  const staged = await drive.stage(transaction, volume, path, change);
  if (staged.occupiedBy === undefined) return staged;
  const again = isLate() ? staged : await drive.stage(transaction, volume, path, change, staged.occupiedBy);
  if (again.occupiedBy === undefined) return again;
  throw new StorageError('drive-timeout', 'The drive responded too late: another change is in progress on it', {
    drive: drive.endpoint,
  });
}
