/** Users of OpenID providers: whoever brings a token that his provider signed for this server. */
import { createHash } from 'node:crypto';
import type * as Jose from 'jose';
import type { JWTPayload, JWTVerifyGetKey } from 'jose';
import { StorageError, UsageError, type Clock } from '../../base/index.js';
import { openAgent } from '../../net/index.js';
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
  /** For the provider's user info, where that is asked; else empty. */
  readonly accessToken: string;
}

/** What ties the return of a browser from its provider to its departure (RFC 7636; OpenID Connect Core, 3.1.2.1). */
export interface AuthorizationFlow {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  /** Where it comes back to, unless the settings say so. */
  readonly returnTo: string;
}

interface OpenIdTools {
  /** Part of the names of roles. */
  readonly region: string;
  /** PEM, beside the usual ones. */
  readonly authorities: readonly string[];
  readonly clock: Pick<Clock, 'now'>;
}

type Fetch = (
  url: string,
  init?: { readonly method: string; readonly headers: Record<string, string>; readonly body?: string },
) => Promise<Response>;

/** What a provider says of itself. */
interface Provider {
  readonly jose: typeof Jose;
  readonly fetch: Fetch;
  readonly keys: JWTVerifyGetKey;
  readonly description: Claims;
}

/** No document of a provider is as large. */
const ANSWER_BYTES_MAX = 1024 * 1024;
/** Keys are asked for again as soon as a token has one that is not known, but not for every such token. */
const KEYS_PAUSE_MS = 1000;
/** Of the tokens that this server makes itself: a provider has no say in them. */
const OWN_CLAIMS = /^(?:accessKey|parent|roleArn|sa-policy|sessionPolicy|tokenRevokeType|ldap.*)$/;

export class OpenIdSource implements IdentitySource<WebIdentity> {
  /** `arn:minio:iam:::role/…` where all users of the provider have the same policies; else empty. */
  readonly roleArn: string;
  readonly rolePolicies: readonly string[];
  /** The claim with the names of a user's policies, where he has no role. */
  readonly policyClaim: string;
  readonly clientId: string;
  /** Claims by which administrators tell users apart. */
  readonly idClaim: string;
  readonly nameClaim: string;
  /** For who chooses where to log in; empty where nobody gave one. */
  readonly displayName: string;
  /** Browsers return to the host that they came from, whatever URL is configured. */
  readonly hasDynamicRedirect: boolean;
  readonly #scopes: string;
  /** Empty: the server's own address. */
  readonly #returnTo: string;
  readonly #clientSecret: string;
  readonly #url: string;
  readonly #asksUserInfo: boolean;
  #provider: Promise<Provider> | undefined;

  /** Throws a UsageError where the settings make no provider. */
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
    const told = await inTime(this.#claimsOf(proof), late);
    const { sub = '', iss = '', exp = 0 } = told;
    const claims = Object.fromEntries(Object.entries(told).filter(([name]) => !OWN_CLAIMS.test(name)));
    return {
      // A name alone says nobody: another provider may have the same one.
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
   * Who came back with a code.
   *
   * @param issuer who sent him, where that is said (RFC 9207); else empty
   */
  async welcome(code: string, issuer: string, visit: AuthorizationFlow): Promise<ExternalIdentity> {
    const provider = await this.#found();
    if (issuer !== '' && issuer !== provider.description['issuer'])
      refuseExternalUser('The authorization code is from a different OpenID provider; log in again');
    const who = await this.identify(await this.#redeem(code, visit, provider));
    if (who.claims['nonce'] !== visit.nonce)
      refuseExternalUser('The token belongs to a different login attempt; log in again');
    return who;
  }

  /** Throws outsider-refused where the provider does not describe itself. */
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
    if (![claims.aud, claims['azp']].flat().includes(this.clientId))
      refuseExternalUser('The token was not issued for this server: neither aud nor azp matches its client ID');
    if (!this.#asksUserInfo) return claims;
    if (accessToken === '') refuseExternalUser('WebIdentityAccessToken is required because claim_userinfo is on');
    const more = await userInfo(provider, accessToken);
    if (more['sub'] !== claims.sub) refuseExternalUser('WebIdentityAccessToken belongs to a different user');
    return { ...more, ...claims };
  }

  async #verified(token: string, { jose, keys }: Provider): Promise<JWTPayload> {
    const secret = Buffer.from(this.#clientSecret);
    const keyFor: JWTVerifyGetKey = (header, input) => {
      if (!header.alg.startsWith('HS')) return keys(header, input);
      if (secret.length > 0) return secret;
      return refuseExternalUser('The token is signed with a client secret, but client_secret is not configured');
    };
    try {
      const currentDate = new Date(this.tools.clock.now());
      return (await jose.jwtVerify(token, keyFor, { currentDate, requiredClaims: ['sub', 'exp', 'aud'] })).payload;
    } catch (error) {
      if (error instanceof StorageError) throw error;
      if (error instanceof jose.errors.JWTExpired)
        refuseExternalUser('The token has expired; request a new one', error);
      return refuseExternalUser(
        `The token is not valid: ${error instanceof Error ? error.message.slice(0, 200) : ''}`,
        error,
      );
    }
  }

  /** Its description is read once; a provider that was away is asked again with the next token. */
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

/** Some providers tell groups there and not in their tokens. */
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

/** Throws outsider-refused where the provider does not name it. */
function addressIn(description: Claims, name: string): string {
  const address = description[name];
  if (typeof address === 'string' && URL.canParse(address)) return address;
  throw unreachable(`the discovery document has no valid ${name}`);
}

/** All that the provider tells of somebody. Nobody here comes back for more while he is away. */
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
