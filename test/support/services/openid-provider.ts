/** A real OpenID provider on a loopback port, and people who sign in to it as a browser would. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import Provider, { type Configuration } from 'oidc-provider';

export const CALLBACK = 'https://app.example.org/signed-in';

/** The claims of people, by name. */
type People = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

export class OpenIdProvider implements AsyncDisposable {
  private constructor(
    readonly url: string,
    private readonly server: Server,
  ) {}

  /** @param callback where browsers return to */
  static async start(people: People, clients: readonly string[], callback = CALLBACK): Promise<OpenIdProvider> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const configuration: Configuration = {
      clients: clients.map((id) => ({ client_id: id, client_secret: `${id}-secret`, redirect_uris: [callback] })),
      findAccount: (_context, sub) => ({ accountId: sub, claims: () => Promise.resolve({ sub, ...people[sub] }) }),
      claims: { openid: ['sub', ...new Set(Object.values(people).flatMap((claims) => Object.keys(claims)))] },
      conformIdTokenClaims: false,
      cookies: { keys: ['test'] },
      pkce: { required: () => false },
    };
    const answer = new Provider(url, configuration).callback();
    server.on('request', (request, response) => void answer(request, response));
    return new OpenIdProvider(url, server);
  }

  get settingsUrl(): string {
    return `${this.url}/.well-known/openid-configuration`;
  }

  /** Sends a browser through the provider's pages; gives the address that it returns to. */
  async visit(address: string, name: string): Promise<URL> {
    const cookies = new Map<string, string>();
    const ask = async (location: string, form?: Record<string, string>): Promise<Response> => {
      const response = await fetch(new URL(location, this.url), {
        redirect: 'manual',
        headers: { cookie: [...cookies].map(([key, value]) => `${key}=${value}`).join('; ') },
        ...(form && { method: 'POST', body: new URLSearchParams(form) }),
      });
      for (const cookie of response.headers.getSetCookie()) {
        const [, key = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
        cookies.set(key, value);
      }
      return response;
    };
    let location = address;
    const forms = [{ prompt: 'login', login: name, password: 'any' }, { prompt: 'consent' }];
    while (!location.startsWith(CALLBACK)) {
      const form = location.includes('/interaction/') ? forms.shift() : undefined;
      location = (await ask(location, form)).headers.get('location') ?? fail(`nothing follows ${location}`);
    }
    return new URL(location);
  }

  /** Logs a user in to a client. */
  async signIn(name: string, client: string): Promise<{ readonly token: string; readonly accessToken: string }> {
    const query = { client_id: client, response_type: 'code', scope: 'openid', redirect_uri: CALLBACK };
    const location = await this.visit(`/auth?${new URLSearchParams(query).toString()}`, name);
    const response = await fetch(`${this.url}/token`, {
      method: 'POST',
      headers: { authorization: `Basic ${Buffer.from(`${client}:${client}-secret`).toString('base64')}` },
      body: new URLSearchParams({
        grant_type: 'authorization_code',
        code: location.searchParams.get('code') ?? '',
        redirect_uri: CALLBACK,
      }),
    });
    const { id_token: token, access_token: accessToken } = (await response.json()) as Record<string, string>;
    return { token: token ?? fail('the provider gave no token'), accessToken: accessToken ?? '' };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }
}

function fail(message: string): never {
  throw new Error(message);
}
