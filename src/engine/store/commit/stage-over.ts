/** Staging on a drive where another server may have an abandoned or in-progress change of the same object. */
import { StorageError } from '../../../shared/base/index.js';
import type { Drive, StageResult, VersionChange } from '../../drive/index.js';

/**
 * Stages a change, replacing an uncommitted one whose server failed or is late. The object's lock decides which wins:
 * `isLate` reports whether the caller has released it since the request. Throws drive-timeout in that case, and what
 * the drive throws.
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
