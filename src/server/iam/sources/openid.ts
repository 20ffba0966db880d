/** OpenID authentication: accepts tokens that a provider has signed for this server. */
import { createHash } from 'node:crypto';
import type * as Jose from 'jose';
import type { JWTPayload, JWTVerifyGetKey } from 'jose';
import { errorMessage, StorageError, UsageError, type Clock } from '../../../shared/base/index.js';
import { openAgent } from '../../../shared/net/index.js';
import { namesIn } from '../accounts/documents.js';
import type { Claims } from '../accounts/session-token.js';
import {
  inTime,
  isOn,
  refuseExternalUser,
  SOURCE_MS,
  type IdentitySource,
  type Values,
  type ExternalIdentity,
} from './source.js';

export interface WebIdentity {
  readonly token: string;
  /** The access token for the provider's UserInfo endpoint. It may be empty unless `claim_userinfo` is on. */
  readonly accessToken: string;
}

/** Binds a browser's callback to its authorization request (RFC 7636; OpenID Connect Core, 3.1.2.1). */
export interface AuthorizationFlow {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  /** The redirect URI, unless one is configured. */
  readonly returnTo: string;
}

interface OpenIdTools {
  /** Part of role ARNs. */
  readonly region: string;
  /** Additional CA certificates, PEM. */
  readonly authorities: readonly string[];
  readonly clock: Pick<Clock, 'now'>;
}

type Fetch = (
  url: string,
  init?: { readonly method: string; readonly headers: Record<string, string>; readonly body?: string },
) => Promise<Response>;

/** A provider's discovery document and signing keys. */
interface Provider {
  readonly jose: typeof Jose;
  readonly fetch: Fetch;
  readonly keys: JWTVerifyGetKey;
  readonly description: Claims;
}

/** The size limit for a response from the provider. No legitimate response is this large. */
const ANSWER_BYTES_MAX = 1024 * 1024;
/** A token with an unknown key triggers a refetch of the keys, at most once per this interval. */
const KEYS_PAUSE_MS = 1000;
/** The accepted signature algorithms if the provider announces none. */
const PUBLIC_KEY_ALGORITHMS = ['RS', 'PS', 'ES']
  .flatMap((kind) => [256, 384, 512].map((bits) => kind + bits))
  .concat('EdDSA', 'Ed25519');
/** Claims that this server sets in its own tokens; a provider cannot supply them. */
const OWN_CLAIMS = /^(?:accessKey|parent|roleArn|sa-policy|sessionPolicy|tokenRevokeType|ldap.*)$/;

export class OpenIdSource implements IdentitySource<WebIdentity> {
  /** `arn:minio:iam:::role/…` if all users of the provider have the same policies; otherwise empty. */
  readonly roleArn: string;
  readonly rolePolicies: readonly string[];
  /** The claim that names a user's policies if there is no role. */
  readonly policyClaim: string;
  readonly clientId: string;
  /** The names of the claims that hold a user's ID (`idClaim`) and readable name (`nameClaim`), for display. */
  readonly idClaim: string;
  readonly nameClaim: string;
  /** Shown when choosing a login provider; empty if not configured. */
  readonly displayName: string;
  /** True if browsers are redirected back to the host that they came from, even if `redirect_uri` is configured. */
  readonly hasDynamicRedirect: boolean;
  readonly #scopes: string;
  /** The configured redirect URI; if it is empty, the server's own address is used. */
  readonly #returnTo: string;
  readonly #clientSecret: string;
  readonly #url: string;
  readonly #asksUserInfo: boolean;
  #provider: Promise<Provider> | undefined;

  /** Throws a UsageError if the settings are invalid. */
  constructor(
    values: Values,
    private readonly tools: OpenIdTools,
  ) {
    this.#url = values('config_url');
    if (!/^https?:\/\/./i.test(this.#url) || !URL.canParse(this.#url))
      throw new UsageError(
        'config_url is not an http or https URL',
        'it usually ends in /.well-known/openid-configuration',
      );
    this.clientId = values('client_id');
    if (this.clientId === '')
      throw new UsageError('client_id is missing', 'without it, tokens issued to other applications would be accepted');
    this.idClaim = values('user_id_claim') || 'sub';
    this.nameClaim = values('user_readable_claim');
    this.displayName = values('display_name');
    this.#scopes = values('scopes')
      .replace(/[\s,]+/g, ' ')
      .trim();
    this.hasDynamicRedirect = isOn(values, 'redirect_uri_dynamic');
    this.#returnTo = this.hasDynamicRedirect ? '' : values('redirect_uri');
    this.#clientSecret = values('client_secret');
    this.#asksUserInfo = isOn(values, 'claim_userinfo');
    this.rolePolicies = namesIn(values('role_policy'));
    const claim = values('claim_name') || 'policy';
    if (this.rolePolicies.length > 0 && claim !== 'policy')
      throw new UsageError('role_policy and claim_name cannot be used together', 'unset one of them');
    this.policyClaim = `${values('claim_prefix')}${claim}`;
    const id = createHash('sha1').update(this.clientId).digest('base64url');
    this.roleArn = this.rolePolicies.length === 0 ? '' : `arn:minio:iam:${tools.region}::role/${id}`;
  }

  async identify(proof: WebIdentity): Promise<ExternalIdentity> {
    const late = (): Error => unreachable(`no response within ${SOURCE_MS} ms`);
    const sourceClaims = await inTime(this.#claimsOf(proof), late);
    const { sub = '', iss = '', exp = 0 } = sourceClaims;
    const claims = Object.fromEntries(Object.entries(sourceClaims).filter(([name]) => !OWN_CLAIMS.test(name)));
    return {
      // The subject alone is not unique: another provider may use the same one.
      user: createHash('sha256').update(`openid:${sub}:${iss}`).digest('base64url'),
      claims: this.roleArn === '' ? claims : { ...claims, roleArn: this.roleArn },
      groups: [],
      policies: this.roleArn === '' ? namesIn(claims[this.policyClaim]) : undefined,
      action: 'sts:AssumeRoleWithWebIdentity',
      endsMs: exp * 1000,
    };
  }

  /** Where a browser signs in. Throws outsider-refused. */
  async signInUrl({ state, nonce, verifier, returnTo }: AuthorizationFlow): Promise<string> {
    const { description } = await this.#found();
    const url = new URL(addressIn(description, 'authorization_endpoint'));
    const query = {
      response_type: 'code',
      client_id: this.clientId,
      redirect_uri: this.#returnTo || returnTo,
      scope: this.#scopes || advertisedScopes(description),
      state,
      nonce,
      code_challenge: createHash('sha256').update(verifier).digest('base64url'),
      code_challenge_method: 'S256',
    };
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    return url.href;
  }

  /**
   * Identifies the user who returned with an authorization code.
   *
   * @param issuer the callback's `iss` parameter (RFC 9207); empty if absent
   */
  async handleCallback(code: string, issuer: string, visit: AuthorizationFlow): Promise<ExternalIdentity> {
    const provider = await this.#found();
    if (issuer !== '' && issuer !== provider.description['issuer'])
      refuseExternalUser('The authorization code is from a different OpenID provider; log in again');
    const who = await this.identify(await this.#redeem(code, visit, provider));
    if (who.claims['nonce'] !== visit.nonce)
      refuseExternalUser('The token belongs to a different login attempt; log in again');
    return who;
  }

  /** Throws outsider-refused if discovery fails. */
  async check(): Promise<void> {
    await inTime(this.#found(), () => unreachable(`no response within ${SOURCE_MS} ms`));
  }

  async #redeem(
    code: string,
    { verifier, returnTo }: AuthorizationFlow,
    { fetch, description }: Provider,
  ): Promise<WebIdentity> {
    const form = new URLSearchParams({
      grant_type: 'authorization_code',
      code,
      redirect_uri: this.#returnTo || returnTo,
      code_verifier: verifier,
    });
    const headers: Record<string, string> = { 'content-type': 'application/x-www-form-urlencoded' };
    const methods = [description['token_endpoint_auth_methods_supported'] ?? 'client_secret_basic'].flat();
    if (this.#clientSecret !== '' && methods.includes('client_secret_basic')) {
      const [id, secret] = [this.clientId, this.#clientSecret].map(encodeURIComponent);
      headers['authorization'] = `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`;
    } else {
      form.set('client_id', this.clientId);
      if (this.#clientSecret !== '') form.set('client_secret', this.#clientSecret);
    }
    const url = addressIn(description, 'token_endpoint');
    let answer: Claims;
    try {
      answer = await jsonOf(await fetch(url, { method: 'POST', headers, body: form.toString() }));
    } catch (error) {
      return refuseExternalUser('The OpenID provider did not issue a token for this login; log in again', error);
    }
    const { id_token: token, access_token: accessToken } = answer;
    if (typeof token !== 'string') throw unreachable('the token response has no id_token');
    return { token, accessToken: typeof accessToken === 'string' ? accessToken : '' };
  }

  async #claimsOf({ token, accessToken }: WebIdentity): Promise<JWTPayload> {
    const provider = await this.#found();
    const claims = await this.#verified(token, provider);
    if (!issuersOf(provider.description, claims).includes(claims.iss))
      refuseExternalUser(
        'The token was not issued by the OpenID provider: iss differs from its issuer',
        `iss is ${JSON.stringify(claims.iss)}`,
      );
    if (![claims.aud, claims['azp']].flat().includes(this.clientId))
      refuseExternalUser('The token was not issued for this server: neither aud nor azp matches its client ID');
    if (!this.#asksUserInfo) return claims;
    if (accessToken === '') refuseExternalUser('WebIdentityAccessToken is required because claim_userinfo is on');
    const more = await userInfo(provider, accessToken);
    if (more['sub'] !== claims.sub) refuseExternalUser('WebIdentityAccessToken belongs to a different user');
    return { ...more, ...claims };
  }

  async #verified(token: string, { jose, keys, description }: Provider): Promise<JWTPayload> {
    const secret = Buffer.from(this.#clientSecret);
    const keyFor: JWTVerifyGetKey = (header, input) => {
      if (!header.alg.startsWith('HS')) return keys(header, input);
      if (secret.length > 0) return secret;
      return refuseExternalUser('The token is signed with a client secret, but client_secret is not configured');
    };
    try {
      const currentDate = new Date(this.tools.clock.now());
      const options = {
        currentDate,
        requiredClaims: ['iss', 'sub', 'exp', 'aud'],
        algorithms: algorithmsOf(description),
      };
      return (await jose.jwtVerify(token, keyFor, options)).payload;
    } catch (error) {
      if (error instanceof StorageError) throw error;
      if (error instanceof jose.errors.JWTExpired)
        refuseExternalUser('The token has expired; request a new one', error);
      return refuseExternalUser(`The token is not valid: ${errorMessage(error).slice(0, 200)}`, error);
    }
  }

  /** Discovery runs once; if the provider was unreachable, it is retried with the next token. */
  #found(): Promise<Provider> {
    this.#provider ??= this.#find().catch((error: unknown) => {
      this.#provider = undefined;
      throw unreachable(error);
    });
    return this.#provider;
  }

  async #find(): Promise<Provider> {
    const [jose, undici] = await Promise.all([import('jose'), import('undici')]);
    const { authorities } = this.tools;
    const dispatcher = await openAgent({ authorities, maxResponseSize: ANSWER_BYTES_MAX });
    const fetch: Fetch = (url, init) =>
      undici.fetch(url, { ...init, dispatcher, signal: AbortSignal.timeout(SOURCE_MS) });
    const description = await jsonOf(await fetch(this.#url));
    const known = jose.createRemoteJWKSet(new URL(addressIn(description, 'jwks_uri')), {
      [jose.customFetch]: (url) => fetch(url),
      cooldownDuration: KEYS_PAUSE_MS,
      timeoutDuration: SOURCE_MS,
    });
    const keys: JWTVerifyGetKey = async (header, input) => {
      try {
        return await known(header, input);
      } catch (error) {
        const { JWKSNoMatchingKey, JWKSMultipleMatchingKeys, JOSENotSupported } = jose.errors;
        const isAboutToken = [JWKSNoMatchingKey, JWKSMultipleMatchingKeys, JOSENotSupported].some(
          (kind) => error instanceof kind,
        );
        throw isAboutToken ? error : unreachable(error);
      }
    };
    return { jose, fetch, keys, description };
  }
}

/**
 * The accepted signature algorithms. HMAC is accepted only if the provider lists it, because every application that has
 * the client secret could sign such a token.
 */
function algorithmsOf({ id_token_signing_alg_values_supported: announced }: Claims): string[] {
  return Array.isArray(announced) && announced.length > 0 ? announced.map(String) : PUBLIC_KEY_ALGORITHMS;
}

/**
 * The values that `iss` may have. The signature alone is not enough: a provider that serves several tenants signs all
 * tokens with the same keys, so another tenant's token would be accepted.
 */
function issuersOf(description: Claims, { tid }: JWTPayload): readonly unknown[] {
  // AD FS has another issuer for access tokens.
  return [description['issuer'], description['access_token_issuer']].flatMap((issuer) => {
    if (typeof issuer !== 'string') return [];
    // Google documents both forms.
    if (issuer === 'https://accounts.google.com') return [issuer, 'accounts.google.com'];
    // The issuer of Microsoft Entra ID's multi-tenant endpoints has a placeholder for the token's tenant ID (`tid`).
    return typeof tid === 'string' ? issuer.replace('{tenantid}', () => tid) : issuer;
  });
}

/** Some providers report groups in UserInfo and not in their tokens. */
async function userInfo({ fetch, description }: Provider, accessToken: string): Promise<Claims> {
  try {
    return await jsonOf(
      await fetch(addressIn(description, 'userinfo_endpoint'), {
        method: 'POST',
        headers: { authorization: `Bearer ${accessToken}` },
      }),
    );
  } catch (error) {
    throw unreachable(error);
  }
}

/** Throws outsider-refused if the discovery document lacks the URL. */
function addressIn(description: Claims, name: string): string {
  const address = description[name];
  if (typeof address === 'string' && URL.canParse(address)) return address;
  throw unreachable(`the discovery document has no valid ${name}`);
}

/** All scopes that the provider advertises, except `offline_access`: this server never refreshes tokens. */
function advertisedScopes({ scopes_supported: scopes }: Claims): string {
  const names = Array.isArray(scopes) ? scopes.map(String).filter((name) => name !== 'offline_access') : [];
  return [...new Set(['openid', ...names])].join(' ');
}

async function jsonOf(response: Response): Promise<Claims> {
  if (!response.ok) throw new Error(`${response.url} returned HTTP ${response.status}`);
  const value: unknown = await response.json();
  if (typeof value !== 'object' || value === null) throw new Error(`${response.url} did not return a JSON object`);
  return value as Claims;
}

function unreachable(reason: unknown): StorageError {
  return new StorageError(
    'outsider-refused',
    'The OpenID provider is unreachable or returned an invalid response; retry later',
    {
      cause: reason,
    },
  );
}
