/** Creates the target bucket of a mirror with those settings of the source bucket that the copied objects need. */
import { isS3Error, type S3 } from '../../../shared/client/index.js';
import { getBucketPolicy, putBucketPolicy } from './policy.js';

function ifUnsupported(error: unknown): undefined {
  if (isS3Error(error, 'NotImplemented')) return undefined;
  throw error;
}

/**
 * Creates a bucket that can hold the versions and locks of its source. The default retention is not copied, because it
 * would lock copies of unlocked versions.
 */
export async function createForVersions(source: S3, target: S3, name: string, region: string): Promise<void> {
  const { getObjectLock } = await import('../object-lock/stored.js');
  const withLock = (await getObjectLock(source, name).catch(ifUnsupported)) !== undefined;
  const isVersioned = await hasVersioning(source, name);
  await target.createBucket(name, { region, withLock });
  if (isVersioned && !withLock) await target.setVersioning(name, 'Enabled');
}

/** True if versioning is enabled or suspended. */
export async function hasVersioning(s3: S3, bucket: string): Promise<boolean> {
  return ['Enabled', 'Suspended'].includes((await s3.versioningOf(bucket).catch(ifUnsupported)) ?? '');
}

/** Creates a bucket with the object lock configuration and the policy of its source. */
export async function createLike(source: S3, target: S3, bucket: string, region: string): Promise<void> {
  const { getObjectLock, putObjectLock } = await import('../object-lock/stored.js');
  const lock = await getObjectLock(source, bucket).catch(ifUnsupported);
  const policy = await getBucketPolicy(source, bucket).catch(ifUnsupported);
  await target.createBucket(bucket, { region, withLock: lock !== undefined });
  try {
    if (lock !== undefined && lock !== 'none') await putObjectLock(target, bucket, lock);
    if (policy !== undefined) await putBucketPolicy(target, bucket, JSON.stringify(policy));
  } catch (error) {
    // Remove the half-configured bucket, or the next run would find that it exists and never configure it. The removal
    // fails, and the bucket stays, if an object has been written to it meanwhile.
    await target.deleteBucket(bucket).catch(() => undefined);
    throw error;
  }
}
