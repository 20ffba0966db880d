// @module-tag system
import { createServer, type AddressInfo, type Server } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { LdapSource } from '../../../../src/server/iam/sources/ldap.js';
import { reservePort } from '../../../support/ports.js';
import { one } from '../../../support/fixtures/test-certificates.js';
import { LdapServer } from '../../../support/services/ldap-server.js';

let server: LdapServer;
beforeAll(async () => (server = await LdapServer.start()));
afterAll(() => server[Symbol.asyncDispose]());

const sourceWith = (settings: Record<string, string> = {}, authorities: string[] = []): LdapSource =>
  new LdapSource((name) => ({ ...server.settings, ...settings })[name] ?? '', authorities);

const refusal = (source: LdapSource, name: string, password: string): Promise<string> =>
  source.identify({ name, password }).then(
    () => 'nothing',
    ({ code, message, cause }: { code: string; message: string; cause: unknown }) =>
      `${code}: ${message} (${cause instanceof Error ? cause.message : String(cause)})`,
  );

const NO_ANSWER = /^outsider-refused: The LDAP server is unreachable/;

async function listening(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

describe('an LDAP directory', () => {
  it("authenticates a user with the correct password, and returns the user's groups", async () => {
    expect(await sourceWith().identify({ name: 'ada', password: 'ada-secret' })).toEqual({
      user: 'uid=ada,ou=People,dc=example,dc=org',
      claims: {
        ldapUser: 'uid=ada,ou=People,dc=example,dc=org',
        ldapActualUser: 'uid=ada,ou=People,dc=example,dc=org',
        ldapUsername: 'ada',
        ldapAttrib_mail: ['ada@example.org'],
      },
      groups: ['cn=readers,ou=groups,dc=example,dc=org'],
    });
    const zoë = await sourceWith().identify({ name: 'zoë', password: 'zoë-secret' });
    expect(zoë.user).toBe(String.raw`uid=zo\c3\ab,ou=People,dc=example,dc=org`);
    expect(zoë.groups).toEqual(['cn=readers,ou=groups,dc=example,dc=org']);
  });

  it.each([
    ['ada', 'eve-secret'],
    ['ada', ''],
    ['nobody', 'ada-secret'],
    ['*', 'ada-secret'],
    ['ad*', 'ada-secret'],
    ['ada)(uid=*', 'ada-secret'],
    ['ada)(|(uid=*', 'ada-secret'],
    [String.raw`\61da`, 'ada-secret'],
    ['ada\0', 'ada-secret'],
    ['%d', 'ada-secret'],
  ])('rejects the user name %j with the password %j', async (name, password) => {
    expect(await refusal(sourceWith(), name, password)).toMatch(/^outsider-refused: (?:The user name or|A user name)/);
  });

  it('is reached over TLS and StartTLS if its certificate is trusted', async () => {
    const over = [
      { server_insecure: 'off', server_addr: `localhost:${server.tlsPort}` },
      { server_insecure: 'off', server_starttls: 'on', server_addr: `localhost:${server.port}` },
    ];
    for (const settings of over) {
      const login = { name: 'ada', password: 'ada-secret' };
      expect((await sourceWith(settings, [one.cert.toString()]).identify(login)).groups).toHaveLength(1);
      expect(await refusal(sourceWith(settings), 'ada', 'ada-secret')).toMatch(/LDAP server .*certificate/);
      expect((await sourceWith({ ...settings, tls_skip_verify: 'on' }).identify(login)).groups).toHaveLength(1);
    }
  });

  it('must have a certificate for the host that an SRV record names', async () => {
    for (const [more, port] of [
      [{}, server.tlsPort],
      [{ server_starttls: 'on' }, server.port],
    ] as const) {
      const settings: Record<string, string> = {
        ...server.settings,
        server_insecure: 'off',
        server_addr: 'corp.test',
        srv_record_name: 'ldap',
        ...more,
      };
      const at = (name: string): LdapSource =>
        new LdapSource(
          (key) => settings[key] ?? '',
          [one.cert.toString()],
          Date,
          () => Promise.resolve([{ name, port, priority: 0, weight: 0 }]),
        );
      expect(await refusal(at('localhost'), 'ada', 'ada-secret')).toBe('nothing');
      // Another spelling of the loopback address, which the certificate does not list.
      expect(await refusal(at('[::ffff:127.0.0.1]'), 'ada', 'ada-secret')).toMatch(NO_ANSWER);
    }
  });

  it.each([String.raw`cn=zo\c3\ab`, String.raw`cn=*\C3\AB`, 'cn=zoë', String.raw`cn:caseExactMatch:=zo\c3\ab`])(
    'refuses a user whom the search filter excludes by a non-ASCII value, escaped or not: %s',
    async (test) => {
      const source = sourceWith({ user_dn_search_filter: `(&(uid=%s)(!(${test})))` });
      expect(await refusal(source, 'ada', 'ada-secret')).toBe('nothing');
      expect(await refusal(source, 'zoë', 'zoë-secret')).toMatch(/incorrect/);
      expect(await source.hasUser('uid=zoë,ou=People,dc=example,dc=org')).toBe(false);
    },
  );

  it('delays logins after wrong passwords, however the name is spelt, and accepts many correct ones at once', async () => {
    let nowMs = 0;
    const source = new LdapSource((name) => server.settings[name] ?? '', [], { now: () => nowMs });
    const logIn = (name: string, password: string, address = '192.0.2.1'): Promise<string> =>
      source.identify({ name, password, address }).then(
        () => 'ok',
        ({ code }: { code: string }) => code,
      );
    const atOnce = (count: number, password: string): Promise<string[]> =>
      Promise.all(
        Array.from({ length: count }, (_, index) =>
          logIn(`${index % 2 ? 'ADA' : 'ada'}${' '.repeat(index)}`, password),
        ),
      );
    expect(new Set(await atOnce(20, 'ada-secret'))).toEqual(new Set(['ok']));
    const guessed = (await atOnce(300, 'guess')).filter((code) => code !== 'login-throttled');
    expect(guessed.length).toBeLessThanOrEqual(10);
    expect([await logIn('ada', 'ada-secret'), await logIn('ada', 'ada-secret', '192.0.2.2')]).toEqual([
      'login-throttled',
      'ok',
    ]);
    nowMs += 60_000;
    expect(await logIn('ada', 'ada-secret')).toBe('ok');
  });

  it('authenticates no user while it is down or returns invalid responses', async () => {
    const babbling = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    for (const port of [await reservePort(), await listening(babbling)])
      expect(await refusal(sourceWith({ server_addr: `127.0.0.1:${port}` }), 'ada', 'ada-secret')).toMatch(NO_ANSWER);
    babbling.close();
  });

  it('times out after 10 s if it is unresponsive', { tags: ['long'] }, async () => {
    const silent = createServer();
    const source = sourceWith({ server_addr: `127.0.0.1:${await listening(silent)}` });
    expect(await refusal(source, 'ada', 'ada-secret')).toMatch(NO_ANSWER);
    silent.close();
  });
});
