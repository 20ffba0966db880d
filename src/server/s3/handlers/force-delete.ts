/**
 * MinIO's force delete: removes an object and everything under its key, with all versions, and creates no delete
 * markers.
 */
import { forEachParallel, groupBy, isStorageError, LIST_KEYS_MAX } from '../../../shared/base/index.js';
import { isCatchingUp } from '../../../shared/bucket/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import { refuseVersionDeletion } from '../access/permission.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { checkKey } from '../parameters/values.js';

/**
 * How many keys one request deletes at a time. All versions of a key are deleted concurrently, so that the store can
 * remove them in one transaction.
 */
const CONCURRENT_KEYS = 64;

export async function forceDelete(context: S3Context, request: S3Request): Promise<S3Response> {
  const { bucket, key } = request;
  checkKey(key);
  const settings = await context.store.bucketSettings(bucket);
  if (isCatchingUp(settings))
    throw new S3Error(
      'InvalidBucketState',
      `The bucket ${bucket} has not received all objects from the other sites yet. Force the deletion on a site that has them.`,
    );
  if (settings.objectLockEnabled)
    throw new S3Error('InvalidArgument', 'Force deletion is not allowed in a bucket with object lock enabled.');
  await removeListed(context, request, key, (found) => found === key);
  await removeListed(context, request, key.endsWith('/') ? key : `${key}/`, () => true);
  return { status: 204 };
}

/** Deletes matching versions until the first page of the listing has none. */
async function removeListed(
  { store }: S3Context,
  request: S3Request,
  prefix: string,
  isMeant: (key: string) => boolean,
): Promise<void> {
  const { bucket, signal, permission } = request;
  for (;;) {
    signal.throwIfAborted();
    const page = { prefix, delimiter: '', after: '', limit: LIST_KEYS_MAX };
    const left = (await store.listVersions(bucket, page)).versions.filter(({ key }) => isMeant(key));
    if (left.length === 0) return;
    await forEachParallel(groupBy(left.reverse(), ({ key }) => key).values(), CONCURRENT_KEYS, (versions) =>
      forEachParallel(versions, Infinity, removeVersion),
    );
  }

  async function removeVersion({ key, versionId }: VersionInfo): Promise<void> {
    // Authorize each version: the request was authorized only for its own key, and a policy may protect keys below it.
    await permission.require('DeleteObject', bucket, key, { versionId });
    await refuseVersionDeletion(permission, bucket, key, versionId);
    try {
      const { wasMissing } = await store.delete(bucket, key, { versionId });
      if (wasMissing !== true) request.noteDeletion?.(key, false);
      await request.publish('s3:ObjectRemoved:Delete', { key, versionId });
    } catch (error) {
      if (!isStorageError(error, 'object-not-found', 'version-not-found')) throw error;
    }
  }
}
