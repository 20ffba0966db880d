/** Converts request headers to the stored metadata of an object, and that metadata to response headers. */
import { findName, NULL_VERSION_ID, tierAloneOf, tierOf } from '../../../shared/format/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { encodeWords } from '../response/encoded-words.js';
import { S3Error } from '../errors.js';
import { decodeHeaderText, encodeHeaderText, headerValue } from '../request/headers.js';
import { header, type RawRequest } from '../request/request.js';
import { replicationStatus, type VersionLock } from '../../../shared/bucket/index.js';
import { requestedEncryption, type RequestedEncryption } from './encryption.js';
import { requestLock } from './lock.js';
import { checkTagText } from './tag-text.js';

/** Amazon's limit for names and values of user metadata together. */
const USER_METADATA_BYTES_MAX = 2048;
/** Matches the lower-case names of user metadata: S3's `x-amz-meta-*` and MinIO's `x-minio-meta-*`. */
export const USER_METADATA = /^x-(?:amz|minio)-meta-/;
/** The metadata key for an object's tags, which are stored form-encoded. */
export const TAGGING_KEY = 'X-Amz-Tagging';
/** Where a website redirects requests for the object. */
export const REDIRECT_KEY = 'x-amz-website-redirect-location';
const REDIRECT_BYTES_MAX = 2048;
const STORAGE_CLASS_KEY = 'x-amz-storage-class';

const DEFAULT_CONTENT_TYPE = 'binary/octet-stream';

/** Standard headers stored with an object, and their spelling in responses. */
const STANDARD: ReadonlyMap<string, string> = new Map([
  ['content-type', 'Content-Type'],
  ['cache-control', 'Cache-Control'],
  ['content-disposition', 'Content-Disposition'],
  ['content-encoding', 'Content-Encoding'],
  ['content-language', 'Content-Language'],
  ['expires', 'Expires'],
]);

/** Metadata that is returned as stored. */
const ANSWERED_AS_KEPT = new Set([
  'x-amz-object-lock-mode',
  'x-amz-object-lock-retain-until-date',
  'x-amz-object-lock-legal-hold',
  'x-amz-restore',
  REDIRECT_KEY,
]);

export interface RequestMetadata {
  readonly metaUser: Map<string, string>;
  /** Undefined for STANDARD. */
  readonly storageClass: string | undefined;
  readonly encryption: RequestedEncryption | undefined;
  readonly lock: VersionLock | undefined;
  /** A canned ACL. */
  readonly acl: string | undefined;
}

/**
 * The object metadata in a PUT, CopyObject or CreateMultipartUpload request.
 *
 * @throws S3Error MetadataTooLarge, InvalidStorageClass, InvalidTag, InvalidArgument, InvalidRedirectLocation, and the
 * errors of `requestedEncryption`
 */
export function requestMetadata(request: RawRequest): RequestMetadata {
  const metaUser = new Map<string, string>([['content-type', DEFAULT_CONTENT_TYPE]]);
  let size = 0;
  for (const name in request.message.headers) {
    if (MAY_ASK_MORE.test(name)) refuseUnsupported(request);
    if (STANDARD.has(name)) {
      const value = standardValue(name, headerValue(request, name) ?? '');
      if (value !== '') metaUser.set(name, decodeHeaderText(value));
    } else if (USER_METADATA.test(name)) {
      const value = decodeHeaderText(headerValue(request, name) ?? '');
      size += name.replace(USER_METADATA, '').length + Buffer.byteLength(value);
      metaUser.set(canonicalName(name), value);
    }
  }
  if (size > USER_METADATA_BYTES_MAX) {
    throw new S3Error('MetadataTooLarge', undefined, {
      fields: { Size: String(size), MaxSizeAllowed: String(USER_METADATA_BYTES_MAX) },
    });
  }
  const tags = header(request, 'x-amz-tagging');
  if (tags !== undefined) metaUser.set(TAGGING_KEY, checkTagText(tags));
  const redirect = header(request, REDIRECT_KEY);
  if (redirect !== undefined) {
    if (redirect.length > REDIRECT_BYTES_MAX || !/^(?:\/|https?:\/\/)/.test(redirect))
      throw new S3Error('InvalidRedirectLocation');
    metaUser.set(REDIRECT_KEY, decodeHeaderText(redirect));
  }
  const storageClass = requestStorageClass(request);
  if (storageClass !== undefined) metaUser.set(STORAGE_CLASS_KEY, storageClass);
  return {
    metaUser,
    storageClass,
    lock: requestLock(request),
    encryption: requestedEncryption(request),
    acl: header(request, 'x-amz-acl'),
  };
}

/** Removes `aws-chunked` from Content-Encoding: it describes how the request was sent, not the object's content. */
function standardValue(name: string, value: string): string {
  if (name !== 'content-encoding') return value;
  const kept = value.split(',').filter((coding) => coding.trim().toLowerCase() !== 'aws-chunked');
  return kept.join(',').trim();
}

/** Go's canonical header case, which MinIO stores: `X-Amz-Meta-Foo-Bar`. */
function canonicalName(name: string): string {
  return name.replace(/(^|-)([a-z])/g, (_, dash: string, letter: string) => dash + letter.toUpperCase());
}

function requestStorageClass(request: RawRequest): string | undefined {
  const storageClass = header(request, STORAGE_CLASS_KEY);
  if (storageClass === undefined || storageClass === 'STANDARD') return undefined;
  if (storageClass !== 'REDUCED_REDUNDANCY') throw new S3Error('InvalidStorageClass');
  return storageClass;
}

/** The prefixes of the headers that `refuseUnsupported` looks for. */
const MAY_ASK_MORE = /^x-amz-(?:write-offset-|meta-snowball-)/;

/** Rejects unsupported features instead of silently ignoring them. */
export function refuseUnsupported(request: RawRequest): void {
  const { headers } = request.message;
  if (headers['x-amz-write-offset-bytes'] !== undefined)
    throw new S3Error('NotImplemented', 'Appending to objects is not implemented.');
  if (headers['x-amz-meta-snowball-auto-extract'] === 'true')
    throw new S3Error(
      'NotImplemented',
      'An archive can be extracted only when it is uploaded in a single PUT request.',
    );
}

export function metaValue(info: Pick<ObjectInfo, 'metaUser'>, wanted: string): string | undefined {
  return info.metaUser.get(wanted) ?? findName(info.metaUser, wanted.toLowerCase());
}

export function etagOf(info: ObjectInfo): string {
  return metaValue(info, 'etag') ?? '';
}

/** The object's storage class, or the name of its tier if the object was transitioned. */
export function storageClassOf(info: ObjectInfo): string {
  return tierOf(info) ?? metaValue(info, STORAGE_CLASS_KEY) ?? 'STANDARD';
}

export function modTimeMs(info: { readonly modTimeNs: bigint }): number {
  return Number(info.modTimeNs / 1_000_000n);
}

/** The headers of a GET or HEAD that describe an object (not its length or range). */
export function objectHeaders(info: ObjectInfo): Record<string, string> {
  const headers: Record<string, string> = {
    'Last-Modified': new Date(modTimeMs(info)).toUTCString(),
    ETag: '""',
    'Content-Type': DEFAULT_CONTENT_TYPE,
  };
  if (info.versionId !== NULL_VERSION_ID) headers['x-amz-version-id'] = info.versionId;
  for (const [name, value] of info.metaUser) addKept(headers, name.toLowerCase(), value);
  const replication = replicationStatus(info);
  if (replication !== undefined) headers['x-amz-replication-status'] = replication;
  const tier = tierAloneOf(info);
  if (tier !== undefined) headers[STORAGE_CLASS_KEY] = encodeHeaderText(tier);
  return headers;
}

function addKept(headers: Record<string, string>, name: string, value: string): void {
  const standard = STANDARD.get(name);
  if (standard !== undefined) {
    if (value !== '') headers[standard] = encodeHeaderText(value);
  } else if (name === 'etag') headers['ETag'] = `"${value}"`;
  else if (USER_METADATA.test(name)) headers[encodeHeaderText(name)] = encodeWords(value);
  else if (name === STORAGE_CLASS_KEY) {
    if (value !== 'STANDARD') headers[STORAGE_CLASS_KEY] = encodeHeaderText(value);
  } else if (name === 'x-amz-tagging') {
    if (value !== '') headers['x-amz-tagging-count'] = String(value.split('&').length);
  } else if (ANSWERED_AS_KEPT.has(name) && value !== '') headers[name] = encodeHeaderText(value);
}

/**
 * The metadata that a copy inherits. It omits what belongs to the source version alone (ETag, object lock, replication
 * and restore state), and what CopyObject determines separately (tags, storage class and website redirect).
 */
export function copiedMetadata(source: ObjectInfo): Map<string, string> {
  const copied = new Map<string, string>();
  for (const [name, value] of source.metaUser) {
    const lower = name.toLowerCase();
    const isOwn =
      lower === 'etag' ||
      lower === REDIRECT_KEY ||
      lower === STORAGE_CLASS_KEY ||
      lower === 'x-amz-tagging' ||
      lower.startsWith('x-amz-object-lock-') ||
      lower.startsWith('x-amz-replication-') ||
      lower.startsWith('x-amz-restore');
    if (!isOwn) copied.set(name, value);
  }
  return copied;
}
