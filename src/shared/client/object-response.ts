/** Interprets the responses of HeadObject and GetObject. A missing or malformed header leaves its value unknown. */
import type { IncomingHttpHeaders } from 'node:http';
import { UsageError } from '../base/index.js';
import { readableHeaders } from './header-text.js';
import { parseCount, parseTime, unquote } from './s3-entries.js';
import type { GetOptions, ObjectBody, ObjectHead } from './s3-types.js';

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

interface ContentRange {
  readonly first: number;
  readonly last: number;
  readonly total: number | undefined;
}

export const single = (value: string | string[] | undefined): string | undefined =>
  typeof value === 'string' ? value : undefined;

function parseContentRange(text: string | undefined): ContentRange | undefined {
  const [first, last, total] =
    /^bytes[ =](\d+)-(\d+)\/(\d+|\*)$/i
      .exec(text ?? '')
      ?.slice(1)
      .map(parseCount) ?? [];
  if (first === undefined || last === undefined || first > last || last >= (total ?? Infinity)) return undefined;
  return { first, last, total };
}

export function objectHead(key: string, response: Response): ObjectHead {
  const headers = readableHeaders(response.headers);
  const range = headers['content-range'];
  const isPartial = response.status === 206 || range !== undefined;
  return {
    key,
    sizeBytes: parseCount(isPartial ? /\/(\d+)$/.exec(range ?? '')?.[1] : headers['content-length']),
    etag: unquote(headers.etag ?? ''),
    modifiedAt: parseTime(headers['last-modified']),
    versionId: single(headers['x-amz-version-id']),
    isDeleteMarker: headers['x-amz-delete-marker'] === 'true',
    storageClass: single(headers['x-amz-storage-class']) ?? '',
    contentType: headers['content-type'] ?? '',
    headers,
  };
}

function unstated({ key }: ObjectHead, what: string, header: string): never {
  throw new UsageError(
    `The ${what} of \`${key}\` is unknown, because the response has no valid ${header} header.`,
    'Check that no proxy in front of the server removes it.',
  );
}

/** For callers that cannot do without the size. Throws UsageError if it is unknown. */
export const knownSize = (head: ObjectHead): number => head.sizeBytes ?? unstated(head, 'size', 'Content-Length');

/** For callers that cannot do without the time. Throws UsageError if it is unknown. */
export const knownTime = (head: ObjectHead): Date =>
  head.modifiedAt ?? unstated(head, 'modification time', 'Last-Modified');

export const rangeHeader = ({ first, last }: NonNullable<GetOptions['range']>): string =>
  first < 0 ? `bytes=${first}` : `bytes=${first}-${last ?? ''}`;

/** True if the bytes are those of `range`, which may extend beyond the object. */
function isRange({ first, last, total }: ContentRange, range: NonNullable<GetOptions['range']>): boolean {
  if (total === undefined) return first === range.first && last === range.last;
  if (range.first < 0) return first === Math.max(0, total + range.first) && last === total - 1;
  return first === range.first && last === Math.min(range.last ?? Infinity, total - 1);
}

/** The bytes that a GetObject response holds. Throws UsageError unless they are the requested ones. */
export function extentOf(
  name: string,
  { status, headers }: Response,
  { range, partNumber, acceptsWholeObject = false }: GetOptions,
): Pick<ObjectBody, 'firstByte' | 'bodyBytes'> {
  const length = parseCount(headers['content-length']);
  const given = headers['content-range'];
  const wanted = range ? rangeHeader(range) : partNumber === undefined ? 'the whole object' : `part ${partNumber}`;
  const mismatch = (received: string): UsageError =>
    new UsageError(
      `The request for ${wanted} of ${name} was answered with ${received}.`,
      'Check that the server and any proxy in front of it support range requests.',
    );
  // Some servers describe an empty object or part with an impossible range.
  if (length === 0 && range === undefined && (status === 200 || partNumber !== undefined))
    return { firstByte: 0, bodyBytes: 0 };
  if (status === 200 && given === undefined) {
    const hasParts = /-(?!1$)\d+$/.test(unquote(headers.etag ?? ''));
    const isWanted =
      range === undefined
        ? partNumber === undefined || (partNumber === 1 && !hasParts)
        : (range.first === 0 && range.last === undefined) ||
          (length !== undefined && isRange({ first: 0, last: length - 1, total: length }, range));
    if (isWanted || acceptsWholeObject) return { firstByte: 0, bodyBytes: length };
    throw mismatch('the whole object');
  }
  const sent = parseContentRange(given);
  if (sent === undefined) throw mismatch(`status ${status} and no valid Content-Range`);
  const bodyBytes = sent.last - sent.first + 1;
  const isWhole = bodyBytes === sent.total;
  const isWanted = range === undefined ? partNumber !== undefined || isWhole : isRange(sent, range);
  if (!isWanted && !(isWhole && acceptsWholeObject)) throw mismatch(`${given}`);
  if (length !== undefined && length !== bodyBytes) throw mismatch(`${length} bytes for ${given}`);
  return { firstByte: sent.first, bodyBytes };
}

const codingOf = (value: string | string[] | undefined): string =>
  (single(value) ?? '').toLowerCase().replace(/^identity$/, '');

/** Proxies that compress or decompress a response weaken its ETag or append the coding to it. */
const hasAlteredEtag = ({ etag = '' }: IncomingHttpHeaders): boolean => /^W\/|-(?:gzip|br|zstd|deflate)"?$/.test(etag);

/**
 * True if a proxy may have compressed or decompressed the response. One sign is a missing Content-Length: S3 always
 * sends it, but a proxy that changes the content coding does not know the new length in advance.
 */
export const mayBeRecoded = (headers: IncomingHttpHeaders): boolean =>
  headers.etag !== undefined && (headers['content-length'] === undefined || hasAlteredEtag(headers));

export const mayBeDecompressed = (headers: IncomingHttpHeaders): boolean =>
  mayBeRecoded(headers) && codingOf(headers['content-encoding']) === '';

/** True if the object is stored with `Content-Encoding: gzip`. False if a proxy may have applied the compression. */
export const isStoredGzip = (headers: IncomingHttpHeaders): boolean =>
  !mayBeRecoded(headers) && codingOf(headers['content-encoding']) === 'gzip';

/** Throws UsageError if a GET response differs in its content coding from the object, as a HEAD describes it. */
export function refuseRecoded(name: string, sent: IncomingHttpHeaders, head: IncomingHttpHeaders): void {
  const coding = codingOf(sent['content-encoding']);
  const stored = codingOf(head['x-goog-stored-content-encoding'] ?? head['content-encoding']);
  const isHeadRecoded = coding !== '' && hasAlteredEtag(head) && head['content-length'] === undefined;
  if (coding === stored && !isHeadRecoded) return;
  throw new UsageError(
    `${name} was ${coding === '' ? 'decompressed' : `compressed with ${coding}`} in transit, so the response is not ` +
      'the stored object.',
    'Turn off compression and decompression in the proxy or CDN in front of the server.',
  );
}
