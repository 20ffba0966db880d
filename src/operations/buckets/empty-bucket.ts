/** Empties a bucket so that it can be removed. */
import { pages } from '../objects/list.js';
import type { S3 } from '../../client/index.js';

/** Removes all versions, delete markers and incomplete uploads. Throws on the first version that cannot be deleted. */
export async function emptyBucket(s3: S3, bucket: string, signal?: AbortSignal): Promise<void> {
  for await (const { entries } of pages((marker) => s3.listVersions(bucket, { marker, signal }))) {
    if (entries.length === 0) continue;
    const items = entries.map(({ key, versionId }) => ({ key, versionId }));
    const refused = (await s3.deleteMany(bucket, items, { signal })).find(({ error }) => error !== undefined);
    if (refused?.error !== undefined)
      throw new Error(`\`${refused.key}\` could not be removed: ${refused.error.message}`);
  }
  for await (const { entries } of pages((marker) => s3.listUploads(bucket, { marker, signal }))) {
    for (const { key, uploadId } of entries) await s3.abortUpload(bucket, key, uploadId, signal);
  }
}
