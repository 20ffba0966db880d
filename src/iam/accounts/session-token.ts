/**
 * Session tokens in MinIO's format: JWTs signed with a secret key (HMAC with SHA-512; shorter hashes in older ones).
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { isRecord, tryParseJson } from '../../base/index.js';
import { isNoPolicy } from '../policy/policy.js';

export type Claims = Readonly<Record<string, unknown>>;

const ALGORITHMS: Readonly<Record<string, string>> = { HS512: 'sha512', HS384: 'sha384', HS256: 'sha256' };

/** Returns the claims; undefined if the token is malformed or was signed with another secret. */
export function openToken(token: string, secret: string): Claims | undefined {
  const [head = '', body = '', signature = '', more] = token.split('.');
  const { alg } = objectOf(head) ?? {};
  const algorithm = typeof alg === 'string' && Object.hasOwn(ALGORITHMS, alg) ? ALGORITHMS[alg] : undefined;
  if (algorithm === undefined || more !== undefined) return undefined;
  const wanted = createHmac(algorithm, secret).update(`${head}.${body}`).digest();
  const given = Buffer.from(signature, 'base64url');
  return given.length === wanted.length && timingSafeEqual(given, wanted) ? objectOf(body) : undefined;
}

/** Returns the claims without verifying the signature: for trusted tokens only. */
export const tokenClaims = (token: string): Claims => objectOf(token.split('.')[1] ?? '') ?? {};

/** The token's session policy, if it has one. */
export const sessionPolicyOf = (token: string): unknown => sessionPolicyIn(tokenClaims(token));

export function sessionPolicyIn(claims: Claims): unknown {
  const sealed = claims['sessionPolicy'];
  const document = typeof sealed === 'string' ? objectIn(Buffer.from(sealed, 'base64')) : undefined;
  return document === undefined || isNoPolicy(document) ? undefined : document;
}

export function signToken(claims: Claims, secret: string): string {
  const text = [{ alg: 'HS512', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${createHmac('sha512', secret).update(text).digest('base64url')}`;
}

const objectOf = (part: string): Claims | undefined => objectIn(Buffer.from(part, 'base64url'));

function objectIn(bytes: Buffer): Claims | undefined {
  const value = tryParseJson(bytes.toString('utf8'));
  return isRecord(value) ? value : undefined;
}
