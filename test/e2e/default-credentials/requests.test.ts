/** Generated requests with the default credentials. Each table says which of its values belong to this machine. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { runMts } from '../../support/clients/mts.js';
import { Visitor } from '../../support/clients/visitor.js';
import { scaled } from '../../support/soak.js';
import { CALLS, KEY, REFUSAL, send, SET, startWith, UNSET } from './server.js';

/** Local values are likelier, so that many requests differ from an accepted one in a single way. */
const choice = <T>(local: readonly T[], foreign: readonly T[]): fc.Arbitrary<{ value: T; isLocal: boolean }> =>
  fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom(...local).map((value) => ({ value, isLocal: true })) },
    { weight: 1, arbitrary: fc.constantFrom(...foreign).map((value) => ({ value, isLocal: false })) },
  );

const EMBEDDED = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' };

const requests = fc.record({
  call: fc.constantFrom(...(Object.keys(CALLS) as (keyof typeof CALLS)[])),
  host: choice(
    ['127.0.0.1', '127.8.9.10', 'localhost', 's3.localhost', '[::1]', '0.0.0.0'],
    ['storage.example', 'localhost.example', '127.0.0.1.example', 'notlocalhost', '192.0.2.7', '[2001:db8::1]'],
  ),
  page: choice<Record<string, string>>(
    [
      {},
      { origin: 'http://localhost:5173' },
      { origin: 'https://127.0.0.1' },
      { origin: 'http://[::1]:3000' },
      { ...EMBEDDED, referer: 'http://localhost:3000/' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
    ],
    [
      { origin: 'https://other.example' },
      { origin: 'http://localhost.other.example' },
      { origin: 'http://192.0.2.7:3000' },
      { origin: 'null' },
      { ...EMBEDDED, referer: 'https://other.example/localhost' },
      EMBEDDED,
    ],
  ),
  proxy: choice<Record<string, string>>(
    [{}],
    [
      { 'x-forwarded-for': '127.0.0.1' },
      { 'x-forwarded-host': 'localhost' },
      { 'x-forwarded-proto': 'http' },
      { 'x-real-ip': '192.0.2.7' },
      { forwarded: 'for=127.0.0.1' },
      { via: '1.1 proxy' },
    ],
  ),
});

describe.each([
  ['one process', {}],
  ['request workers and a trusted proxy', { MTS_REQUEST_WORKERS: '2', MTS_TRUSTED_PROXIES: '127.0.0.1' }],
])('on a server with %s,', (_, env) => {
  it.each([
    ['unconfigured credentials work only for programs and pages on this machine', UNSET],
    ['configured credentials work everywhere, even if they are the default ones', SET],
  ])(
    'the default root credentials are accepted from elsewhere only if they were configured explicitly: %s',
    async (_, credentials) => {
      await using server = await startWith({ ...env, ...credentials });
      let clientCount = 0;
      const property = fc.asyncProperty(requests, async ({ call, host, page, proxy }) => {
        const name = `${host.value}:${server.port}`;
        const request = CALLS[call](name);
        // The console refuses every page but its own, whatever the credentials.
        const isConsole = call === 'console';
        const headers: Record<string, string> = { ...request.headers, ...proxy.value, ...(!isConsole && page.value) };
        // Refused logins are also delayed by client address, and a foreign client can never succeed to end that delay.
        if ('x-real-ip' in headers) headers['x-real-ip'] = `198.18.${++clientCount >> 8}.${clientCount & 255}`;
        const { status, text } = await send(server.port, name, { ...request, headers });
        if (credentials === SET || (host.isLocal && proxy.isLocal && (isConsole || page.isLocal)))
          return void expect(status, text).toBeLessThan(300);
        expect(status, text).toBeOneOf([401, 403]);
        expect(text).toContain(REFUSAL);
        // A refused login delays the next attempts until one succeeds.
        if (isConsole) await new Visitor(`http://127.0.0.1:${server.port}`).logIn(KEY, KEY);
      });
      await fc.assert(property, { numRuns: scaled(200, 5000) });
    },
  );
});

it('other users work from everywhere while the root credentials are not configured', async () => {
  await using server = await startWith(UNSET);
  const aliasOf = (keys: string) => ({ MC_HOST_s: `http://${keys}@127.0.0.1:${server.port}` });
  const root = aliasOf(`${KEY}:${KEY}`);
  await runMts(['admin', 'user', 'add', 's', 'app', 'app-secret'], root);
  await runMts(['admin', 'policy', 'attach', 's', 'readwrite', '--user', 'app'], root);
  const words = ['cat', '-H', 'X-Forwarded-For: 192.0.2.7', 's/files/key'];
  expect(await runMts(words, aliasOf('app:app-secret'))).toMatchObject({ code: 0, stdout: 'content' });
  expect(await runMts(words, root)).toMatchObject({ code: 1, stderr: expect.stringContaining(REFUSAL) as unknown });
});
