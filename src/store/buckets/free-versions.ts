/** What tells MinIO to delete data from tiers, in a bucket that is to be removed. */
import { allSets } from '../../cluster/index.js';
import type { StoreContext } from '../context.js';
import { deleteObject } from '../write/delete.js';
import { keysOfSet } from '../list/set-keys.js';

/** Removes the free versions of a bucket. They do not keep it from being removed, nor do they with MinIO; the log says what then stays. */
export async function dropFreeVersions(context: StoreContext, bucket: string): Promise<void> {
  let dropped = 0;
  for (const set of allSets(context.deployment)) {
    for await (const { key, versions } of keysOfSet(set, bucket, { prefix: '', from: '' })) {
      for (const { header } of versions) {
        if (!header.isFreeVersion) continue;
        await deleteObject(context, bucket, key, { versionId: header.versionId, versioning: 'unversioned' });
        dropped++;
      }
    }
  }
  if (dropped > 0)
    context.log.warn(
      'data of deleted objects remains on the remote tier: the bucket that recorded the pending deletions for ' +
        'MinIO was removed',
      {
        bucket,
        objects: dropped,
      },
    );
}
