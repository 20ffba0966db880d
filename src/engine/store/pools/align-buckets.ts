import { orUndefined } from '../../../shared/base/index.js';
import type { Pool } from '../../cluster/index.js';
import { onEachDrive } from '../outcomes.js';
import type { MoveContext } from './set-drain.js';

/**
 * Makes the bucket directories of unused pools match the buckets that exist now, because those pools miss the creation
 * and deletion of buckets. A pool is unused if it was decommissioned, or was added for a resize (a move to another
 * layout of drives) that has not begun. Only empty directories are removed.
 */
export async function alignBuckets(context: MoveContext, unused: readonly Pool[]): Promise<void> {
  const buckets = new Set((await context.listBuckets()).map(({ name }) => name));
  for (const set of unused.flatMap(({ sets }) => sets))
    await onEachDrive(set, async (drive) => {
      const present = new Set((await drive.listVolumes()).map(({ name }) => name));
      for (const name of present) if (!buckets.has(name)) await orUndefined(drive.deleteVolume(name, { force: false }));
      for (const name of buckets) if (!present.has(name)) await orUndefined(drive.makeVolume(name));
    });
}
