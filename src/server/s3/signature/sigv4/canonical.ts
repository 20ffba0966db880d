/**
 * The canonical request of signature version 4, from the raw path, query and headers. Text is latin1 throughout, as
 * node hands headers over, so that bytes above ASCII are hashed as they came.
 */
import { createHash } from 'node:crypto';
import type { RawRequest } from '../../request/request.js';
import { decodeHeaderText, signedHeaderValue } from '../../request/headers.js';
import { decodeComponent, encodePath, encodeUri, type Query } from '../../request/query.js';
import { ALGORITHM } from './scope.js';

/** Hex SHA-256 of the empty string. */
export const EMPTY_SHA256 = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';

export interface SignedParts {
  /** Lower case, in the order in which the client signed them. */
  readonly signedHeaders: readonly string[];
  readonly payloadHash: string;
  /** The query parameter that carries the signature itself, left out of what is signed. */
  readonly signatureParameter?: string;
}

/**
 * The strings that the client may have signed. The first follows the specification. The others combine these deviations
 * of real clients:
 * - The path is signed as it was sent, instead of in S3's canonical encoding.
 * - Runs of any white space in header values are collapsed, not only runs of spaces (botocore, the JavaScript SDK).
 * - Repeated query parameters keep the order in which they were sent, instead of being sorted by value (minio-go, mc).
 */
export function* stringsToSign(
  request: RawRequest,
  parts: SignedParts,
  amzDate: string,
  scope: string,
): Generator<string> {
  const { rawPath, query } = request.target;
  const encoded = encodePath(decodeComponent(rawPath, false));
  const specified = canonicalHeaders(request, parts, joinSpaces);
  const sorted = canonicalQuery(query, parts.signatureParameter, comparePairs);
  // Nearly all clients sign this one, so the others are computed only if it fails.
  yield toSign(encoded, sorted, specified);
  const paths = encoded === rawPath ? [encoded] : [encoded, rawPath];
  const asSent = canonicalQuery(query, parts.signatureParameter, compareNames);
  const queries = asSent === sorted ? [sorted] : [sorted, asSent];
  const joined = canonicalHeaders(request, parts, joinWhiteSpace);
  for (const headers of joined === specified ? [specified] : [specified, joined])
    for (const one of queries)
      for (const path of paths)
        if (path !== encoded || one !== sorted || headers !== specified) yield toSign(path, one, headers);

  function toSign(path: string, canonical: string, headers: string): string {
    const text = `${request.method}\n${path}\n${canonical}\n${headers}`;
    const digest = createHash('sha256').update(text, 'latin1').digest('hex');
    return `${ALGORITHM}\n${amzDate}\n${scope}\n${digest}`;
  }
}

function canonicalHeaders(request: RawRequest, parts: SignedParts, canonicalValue: (value: string) => string): string {
  let headers = '';
  for (const name of parts.signedHeaders)
    headers += `${name}:${canonicalValue(signedHeaderValue(request, name) ?? '')}\n`;
  return `${headers}\n${parts.signedHeaders.join(';')}\n${parts.payloadHash}`;
}

/**
 * Collapses runs of spaces. It does not `trim`: Node.js has done so, and `trim` would also remove the last byte of a
 * UTF-8 "à", which is a no-break space in latin1.
 */
function joinSpaces(value: string): string {
  return value.includes('  ') ? value.replace(/ +/g, ' ') : value;
}

function joinWhiteSpace(value: string): string {
  return Buffer.from(
    decodeHeaderText(value)
      .trim()
      .replace(/[\s\u001c-\u001f\u0085]+/g, ' '),
  ).toString('latin1');
}

type Pair = readonly [name: string, value: string];

/** Names and values encoded, in the order that `order` gives them. */
function canonicalQuery(query: Query, leaveOut: string | undefined, order: (a: Pair, b: Pair) => number): string {
  if (query.pairs.length === 0) return '';
  const encoded: Pair[] = [];
  for (const [name, value] of query.pairs) if (name !== leaveOut) encoded.push([encodeUri(name), encodeUri(value)]);
  return encoded
    .sort(order)
    .map(([name, value]) => `${name}=${value}`)
    .join('&');
}

/**
 * Sorts by name, then by value. Sorting the joined `name=value` strings would wrongly put `a-b=` before `a=`, because
 * '-' is less than '='.
 */
const comparePairs = (a: Pair, b: Pair): number => compareNames(a, b) || compare(a[1], b[1]);
const compareNames = ([a]: Pair, [b]: Pair): number => compare(a, b);

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
