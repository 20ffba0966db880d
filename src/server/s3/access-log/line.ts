/** Access log lines in the AWS format: space-separated fields, with `-` for a missing value. */
import type { TLSSocket } from 'node:tls';
import { sanitize } from '../../../shared/base/index.js';
import { clientOf } from '../../../shared/net/index.js';
import { S3Error } from '../errors.js';
import type { Exchange } from '../exchange.js';
import type { Deletion } from '../handler.js';
import { OWNER_ID } from '../handlers/listing-entries.js';
import { encodePath, type RequestTarget } from '../request/query.js';

/** The subject of one line; a request can affect several objects. */
export interface LoggedOperation extends Deletion {
  readonly bucket: string;
  /** The operation's name in the log, such as `REST.GET.OBJECT`. */
  readonly operation: string;
}

/** Escapes client input so that it stays one field. */
const bare = (text: string | undefined): string =>
  text === undefined || text === '' ? '-' : text.replace(/[^\x21-\x7e]|["[\]]/gu, encodeURIComponent);
const quoted = (text: string | undefined): string =>
  `"${(text || '-').replace(/[^\x20-\x7e]|"/gu, encodeURIComponent)}"`;
const count = (number: number | undefined): string => (number === undefined || number === 0 ? '-' : number.toFixed(0));

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** `[06/Feb/2026:00:00:38 +0000]` */
function timeField(ms: number): string {
  const [date = '', time = ''] = new Date(ms).toISOString().split(/[T.]/);
  const [year = '', month = '', day = ''] = date.split('-');
  return `[${day}/${MONTHS[Number(month) - 1] ?? ''}/${year}:${time} +0000]`;
}

/** @param startedMs the wall-clock time of the request's start, unlike `exchange.startedMs`, which is monotonic */
export function accessLine(
  exchange: Exchange,
  target: RequestTarget,
  loggedOperation: LoggedOperation,
  { startedMs, durationMs }: { readonly startedMs: number; readonly durationMs: number },
): string {
  const { message, requestId, requester, sent, responseHeaders } = exchange;
  const { headers, method = '', httpVersion } = message;
  const socket = message.socket as Partial<TLSSocket>;
  const query = target.rawQuery === '' ? '' : `?${sanitize(target.rawQuery)}`;
  return [
    OWNER_ID,
    loggedOperation.bucket,
    timeField(startedMs),
    bare(clientOf(message).address),
    requester === undefined
      ? '-'
      : requester.isRoot
        ? OWNER_ID
        : `arn:aws:iam::${OWNER_ID}:user/${encodePath(requester.user)}`,
    requestId,
    loggedOperation.operation,
    bare(encodePath(loggedOperation.key)),
    quoted(`${method} ${target.rawPath}${query} HTTP/${httpVersion}`),
    count(loggedOperation.status),
    bare(loggedOperation.errorCode),
    count(sent?.bytes),
    count(objectSize(exchange, loggedOperation)),
    durationMs.toFixed(0),
    sent === undefined ? '-' : (sent.firstByteMs - exchange.startedMs).toFixed(0),
    quoted(sanitize(headers.referer ?? '')),
    quoted(headers['user-agent']),
    bare(loggedOperation.versionId),
    bare(responseHeaders['x-amz-id-2']),
    ...signatureFields(exchange, target, socket),
    bare(headers.host),
    bare(socket.getProtocol?.() ?? undefined),
    // The fields for access points and ACLs, which are not supported.
    '-',
    '-',
  ].join(' ');
}

/** Signature version, cipher suite and authentication type. */
function signatureFields(
  { message, requester }: Exchange,
  { query }: RequestTarget,
  socket: Partial<TLSSocket>,
): readonly string[] {
  const cipher = bare(socket.getCipher?.()?.name);
  const { authorization } = message.headers;
  const isInQuery = query.has('X-Amz-Credential') || query.has('AWSAccessKeyId');
  if (requester === undefined || (authorization === undefined && !isInQuery)) return ['-', cipher, '-'];
  const isOld = authorization?.startsWith('AWS ') ?? !query.has('X-Amz-Credential');
  return [isOld ? 'SigV2' : 'SigV4', cipher, authorization === undefined ? 'QueryString' : 'AuthHeader'];
}

/** The total object size, if the request or response headers contain it. */
function objectSize(
  { message, responseHeaders }: Exchange,
  { operation, errorCode }: LoggedOperation,
): number | undefined {
  if (errorCode !== undefined) return undefined;
  const { headers } = message;
  switch (operation) {
    case 'REST.GET.OBJECT':
    case 'REST.HEAD.OBJECT':
      return Number(responseHeaders['Content-Range']?.split('/')[1] ?? responseHeaders['Content-Length'] ?? 0);
    case 'REST.PUT.OBJECT':
    case 'REST.PUT.PART':
      return Number(headers['x-amz-decoded-content-length'] ?? headers['content-length'] ?? 0);
    default:
      return undefined;
  }
}

/** The S3 error code of the error that a request ended with. */
export function errorCodeOf(error: unknown): string | undefined {
  return error instanceof S3Error ? error.code : undefined;
}
