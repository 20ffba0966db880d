/**
 * Authentication: verifies a request's signature, of version 2 or 4, in the Authorization header or a presigned URL.
 */
import { accessDenied, S3Error } from '../errors.js';
import { removeHeader } from '../request/headers.js';
import { header, type RawRequest } from '../request/request.js';
import { ALGORITHM, parseAmzDate } from './sigv4/scope.js';
import { verifyHeader, verifyPresigned, type AuthContext, type Verified } from './sigv4/verify.js';
import { verifyHeaderV2, verifyPresignedV2 } from './sigv2.js';

/** Only an access key makes a URL presigned: a CDN may add a `Signature` of its own to the URL of a public object. */
const V4_KEY = 'X-Amz-Credential';
const V2_KEY = 'AWSAccessKeyId';

/** True if the request has no credentials. It may do only what the bucket policy allows anonymous users. */
export function isAnonymous(request: RawRequest): boolean {
  return request.message.headers.authorization === undefined && !hasQuerySignature(request);
}

export function hasQuerySignature({ target: { query } }: RawRequest): boolean {
  return query.has(V4_KEY) || query.has(V2_KEY);
}

/** The session token of temporary credentials; empty if there is none. */
export function sessionToken(request: RawRequest): string {
  return header(request, 'x-amz-security-token') ?? request.target.query.get('X-Amz-Security-Token') ?? '';
}

/**
 * @throws S3Error AccessDenied, SignatureDoesNotMatch, RequestTimeTooSkewed, InvalidAccessKeyId, and those of malformed
 * requests
 */
export function authenticate(request: RawRequest, context: AuthContext): Verified {
  const { authorization } = request.message.headers;
  if (!hasQuerySignature(request)) return verifyAuthorization(request, authorization ?? '', context);
  if (authorization?.startsWith('AWS') === true)
    throw new S3Error('InvalidArgument', 'Only one authentication mechanism is allowed per request.');
  // A presigned URL can arrive with the Authorization header of an application that redirected here. Remove it, so that
  // later checks do not take it for a verified signature.
  if (authorization !== undefined) removeHeader(request, 'authorization');
  return request.target.query.has(V4_KEY) ? verifyPresigned(request, context) : verifyPresignedV2(request, context);
}

export interface SignatureInfo {
  readonly version: 'AWS' | typeof ALGORITHM;
  readonly authType: 'REST-HEADER' | 'REST-QUERY-STRING' | 'POST';
  /** When a presigned URL was signed. Version 2 URLs do not say. */
  readonly presignedMs?: number | undefined;
}

/**
 * How a request was signed. Call it after `authenticate`, which removes the Authorization header from a request with a
 * presigned URL.
 */
export function signatureOf({ message: { headers }, target: { query } }: RawRequest): SignatureInfo {
  if (headers.authorization !== undefined)
    return { version: headers.authorization.startsWith('AWS ') ? 'AWS' : ALGORITHM, authType: 'REST-HEADER' };
  if (query.has(V4_KEY))
    return {
      version: ALGORITHM,
      authType: 'REST-QUERY-STRING',
      presignedMs: parseAmzDate(query.get('X-Amz-Date') ?? ''),
    };
  if (query.has(V2_KEY)) return { version: 'AWS', authType: 'REST-QUERY-STRING' };
  // The request is a POST form upload, whose form fields are passed here as `headers`.
  return { version: headers['awsaccesskeyid'] === undefined ? ALGORITHM : 'AWS', authType: 'POST' };
}

function verifyAuthorization(request: RawRequest, authorization: string, context: AuthContext): Verified {
  if (authorization.startsWith(ALGORITHM)) return verifyHeader(request, authorization, context);
  if (authorization.startsWith('AWS ')) return verifyHeaderV2(request, authorization, context);
  if (authorization === '') throw accessDenied('The request has no signature.');
  throw new S3Error(
    'InvalidRequest',
    `The authorization mechanism that you have provided is not supported. Use ${ALGORITHM}.`,
  );
}
