/** Empties a bucket so that it can be removed. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isS3Error,
  isUnsupported,
  loadReplicationAdmin,
  pages,
  type DeleteItem,
  type S3,
} from '../../../shared/client/index.js';

const RETRY_MS = 500;
/** The wait for replication ends after this many attempts without progress. */
const IDLE_ATTEMPTS_MAX = 60;

/** Pages of all versions and delete markers, or of the objects on a service that has no versions. */
export async function* contentsOf(
  s3: S3,
  bucket: string,
  signal?: AbortSignal,
): AsyncGenerator<readonly (DeleteItem & { readonly sizeBytes: number })[]> {
  try {
    for await (const { entries } of pages((marker) => s3.listVersions(bucket, { marker, signal })))
      yield entries.map(({ key, versionId, sizeBytes }) => ({ key, versionId, sizeBytes }));
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    for await (const { entries } of pages((marker) => s3.listObjects(bucket, { marker, signal })))
      yield entries.map(({ key, sizeBytes }) => ({ key, sizeBytes }));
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

/**
 * Deletes an emptied bucket. A replicated bucket is reported as not empty until its deletions have been replicated, so
 * this retries for as long as its replication backlog shrinks.
 */
export async function removeEmptiedBucket(s3: S3, bucket: string, signal: AbortSignal): Promise<void> {
  let smallest = Infinity;
  for (let idleAttempts = 0; ; idleAttempts++) {
    try {
      return await s3.deleteBucket(bucket);
    } catch (error) {
      if (!isS3Error(error, 'BucketNotEmpty') || !(await isBucketEmpty(s3, bucket, signal))) throw error;
      const backlog = await replicationBacklog(s3, bucket);
      if (backlog === undefined || idleAttempts >= IDLE_ATTEMPTS_MAX) throw error;
      if (backlog < smallest) [smallest, idleAttempts] = [backlog, 0];
    }
    await sleep(RETRY_MS, undefined, { signal });
  }
}

/** Undefined if the bucket is not replicated, and Infinity if the credentials may not read its backlog. */
async function replicationBacklog(s3: S3, bucket: string): Promise<number | undefined> {
  const { ReplicationAdmin } = await loadReplicationAdmin();
  try {
    return (await new ReplicationAdmin(s3).metrics(bucket)).currStats?.queued?.curr?.count ?? Infinity;
  } catch (error) {
    return isS3Error(error, 'AccessDenied') ? Infinity : undefined;
  }
}
