/**
 * JWTs signed with a secret key (HMAC), as MinIO uses them for sessions and metrics. mts uses the library `jose` only
 * for OpenID's public-key tokens, because it has no synchronous API and takes 139 µs of CPU time to verify a session
 * token, against 11 µs here (Node.js 24).
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { isRecord, tryParseJson } from '../base/index.js';

export type JwtClaims = Readonly<Record<string, unknown>>;

const HASHES = { HS512: 'sha512', HS384: 'sha384', HS256: 'sha256' } as const;

export type JwtAlgorithm = keyof typeof HASHES;

/** Signs with HS512. */
export function signJwt(claims: JwtClaims, secret: string): string {
  const text = [{ alg: 'HS512', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${createHmac(HASHES.HS512, secret).update(text).digest('base64url')}`;
}

/**
 * Checks the signature only; the caller checks the claims, including the expiry.
 * @returns undefined if the token is malformed, names another algorithm (such as "none") or has another secret
 */
export function verifyJwt(token: string, secret: string, algorithms: readonly JwtAlgorithm[]): JwtClaims | undefined {
  const [header = '', payload = '', signature = '', extra] = token.split('.');
  const { alg } = decodePart(header) ?? {};
  const algorithm = algorithms.find((name) => name === alg);
  if (algorithm === undefined || extra !== undefined) return undefined;
  const expected = createHmac(HASHES[algorithm], secret).update(`${header}.${payload}`).digest();
  const actual = Buffer.from(signature, 'base64url');
  return actual.length === expected.length && timingSafeEqual(actual, expected) ? decodePart(payload) : undefined;
}

/**
 * Returns the claims without verifying the signature. Use it for trusted tokens, or to find out which secret to verify
 * a token with.
 */
export const decodeJwt = (token: string): JwtClaims => decodePart(token.split('.')[1] ?? '') ?? {};

function decodePart(part: string): JwtClaims | undefined {
  const value = tryParseJson(Buffer.from(part, 'base64url').toString('utf8'));
  return isRecord(value) ? value : undefined;
}
