/** Parses and evaluates the headers of conditional requests (RFC 9110, section 13) as S3 does. */
import type { IncomingHttpHeaders } from 'node:http';
import { clientSize } from '../../../engine/content/index.js';
import type { ObjectInfo, VersionInfo } from '../../../engine/store/index.js';
import { presented } from '../response/presented.js';
import { S3Error } from '../errors.js';
import type { S3Context } from '../handler.js';
import type { RawRequest } from '../request/request.js';
import { etagOf, modTimeMs } from './metadata.js';

type ReadConditionResult = 'proceed' | 'not-modified' | 'failed';

/** If-Match, If-Unmodified-Since, If-None-Match, If-Modified-Since, and their equivalents for a copy source. */
const READ_NAMES = {
  object: ['if-match', 'if-unmodified-since', 'if-none-match', 'if-modified-since'],
  source: [
    'x-amz-copy-source-if-match',
    'x-amz-copy-source-if-unmodified-since',
    'x-amz-copy-source-if-none-match',
    'x-amz-copy-source-if-modified-since',
  ],
} as const;

export interface ReadConditions {
  readonly ifMatch: string | undefined;
  readonly unmodifiedSinceMs: number | undefined;
  readonly ifNoneMatch: string | undefined;
  readonly modifiedSinceMs: number | undefined;
}

/** Undefined if the request has no conditional header, which is the case for nearly all reads. */
export function readConditions(
  { message: { headers } }: RawRequest,
  of: 'object' | 'source' = 'object',
): ReadConditions | undefined {
  const [match, unmodifiedSince, noneMatch, modifiedSince] = READ_NAMES[of];
  if (!(match in headers || unmodifiedSince in headers || noneMatch in headers || modifiedSince in headers))
    return undefined;
  return {
    ifMatch: text(headers, match),
    unmodifiedSinceMs: date(headers, unmodifiedSince),
    ifNoneMatch: text(headers, noneMatch),
    modifiedSinceMs: date(headers, modifiedSince),
  };
}

export function evaluateReadConditions(
  conditions: ReadConditions | undefined,
  object: ObjectInfo,
): ReadConditionResult {
  if (conditions === undefined) return 'proceed';
  const { ifMatch, unmodifiedSinceMs, ifNoneMatch, modifiedSinceMs } = conditions;
  const changedMs = wholeSeconds(modTimeMs(object));
  if (ifMatch !== undefined) {
    if (!matches(ifMatch, etagOf(object))) return 'failed';
  } else if (unmodifiedSinceMs !== undefined && changedMs > unmodifiedSinceMs) return 'failed';
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch, etagOf(object)) ? 'not-modified' : 'proceed';
  return modifiedSinceMs !== undefined && changedMs <= modifiedSinceMs ? 'not-modified' : 'proceed';
}

/** If-Match and If-None-Match of a write. */
export interface WriteConditions {
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
}

export function writeConditions({ message: { headers } }: RawRequest): WriteConditions | undefined {
  const ifMatch = text(headers, 'if-match');
  const ifNoneMatch = text(headers, 'if-none-match');
  return ifMatch === undefined && ifNoneMatch === undefined ? undefined : { ifMatch, ifNoneMatch };
}

/** The conditions as a store precondition, which is called with the current object under its lock. */
export function writePrecondition(
  context: S3Context,
  bucket: string,
  conditions: WriteConditions | undefined,
): ((current: ObjectInfo | undefined) => Promise<void>) | undefined {
  if (conditions === undefined) return undefined;
  const { ifMatch, ifNoneMatch } = conditions;
  return async (stored) => {
    const current = stored && (await presented(context, bucket, stored));
    if (ifMatch !== undefined) {
      if (!current) throw new S3Error('NoSuchKey');
      if (!matches(ifMatch, etagOf(current))) throw failed('If-Match');
    }
    if (ifNoneMatch !== undefined && current && matches(ifNoneMatch, etagOf(current))) throw failed('If-None-Match');
  };
}

/** The conditions of one deletion: of DeleteObject's headers, or of an entry of DeleteObjects. */
export interface DeleteConditions {
  readonly etag: string | undefined;
  readonly modTimeMs: number | undefined;
  readonly size: number | undefined;
}

/** An invalid time or size is NaN, which matches no object. */
export function deleteConditions({ message: { headers } }: RawRequest): DeleteConditions {
  const modified = text(headers, 'x-amz-if-match-last-modified-time');
  const size = text(headers, 'x-amz-if-match-size');
  return {
    etag: text(headers, 'if-match'),
    modTimeMs: modified === undefined ? undefined : Date.parse(modified),
    size: size === undefined ? undefined : Number(size),
  };
}

export function isConditional(conditions: DeleteConditions): boolean {
  return conditions.etag !== undefined || conditions.modTimeMs !== undefined || conditions.size !== undefined;
}

/** @throws S3Error PreconditionFailed */
export function checkDelete(conditions: DeleteConditions, current: VersionInfo | undefined): void {
  if (!isConditional(conditions)) return;
  // A missing object counts as already deleted, whatever the conditions.
  if (!current) return;
  // A delete marker has no ETag or size, so it matches only `If-Match: *`.
  if (current.kind !== 'object') {
    if (conditions.etag === '*' && conditions.modTimeMs === undefined && conditions.size === undefined) return;
    throw failed('If-Match');
  }
  if (conditions.etag !== undefined && !matches(conditions.etag, etagOf(current))) throw failed('If-Match');
  if (conditions.modTimeMs !== undefined && wholeSeconds(modTimeMs(current)) !== wholeSeconds(conditions.modTimeMs)) {
    throw failed('x-amz-if-match-last-modified-time');
  }
  if (conditions.size !== undefined && clientSize(current) !== conditions.size) throw failed('x-amz-if-match-size');
}

export function failed(condition: string): S3Error {
  return new S3Error('PreconditionFailed', undefined, { fields: { Condition: condition } });
}

function matches(list: string, etag: string): boolean {
  return list.split(',').some((item) => item.trim() === '*' || stripEtag(item.trim()) === etag);
}

/** Removes the quotes and the weak prefix `W/`. */
export function stripEtag(etag: string): string {
  const strong = etag.startsWith('W/') ? etag.slice(2) : etag;
  return strong.length >= 2 && strong.startsWith('"') && strong.endsWith('"') ? strong.slice(1, -1) : strong;
}

function text(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'string' && value.trim() !== '' ? value.trim() : undefined;
}

/** An invalid date is ignored. */
function date(headers: IncomingHttpHeaders, name: string): number | undefined {
  const value = text(headers, name);
  const ms = value === undefined ? Number.NaN : Date.parse(value);
  return Number.isNaN(ms) ? undefined : ms;
}

/** HTTP dates have no fractional seconds. */
function wholeSeconds(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}
