/** The bucket and key of a multipart upload, which its hashed directory name hides. MinIO does not record them. */
import type { Version } from './model.js';

/** Internal metadata of an upload's record. Not part of the object. */
export const UPLOAD_TARGET_KEY = 'x-minio-internal-mts-upload';

/** `bucket/key` of an upload, if its record has it. */
export function targetOf(version: Version | undefined): string | undefined {
  const target = version?.metaSys.get(UPLOAD_TARGET_KEY);
  return target && Buffer.from(target).toString();
}
