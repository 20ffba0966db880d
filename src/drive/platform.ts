/** The operating systems on which drives can be served and written. */
import { UsageError } from '../base/index.js';

/**
 * Throws UsageError on Windows.
 *
 * @param action completes "cannot ... on Windows"
 */
export function requirePosix(action: string): void {
  if (process.platform !== 'win32') return;
  throw new UsageError(
    `cannot ${action} on Windows: its file names ignore case and treat "\\" as a separator, so one object key could ` +
      'overwrite another or leave its bucket',
    'run mts in a Linux container, a Linux VM or WSL 2, with the drives on a Linux file system',
  );
}
