/** The tombstones of a bucket that is being removed: hidden records of deleted versions that await replication. */
import { StorageError } from '../../../shared/base/index.js';
import { awaitsDeletion, type BucketSettings } from '../../../shared/bucket/index.js';
import { decodeVersion, isHidden } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { versionRecords } from './version-records.js';

const PAGE = 1000;

/**
 * Removes the tombstones that no replication target waits for. Throws bucket-not-empty if a deletion has yet to be
 * replicated.
 */
export async function settleTombstones(context: StoreContext, bucket: string, settings: BucketSettings): Promise<void> {
  if (settings.versioning === 'unversioned') return;
  const records = versionRecords(context);
  for (let after = '', hasMore = true; hasMore;) {
    const page = await records.list(bucket, { prefix: '', after, limit: PAGE });
    for (const { key, versions } of page.keys) {
      for (const entry of versions.filter((one) => !one.header.isFreeVersion && isHidden(one))) {
        if (awaitsDeletion(settings, decodeVersion(entry)))
          throw new StorageError(
            'bucket-not-empty',
            `The bucket ${bucket} has deletions that are not replicated yet. Wait, or remove its replication rules`,
            { bucket },
          );
        const { versionId, modTimeNs } = entry.header;
        await records.update(bucket, key, versionId, (now) => (now?.modTimeNs === modTimeNs ? 'remove' : undefined));
      }
      after = key;
    }
    hasMore = page.isTruncated;
  }
}
