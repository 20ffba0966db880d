/** What the listings share: owner, times, encoded keys, entries for objects and versions. */
import { clientSize } from '../../../engine/content/index.js';
import type { BriefObject } from '../../../shared/format/index.js';
import type { ObjectInfo, ObjectListing, VersionInfo } from '../../../engine/store/index.js';
import { element, escapeXml, etagElement, wrap } from '../../../shared/encoding/index.js';
import type { S3Request } from '../handler.js';
import { checksumOf, storedChecksum, type ObjectChecksum } from '../response/object-checksum.js';
import type { EntryOptions } from '../parameters/list.js';
import { etagOf, metaValue, modTimeMs, storageClassOf, TAGGING_KEY, USER_METADATA } from '../parameters/metadata.js';
import { trimKey } from '../parameters/values.js';
import { encodePath } from '../request/query.js';

/** The owner that S3 responses show for every bucket and object. The ID and name are the same as in MinIO. */
export const OWNER_ID = '02d6176db174dc93cb1b899f7c6078f08654445fe8cf1b6ce98d8855f66bdbf4';
export const OWNER_NAME = 'minio';
export const OWNER = wrap('Owner', element('ID', OWNER_ID) + element('DisplayName', OWNER_NAME));
export const INITIATOR = wrap('Initiator', element('ID', OWNER_ID) + element('DisplayName', OWNER_NAME));

const MINUTE_MS = 60_000;
/** Caches the last formatted minute, without seconds: objects listed together were often written together. */
let minute = { startMs: Number.NaN, text: '' };

/** Formats a time as `2026-01-02T03:04:05.678Z`. A time outside the years 0 to 9999 is shown as the start of year 1. */
export function isoTime(ms: number): string {
  const sinceMs = ms - minute.startMs;
  if (sinceMs >= 0 && sinceMs < MINUTE_MS)
    return `${minute.text}${String(100_000 + sinceMs).slice(1, 3)}.${String(1000 + (sinceMs % 1000)).slice(1)}Z`;
  const iso = new Date(ms).toISOString();
  if (iso.startsWith('-') || iso.startsWith('+')) return '0001-01-01T00:00:00.000Z';
  minute = { startMs: Math.floor(ms / MINUTE_MS) * MINUTE_MS, text: iso.slice(0, 17) };
  return iso;
}

/** A page of objects. */
export interface Listed extends Pick<ObjectListing, 'prefixes' | 'isTruncated'> {
  readonly next?: string | undefined;
  /** The number of objects and common prefixes. */
  readonly count: number;
  /** The objects' `<Contents>` elements, as UTF-8. */
  readonly contents: Uint8Array;
}

/** A key as the listing shows it. */
export function shownKey(key: string, options: Pick<EntryOptions, 'isUrlEncoded'>): string {
  return options.isUrlEncoded ? encodePath(key) : key;
}

/** @param metadata from `metadataElements` */
export function objectEntry(info: ObjectInfo, options: EntryOptions, metadata = ''): string {
  return wrap(
    'Contents',
    keyAndTime(info.key, modTimeMs(info), options) + objectElements(info) + (options.withOwner ? OWNER : '') + metadata,
  );
}

/** Like `objectEntry`, for a BriefObject: only the time, size, ETag and checksum instead of all the metadata. */
export function briefEntry(key: string, object: BriefObject, options: EntryOptions): string {
  const { modTimeMs, etag, size, checksum } = object;
  const described = {
    etag,
    size,
    storageClass: 'STANDARD',
    checksum: checksum && checksumOf(checksum),
  };
  return wrap('Contents', keyAndTime(key, modTimeMs, options) + describe(described) + (options.withOwner ? OWNER : ''));
}

/** Delete markers have no storage class in AWS, but mc shows one for each version. */
const MARKER_CLASS = element('StorageClass', 'STANDARD');

export function versionEntry(info: VersionInfo, options: EntryOptions, metadata = ''): string {
  const version = element('VersionId', info.versionId) + element('IsLatest', info.isLatest);
  if (info.kind === 'delete-marker')
    return wrap('DeleteMarker', keyAndTime(info.key, modTimeMs(info), options) + MARKER_CLASS + version + OWNER);
  return wrap(
    'Version',
    keyAndTime(info.key, modTimeMs(info), options) + objectElements(info) + version + OWNER + metadata,
  );
}

export function prefixEntries(prefixes: readonly string[], options: Pick<EntryOptions, 'isUrlEncoded'>): string {
  return prefixes.map((prefix) => wrap('CommonPrefixes', element('Prefix', shownKey(prefix, options)))).join('');
}

function keyAndTime(key: string, modTimeMs: number, options: EntryOptions): string {
  return element('Key', shownKey(key, options)) + element('LastModified', isoTime(modTimeMs));
}

function objectElements(info: ObjectInfo): string {
  return describe({
    etag: etagOf(info),
    size: clientSize(info),
    storageClass: storageClassOf(info),
    checksum: storedChecksum(info),
  });
}

interface ObjectSummary {
  readonly etag: string;
  readonly size: number;
  readonly storageClass: string;
  readonly checksum: ObjectChecksum | undefined;
}

function describe({ etag, size, storageClass, checksum }: ObjectSummary): string {
  const algorithm = checksum
    ? element('ChecksumAlgorithm', checksum.name) + element('ChecksumType', checksum.scope)
    : '';
  return etagElement(etag) + element('Size', size) + element('StorageClass', storageClass) + algorithm;
}

/**
 * The elements that MinIO's `metadata=true` query parameter adds to an entry. The metadata is shown only if the
 * requester has the GetObject permission for the object, and the tags only with GetObjectTagging.
 *
 * @param versionId undefined in a listing of current objects
 */
export async function metadataElements(
  { bucket, permission }: S3Request,
  info: ObjectInfo,
  versionId?: string,
): Promise<string> {
  const key = trimKey(info.key);
  const mayRead = await permission.may('GetObject', bucket, key, { versionId }, info);
  const mayReadTags = await permission.may('GetObjectTagging', bucket, key, { versionId }, info);
  const tags = mayReadTags ? element('UserTags', metaValue(info, TAGGING_KEY) ?? '') : '';
  if (!mayRead) return tags;
  let user = '';
  for (const [name, value] of info.metaUser) {
    const lower = name.toLowerCase();
    const isShown =
      USER_METADATA.test(lower) ||
      lower === 'content-type' ||
      lower === 'content-encoding' ||
      lower === 'cache-control' ||
      lower === 'expires';
    if (isShown && /^[A-Za-z_][\w.-]*$/.test(name)) user += `<${name}>${escapeXml(value)}</${name}>`;
  }
  const { dataShards, parityShards } = info.erasure;
  return wrap('UserMetadata', user) + tags + wrap('Internal', element('K', dataShards) + element('M', parityShards));
}
