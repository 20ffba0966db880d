/**
 * Client errors, which commands turn into messages. S3 errors keep every field of the server's response; the messages
 * for network failures are defined here.
 */
import { isTransientStatus, UsageError } from '../base/index.js';
import { productOfHeaders } from './product.js';
import { child, parseResponse, textOf } from './xml.js';

/** The fields of an S3 `<Error>` document, named as mc's JSON names them. */
export interface S3ErrorFields {
  readonly Code: string;
  readonly Message: string;
  readonly BucketName: string;
  readonly Key: string;
  readonly Resource: string;
  readonly RequestID: string;
  readonly HostID: string;
  readonly Region: string;
  readonly Server: string;
}

/** An error response. `message` is the server's, or a default if it sent none (HEAD). */
export class S3Error extends Error {
  override readonly name = 'S3Error';
  constructor(
    readonly status: number,
    readonly fields: S3ErrorFields,
    /** The `<Endpoint>` of a redirect. */
    readonly endpoint?: string,
    /** How long the server asked the client to wait before it retries. */
    readonly retryAfterMs?: number,
    readonly headers: ErrorResponse['headers'] = {},
  ) {
    // Ceph sends most errors without a message.
    super(fields.Message || `The server answered ${fields.Code || status}`);
  }

  /** The requested object or version is a delete marker. */
  get isDeleteMarker(): boolean {
    return this.headers['x-amz-delete-marker'] === 'true';
  }

  get code(): string {
    return this.fields.Code;
  }
}

/** A missing or partial response: refused, reset, unknown host, TLS, timeout. `message` names the request and cause. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  constructor(
    message: string,
    /** Node's code, e.g. `ECONNREFUSED`. */
    readonly code: string,
    cause: unknown,
    /** The source of the request's body failed, not the connection to the server. */
    readonly isFromSource = false,
  ) {
    super(message, { cause });
  }
}

/** True for an S3Error, and if codes are given, for one with one of them. */
export function isS3Error(error: unknown, ...codes: readonly string[]): error is S3Error {
  return error instanceof S3Error && (codes.length === 0 || codes.includes(error.code));
}

/** The server did not know the query of a request, and responded as if there were none. */
export class IgnoredOperation extends UsageError {}

/** True if the service lacks the operation. Services differ in the status and the code with which they say so. */
export const isUnsupported = (error: unknown): boolean =>
  error instanceof IgnoredOperation ||
  (error instanceof S3Error &&
    (error.status === 501 ||
      error.status === 405 ||
      /^X?(?:NotImplemented|NotSupported|Unsupported(?:Operation)?|MethodNotAllowed)$/.test(error.code)));

/** True if the server lacks the admin call, as MinIO lacks those of mts and older releases lack newer ones. */
export const isUnknownAdminCall = (error: unknown): boolean =>
  isS3Error(error) && (error.status === 426 || error.status === 501);

/** For responses without a body (HEAD) or with a non-XML body. */
const STATUS_WORDS: Readonly<Record<number, readonly [code: string, message: string]>> = {
  301: ['PermanentRedirect', 'The bucket is in another region.'],
  304: ['NotModified', 'Not modified.'],
  400: ['BadRequest', '400 Bad Request'],
  401: ['AccessDenied', 'Access Denied.'],
  403: ['AccessDenied', 'Access Denied.'],
  405: ['MethodNotAllowed', 'The specified method is not allowed against this resource.'],
  407: [
    'ProxyAuthenticationRequired',
    'The proxy requires authentication: check the user name and password in HTTP_PROXY.',
  ],
  409: ['Conflict', 'Bucket not empty.'],
  412: ['PreconditionFailed', 'At least one of the pre-conditions you specified did not hold'],
  416: ['InvalidRange', 'The requested range is not satisfiable'],
  501: ['MethodNotAllowed', 'The specified method is not allowed against this resource.'],
};

interface ErrorResponse {
  readonly status: number;
  readonly statusText: string;
  readonly body: string;
  readonly bucket: string;
  readonly key: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

const header = (answer: ErrorResponse, name: string): string => {
  const value = answer.headers[name];
  return typeof value === 'string' ? value : '';
};

/** Builds an S3Error from the response body, or from the status if there is none. Admin API errors are JSON. */
export function errorFromResponse(answer: ErrorResponse): S3Error {
  const admin = answer.body.startsWith('{') ? adminFields(answer) : undefined;
  if (admin !== undefined) return new S3Error(answer.status, admin);
  const document = answer.body === '' ? undefined : parseResponse(answer.body);
  // STS wraps the error in <ErrorResponse>.
  const root = document?.name === 'ErrorResponse' ? child(document, 'Error') : document;
  const isError = root?.name === 'Error';
  const [code, message] = isError ? [textOf(root, 'Code'), textOf(root, 'Message')] : wordsForStatus(answer);
  const fields: S3ErrorFields = {
    Code: code,
    Message: message,
    // Prefer the request's bucket: if the target bucket of a copy is missing, MinIO's error names the source bucket.
    BucketName: answer.bucket || textOf(root, 'BucketName'),
    Key: textOf(root, 'Key') || answer.key,
    Resource: textOf(root, 'Resource'),
    RequestID: textOf(root, 'RequestId') || header(answer, 'x-amz-request-id'),
    HostID: textOf(root, 'HostId') || header(answer, 'x-amz-id-2'),
    Region: textOf(root, 'Region') || header(answer, 'x-amz-bucket-region'),
    Server: header(answer, 'server'),
  };
  const endpoint = textOf(root, 'Endpoint');
  return new S3Error(answer.status, fields, endpoint || undefined, retryAfterMs(answer, code), answer.headers);
}

/**
 * The wait that the server requests. It is ignored for MinIO and a starting mts, which always ask for a minute or more,
 * although they are usually back within seconds.
 */
function retryAfterMs(answer: ErrorResponse, code: string): number | undefined {
  const text = header(answer, 'retry-after').trim();
  const isFixed = productOfHeaders(answer.headers) === 'minio' || code === 'XMinioServerNotInitialized';
  if (text === '' || isFixed || !isTransientStatus(answer.status)) return undefined;
  const nowMs = Date.parse(header(answer, 'date')) || Date.now();
  const delayMs = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs;
  return delayMs >= 0 ? delayMs : undefined;
}

/**
 * For an error in the body of a 200 response: the status that S3 normally sends with its code. Other codes get 400, and
 * so are treated as permanent failures.
 */
const LATE_STATUS: Readonly<Record<string, number>> = {
  InternalError: 500,
  ServiceUnavailable: 503,
  SlowDown: 503,
  RequestTimeout: 408,
  OperationAborted: 409,
  ConditionalRequestConflict: 409,
  AccessDenied: 403,
  NoSuchBucket: 404,
  NoSuchKey: 404,
  NoSuchUpload: 404,
  PreconditionFailed: 412,
};

/**
 * Builds the error for a 200 response whose body is an `<Error>` document. Slow operations, such as CopyObject, send
 * the status before they finish, so a failure appears only in the body.
 */
export function lateError(
  headers: ErrorResponse['headers'],
  body: string,
  { bucket = '', key = '' }: { readonly bucket?: string | undefined; readonly key?: string | undefined },
): S3Error {
  const code = textOf(parseResponse(body), 'Code');
  return errorFromResponse({ status: LATE_STATUS[code] ?? 400, statusText: '', headers, body, bucket, key });
}

function adminFields(answer: ErrorResponse): S3ErrorFields | undefined {
  try {
    const given = JSON.parse(answer.body) as Record<string, unknown>;
    const text = (name: string): string => (typeof given[name] === 'string' ? given[name] : '');
    if (text('Code') === '') return undefined;
    return {
      Code: text('Code'),
      Message: text('Message'),
      BucketName: text('BucketName'),
      Key: text('Key'),
      Resource: text('Resource'),
      RequestID: text('RequestId'),
      HostID: text('HostId'),
      Region: '',
      Server: header(answer, 'server'),
    };
  } catch {
    return undefined;
  }
}

/** A non-S3 redirect, by a proxy or from http to https. It is not followed, because that would leak the signature. */
function wordsForRedirect(answer: ErrorResponse): readonly [string, string] | undefined {
  const location = header(answer, 'location');
  if (answer.status < 300 || answer.status > 399 || !/^https?:/.test(location) || !URL.canParse(location))
    return undefined;
  if (header(answer, 'x-amz-bucket-region') !== '') return undefined;
  const { origin } = new URL(location);
  return [
    'Redirect',
    `The server redirects this request to ${origin}. If that is its S3 endpoint, update the alias: mts alias ` +
      `set ALIAS ${origin}`,
  ];
}

function wordsForStatus(answer: ErrorResponse): readonly [string, string] {
  const redirect = wordsForRedirect(answer);
  if (redirect !== undefined) return redirect;
  if (answer.status === 400 && /HTTP request (was sent )?to (an )?HTTPS/i.test(answer.body))
    return ['BadRequest', 'The server requires TLS: use https:// instead of http:// in the alias URL.'];
  const errorCode = header(answer, 'x-minio-error-code');
  if (errorCode !== '') return [errorCode, header(answer, 'x-minio-error-desc').replace(/^"|"$/g, '') || errorCode];
  if (answer.status === 404) {
    return answer.key === ''
      ? ['NoSuchBucket', 'The specified bucket does not exist']
      : ['NoSuchKey', 'The specified key does not exist.'];
  }
  return (
    STATUS_WORDS[answer.status] ?? [`${answer.status} ${answer.statusText}`, `${answer.status} ${answer.statusText}`]
  );
}

const NETWORK_WORDS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by peer',
  EPIPE: 'the server closed the connection',
  ENOTFOUND: 'no such host',
  EAI_AGAIN: 'DNS lookup failed',
  ETIMEDOUT: 'timed out',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  DEPTH_ZERO_SELF_SIGNED_CERT:
    'the certificate is self-signed; add it to certs/CAs in the configuration directory or use --insecure',
  SELF_SIGNED_CERT_IN_CHAIN:
    'the certificate chain contains a self-signed certificate; add it to certs/CAs in the configuration ' +
    'directory or use --insecure',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    'the certificate is signed by an unknown certificate authority (CA); add the CA certificate to certs/CAs ' +
    'in the configuration directory or use --insecure',
  CERT_HAS_EXPIRED: 'the certificate has expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'the certificate does not match the host name',
};

const NODE_DOWN = new Set([
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** True if the server cannot be reached, as opposed to one whose TLS certificate is not trusted. */
export const isNodeDown = (error: unknown): error is ConnectionError =>
  error instanceof ConnectionError && NODE_DOWN.has(error.code);

/** The error for an http:// URL of a server that requires TLS. */
export const requiresTls = ({ host }: URL): ConnectionError =>
  new ConnectionError(
    `The server at ${host} requires TLS: use https:// in the alias URL (mts alias set ALIAS https://${host})`,
    'ETLS',
    undefined,
  );

/** Converts a socket error to a ConnectionError. `what` is the request, e.g. `Get "http://host/"`. */
export function connectionError(error: unknown, what: string, isFromSource = false): ConnectionError {
  const code = (error as { code?: unknown }).code;
  const known = typeof code === 'string' ? code : 'EUNKNOWN';
  const text =
    (error instanceof Error && /wrong version number|packet length too long/.test(error.message)
      ? 'the server does not use TLS on this port; if that is intended, use http:// instead of https:// in the ' +
        'alias URL'
      : NETWORK_WORDS[known]) ?? (error instanceof Error && error.message !== '' ? error.message : known);
  return new ConnectionError(`${what}: ${text}`, known, error, isFromSource);
}

/** The error of `node:http` for a body that ends early. */
export const interruption = (): Error => Object.assign(new Error('aborted'), { code: 'ECONNRESET' });
