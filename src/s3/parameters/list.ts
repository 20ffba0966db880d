/** Request parameters for listing buckets, objects, versions and uploads. */
import { S3Error } from '../errors.js';
import type { Query } from '../request/query.js';
import type { RawRequest } from '../request/request.js';
import { wantsExtraction } from './read.js';
import { checkKey, listLimit, LONG_PAGE_MAX, wantsUrlEncoding } from './values.js';

/** ListBuckets. */
export type BucketsParameters = Readonly<ReturnType<typeof bucketsParameters>>;

/** @throws S3Error InvalidArgument */
export function bucketsParameters({ target: { query } }: RawRequest) {
  const limit = listLimit(query, 'max-buckets', LONG_PAGE_MAX);
  if (limit === 0) throw new S3Error('InvalidArgument', 'Argument max-buckets must be an integer between 1 and 10000.');
  return {
    prefix: query.get('prefix'),
    /** The last name of the previous page. */
    after: Buffer.from(query.get('continuation-token') ?? '', 'base64').toString('utf8'),
    limit,
  };
}

/** How entries of a listing are written. */
export interface EntryOptions {
  readonly isUrlEncoded: boolean;
  readonly withOwner: boolean;
  /** MinIO's extension `metadata=true`: user metadata, tags and erasure coding in each entry. */
  readonly withMetadata: boolean;
}

export type PageParameters = Readonly<ReturnType<typeof pageParameters>>;

function pageParameters(query: Query, withOwner: boolean) {
  return {
    prefix: query.get('prefix') ?? '',
    delimiter: query.get('delimiter') ?? '',
    limit: listLimit(query, 'max-keys'),
    entries: { isUrlEncoded: wantsUrlEncoding(query), withOwner, withMetadata: query.get('metadata') === 'true' },
  };
}

/** The key in a marker from either server. MinIO appends the location of its listing cache, which is removed. */
function markerKey(marker: string): string {
  return marker.replace(/\[minio_cache:[^\]]*\]$/, '');
}

/** ListObjects. */
export type ObjectsParameters = Readonly<ReturnType<typeof objectsParameters>>;

/** @throws S3Error InvalidArgument */
export function objectsParameters({ target: { query } }: RawRequest) {
  return { ...pageParameters(query, true), marker: markerKey(query.get('marker') ?? '') };
}

/** ListObjectsV2. */
export type ObjectsV2Parameters = Readonly<ReturnType<typeof objectsV2Parameters>>;

/** @throws S3Error InvalidArgument, and those of a key */
export function objectsV2Parameters(request: RawRequest) {
  const { query } = request.target;
  const page = pageParameters(query, query.get('fetch-owner') === 'true');
  const startAfter = query.get('start-after');
  const token = query.get('continuation-token');
  return {
    ...page,
    startAfter,
    token,
    /** The last entry of the previous page, from `token` or `startAfter`. */
    after: token === undefined ? (startAfter ?? '') : decodeToken(token),
    /** The prefix is inside a zip archive. */
    isInArchive: wantsExtraction(request, page.prefix),
  };
}

/** Continuation tokens are opaque to clients: the last entry in base64. */
export function encodeToken(entry: string): string {
  return Buffer.from(entry, 'utf8').toString('base64');
}

function decodeToken(token: string): string {
  const entry = Buffer.from(token, 'base64').toString('utf8');
  if (token === '' || encodeToken(entry) !== token)
    throw new S3Error('InvalidArgument', 'The continuation token provided is incorrect.');
  const key = markerKey(entry);
  checkKey(key);
  return key;
}

/** ListObjectVersions. */
export type VersionsParameters = Readonly<ReturnType<typeof versionsParameters>>;

/** @throws S3Error InvalidArgument */
export function versionsParameters({ target: { query } }: RawRequest) {
  const page = pageParameters(query, true);
  const keyMarker = markerKey(query.get('key-marker') ?? '');
  const versionMarker = query.get('version-id-marker') ?? '';
  if (versionMarker !== '' && keyMarker === '')
    throw new S3Error('InvalidArgument', 'A version-id marker cannot be specified without a key marker.');
  return { ...page, keyMarker, versionMarker };
}

/** ListMultipartUploads. */
export type UploadsParameters = Readonly<ReturnType<typeof uploadsParameters>>;

/** @throws S3Error InvalidArgument */
export function uploadsParameters({ target: { query } }: RawRequest) {
  return {
    prefix: query.get('prefix') ?? '',
    delimiter: query.get('delimiter') ?? '',
    limit: listLimit(query, 'max-uploads', LONG_PAGE_MAX),
    keyMarker: query.get('key-marker') ?? '',
    uploadIdMarker: query.get('upload-id-marker') ?? '',
    isUrlEncoded: wantsUrlEncoding(query),
  };
}
