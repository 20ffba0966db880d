/**
 * Bucket names as MinIO accepts them (S3: "Bucket naming rules"). Old MinIO releases allowed more names, so `LAX`
 * applies to existing buckets and `STRICT` to new buckets.
 */
import { StorageError } from '../base/index.js';

const STRICT = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const LAX = /^[A-Za-z0-9][A-Za-z0-9._:-]{1,61}[A-Za-z0-9]$/;
const IP_ADDRESS = /^\d{1,3}(\.\d{1,3}){3}$/;
/** Names that paths of the server itself use. */
const RESERVED = new Set(['minio', '.minio.sys']);

/** True for a name that an existing bucket may have, and so for the name of a bucket's directory on a drive. */
export function isBucketName(name: string): boolean {
  return (
    LAX.test(name) && !name.includes('..') && !name.includes('.-') && !name.includes('-.') && !IP_ADDRESS.test(name)
  );
}

/** True for a name that a new bucket may have. */
export function isNewBucketName(name: string): boolean {
  return STRICT.test(name) && isBucketName(name) && !RESERVED.has(name);
}

/** Throws bucket-name-invalid for a name that a new bucket may not have. */
export function checkNewBucketName(name: string): void {
  if (!isNewBucketName(name)) {
    throw new StorageError(
      'bucket-name-invalid',
      'A bucket name must consist of 3 to 63 lowercase letters, digits, dots and hyphens, and begin and end ' +
        `with a letter or digit: ${name}`,
      { bucket: name },
    );
  }
}
