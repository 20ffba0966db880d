/**
 * Finds out whether a user can see object locks. A server omits the lock headers for a user who may not read them, so
 * their absence does not prove that an object is unlocked.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import { isS3Error, type S3 } from '../../../shared/client/index.js';
import { getLegalHold, getObjectLock, getRetention, type LockedObject } from './stored.js';

/**
 * `none`: the bucket has no object lock. `visible`: the user may read locks. `hidden`: the bucket has object lock, but
 * the user may not read locks. `unknown`: the user may read neither locks nor whether the bucket has object lock.
 */
type Visibility = 'none' | 'visible' | 'hidden' | 'unknown';

const known = new WeakMap<S3, Map<string, Promise<Visibility>>>();

/**
 * Whether the object's bucket can have locks, and whether this user may read them. Only the first object that is passed
 * for a bucket is tested, and the result is reused for the bucket's other objects.
 */
export function lockVisibility(object: LockedObject): Promise<Visibility> {
  const ofServer = known.get(object.s3) ?? new Map<string, Promise<Visibility>>();
  known.set(object.s3, ofServer);
  return getOrInsert(ofServer, object.bucket, () => findOut(object));
}

const isDenied = (error: unknown): boolean => isS3Error(error) && error.status === 403;

async function findOut(object: LockedObject): Promise<Visibility> {
  const { s3, bucket } = object;
  const locks = await getObjectLock(s3, bucket).then(
    (lock) => (lock === undefined ? 'none' : 'hidden'),
    (error: unknown) => (isDenied(error) ? 'unknown' : 'none'),
  );
  if (locks === 'none') return locks;
  const reads = await Promise.allSettled([getRetention(object), getLegalHold(object)]);
  if (!reads.some((read) => read.status === 'rejected' && isDenied(read.reason))) return 'visible';
  // Object lock requires versioning, so a bucket on which versioning is not enabled has no locks to hide.
  return (await s3.versioningOf(bucket).catch(() => 'Enabled')) === 'Enabled' ? locks : 'none';
}
