/**
 * Reads request headers as S3 does. Repeated headers are joined in the form that clients sign, and non-ASCII bytes are
 * read as UTF-8.
 */
import { getOrInsert, shortened } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';
import type { RequestTarget } from './query.js';
import type { MessageHead, RawRequest } from './request.js';

type HeaderCarrier = { readonly message: MessageHead };

/**
 * The value of a header, repeated ones joined by a comma (node would drop all but the first of some and join others
 * with a comma and a space, neither of which is what clients sign). Undefined where the header was not sent.
 *
 * @param name in lower case
 */
export function headerValue(request: HeaderCarrier, name: string): string | undefined {
  const { message } = request;
  const value = message.headers[name];
  if (value === undefined) return undefined;
  if (typeof value === 'string' && !hasRepeated(message)) return value;
  const values: string[] = [];
  const raw = message.rawHeaders;
  for (let index = 0; index + 1 < raw.length; index += 2) {
    if (raw[index]?.toLowerCase() === name) values.push(raw[index + 1] ?? '');
  }
  return values.join(',');
}

/** True if a header was sent twice. `rawHeaders` then has more name-value pairs than `headers` has entries. */
function hasRepeated(message: MessageHead): boolean {
  return getOrInsert(
    repeatedCache,
    message,
    () => Object.keys(message.headers).length * 2 !== message.rawHeaders.length,
  );
}
const repeatedCache = new WeakMap<MessageHead, boolean>();

/** Headers that identify the requester or the request, and would be ambiguous if repeated. */
const ONCE_ONLY = [
  'authorization',
  'host',
  'content-length',
  'content-md5',
  'x-amz-content-sha256',
  'x-amz-date',
  'x-amz-decoded-content-length',
  'x-amz-copy-source',
];

/** @throws S3Error InvalidRequest if a header that must be unique is repeated */
export function refuseRepeatedHeaders(request: HeaderCarrier): void {
  if (!hasRepeated(request.message)) return;
  const raw = request.message.rawHeaders;
  const seen = new Set<string>();
  for (let index = 0; index < raw.length; index += 2) {
    const name = raw[index]?.toLowerCase() ?? '';
    if (seen.has(name) && ONCE_ONLY.includes(name))
      throw new S3Error('InvalidRequest', `The header ${name} was sent more than once.`);
    seen.add(name);
  }
}

const ABOVE_ASCII = /[^\u0000-\u007f]/;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes a latin1 header value from Node.js as UTF-8 if it is valid, else as latin1, so that nothing is lost. */
export function decodeHeaderText(value: string): string {
  if (!ABOVE_ASCII.test(value)) return value;
  try {
    return utf8.decode(Buffer.from(value, 'latin1'));
  } catch {
    return value;
  }
}

const UNSENDABLE = /[\u0000-\u0008\u000a-\u001f\u007f]/g;

/** Text as a response header can carry it: UTF-8 bytes in node's latin1, control characters replaced by a space. */
export function encodeHeaderText(value: string): string {
  const bytes = ABOVE_ASCII.test(value) ? Buffer.from(value, 'utf8').toString('latin1') : value;
  return bytes.replace(UNSENDABLE, ' ');
}

/**
 * Headers that presigners hoist into the query string, where they have the same effect. Checksums are not among them:
 * the AWS SDK for JavaScript hoists the checksum of an empty body into every presigned PUT.
 */
const HOISTED_NAMES = [
  'acl', 'bucket-object-lock-enabled', 'bypass-governance-retention', 'copy-source(?:-.+)?', 'if-match-.+', 'meta-.+',
  'metadata-directive', 'object-lock-.+', 'server-side-encryption(?:-.+)?', 'storage-class', 'tagging',
  'tagging-directive', 'website-redirect-location', 'write-offset-bytes',
]; // prettier-ignore
const HOISTED = new RegExp(`^x-amz-(?:${HOISTED_NAMES.join('|')})$`);

/**
 * Turns hoisted query parameters back into headers; a header that was sent wins. Call it after verifying a version 4
 * signature, which covers the query, and before verifying a version 2 signature, which covers only headers. Returns
 * the names of the headers that it added.
 */
export function restoreHoistedHeaders({
  message,
  target,
}: HeaderCarrier & { readonly target: RequestTarget }): string[] {
  const restored: string[] = [];
  for (const [parameter, value] of target.query.pairs) {
    const name = parameter.toLowerCase();
    if (!HOISTED.test(name) || message.headers[name] !== undefined) continue;
    addHeader(message, name, Buffer.from(value).toString('latin1'));
    restored.push(name);
  }
  return restored;
}

/**
 * The headers that `restoreSignedHeaders` may take from the query string: those that describe the S3 operation. Headers
 * that describe the connection or frame the body, such as Host and Content-Length, never come from the query.
 */
const OF_THE_OPERATION =
  /^(?:x-amz-.+|x-minio-.+|if-.+|content-(?:type|md5|disposition|encoding|language)|cache-control|expires|range)$/;

/** Turns query parameters that a version 4 signature lists as headers into headers, with the same effect and checks. */
export function restoreSignedHeaders({ message, target }: RawRequest, signedHeaders: readonly string[]): void {
  for (const name of signedHeaders) {
    if (message.headers[name] !== undefined || !OF_THE_OPERATION.test(name)) continue;
    const value = queryValue(target, name);
    if (value === undefined) continue;
    if (!/^[\w-]+$/.test(name) || value.search(UNSENDABLE) >= 0)
      throw new S3Error('InvalidArgument', `The parameter ${shortened(name)} is not valid as a header.`);
    addHeader(message, name, value);
  }
}

/**
 * The value with which a header was signed; undefined if it is unknown. A proxy may have dropped Expect,
 * Transfer-Encoding or Content-Length, so their usual values are assumed if they are missing. Any other missing header
 * except Host is looked up in the query.
 */
export function signedHeaderValue(request: RawRequest, name: string): string | undefined {
  const value = headerValue(request, name);
  if (value !== undefined) return value;
  if (name === 'expect') return '100-continue';
  if (name === 'transfer-encoding') return 'chunked';
  // A missing Content-Length counts as 0 only without a body. A chunked body could otherwise exceed the signed length.
  if (name === 'content-length') return request.message.headers['transfer-encoding'] === undefined ? '0' : undefined;
  return name === 'host' ? undefined : queryValue(request.target, name);
}

/** The parameters with this name in any letter case, in the form of a header value. */
function queryValue({ query }: RequestTarget, name: string): string | undefined {
  const values = query.valuesIgnoringCase(name);
  return values === undefined ? undefined : Buffer.from(values.join(',')).toString('latin1');
}

function addHeader(message: MessageHead, name: string, value: string): void {
  message.headers[name] = value;
  message.rawHeaders.push(name, value);
}

export function removeHeader({ message }: HeaderCarrier, name: string): void {
  delete message.headers[name];
  const raw = message.rawHeaders;
  message.rawHeaders = raw.filter((_, index) => raw[index - (index % 2)]?.toLowerCase() !== name);
}
