/** The console's S3 calls. Keys are percent-encoded in responses, because XML cannot represent every key. */
import { mapParallel } from '../../../../shared/base/parallel.js';
import type { Consent } from './consent.js';
import { errorText } from './errors.js';
import { API, call, CallError, xml, type Call } from './http.js';
import type { Query } from './route.js';

export interface StoredObject {
  readonly key: string;
  readonly size: number;
  readonly modifiedMs: number;
  /** Empty for a delete marker. */
  readonly etag: string;
}

export interface Version extends StoredObject {
  readonly id: string;
  readonly isLatest: boolean;
  readonly isDeleteMarker: boolean;
}

export interface Page<T> {
  readonly folders: readonly string[];
  readonly items: readonly T[];
  /** The query parameters for the next page; undefined on the last page. */
  readonly next: Readonly<Record<string, string>> | undefined;
}

/** Browsers resolve `.` and `..` in a URL, which would address another key or bucket; encoded slashes prevent that. */
const encodeKey = (key: string): string =>
  /(^|\/)\.\.?(\/|$)/.test(key) ? encodeURIComponent(key) : key.split('/').map(encodeURIComponent).join('/');

/** The path of a bucket or, with a key, of an object. */
export function pathOf(bucket: string, key = '', query: Query = {}): string {
  const given = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [value === '' ? name : `${name}=${encodeURIComponent(value)}`],
  );
  return `s3/${bucket}${key === '' ? '' : `/${encodeKey(key)}`}${given.length === 0 ? '' : `?${given.join('&')}`}`;
}

/** The URL from which the browser loads an object directly. */
export function addressOfObject(bucket: string, key: string, query: Query = {}): string {
  return API + pathOf(bucket, key, query);
}

const decodeKey = (text: string): string => decodeURIComponent(text.replaceAll('+', ' '));
const textIn = (node: ParentNode, name: string): string => node.querySelector(`:scope > ${name}`)?.textContent ?? '';

const prefixesIn = (root: Element): string[] =>
  [...root.querySelectorAll(':scope > CommonPrefixes > Prefix')].map((node) => decodeKey(node.textContent ?? ''));

export async function listObjects(bucket: string, query: Query, signal?: AbortSignal): Promise<Page<StoredObject>> {
  const path = pathOf(bucket, '', { 'list-type': '2', 'encoding-type': 'url', ...query });
  const root = (await xml(path, { signal })).documentElement;
  const token = textIn(root, 'NextContinuationToken');
  return {
    folders: prefixesIn(root),
    items: [...root.querySelectorAll(':scope > Contents')].map((node) => ({
      key: decodeKey(textIn(node, 'Key')),
      size: Number(textIn(node, 'Size')),
      modifiedMs: Date.parse(textIn(node, 'LastModified')),
      etag: textIn(node, 'ETag'),
    })),
    next: token === '' ? undefined : { 'continuation-token': token },
  };
}

export async function listVersions(bucket: string, query: Query, signal?: AbortSignal): Promise<Page<Version>> {
  const root = (await xml(pathOf(bucket, '', { versions: '', 'encoding-type': 'url', ...query }), { signal }))
    .documentElement;
  const isTruncated = textIn(root, 'IsTruncated') === 'true';
  return {
    folders: prefixesIn(root),
    items: [...root.querySelectorAll(':scope > Version, :scope > DeleteMarker')].map((node) => ({
      key: decodeKey(textIn(node, 'Key')),
      id: textIn(node, 'VersionId'),
      size: Number(textIn(node, 'Size')),
      modifiedMs: Date.parse(textIn(node, 'LastModified')),
      etag: textIn(node, 'ETag'),
      isLatest: textIn(node, 'IsLatest') === 'true',
      isDeleteMarker: node.tagName === 'DeleteMarker',
    })),
    next: isTruncated
      ? {
          'key-marker': decodeKey(textIn(root, 'NextKeyMarker')),
          'version-id-marker': textIn(root, 'NextVersionIdMarker'),
        }
      : undefined,
  };
}

/** The current object of that key; undefined if there is none. */
async function findObject(bucket: string, key: string, signal?: AbortSignal): Promise<StoredObject | undefined> {
  try {
    const { headers } = await call(pathOf(bucket, key), { method: 'HEAD', signal });
    const modifiedMs = Date.parse(headers.get('last-modified') ?? '');
    return { key, size: Number(headers.get('content-length')), modifiedMs, etag: headers.get('etag') ?? '' };
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    // HeadObject fails for an object with SSE-C (400), and for a user who may list objects but not read them (403).
    if (!hasStatus(error, 400, 403)) throw error;
    const { items } = await listObjects(bucket, { prefix: key, delimiter: '/', 'max-keys': '1' }, signal);
    return items.find((item) => item.key === key);
  }
}

const hasStatus = (error: unknown, ...statuses: readonly number[]): boolean =>
  error instanceof CallError && statuses.includes(error.status);

/**
 * A placeholder for the ETag of an object that the user may neither read nor list. In `If-Match`, it matches any
 * object.
 */
export const ANY_ETAG = '*';
const FOUND_AT_ONCE = 100;

/** Looks up the current object for each of `keys`. Keys that have none are left out of the result. */
export async function findObjects(
  bucket: string,
  keys: readonly string[],
  signal?: AbortSignal,
): Promise<StoredObject[]> {
  const find = (key: string): Promise<StoredObject | undefined> =>
    findObject(bucket, key, signal).catch((error: unknown) => {
      if (hasStatus(error, 403)) return { key, size: 0, modifiedMs: 0, etag: ANY_ETAG };
      throw error;
    });
  return (await mapParallel(keys, FOUND_AT_ONCE, find)).filter((object) => object !== undefined);
}

/** All keys below a prefix, page after page. */
export async function* keysBelow(
  bucket: string,
  prefix: string,
  signal?: AbortSignal,
): AsyncGenerator<readonly StoredObject[]> {
  for (let next: Query | undefined = {}; next !== undefined;) {
    const page: Page<StoredObject> = await listObjects(bucket, { prefix, ...next }, signal);
    yield page.items;
    next = page.next;
  }
}

/**
 * All versions of an object, or of every object in a folder. Each page is yielded only after the next one was listed,
 * so the caller may delete a page's last version, which the request for the next page names as its `version-id-marker`.
 */
export async function* versionsIn(
  bucket: string,
  { key, isFolder }: { readonly key: string; readonly isFolder: boolean },
  signal?: AbortSignal,
): AsyncGenerator<readonly Version[]> {
  let previous: readonly Version[] = [];
  for (let next: Query | undefined = {}; next !== undefined;) {
    const page: Page<Version> = await listVersions(bucket, { prefix: key, ...next }, signal);
    yield previous;
    previous = page.items.filter((version) => isFolder || version.key === key);
    // Longer keys with the same prefix are listed after the object's own versions, so stop at the first such key.
    next = previous.length === page.items.length ? page.next : undefined;
  }
  yield previous;
}

export interface RemovalFailure {
  readonly key: string;
  readonly code: string;
  readonly message: string;
}

/** XML cannot hold these characters, not even as character references. */
const XML_INVALID_CHARACTERS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/;

/** An object, or with `id` one of its versions. */
export interface Removal {
  readonly key: string;
  readonly id?: string;
  readonly etag: string;
}

/** A write can replace the current object and the version `null`, but no other version. */
const isReplaceable = ({ id = 'null', etag }: Removal): boolean => id === 'null' && etag !== '';

/** Deletes one item. Rejects if it has been overwritten, so that its ETag differs from `item.etag`. */
export async function removeObject(consent: Consent, bucket: string, item: Removal): Promise<void> {
  const headers = isReplaceable(item) ? { 'if-match': item.etag } : {};
  await call(pathOf(bucket, item.key, { versionId: item.id }), { method: 'DELETE', consent, headers });
}

export const REMOVALS_MAX = 1000;

/**
 * Deletes the items, of which the caller may pass at most `REMOVALS_MAX`, and returns the failures. An item that has
 * been overwritten, so that its ETag differs, is not deleted and is a failure.
 */
export async function removeObjects(
  consent: Consent,
  bucket: string,
  items: readonly Removal[],
): Promise<RemovalFailure[]> {
  const rows: string[] = [];
  for (const item of items) {
    const { key, id } = item;
    const version = id === undefined ? '' : `<VersionId>${escapeXml(id)}</VersionId>`;
    const condition = isReplaceable(item) ? `<ETag>${escapeXml(item.etag)}</ETag>` : '';
    if (XML_INVALID_CHARACTERS.test(key)) await removeObject(consent, bucket, item);
    else rows.push(`<Object><Key>${escapeXml(key)}</Key>${version}${condition}</Object>`);
  }
  if (rows.length === 0) return [];
  const body = `<Delete><Quiet>true</Quiet>${rows.join('')}</Delete>`;
  // DeleteObjects requires a checksum. Compute a CRC-32 here, because browsers offer hash functions only to pages
  // served over TLS.
  const headers = { 'x-amz-checksum-crc32': crc32(new TextEncoder().encode(body)) };
  const document = await xml(pathOf(bucket, '', { delete: '' }), { method: 'POST', body, headers });
  return [...document.querySelectorAll('Error')].map((node) => ({
    key: textIn(node, 'Key'),
    code: textIn(node, 'Code'),
    message: errorText(textIn(node, 'Code'), textIn(node, 'Message')),
  }));
}

/** The CRC-32 checksum in base64. */
function crc32(bytes: Uint8Array): string {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return btoa(String.fromCharCode(...[24, 16, 8, 0].map((shift) => (~crc >>> shift) & 0xff)));
}

/** Control characters, which keys may contain, become character references. */
export const escapeXml = (text: string): string =>
  text.replace(/[<>&"'\u0000-\u001f]/g, (character) => `&#${character.charCodeAt(0)};`);

export const put = async (path: string, body: string, options: Call = {}): Promise<void> =>
  void (await call(path, { ...options, method: 'PUT', body }));

/** Parses XML. An empty string, which stands for a missing document, gives a document with an empty root element. */
export const parse = (text: string): Document =>
  new DOMParser().parseFromString(text === '' ? '<none/>' : text, 'application/xml');

/** The tags in the tagging document of a bucket or an object. */
export const tagsIn = (text: string): [name: string, value: string][] =>
  [...parse(text).querySelectorAll('Tag')].map((node) => [textIn(node, 'Key'), textIn(node, 'Value')]);

export const tagging = (tags: readonly (readonly [string, string])[]): string =>
  `<Tagging><TagSet>${tags
    .map(([name, value]) => `<Tag><Key>${escapeXml(name)}</Key><Value>${escapeXml(value)}</Value></Tag>`)
    .join('')}</TagSet></Tagging>`;
