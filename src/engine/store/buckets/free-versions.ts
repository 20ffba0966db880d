/** The free versions of a bucket that is being deleted. */
import { allSets } from '../../cluster/index.js';
import { poolsToList, type StoreContext } from '../context.js';
import { deleteObject } from '../write/delete.js';
import { keysOfSet } from '../list/set-keys.js';

/**
 * Removes a bucket's free versions (hidden records of tier data that awaits deletion), which would otherwise keep the
 * bucket from being deleted.
 * @param isJournaled true if the caller has recorded the bucket's remote objects in the tier journal, the stored list
 * of objects to delete from remote tiers. Otherwise the remote data stays, and a warning is logged.
 */
export async function dropFreeVersions(context: StoreContext, bucket: string, isJournaled: boolean): Promise<void> {
  let dropped = 0;
  for (const set of allSets(await poolsToList(context, bucket))) {
    for await (const { key, versions } of keysOfSet(set, bucket, { prefix: '', from: '' })) {
      for (const { header } of versions) {
        if (!header.isFreeVersion) continue;
        await deleteObject(context, bucket, key, { versionId: header.versionId, versioning: 'unversioned' });
        dropped++;
      }
    }
  }
  if (dropped > 0 && !isJournaled)
    context.log.warn(
      'data of deleted objects remains on the remote tier: their bucket was removed, and no tier is configured',
      {
        bucket,
        objects: dropped,
      },
    );
}
