/** Query parameters and bucket or key names, checked and typed. */
import { KEY_BYTES_MAX, LIST_KEYS_MAX, NAME_BYTES_MAX, PART_NUMBER_MAX } from '../../../shared/base/index.js';
import { fileNameProblem } from '../../../shared/platform/index.js';
import { S3Error } from '../errors.js';
import type { Query } from '../request/query.js';

/** @throws S3Error InvalidArgument */
export function integerParameter(query: Query, name: string, fallback: number): number {
  return integerOf(name, query.get(name), fallback);
}

const INT64_MAX = 2n ** 63n - 1n;

/**
 * Parses a non-negative 64-bit integer from a parameter or header. A value above Number.MAX_SAFE_INTEGER is reduced to
 * that number.
 * @throws S3Error InvalidArgument
 */
export function integerOf(name: string, text: string | undefined, fallback: number): number {
  if (text === undefined || text === '') return fallback;
  if (!/^\d{1,19}$/.test(text) || BigInt(text) > INT64_MAX) {
    throw new S3Error('InvalidArgument', `Argument ${name} must be an integer between 0 and ${INT64_MAX}.`, {
      fields: { ArgumentName: name, ArgumentValue: text },
    });
  }
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}

/**
 * The default and maximum page size in listings of buckets, uploads and parts. It is this large because applications
 * written for MinIO expect all parts of an upload on one page.
 */
export const LONG_PAGE_MAX = 10_000;

/** The requested page size of a listing. `max` is also the default. */
export function listLimit(query: Query, name: string, max: number = LIST_KEYS_MAX): number {
  return Math.min(integerParameter(query, name, max), max);
}

/** 1 to 10,000. @throws S3Error InvalidArgument */
export function partNumber(text: string): number {
  const value = /^\d{1,6}$/.test(text) ? Number(text) : 0;
  if (value < 1 || value > PART_NUMBER_MAX) {
    throw new S3Error(
      'InvalidArgument',
      `Part number must be an integer between 1 and ${PART_NUMBER_MAX}, inclusive.`,
      {
        fields: { ArgumentName: 'partNumber', ArgumentValue: text },
      },
    );
  }
  return value;
}

/** The part number of a part upload. @throws S3Error InvalidArgument */
export function partParameter(query: Query): number {
  return partNumber(query.get('partNumber') ?? '');
}

/** @throws S3Error NoSuchUpload if the parameter is empty */
export function uploadIdParameter(query: Query): string {
  const uploadId = query.get('uploadId') ?? '';
  if (uploadId === '') throw new S3Error('NoSuchUpload');
  return uploadId;
}

/** Whether the listing must be percent-encoded. @throws S3Error InvalidArgument */
export function wantsUrlEncoding(query: Query): boolean {
  const encoding = query.get('encoding-type');
  if (encoding === undefined || encoding === '') return false;
  if (encoding.toLowerCase() !== 'url')
    throw new S3Error('InvalidArgument', 'Invalid Encoding Method specified in Request.');
  return true;
}

/** The version asked for: undefined means the latest. */
export function versionParameter(query: Query): string | undefined {
  return namedVersion(query.get('versionId'));
}

/** An empty version ID means none, as in MinIO: clients send it when they have no ID. */
export function namedVersion(versionId: string | undefined): string | undefined {
  return versionId?.trim() || undefined;
}

/** Leading slashes in a key are ignored, as in MinIO: `/bucket//a` is the object `a`. */
export function trimKey(key: string): string {
  return key.startsWith('/') ? key.replace(/^\/+/, '') : key;
}

/**
 * Matches a `.` or `..` segment in the text between two slashes of a key. Backslashes delimit segments too, because
 * MinIO treats them as slashes in this check on all platforms, and cannot open such keys.
 */
const DOT_SEGMENT = /(?:^|\\)\s*\.\.?\s*(?:$|\\)/;

/**
 * Refuses keys that no drive could hold or that would leave their bucket, as MinIO does.
 *
 * @throws S3Error XMinioInvalidObjectName, KeyTooLongError
 */
export function checkKey(key: string): void {
  const bytes = key.length > KEY_BYTES_MAX ? key.length : Buffer.byteLength(key);
  if (bytes > KEY_BYTES_MAX) {
    throw new S3Error('KeyTooLongError', undefined, {
      fields: { Size: String(bytes), MaxSizeAllowed: String(KEY_BYTES_MAX) },
    });
  }
  if (key === '' || key.includes('//') || key.includes('\0')) throw new S3Error('XMinioInvalidObjectName');
  if (bytes <= NAME_BYTES_MAX && !key.includes('.')) return;
  for (const name of key.split('/')) {
    if (DOT_SEGMENT.test(name)) throw new S3Error('XMinioInvalidObjectName');
    if (name.length > NAME_BYTES_MAX || Buffer.byteLength(name) > NAME_BYTES_MAX) throw new S3Error('KeyTooLongError');
  }
}

/** Names reserved by this server and MinIO. */
const RESERVED_BUCKETS = new Set(['minio', '.minio.sys']);

/** Rejects names that no bucket can have; the store validates new ones further. @throws S3Error InvalidBucketName */
export function checkBucketName(bucket: string): void {
  if (RESERVED_BUCKETS.has(bucket) || !/^[A-Za-z0-9][A-Za-z0-9._:-]{1,254}$/.test(bucket) || bucket.includes('..')) {
    throw new S3Error('InvalidBucketName', undefined, { fields: { BucketName: bucket } });
  }
  const problem = fileNameProblem(bucket);
  if (problem !== undefined) throw new S3Error('InvalidBucketName', `${problem}.`, { fields: { BucketName: bucket } });
}
