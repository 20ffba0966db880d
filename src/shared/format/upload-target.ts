/**
 * mts records the bucket and key of a multipart upload in the upload's metadata, because the upload's directory is
 * named only by their hash. MinIO does not record them.
 */
import type { Version } from './model.js';

/** The name of the internal metadata entry. Only the upload has it, not the completed object. */
export const UPLOAD_TARGET_KEY = 'x-minio-internal-mts-upload';

/** `bucket/key` of an upload; undefined if its metadata lacks the entry. */
export function targetOf(version: Version | undefined): string | undefined {
  const target = version?.metaSys.get(UPLOAD_TARGET_KEY);
  return target && Buffer.from(target).toString();
}
