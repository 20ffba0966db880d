/** ListObjects (1 and 2) and ListObjectVersions. */
import { isTransformed } from '../../../engine/content/index.js';
import type { ObjectInfo, ObjectSinks } from '../../../engine/store/index.js';
import { element, TextBytes, xmlDocument, xmlDocumentAround } from '../../../shared/encoding/index.js';
import { listed } from '../response/presented.js';
import { xmlResponse, type Handler, type S3Context, type S3Request, type S3Response } from '../handler.js';
import {
  type ObjectsParameters,
  type ObjectsV2Parameters,
  type PageParameters,
  type VersionsParameters,
  encodeToken,
} from '../parameters/list.js';
import { trimKey } from '../parameters/values.js';
import { listArchive } from './archive.js';
import {
  briefEntry,
  metadataElements,
  objectEntry,
  prefixEntries,
  shownKey,
  versionEntry,
  type Listed,
} from './listing-entries.js';

/** Prefix, delimiter and the other elements common to all listings. */
function echo(bucket: string, page: PageParameters, isTruncated: boolean): string {
  const delimiter = page.delimiter === '' ? undefined : shownKey(page.delimiter, page.entries);
  return (
    element('Name', bucket) +
    element('Prefix', shownKey(page.prefix, page.entries)) +
    element('MaxKeys', page.limit) +
    element('Delimiter', delimiter) +
    (page.entries.isUrlEncoded ? element('EncodingType', 'url') : '') +
    element('IsTruncated', isTruncated)
  );
}

export const listObjects: Handler<ObjectsParameters> = async (context, request, page) => {
  const { marker } = page;
  const listing = await listPage(context, request, page, marker);
  const next =
    listing.isTruncated && listing.next !== undefined
      ? element('NextMarker', shownKey(listing.next, page.entries))
      : '';
  const body =
    echo(request.bucket, page, listing.isTruncated) + element('Marker', shownKey(marker, page.entries)) + next;
  return answer(body, listing, page);
};

export const listObjectsV2: Handler<ObjectsV2Parameters> = async (context, request, page) => {
  if (page.wantsLostKeys) return listLostKeys(context, request, page);
  const { startAfter, token } = page;
  const listing = page.isInArchive
    ? await listArchive(context, request, page)
    : await listPage(context, request, page, page.after);
  const next = listing.isTruncated && listing.next !== undefined ? encodeToken(listing.next) : undefined;
  const body =
    echo(request.bucket, page, listing.isTruncated) +
    (startAfter === undefined ? '' : element('StartAfter', shownKey(startAfter, page.entries))) +
    element('ContinuationToken', token) +
    element('NextContinuationToken', next) +
    element('KeyCount', listing.count);
  return answer(body, listing, page);
};

/** The keys are in no order, and one key can be on several pages. */
async function listLostKeys(
  { store }: S3Context,
  { bucket }: S3Request,
  page: ObjectsV2Parameters,
): Promise<S3Response> {
  const { keys, next } = await store.lostKeys(bucket, page.prefix, page.token === undefined ? '' : page.after);
  const body =
    (page.entries.isUrlEncoded ? element('EncodingType', 'url') : '') +
    element('IsTruncated', next !== undefined) +
    element('NextContinuationToken', next && encodeToken(next)) +
    keys.map((key) => `<Lost>${element('Key', shownKey(key, page.entries))}</Lost>`).join('');
  return xmlResponse(xmlDocument('ListLostKeysResult', body));
}

/**
 * Serializes each object as it arrives: objects held until the page ends would be copied by every garbage collection.
 */
async function listPage(context: S3Context, request: S3Request, page: PageParameters, after: string): Promise<Listed> {
  const { bucket } = request;
  const { withMetadata } = page.entries;
  if (page.limit === 0) {
    await context.store.bucketSettings(bucket);
    return { count: 0, contents: new Uint8Array(0), prefixes: [], isTruncated: false };
  }
  const text = new TextBytes();
  let objectCount = 0;
  /**
   * The entries that `addLate` appends after the listing. An object goes here if its entry may need asynchronous work:
   * it is encrypted or compressed, or showing its metadata needs a permission check. To keep the order, all following
   * entries go here too, as XML strings if they need no such work.
   */
  const late: (ObjectInfo | string)[] = [];
  const addEntry = (entry: string): void => {
    if (late.length > 0) late.push(entry);
    else text.add(entry);
  };
  const onObject = (info: ObjectInfo): void => {
    objectCount++;
    if (withMetadata || isTransformed(info)) late.push(info);
    else addEntry(objectEntry(info, page.entries));
  };
  const onBrief: ObjectSinks['onBrief'] = (key, object) => {
    objectCount++;
    addEntry(briefEntry(key, object, page.entries));
  };
  const addLate = async (): Promise<void> => {
    const entries = late.map(async (one) => {
      if (typeof one === 'string') return one;
      const info = await listed(context, bucket, one);
      return objectEntry(info, page.entries, withMetadata ? await metadataElements(request, info) : '');
    });
    for (const entry of await Promise.all(entries)) text.add(entry);
  };
  const { prefix, delimiter, limit } = page;
  if (prefix.startsWith('/')) {
    (await objectsCalled(context, bucket, prefix)).forEach(onObject);
    await addLate();
    return { count: objectCount, contents: text.bytes, prefixes: [], isTruncated: false };
  }
  const listing = await context.store.list(bucket, {
    prefix,
    delimiter,
    after,
    limit,
    onObject,
    ...(!withMetadata && { onBrief }),
  });
  listing.objects.forEach(onObject);
  await addLate();
  return { ...listing, count: objectCount + listing.prefixes.length, contents: text.bytes };
}

/**
 * Lists a prefix that begins with a slash, which no key does. `/a` finds only the object `a`, and reports it as `/a`;
 * `/a/` finds nothing below `a/`.
 */
async function objectsCalled(context: S3Context, bucket: string, name: string): Promise<ObjectInfo[]> {
  const key = trimKey(name);
  const { objects } = await context.store.list(bucket, { prefix: key, delimiter: '', after: '', limit: 1 });
  return objects.filter((info) => info.key === key).map((info) => ({ ...info, key: name }));
}

function answer(head: string, { contents, prefixes }: Listed, page: PageParameters): S3Response {
  return xmlResponse(xmlDocumentAround('ListBucketResult', head, contents, prefixEntries(prefixes, page.entries)));
}

export const listObjectVersions: Handler<VersionsParameters> = async (context, request, page) => {
  const { keyMarker, versionMarker } = page;
  if (page.limit === 0) await context.store.bucketSettings(request.bucket);
  const listing =
    page.limit === 0
      ? { versions: [], prefixes: [], isTruncated: false }
      : await context.store.listVersions(request.bucket, {
          prefix: page.prefix,
          delimiter: page.delimiter,
          after: keyMarker,
          limit: page.limit,
          ...(versionMarker === '' ? {} : { afterVersionId: versionMarker }),
        });
  const versions = await Promise.all(listing.versions.map((version) => listed(context, request.bucket, version)));
  const metadata = page.entries.withMetadata
    ? await Promise.all(
        versions.map(async (info) => (info.kind === 'object' ? metadataElements(request, info, info.versionId) : '')),
      )
    : [];
  const body =
    echo(request.bucket, page, listing.isTruncated) +
    element('KeyMarker', shownKey(keyMarker, page.entries)) +
    element('VersionIdMarker', versionMarker) +
    ('nextKey' in listing && listing.nextKey !== undefined
      ? element('NextKeyMarker', shownKey(listing.nextKey, page.entries))
      : '') +
    element('NextVersionIdMarker', 'nextVersionId' in listing ? listing.nextVersionId : undefined) +
    versions.map((info, index) => versionEntry(info, page.entries, metadata[index])).join('') +
    prefixEntries(listing.prefixes, page.entries);
  return xmlResponse(xmlDocument('ListVersionsResult', body));
};
