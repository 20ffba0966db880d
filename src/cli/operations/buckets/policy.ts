/** Reads and writes the policy of a bucket. */
import { isS3Error, putBucketDocument, readText, type S3 } from '../../../shared/client/index.js';
import type { BucketPolicy } from '../../../shared/bucket/anonymous.js';

/** Returns undefined if the bucket has no policy. */
export async function getBucketPolicy(s3: S3, bucket: string, signal?: AbortSignal): Promise<BucketPolicy | undefined> {
  try {
    const { body } = await s3.request({ method: 'GET', bucket, query: { policy: '' }, signal });
    return JSON.parse(await readText(body)) as BucketPolicy;
  } catch (error) {
    if (isS3Error(error, 'NoSuchBucketPolicy')) return undefined;
    throw error;
  }
}

/** An empty document deletes the policy. */
export async function putBucketPolicy(s3: S3, bucket: string, document: string): Promise<void> {
  await putBucketDocument(s3, bucket, 'policy', document);
}
