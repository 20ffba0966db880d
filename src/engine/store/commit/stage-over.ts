/**
 * Stages a change on a drive, which means writing the object's new xl.meta to `tmp`, ready for the commit. Another
 * server may have staged an abandoned or in-progress change of the same object there.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Drive, StageResult, VersionChange } from '../../drive/index.js';

/**
 * Stages a change. If another server's uncommitted change of the object is in the way, it is replaced, provided that
 * the caller still holds the object's lock. If `isLate` says that the lock was released, throws drive-timeout instead.
 * Also throws what the drive throws.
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
