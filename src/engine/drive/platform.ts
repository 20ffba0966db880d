/** On Windows, directories are not synced, so drives are written only for development and tests. */
import { UsageError } from '../../shared/base/index.js';

export const WINDOWS_NOTICE =
  'On Windows, the server runs as one node for development and tests only. A power failure can lose recent writes, ' +
  'and keys that NTFS cannot store are refused.';

/**
 * Throws UsageError on Windows.
 *
 * @param action completes "cannot ... on Windows"
 */
export function requirePosix(action: string): void {
  if (process.platform !== 'win32') return;
  throw new UsageError(
    `cannot ${action} on Windows, where mts writes to drives only as a single server process for development and tests`,
    'run mts in a Linux container, a Linux VM or WSL 2, with the drives on a Linux file system',
  );
}
