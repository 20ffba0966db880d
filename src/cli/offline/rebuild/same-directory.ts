/** Refuses two drive paths that lead to the same directory, through a symbolic link or a second mount of a disk. */
import { UsageError } from '../../../shared/base/index.js';
import { identityOf } from '../../../shared/platform/index.js';

/**
 * Throws a UsageError if two paths are the same directory, because the format.json written for the second path would
 * replace that of the first.
 */
export async function refuseSameDirectory(paths: readonly string[]): Promise<void> {
  const pathsByIdentity = new Map<string, string>();
  for (const path of new Set(paths)) {
    const identity = await identityOf(path);
    if (identity === undefined) continue;
    const other = pathsByIdentity.get(identity);
    if (other !== undefined)
      throw new UsageError(
        `${other} and ${path} are the same directory; nothing was written`,
        'mount a separate drive at each path (see `findmnt`)',
      );
    pathsByIdentity.set(identity, path);
  }
}
