/**
 * Creates the directories of buckets on drives that are being rebuilt. Such a drive counts toward the write quorum, so
 * a write could fail if the rebuild has not created the bucket there yet.
 */
import { isStorageError, StorageError, withLimit } from '../../../shared/base/index.js';
import { allSets, type ErasureSet } from '../../cluster/index.js';
import { inUse, type StoreContext } from '../context.js';
import { healBucket } from './heal-bucket.js';
import { LONG_GRACE } from '../outcomes.js';

export function hasRebuildingDrive(set: ErasureSet): boolean {
  return set.drives.some((drive) => drive?.state === 'online' && set.isHealing(drive));
}

/**
 * Creates the bucket's directory on the drives that are being rebuilt. The wait is limited to the time that a write
 * would wait for a hung drive.
 */
export async function prepareRebuildingDrives(context: StoreContext, bucket: string): Promise<void> {
  const looks = allSets(inUse(context)).flatMap((set) =>
    set.drives.flatMap((drive) =>
      drive?.state === 'online' && set.isHealing(drive) && !context.driveQueues.isOverdue(drive)
        ? [drive.statVolume(bucket)]
        : [],
    ),
  );
  if (looks.length === 0) return;
  const healed = Promise.all(looks).catch(() => healBucket(context, bucket, { isDryRun: false, remove: false }));
  await withLimit(healed, LONG_GRACE.graceMinMs);
}

/**
 * A write can fail with bucket-not-found because the drives of a new pool, or rebuilding drives, lack the directory of
 * an existing bucket. This creates the directory, and returns an error after which clients retry. Any other error is
 * returned as it is.
 */
export async function retryableIfBucketExists(context: StoreContext, bucket: string, error: unknown): Promise<unknown> {
  if (!isStorageError(error, 'bucket-not-found')) return error;
  const { outcome } = await healBucket(context, bucket, { isDryRun: false, remove: false });
  if (outcome === 'skipped' || outcome === 'dangling') return error;
  return new StorageError('write-quorum', `Too few drives had the directory of bucket ${bucket}; retry the request`, {
    bucket,
  });
}
