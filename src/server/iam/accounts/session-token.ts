/** Session tokens in MinIO's format: JWTs signed with a secret key. */
import { isRecord, tryParseJson } from '../../../shared/base/index.js';
import { decodeJwt, verifyJwt, type JwtClaims } from '../../../shared/encoding/index.js';
import { isNoPolicy } from '../../../shared/policy/index.js';

export { decodeJwt as tokenClaims, signJwt as signToken } from '../../../shared/encoding/index.js';

export type Claims = JwtClaims;

/**
 * Returns the claims; undefined if the token is malformed or was not signed with `secret`. HS384 and HS256 are accepted
 * because older tokens use them.
 */
export const openToken = (token: string, secret: string): Claims | undefined =>
  verifyJwt(token, secret, ['HS512', 'HS384', 'HS256']);

/** The token's session policy, if it has one. */
export const sessionPolicyOf = (token: string): unknown => sessionPolicyIn(decodeJwt(token));

export function sessionPolicyIn(claims: Claims): unknown {
  const encoded = claims['sessionPolicy'];
  const document =
    typeof encoded === 'string' ? tryParseJson(Buffer.from(encoded, 'base64').toString('utf8')) : undefined;
  return isRecord(document) && !isNoPolicy(document) ? document : undefined;
}

/** The claims for the login names of an LDAP user, the canonical one first. Only mts reads the aliases. */
export const ldapNameClaims = ([ldapUsername, ...aliases]: readonly string[]): Claims => ({
  ldapUsername,
  ldapAliases: aliases.length === 0 ? undefined : aliases,
});
