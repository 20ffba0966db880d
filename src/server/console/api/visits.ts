/**
 * OpenID logins. The browser returns from the provider with an authorization code that this server redeems, so no token
 * reaches a page. The state, the nonce and the PKCE verifier are derived from one secret in a cookie, so any node can
 * complete the login.
 *
 * The error code `outsider-refused` means that the login at the identity provider failed.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Random } from '../../../shared/base/index.js';
import { MAIN_TARGET } from '../../../shared/config/index.js';
import type { Authority, OpenIdSource, AuthorizationFlow, ExternalIdentity } from '../../iam/index.js';
import type { Addresses } from '../addresses.js';
import { ConsoleError } from '../errors.js';
import { API } from '../paths.js';
import { cookieOf, setCookie, type CookieKind } from './cookies.js';

/** How long the user may take to log in at the provider. */
const LASTS_SECONDS = 15 * 60;
const SECRET_SIZE = 32;

interface VisitsOptions {
  readonly authority: Authority;
  readonly random: Random;
  readonly addresses: Addresses;
}

export class LoginFlows {
  readonly #cookie: CookieKind;

  constructor(private readonly options: VisitsOptions) {
    this.#cookie = { name: 'mts-visit', addresses: options.addresses, path: API };
  }

  /** The OpenID providers, by configuration name. */
  providers(): readonly { readonly name: string; readonly title: string }[] {
    const { providers } = this.options.authority.sources();
    return [...providers].map(([name, { displayName }]) => ({
      name,
      title: displayName || (name === MAIN_TARGET ? 'OpenID' : name),
    }));
  }

  /** Starts a login: returns the provider's URL and the login cookie. Throws LoginRefused, outsider-refused. */
  async begin(name: string, message: IncomingMessage): Promise<{ readonly url: string; readonly cookie: string }> {
    const secret = Buffer.from(this.options.random.bytes(SECRET_SIZE)).toString('base64url');
    const provider = this.#provider(name);
    const url = await provider.signInUrl(this.#visit(secret, provider, message));
    const value = `${secret}.${Buffer.from(name).toString('base64url')}`;
    return { url, cookie: setCookie(message, this.#cookie, value, LASTS_SECONDS) };
  }

  /** Completes a login with the code that the provider returned. Throws LoginRefused, outsider-refused. */
  async end(
    { state, code, issuer }: { readonly state: string; readonly code: string; readonly issuer: string },
    message: IncomingMessage,
  ): Promise<ExternalIdentity> {
    const [secret = '', name = ''] = cookieOf(message, this.#cookie).split('.');
    if (secret === '' || state !== derive('state', secret))
      throw new ConsoleError('LoginRefused', 'This login has expired or was started in another browser. Log in again.');
    const provider = this.#provider(Buffer.from(name, 'base64url').toString());
    return provider.handleCallback(code, issuer, this.#visit(secret, provider, message));
  }

  /** The `Set-Cookie` header that clears the login cookie. */
  forget(message: IncomingMessage): string {
    return setCookie(message, this.#cookie, '', 0);
  }

  #provider(name: string): OpenIdSource {
    const provider = this.options.authority.sources().providers.get(name);
    if (provider === undefined) throw new ConsoleError('LoginRefused', 'This OpenID provider is not configured.');
    return provider;
  }

  #visit(secret: string, provider: OpenIdSource, message: IncomingMessage): AuthorizationFlow {
    return {
      state: derive('state', secret),
      nonce: derive('nonce', secret),
      verifier: derive('verifier', secret),
      returnTo: this.options.addresses.callback(message, provider.hasDynamicRedirect),
    };
  }
}

const derive = (name: string, secret: string): string =>
  createHash('sha256').update(`${name}\0${secret}`).digest('base64url');
