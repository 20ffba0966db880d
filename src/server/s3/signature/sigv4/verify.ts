/** Signature version 4 in the Authorization header and in presigned URLs. */
import { S3Error } from '../../errors.js';
import { decodeHeaderText, restoreSignedHeaders, signedHeaderValue } from '../../request/headers.js';
import { header, type Identity, type RawRequest } from '../../request/request.js';
import { EMPTY_SHA256, stringsToSign, type SignedParts } from './canonical.js';
import {
  ALGORITHM,
  parseAmzDate,
  parseCredentialScope,
  formatAmzDate,
  type MalformedAuthCode,
  type CredentialScope,
} from './scope.js';
import { sign, signaturesEqual, type SigningKeys } from './signing-key.js';

/** Amazon's limit for the difference between a request's date and the server's. */
export const CLOCK_SKEW_MAX_MS = 15 * 60 * 1000;
/** A presigned URL lives seven days at most. */
const EXPIRES_MAX_SECONDS = 7 * 24 * 3600;

export interface AuthContext {
  readonly nowMs: number;
  readonly region: string;
  readonly keys: SigningKeys;
  /** The service that the credential scope must name; default `s3`. */
  readonly service?: 'sts';
  /** The body's hash, used if the request has no x-amz-content-sha256, which clients of other services omit. */
  readonly bodyHash?: string;
  /** Undefined for an access key that does not exist. */
  readonly lookup: (accessKey: string) => Identity | undefined;
}

/** The start of the signature chain of a body with signed chunks. */
export interface SeedSignature {
  readonly signature: string;
  readonly key: Buffer;
  readonly amzDate: string;
  readonly scope: string;
}

export interface Verified {
  readonly identity: Identity;
  /** The payload hash that was signed: hex SHA-256, UNSIGNED-PAYLOAD or one of the STREAMING names. */
  readonly payloadHash: string;
  /** Present only for Signature Version 4. */
  readonly seed?: SeedSignature;
}

export function verifyHeader(request: RawRequest, authorization: string, context: AuthContext): Verified {
  const { credential, signedHeaders, signature } = parseAuthorization(authorization, context);
  const identity = knownIdentity(context, credential.accessKey);
  restoreSignedHeaders(request, signedHeaders);
  const amzDate = requestDate(request);
  const dateMs = parseAmzDate(amzDate) ?? Number.NaN;
  if (Math.abs(context.nowMs - dateMs) > CLOCK_SKEW_MAX_MS) throw skewed(amzDate, context.nowMs);
  if (!amzDate.startsWith(credential.date))
    throw new S3Error('AuthorizationHeaderMalformed', 'The credential date does not match the request date.');
  const payloadHash = header(request, 'x-amz-content-sha256') ?? context.bodyHash ?? EMPTY_SHA256;
  refuseUnsignedHeaders(request, signedHeaders);
  return check(request, { signedHeaders, payloadHash }, signature, { credential, amzDate, identity, context });
}

export function verifyPresigned(request: RawRequest, context: AuthContext): Verified {
  const malformedCode = 'AuthorizationQueryParametersError';
  const { query } = request.target;
  const parameter = (name: string): string => {
    const value = query.get(name);
    if (value === undefined)
      throw new S3Error(malformedCode, `A Signature Version 4 presigned URL requires the parameter ${name}.`);
    return value;
  };
  if (parameter('X-Amz-Algorithm') !== ALGORITHM)
    throw new S3Error(malformedCode, `X-Amz-Algorithm only supports "${ALGORITHM}".`);
  const credential = parseCredentialScope(parameter('X-Amz-Credential'), context.region, malformedCode);
  const signedHeaders = parseSignedHeaders(parameter('X-Amz-SignedHeaders'), malformedCode);
  const amzDate = parameter('X-Amz-Date');
  const startMs = parseAmzDate(amzDate);
  if (startMs === undefined)
    throw new S3Error(malformedCode, 'X-Amz-Date must be in the ISO 8601 basic format "yyyyMMddTHHmmssZ".');
  const expiresSeconds = parseExpires(parameter('X-Amz-Expires'));
  const identity = knownIdentity(context, credential.accessKey);
  if (startMs > context.nowMs + CLOCK_SKEW_MAX_MS) throw new S3Error('AccessDenied', 'Request is not valid yet.');
  const endMs = startMs + expiresSeconds * 1000;
  if (context.nowMs > endMs) {
    throw new S3Error('AccessDenied', 'Request has expired.', {
      fields: { Expires: new Date(endMs).toISOString(), ServerTime: new Date(context.nowMs).toISOString() },
    });
  }
  restoreSignedHeaders(request, signedHeaders);
  refuseUnsignedHeaders(request, signedHeaders);
  refuseUnsignedExtensions(request, signedHeaders);
  const payloadHash =
    query.get('X-Amz-Content-Sha256') ?? header(request, 'x-amz-content-sha256') ?? 'UNSIGNED-PAYLOAD';
  const parts = { signedHeaders, payloadHash, signatureParameter: 'X-Amz-Signature' };
  const signature = parameter('X-Amz-Signature');
  return check(request, parts, signature, { credential, amzDate, identity, context });
}

interface CheckWith {
  readonly credential: CredentialScope;
  readonly amzDate: string;
  readonly identity: Identity;
  readonly context: AuthContext;
}

function check(request: RawRequest, parts: SignedParts, signature: string, given: CheckWith): Verified {
  const { credential, amzDate, identity } = given;
  const key = given.context.keys.get(identity.secretKey, credential);
  for (const text of stringsToSign(request, parts, amzDate, credential.scope)) {
    if (signaturesEqual(sign(key, text), signature)) {
      return { identity, payloadHash: parts.payloadHash, seed: { signature, key, amzDate, scope: credential.scope } };
    }
  }
  throw new S3Error('SignatureDoesNotMatch', undefined, {
    fields: { AWSAccessKeyId: identity.accessKey, SignatureProvided: signature.slice(0, 64) },
  });
}

function parseAuthorization(authorization: string, { region, service }: AuthContext) {
  const malformedCode = 'AuthorizationHeaderMalformed';
  let credential: string | undefined;
  let signed: string | undefined;
  let signature: string | undefined;
  for (const piece of authorization.slice(ALGORITHM.length).split(',')) {
    const field = piece.trim();
    const equals = field.indexOf('=');
    const name = field.slice(0, Math.max(equals, 0));
    const value = field.slice(equals + 1);
    if (name === 'Credential' && credential === undefined) credential = value;
    else if (name === 'SignedHeaders' && signed === undefined) signed = value;
    else if (name === 'Signature' && signature === undefined) signature = value;
    else
      throw new S3Error(
        malformedCode,
        'The authorization header must contain Credential, SignedHeaders and Signature exactly once each.',
      );
  }
  if (credential === undefined) throw new S3Error(malformedCode, 'The authorization header is missing Credential.');
  if (signed === undefined) throw new S3Error(malformedCode, 'The authorization header is missing SignedHeaders.');
  if (signature === undefined || signature === '')
    throw new S3Error(malformedCode, 'The authorization header is missing Signature.');
  return {
    credential: parseCredentialScope(decodeHeaderText(credential), region, malformedCode, service),
    signedHeaders: parseSignedHeaders(signed, malformedCode),
    signature,
  };
}

function parseSignedHeaders(text: string, malformedCode: MalformedAuthCode): string[] {
  const names = text.split(';');
  if (names.some((name) => name === '' || name !== name.toLowerCase())) {
    throw new S3Error(malformedCode, 'SignedHeaders must list header names in lower case, separated by semicolons.');
  }
  // Refuse repeated names. Each would add the header's value again, so a small request could make the server hash a
  // lot.
  if (new Set(names).size < names.length) throw new S3Error(malformedCode, 'SignedHeaders must list each header once.');
  return names;
}

function parseExpires(text: string): number {
  const seconds = /^-?\d{1,19}$/.test(text) ? Number(text) : Number.NaN;
  const malformedCode = 'AuthorizationQueryParametersError';
  if (Number.isNaN(seconds)) throw new S3Error(malformedCode, 'X-Amz-Expires should be a number.');
  if (seconds < 0) throw new S3Error(malformedCode, 'X-Amz-Expires must be non-negative.');
  if (seconds > EXPIRES_MAX_SECONDS)
    throw new S3Error(malformedCode, `X-Amz-Expires must be at most ${EXPIRES_MAX_SECONDS} seconds (a week).`);
  return seconds;
}

/** The date that was signed, as `yyyymmddThhmmssZ`; clients may send it in a Date header of HTTP's form. */
function requestDate(request: RawRequest): string {
  const amzDate = header(request, 'x-amz-date');
  if (amzDate !== undefined && parseAmzDate(amzDate) !== undefined) return amzDate;
  const text = amzDate ?? header(request, 'date');
  if (text === undefined)
    throw new S3Error('AccessDenied', 'AWS authentication requires a valid Date or x-amz-date header.');
  const ms = parseAmzDate(text) ?? Date.parse(text);
  if (!Number.isFinite(ms) || ms < 0 || ms > 253_402_300_799_000) {
    throw new S3Error('AccessDenied', 'AWS authentication requires a valid Date or x-amz-date header.');
  }
  return formatAmzDate(ms);
}

export function skewed(requestTime: string, nowMs: number): S3Error {
  return new S3Error('RequestTimeTooSkewed', undefined, {
    fields: {
      RequestTime: requestTime,
      ServerTime: new Date(nowMs).toISOString(),
      MaxAllowedSkewMilliseconds: String(CLOCK_SKEW_MAX_MS),
    },
  });
}

export function knownIdentity(context: AuthContext, accessKey: string): Identity {
  const identity = context.lookup(accessKey);
  if (identity === undefined)
    throw new S3Error('InvalidAccessKeyId', undefined, { fields: { AWSAccessKeyId: accessKey } });
  return identity;
}

/**
 * Headers that may be unsigned, as in MinIO: those that proxies such as CloudFront add, and those that grant nothing to
 * a client that adds them.
 */
const HARMLESS =
  /^x-amz-(?:acl|cf-id|checksum-[a-z0-9-]+|expected-bucket-owner|id-2|request-id|request-payer|sdk-checksum-algorithm|user-agent)$/;

/**
 * `Host` and every x-amz- header that is not HARMLESS must be signed. Otherwise the holder of a presigned PUT could add
 * x-amz-copy-source and read with the signer's permissions. Every signed header must also be present in the request.
 */
function refuseUnsignedHeaders(request: RawRequest, signedHeaders: readonly string[]): void {
  if (!signedHeaders.includes('host')) throw notSigned('host');
  for (const name in request.message.headers) {
    // This header need not be listed as signed, because its value is signed as the payload hash.
    if (name === 'x-amz-content-sha256') continue;
    if (name.startsWith('x-amz-') && !signedHeaders.includes(name) && !HARMLESS.test(name)) throw notSigned(name);
  }
  for (const name of signedHeaders) {
    if (signedHeaderValue(request, name) === undefined) {
      throw new S3Error('AccessDenied', 'A signed header is missing from the request.', {
        fields: { HeadersNotSigned: name },
      });
    }
  }
}

/**
 * The holder of a presigned URL must not add MinIO's extension headers, which can turn one deletion into that of a
 * whole prefix. `x-minio-extract` is exempt: it reads only the path that was signed.
 */
export function refuseUnsignedExtensions(request: RawRequest, signedHeaders: readonly string[]): void {
  for (const name in request.message.headers) {
    if (name.startsWith('x-minio-') && name !== 'x-minio-extract' && !signedHeaders.includes(name))
      throw notSigned(name);
  }
}

function notSigned(name: string): S3Error {
  return new S3Error('AccessDenied', 'There were headers present in the request which were not signed.', {
    fields: { HeadersNotSigned: name },
  });
}
