/**
 * Paginated S3 listings. Callers copy what is listed and remove what is not, so a response that is truncated,
 * unexpected or missing its marker must never be treated as complete.
 */
import { unescape } from 'node:querystring';
import { compareKeys, LIST_KEYS_MAX, UsageError } from '../base/index.js';
import { IgnoredOperation, isS3Error } from './errors.js';
import { knownSize, knownTime, objectHead } from './object-response.js';
import { isStandard } from './product.js';
import { S3Connection } from './s3-connection.js';
import { inVersionOrder, keyDecoder, objectEntry, partEntry, uploadEntry, versionEntry } from './s3-entries.js';
import type { S3Request } from './s3-request.js';
import type {
  BucketEntry,
  ListOptions,
  Marker,
  ObjectEntry,
  ObjectHead,
  Stated,
  Page,
  PartEntry,
  UploadEntry,
  VersionEntry,
} from './s3-types.js';
import { child, childrenOf, textOf, type XmlElement } from './xml.js';

type Query = Readonly<Record<string, string>>;
type KeyListOptions = ListOptions & { readonly startAfter?: string };

const EMPTY_PAGES_MAX = 100_000;

/** Where the next page starts: at the response's marker, or after the last row if the rows are sorted. */
interface Continuation {
  readonly rows: number;
  readonly serverMarker: Query | undefined;
  readonly afterLast: () => Query | undefined;
}

export class S3Listings extends S3Connection {
  /** ListBuckets, all pages. */
  async listBuckets(signal?: AbortSignal): Promise<BucketEntry[]> {
    const buckets: BucketEntry[] = [];
    let marker: Marker | undefined;
    do {
      const root = await this.document({ method: 'GET', query: marker?.query, signal }, 'ListAllMyBucketsResult');
      const rows = childrenOf(child(root, 'Buckets'), 'Bucket');
      buckets.push(
        ...rows.map((row) => ({ name: textOf(row, 'Name'), createdAt: new Date(textOf(row, 'CreationDate')) })),
      );
      const [token, name] = [textOf(root, 'ContinuationToken'), textOf(root, 'NextMarker')];
      const serverMarker = token !== '' ? { 'continuation-token': token } : name !== '' ? { marker: name } : undefined;
      marker = this.#next(root, marker, { rows: 0, serverMarker, afterLast: () => undefined });
    } while (marker !== undefined);
    return buckets;
  }

  /** ListObjectsV2, one page. Falls back to V1 markers for servers that support only ListObjects. */
  listObjects(bucket: string, options: KeyListOptions = {}): Promise<Page<ObjectEntry>> {
    return this.#firstFilled(options, (each) => this.#objects(bucket, each));
  }

  /** ListObjectVersions, one page; versions of a key come newest first. */
  listVersions(bucket: string, options: KeyListOptions = {}): Promise<Page<VersionEntry>> {
    return this.#firstFilled(options, (each) => this.#versions(bucket, each));
  }

  /** ListMultipartUploads, one page. */
  listUploads(bucket: string, options: ListOptions = {}): Promise<Page<UploadEntry>> {
    return this.#firstFilled(options, (each) => this.#uploads(bucket, each));
  }

  /** The keys with this prefix whose current version is lost, in byte order. Only mts keeps such a list. */
  async lostKeys(bucket: string, prefix: string, signal?: AbortSignal): Promise<string[]> {
    const keys = new Set<string>();
    const request = { method: 'GET', bucket, query: { 'list-type': '2', 'mts-lost': 'true' } } as const;
    let marker: Marker | undefined;
    do {
      // mts 0.6 ignores the parameter. It lists the objects, or reports that the bucket does not exist.
      const root = await this.#list(
        request,
        { prefix, marker, signal },
        'ListLostKeysResult',
        'ListBucketResult',
      ).catch((error: unknown) => {
        if (!isS3Error(error, 'NoSuchBucket')) throw error;
      });
      if (root?.name !== 'ListLostKeysResult') return [];
      const decode = keyDecoder(root);
      for (const row of childrenOf(root, 'Lost')) keys.add(decode(textOf(row, 'Key')));
      const serverMarker = { 'continuation-token': textOf(root, 'NextContinuationToken') };
      marker = this.#next(root, marker, { rows: 0, serverMarker, afterLast: () => undefined });
    } while (marker !== undefined);
    return [...keys].sort(compareKeys);
  }

  /** S3 allows a truncated page to be empty. Skipping those lets every caller take an empty page for the end. */
  async #firstFilled<T>(options: KeyListOptions, list: (each: KeyListOptions) => Promise<Page<T>>): Promise<Page<T>> {
    let page = await list(options);
    for (let count = 1; page.next !== undefined && page.entries.length + page.prefixes.length === 0; count++) {
      if (count === EMPTY_PAGES_MAX)
        throw new UsageError(`${this.alias.url} returned ${count} empty pages in a row, so the listing was stopped.`);
      page = await list({ ...options, marker: page.next });
    }
    return page;
  }

  async #objects(bucket: string, options: KeyListOptions): Promise<Page<ObjectEntry>> {
    const { marker } = options;
    const own = { 'list-type': '2', 'start-after': options.startAfter };
    const root = await this.#list({ method: 'GET', bucket, query: own }, options, 'ListBucketResult');
    const decode = keyDecoder(root);
    const rows = childrenOf(root, 'Contents').map((row) => objectEntry(row, decode));
    const entries = await this.#complete<ObjectEntry>(bucket, rows, options.signal);
    const page = this.#page(root, options, entries);
    const token = textOf(root, 'NextContinuationToken');
    const nextKey = this.#markerKey(root, 'NextMarker', [rows.at(-1)?.key, page.prefixes.at(-1)]);
    const after = (key: string): Query => ({ 'start-after': key, marker: key });
    return {
      ...page,
      next: this.#next(root, marker, {
        rows: rows.length + page.prefixes.length,
        serverMarker: token !== '' ? { 'continuation-token': token } : nextKey !== '' ? after(nextKey) : undefined,
        afterLast: () => {
          const keys = rows.map(({ key }) => key);
          const last = [keys.at(-1) ?? '', page.prefixes.at(-1) ?? ''].sort(compareKeys)[1] ?? '';
          return last !== '' && isAscending(keys) && isAscending(page.prefixes) ? after(last) : undefined;
        },
      }),
    };
  }

  async #versions(bucket: string, options: KeyListOptions): Promise<Page<VersionEntry>> {
    // Google's response has the root element of ListObjects.
    const root = await this.#list(
      { method: 'GET', bucket, query: { versions: '', 'key-marker': options.startAfter } },
      options,
      'ListVersionsResult',
      'ListBucketResult',
    );
    if (child(root, 'Contents') !== undefined)
      throw new IgnoredOperation(
        `${this.alias.url} does not support listing versions: it returned an object listing of \`${bucket}\` ` +
          'instead.',
        'Omit the flags that require versions.',
      );
    const decode = keyDecoder(root);
    const rows = root.children
      .filter(({ name }) => name === 'Version' || name === 'DeleteMarker')
      .map((row) => versionEntry(row, decode));
    const entries = inVersionOrder(await this.#complete<VersionEntry>(bucket, rows, options.signal));
    const page = this.#page(root, options, entries);
    const after = (key: string, versionId: string): Query => ({
      'key-marker': key,
      ...(versionId === '' ? {} : { 'version-id-marker': versionId }),
    });
    const nextKey = this.#markerKey(root, 'NextKeyMarker', [entries.at(-1)?.key, page.prefixes.at(-1)]);
    return {
      ...page,
      next: this.#next(root, options.marker, {
        rows: rows.length + page.prefixes.length,
        serverMarker: nextKey === '' ? undefined : after(nextKey, textOf(root, 'NextVersionIdMarker')),
        afterLast: () => {
          const last = entries.at(-1);
          return last === undefined || page.prefixes.length > 0 ? undefined : after(last.key, last.versionId);
        },
      }),
    };
  }

  async #uploads(bucket: string, options: ListOptions): Promise<Page<UploadEntry>> {
    const root = await this.#list(
      { method: 'GET', bucket, query: { uploads: '', 'max-uploads': options.maxKeys?.toString() } },
      { ...options, maxKeys: undefined },
      'ListMultipartUploadsResult',
    );
    const decode = keyDecoder(root);
    const entries = childrenOf(root, 'Upload').map((row) => uploadEntry(row, decode));
    const page = this.#page(root, options, entries);
    const after = (key: string, uploadId: string): Query => ({
      'key-marker': key,
      ...(uploadId === '' ? {} : { 'upload-id-marker': uploadId }),
    });
    const nextKey = this.#markerKey(root, 'NextKeyMarker', [entries.at(-1)?.key, page.prefixes.at(-1)]);
    return {
      ...page,
      next: this.#next(root, options.marker, {
        rows: entries.length + page.prefixes.length,
        serverMarker: nextKey === '' ? undefined : after(nextKey, textOf(root, 'NextUploadIdMarker')),
        afterLast: () => {
          const last = entries.at(-1);
          return last === undefined || page.prefixes.length > 0 ? undefined : after(last.key, last.uploadId);
        },
      }),
    };
  }

  /** ListParts, all pages. */
  async listParts(bucket: string, key: string, uploadId: string, signal?: AbortSignal): Promise<PartEntry[]> {
    const parts: PartEntry[] = [];
    let marker: Marker | undefined;
    do {
      const query = { uploadId, 'part-number-marker': '0', ...marker?.query };
      const root = await this.document({ method: 'GET', bucket, key, query, signal }, 'ListPartsResult');
      const page = childrenOf(root, 'Part').map(partEntry);
      parts.push(...page);
      const after = (number: string): Query | undefined =>
        Number(number) > 0 ? { 'part-number-marker': number } : undefined;
      marker = this.#next(root, marker, {
        rows: page.length,
        serverMarker: after(textOf(root, 'NextPartNumberMarker')),
        afterLast: () => after(String(page.at(-1)?.partNumber ?? 0)),
      });
    } while (marker !== undefined);
    return parts;
  }

  /** Fetches sizes and times missing from a listing with one HEAD per object. Drops objects that were deleted since. */
  async #complete<T extends ObjectEntry>(
    bucket: string,
    rows: readonly (Stated<T> & { readonly key: string; readonly versionId?: string })[],
    signal: AbortSignal | undefined,
  ): Promise<T[]> {
    if (rows.every(isComplete)) return rows as unknown as T[];
    const completed = rows.map(async (row) => {
      if (isComplete(row)) return [row];
      const { key, versionId } = row;
      let head: ObjectHead;
      try {
        head = objectHead(key, await this.finish({ method: 'HEAD', bucket, key, query: { versionId }, signal }));
      } catch (error) {
        if (isS3Error(error) && error.status === 404) return [];
        throw error;
      }
      return [{ ...row, sizeBytes: row.sizeBytes ?? knownSize(head), modifiedAt: row.modifiedAt ?? knownTime(head) }];
    });
    return (await Promise.all(completed)).flat() as unknown as T[];
  }

  /**
   * Requests one page with URL-encoded keys. If a key in the response is ambiguous, requests the page again without
   * encoding. For example, Ceph encodes the keys of incomplete uploads without setting `EncodingType`, and SeaweedFS
   * writes `+` for a plus in one row and for a space in another.
   */
  async #list(request: S3Request, options: ListOptions, ...names: string[]): Promise<XmlElement> {
    const { prefix = '', delimiter = '', maxKeys, marker, signal } = options;
    const send = (encoding: 'url' | undefined): Promise<XmlElement> => {
      const own = { prefix, delimiter, 'encoding-type': encoding, 'max-keys': maxKeys?.toString() };
      return this.document({ ...request, query: { ...request.query, ...own, ...marker?.query }, signal }, ...names);
    };
    const root = await send('url');
    const isDeclared = textOf(root, 'EncodingType') !== '';
    if (isDeclared && isStandard(this)) return root;
    const keys = root.children.map((row) => textOf(row, 'Key') + textOf(row, 'Prefix')).join();
    // Keep the encoded page if a key has a control character (`%00` to `%1F`), which unencoded XML could not carry.
    const isAmbiguous = isDeclared ? keys.includes('+') && !/%[01]/.test(keys) : /[%+]/.test(keys);
    return isAmbiguous ? send(undefined) : root;
  }

  /**
   * Returns the key after which the next page starts, from the element `name`. Ceph URL-encodes the keys in the rows
   * but not this marker, so decoding a marker such as `10%3A00` would skip keys. An ambiguous marker is therefore
   * matched against `lastRows`, the page's last key and last common prefix. If neither matches, the result is empty,
   * and the listing continues after its last row.
   */
  #markerKey(root: XmlElement, name: string, lastRows: readonly (string | undefined)[]): string {
    const text = textOf(root, name);
    if (lastRows.includes(text) || !/[%+]/.test(text) || textOf(root, 'EncodingType') === '') return text;
    if (isStandard(this)) return keyDecoder(root)(text);
    return (
      lastRows.find(
        (key) => key !== undefined && [text, text.replaceAll('+', ' ')].map((each) => unescape(each)).includes(key),
      ) ?? ''
    );
  }

  /** Throws on keys outside the prefix: the response belongs to another request, or its keys were decoded wrongly. */
  #page<T extends { readonly key: string }>(
    root: XmlElement,
    { prefix = '', marker }: ListOptions,
    entries: readonly T[],
  ): Omit<Page<T>, 'next'> {
    const decode = keyDecoder(root);
    const prefixes = childrenOf(root, 'CommonPrefixes').map((row) => decode(textOf(row, 'Prefix')));
    const stranger = [...entries.map(({ key }) => key), ...prefixes].find(
      (key) => key === '' || !(key.startsWith(prefix) || key.normalize().startsWith(prefix.normalize())),
    );
    if (stranger !== undefined)
      throw new UsageError(
        `${this.alias.url} returned the key ${JSON.stringify(stranger)} for the prefix ` +
          `${JSON.stringify(prefix)}; the listing was rejected.`,
      );
    // When continuing after a common prefix, some servers repeat it.
    return { entries, prefixes: prefixes.filter((name) => name !== marker?.query['marker']) };
  }

  /** Returns undefined at the end of a listing. Throws if the listing is truncated and cannot be continued. */
  #next(
    root: XmlElement,
    asked: Marker | undefined,
    { rows, serverMarker, afterLast }: Continuation,
  ): Marker | undefined {
    const truncated = textOf(root, 'IsTruncated').trim().toLowerCase();
    const hasMore = truncated === '' ? serverMarker !== undefined || rows >= LIST_KEYS_MAX : truncated !== 'false';
    if (!hasMore) return undefined;
    const query = serverMarker ?? afterLast();
    if (query === undefined)
      throw new UsageError(
        `${this.alias.url} returned a truncated listing without a continuation marker, so the listing cannot ` +
          'be completed.',
        'The partial listing was not acted on.',
      );
    return this.#advance(asked, query);
  }

  /**
   * Returns the marker for the next page, and throws if the server's markers form a cycle. The markers after pages 1,
   * 2, 4, 8 and so on are saved as `landmark`, and each new marker is compared with the last one saved.
   */
  #advance(asked: Marker | undefined, query: Query): Marker {
    const location = JSON.stringify(query);
    if (location === asked?.landmark)
      throw new UsageError(
        `${this.alias.url} repeated the continuation marker ${JSON.stringify(Object.values(query)[0])}, so the ` +
          'listing would never end.',
      );
    const steps = (asked?.steps ?? 0) + 1;
    return { query, steps, landmark: Number.isInteger(Math.log2(steps)) ? location : (asked?.landmark ?? location) };
  }
}

const isComplete = ({ sizeBytes, modifiedAt }: Pick<ObjectHead, 'sizeBytes' | 'modifiedAt'>): boolean =>
  sizeBytes !== undefined && modifiedAt !== undefined;

/** True if the names are unique and in byte order, as in S3. */
export function isAscending(names: readonly string[]): boolean {
  return names.every((name, index) => index === 0 || compareKeys(names[index - 1] ?? '', name) < 0);
}
