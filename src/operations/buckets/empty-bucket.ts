/** Empties a bucket so that it can be removed. */
import { pages } from '../objects/list.js';
import { isUnsupported, type DeleteItem, type S3 } from '../../client/index.js';

/** Pages of all versions and delete markers, or of the objects on a service that has no versions. */
async function* contentsOf(s3: S3, bucket: string, signal?: AbortSignal): AsyncGenerator<readonly DeleteItem[]> {
  try {
    for await (const { entries } of pages((marker) => s3.listVersions(bucket, { marker, signal })))
      yield entries.map(({ key, versionId }) => ({ key, versionId }));
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    for await (const { entries } of pages((marker) => s3.listObjects(bucket, { marker, signal })))
      yield entries.map(({ key }) => ({ key }));
  }
}

export async function isBucketEmpty(s3: S3, bucket: string, signal?: AbortSignal): Promise<boolean> {
  for await (const items of contentsOf(s3, bucket, signal)) if (items.length > 0) return false;
  return true;
}

/** Removes all versions, delete markers and incomplete uploads. Throws on the first version that cannot be deleted. */
export async function emptyBucket(s3: S3, bucket: string, signal?: AbortSignal): Promise<void> {
  for await (const items of contentsOf(s3, bucket, signal)) {
    const refused = (await s3.deleteMany(bucket, items, { signal })).find(({ error }) => error !== undefined);
    if (refused?.error !== undefined)
      throw new Error(`\`${refused.key}\` could not be removed: ${refused.error.message}`);
  }
  try {
    for await (const { entries } of pages((marker) => s3.listUploads(bucket, { marker, signal })))
      for (const { key, uploadId } of entries) await s3.abortUpload(bucket, key, uploadId, signal);
  } catch (error) {
    if (!isUnsupported(error)) throw error;
  }
}
