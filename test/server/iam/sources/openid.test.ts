import { createHash, createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { OpenIdSource } from '../../../../src/server/iam/sources/openid.js';
import { reservePort } from '../../../support/ports.js';
import { CALLBACK, OpenIdProvider } from '../../../support/services/openid-provider.js';

const PEOPLE = {
  ada: { policy: ['readers', 'writers, more'], email: 'ada@example.org', roleArn: 'arn:minio:iam:::role/stolen' },
  eve: {},
};

let provider: OpenIdProvider;
let ada: { readonly token: string; readonly accessToken: string };
beforeAll(async () => {
  provider = await OpenIdProvider.start(PEOPLE, ['app', 'other']);
  ada = await provider.signIn('ada', 'app');
});
afterAll(() => provider[Symbol.asyncDispose]());

const sourceWith = (settings: Record<string, string> = {}, nowMs = Date.now()): OpenIdSource => {
  const all: Record<string, string> = {
    config_url: provider.settingsUrl,
    client_id: 'app',
    client_secret: 'app-secret',
    ...settings,
  };
  return new OpenIdSource((name) => all[name] ?? '', { region: '', authorities: [], clock: { now: () => nowMs } });
};

const refusal = (source: OpenIdSource, token: string, accessToken = ''): Promise<string> =>
  source.identify({ token, accessToken }).then(
    () => 'nothing',
    ({ code, message }: { code: string; message: string }) => `${code}: ${message}`,
  );

const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const claimsOf = (token: string): Record<string, unknown> =>
  JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as Record<string, unknown>;

/** The URL of the provider's discovery document with some changes. */
async function announcing(changes: object): Promise<string> {
  const description = (await (await fetch(provider.settingsUrl)).json()) as object;
  const server = createServer((_, response) => response.end(JSON.stringify({ ...description, ...changes })));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('an OpenID provider', () => {
  it('authenticates the subject of a token that it signed', async () => {
    const { user, claims, policies, groups, endsMs } = await sourceWith().identify(ada);
    expect(user).toBe(createHash('sha256').update(`openid:ada:${provider.url}`).digest('base64url'));
    expect(policies).toEqual(['readers', 'writers', 'more']);
    expect(groups).toEqual([]);
    expect(claims).toMatchObject({ sub: 'ada', email: 'ada@example.org', aud: 'app' });
    expect(claims).not.toHaveProperty('roleArn');
    expect(endsMs).toBe(Number(claims['exp']) * 1000);
  });

  it('with role_policy gives its users the ARN of that role instead of policies from their token', async () => {
    const role = sourceWith({ role_policy: 'readers' });
    expect(role.roleArn).toBe(`arn:minio:iam:::role/${createHash('sha1').update('app').digest('base64url')}`);
    expect(await role.identify(ada)).toMatchObject({ claims: { roleArn: role.roleArn }, policies: undefined });
  });

  it('is queried for claims that it omits from tokens', async () => {
    const source = sourceWith({ claim_userinfo: 'on' });
    expect((await source.identify(ada)).claims['email']).toBe('ada@example.org');
    expect(await refusal(source, ada.token)).toMatch(/WebIdentityAccessToken is required/);
    const eve = await provider.signIn('eve', 'app');
    expect(await refusal(source, eve.token, ada.accessToken)).toMatch(/belongs to a different user/);
  });

  it('may sign tokens with the client secret (HS256) only if its discovery document lists that algorithm', async () => {
    const claims = part({ ...claimsOf(ada.token), sub: 'bob' });
    const sign = (secret: string): string => {
      const text = `${part({ alg: 'HS256', kid: 'app' })}.${claims}`;
      return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
    };
    const client_secret = 'app-secret-of-32-characters-here';
    expect(await refusal(sourceWith({ client_secret }), sign(client_secret))).toMatch(/not valid/);
    expect(
      await refusal(
        sourceWith({
          client_secret,
          config_url: await announcing({ id_token_signing_alg_values_supported: undefined }),
        }),
        sign(client_secret),
      ),
    ).toMatch(/not valid/);
    const config_url = await announcing({ id_token_signing_alg_values_supported: ['HS256'] });
    const source = sourceWith({ client_secret, config_url });
    expect(await refusal(source, ada.token)).toMatch(/not valid/);
    expect(
      (await source.identify({ token: sign('app-secret-of-32-characters-here'), accessToken: '' })).claims['sub'],
    ).toBe('bob');
    expect(await refusal(source, sign('another'))).toMatch(/not valid/);
    expect(await refusal(sourceWith({ client_secret: '', config_url }), sign(''))).toMatch(
      /client_secret is not configured/,
    );
  });

  it.each([
    { issuer: 'https://other.example.org' },
    { issuer: 'https://example.org/{tenantid}' },
    { issuer: undefined },
  ])('refuses a token with a valid signature if the discovery document has %j', async (changes) => {
    expect(await refusal(sourceWith({ config_url: await announcing(changes) }), ada.token)).toMatch(/iss differs/);
  });

  it('rejects tokens that are expired, unsigned, modified, for an unknown signing key or for another audience', async () => {
    const [head = '', body = '', signature = ''] = ada.token.split('.');
    const changed = part({ ...claimsOf(ada.token), sub: 'root' });
    const source = sourceWith();
    const other = await provider.signIn('ada', 'other');
    expect(await refusal(source, other.token)).toMatch(/not issued for this server/);
    expect(await refusal(sourceWith({}, Date.now() + 7_200_000), ada.token)).toMatch(/has expired/);
    for (const token of [
      '',
      'nonsense',
      `${head}.${changed}.${signature}`,
      `${head}.${body}.`,
      `${part({ alg: 'none' })}.${body}.`,
      `${part({ alg: 'RS256', kid: 'another' })}.${body}.${signature}`,
    ])
      expect(await refusal(source, token), token).toMatch(/^outsider-refused: The token is not valid/);
  });

  it('authenticates no user while it is down or returns invalid responses, and is retried', async () => {
    let answer = '<html>';
    const server = createServer((_request, response) => response.end(answer)).listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const source = sourceWith({ config_url: url });
    const away = /^outsider-refused: The OpenID provider is unreachable/;
    expect(await refusal(sourceWith({ config_url: `http://127.0.0.1:${await reservePort()}/` }), ada.token)).toMatch(
      away,
    );
    for (answer of ['<html>', '[]', '{}', '{"jwks_uri":"no address"}', JSON.stringify({ jwks_uri: url })])
      expect(await refusal(source, ada.token), answer).toMatch(away);
    server.closeAllConnections();
    server.close();
  });
});

describe('a redirect from an OpenID provider', () => {
  const visit = { state: 'a state', nonce: 'a nonce', verifier: 'v'.repeat(43), returnTo: CALLBACK };
  const comeBack = async (source: OpenIdSource): Promise<{ readonly code: string; readonly issuer: string }> => {
    const { searchParams: query } = await provider.visit(await source.signInUrl(visit), 'ada');
    expect(query.get('state')).toBe(visit.state);
    return { code: query.get('code') ?? '', issuer: query.get('iss') ?? '' };
  };

  it('logs the user in with its authorization code, which works only once', async () => {
    const source = sourceWith();
    const { code, issuer } = await comeBack(source);
    expect(issuer).toBe(provider.url);
    expect((await source.handleCallback(code, issuer, visit)).claims).toMatchObject({ sub: 'ada' });
    await expect(source.handleCallback(code, issuer, visit)).rejects.toThrow('did not issue a token');
  });

  it.each([
    ['with the code of another browser', { verifier: 'w'.repeat(43) }, '', 'did not issue a token'],
    ['with the token of another log-in', { nonce: 'another' }, '', 'a different login attempt'],
    ['from another provider', {}, 'https://other.example.org', 'a different OpenID provider'],
  ])('is refused if it does not belong to this login attempt: %s', async (_, changed, issuer, message) => {
    const source = sourceWith();
    const { code } = await comeBack(source);
    await expect(source.handleCallback(code, issuer, { ...visit, ...changed })).rejects.toThrow(message);
  });

  it('uses the configured redirect URI and scopes', async () => {
    const settings = { redirect_uri: 'https://proxy.example.org/oauth_callback', scopes: 'openid,email' };
    const asked = async (more: Record<string, string>): Promise<URLSearchParams> =>
      new URL(await sourceWith({ ...settings, ...more }).signInUrl(visit)).searchParams;
    const query = await asked({});
    expect([query.get('redirect_uri'), query.get('scope')]).toEqual([settings.redirect_uri, 'openid email']);
    expect((await asked({ redirect_uri_dynamic: 'on' })).get('redirect_uri')).toBe(CALLBACK);
  });
});
