/** Request parameters for listing buckets, objects, versions and uploads. */
import { S3Error } from '../errors.js';
import type { Query } from '../request/query.js';
import type { RawRequest } from '../request/request.js';
import { wantsExtraction } from './read.js';
import { checkKey, listLimit, LONG_PAGE_MAX, wantsUrlEncoding } from './values.js';

/** ListBuckets. */
export interface BucketsParameters {
  readonly prefix: string | undefined;
  /** The last name of the previous page. */
  readonly after: string;
  readonly limit: number;
}

/** @throws S3Error InvalidArgument */
export function bucketsParameters({ target: { query } }: RawRequest): BucketsParameters {
  const limit = listLimit(query, 'max-buckets', LONG_PAGE_MAX);
  if (limit === 0) throw new S3Error('InvalidArgument', 'Argument max-buckets must be an integer between 1 and 10000.');
  return {
    prefix: query.get('prefix'),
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

export interface PageParameters {
  readonly prefix: string;
  readonly delimiter: string;
  readonly limit: number;
  readonly entries: EntryOptions;
}

function pageParameters(query: Query, withOwner: boolean): PageParameters {
  return {
    prefix: query.get('prefix') ?? '',
    delimiter: query.get('delimiter') ?? '',
    limit: listLimit(query, 'max-keys'),
    entries: { isUrlEncoded: wantsUrlEncoding(query), withOwner, withMetadata: query.get('metadata') === 'true' },
  };
}

/**
 * The key in a listing marker. A marker that MinIO issued can end in `[minio_cache:...]`, the position in MinIO's
 * listing cache. That suffix is removed.
 */
function markerKey(marker: string): string {
  return marker.replace(/\[minio_cache:[^\]]*\]$/, '');
}

/** ListObjects. */
export interface ObjectsParameters extends PageParameters {
  readonly marker: string;
}

/** @throws S3Error InvalidArgument */
export function objectsParameters({ target: { query } }: RawRequest): ObjectsParameters {
  return { ...pageParameters(query, true), marker: markerKey(query.get('marker') ?? '') };
}

/** ListObjectsV2. */
export interface ObjectsV2Parameters extends PageParameters {
  readonly startAfter: string | undefined;
  readonly token: string | undefined;
  /** The last entry of the previous page, from `token` or `startAfter`. */
  readonly after: string;
  /** The prefix is inside a zip archive. */
  readonly isInArchive: boolean;
  /** The extension `mts-lost=true`: list the keys whose current version is lost, instead of the objects. */
  readonly wantsLostKeys: boolean;
}

/** @throws S3Error InvalidArgument, and the errors of `checkKey` for the key in the continuation token */
export function objectsV2Parameters(request: RawRequest): ObjectsV2Parameters {
  const { query } = request.target;
  const page = pageParameters(query, query.get('fetch-owner') === 'true');
  const startAfter = query.get('start-after');
  const token = query.get('continuation-token');
  const wantsLostKeys = query.get('mts-lost') === 'true';
  // A policy may allow listings only with a delimiter, to hide the keys below the top level.
  if (wantsLostKeys && page.delimiter !== '')
    throw new S3Error('InvalidArgument', 'mts-lost cannot be combined with a delimiter.');
  return {
    ...page,
    startAfter,
    token,
    after: token === undefined ? (startAfter ?? '') : decodeToken(token),
    isInArchive: wantsExtraction(request, page.prefix),
    wantsLostKeys,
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
export interface VersionsParameters extends PageParameters {
  readonly keyMarker: string;
  readonly versionMarker: string;
}

/** @throws S3Error InvalidArgument */
export function versionsParameters({ target: { query } }: RawRequest): VersionsParameters {
  const page = pageParameters(query, true);
  const keyMarker = markerKey(query.get('key-marker') ?? '');
  const versionMarker = query.get('version-id-marker') ?? '';
  if (versionMarker !== '' && keyMarker === '')
    throw new S3Error('InvalidArgument', 'A version-id marker cannot be specified without a key marker.');
  return { ...page, keyMarker, versionMarker };
}

/** ListMultipartUploads. */
export interface UploadsParameters {
  readonly prefix: string;
  readonly delimiter: string;
  readonly limit: number;
  readonly keyMarker: string;
  readonly uploadIdMarker: string;
  readonly isUrlEncoded: boolean;
}

/** @throws S3Error InvalidArgument */
export function uploadsParameters({ target: { query } }: RawRequest): UploadsParameters {
  return {
    prefix: query.get('prefix') ?? '',
    delimiter: query.get('delimiter') ?? '',
    limit: listLimit(query, 'max-uploads', LONG_PAGE_MAX),
    keyMarker: query.get('key-marker') ?? '',
    uploadIdMarker: query.get('upload-id-marker') ?? '',
    isUrlEncoded: wantsUrlEncoding(query),
  };
}
