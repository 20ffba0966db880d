/**
 * CORS. A bucket's rules apply if it has any, else the server's allowed origins, which default to all as in MinIO. That
 * default is safe because a request for private data needs a signature, which a foreign page cannot make.
 */
import type { IncomingMessage } from 'node:http';
import { isStorageError, matchesWildcard } from '../../../shared/base/index.js';
import { bucketCors, corsRuleFor, type CorsRule } from '../../../shared/bucket/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import type { S3Response } from '../handler.js';

const EXPOSED =
  'Date,ETag,Server,Connection,Accept-Ranges,Content-Range,Content-Encoding,Content-Length,Content-Type,Content-Disposition,Last-Modified,Content-Language,Cache-Control,Retry-After,X-Amz-Bucket-Region,Expires,X-Amz*,x-amz*,*';
const METHODS = 'GET,PUT,HEAD,POST,DELETE,OPTIONS';

/** Adds the headers that let a cross-origin page read the response. */
export function corsHeaders(
  message: IncomingMessage,
  headers: Record<string, string>,
  allowedOrigins?: () => readonly string[],
): void {
  const { origin } = message.headers;
  if (origin === undefined) return;
  const allowed = allowedOrigins?.() ?? [];
  if (allowed.length > 0 && !allowed.some((pattern) => matchesWildcard(pattern, origin.toLowerCase()))) return;
  headers['Access-Control-Allow-Origin'] = origin;
  headers['Access-Control-Allow-Credentials'] = 'true';
  headers['Access-Control-Expose-Headers'] = EXPOSED;
}

/**
 * Responds to a preflight request. Access-Control-Allow-Origin is not set here: `corsHeaders` or `bucketCorsHeaders`
 * adds it when the response is sent, as for any other response.
 * @throws S3Error AccessForbidden
 */
export function preflight(message: IncomingMessage, rules: readonly CorsRule[] | undefined): S3Response {
  if (rules !== undefined) {
    if (ruleFor(message, rules) === undefined) throw new S3Error('AccessForbidden');
    return { status: 200 };
  }
  const wanted = message.headers['access-control-request-headers']?.toLowerCase();
  return {
    status: 204,
    headers: {
      'Access-Control-Allow-Methods': METHODS,
      ...(typeof wanted === 'string' ? { 'Access-Control-Allow-Headers': wanted } : {}),
    },
  };
}

/** True for a CORS preflight request. */
export function isPreflight({ method, headers }: IncomingMessage): boolean {
  return method === 'OPTIONS' && headers.origin !== undefined && headers['access-control-request-method'] !== undefined;
}

/** The CORS rules of a bucket; undefined if it has none or does not exist. Unreadable rules allow nothing. */
export async function corsRulesOf(
  store: Pick<ObjectStore, 'bucketSettings'>,
  bucket: string,
): Promise<readonly CorsRule[] | undefined> {
  if (bucket === '') return undefined;
  try {
    return bucketCors(await store.bucketSettings(bucket));
  } catch (error) {
    return isStorageError(error, 'bucket-not-found') ? undefined : [];
  }
}

/** Like corsHeaders, for a bucket's rules; empty if they do not allow the request. */
export function bucketCorsHeaders(message: IncomingMessage, rules: readonly CorsRule[]): Record<string, string> {
  const rule = ruleFor(message, rules);
  if (rule === undefined) return {};
  const isForAll = rule.origins.includes('*');
  const headers = wantedHeaders(message);
  return {
    'Access-Control-Allow-Origin': isForAll ? '*' : (message.headers.origin ?? ''),
    ...(!isForAll && { 'Access-Control-Allow-Credentials': 'true' }),
    'Access-Control-Allow-Methods': rule.methods.join(', '),
    ...(headers.length > 0 && { 'Access-Control-Allow-Headers': headers.join(', ') }),
    ...(rule.exposedHeaders.length > 0 && { 'Access-Control-Expose-Headers': rule.exposedHeaders.join(', ') }),
    ...(rule.maxAgeSeconds !== undefined && { 'Access-Control-Max-Age': String(rule.maxAgeSeconds) }),
    Vary: 'Origin, Access-Control-Request-Headers, Access-Control-Request-Method',
  };
}

function ruleFor(message: IncomingMessage, rules: readonly CorsRule[]): CorsRule | undefined {
  const method = message.headers['access-control-request-method'] ?? message.method ?? '';
  return corsRuleFor(rules, { origin: message.headers.origin ?? '', method, headers: wantedHeaders(message) });
}

function wantedHeaders({ headers }: IncomingMessage): string[] {
  const names = (headers['access-control-request-headers'] ?? '').split(',').map((name) => name.trim().toLowerCase());
  return names.filter((name) => name !== '');
}
