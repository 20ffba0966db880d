import { orUndefined } from '../../../shared/base/index.js';
import type { Pool } from '../../cluster/index.js';
import { onEachDrive } from '../outcomes.js';
import type { MoveContext } from './set-drain.js';

/**
 * Gives unused pools (decommissioned, or added for a resize that has not begun) the bucket directories that exist now,
 * because those pools miss the creation and deletion of buckets. Only empty directories are removed.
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
