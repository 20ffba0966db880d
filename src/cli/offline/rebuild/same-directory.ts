/** Refuses one directory under two paths, which a link or a second mount of a disk gives it. */
import { UsageError } from '../../../shared/base/index.js';
import { identityOf } from '../../../shared/platform/index.js';

/** A directory holds one format.json, so the identity of the second drive would replace that of the first. */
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
