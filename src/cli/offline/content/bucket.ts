/** Creates the destination bucket for object versions that are copied from drives to a server. */
import { isS3Error, type S3 } from '../../../shared/client/index.js';

/**
 * Creates the bucket unless it exists. Returns true only if the bucket is certainly new: HEAD returned 404, and the
 * creation succeeded.
 */
export async function ensureBucket(s3: S3, bucket: string, withLock = false): Promise<boolean> {
  let isNew: boolean;
  try {
    await s3.headBucket(bucket);
    return false;
  } catch (error) {
    if (!isS3Error(error)) throw error;
    isNew = error.status === 404;
  }
  try {
    await s3.createBucket(bucket, { withLock });
    return isNew;
  } catch (error) {
    if (!isS3Error(error, 'BucketAlreadyExists')) throw error;
    return false;
  }
}
