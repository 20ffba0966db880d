// @module-tag system
/** The console and single sign-on in Chromium, through nginx. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer } from '../../../src/server/main/index.js';
import { publicUrls } from '../../../src/server/main/settings/index.js';
import { temporaryFolder } from '../../support/folders.js';
import { ServerProcess } from '../../support/servers/server-process.js';
import { OpenIdProvider } from '../../support/services/openid-provider.js';
import { reservePort } from '../../support/ports.js';
import { scaled } from '../../support/soak.js';
import { openBrowser } from '../../support/clients/browser.js';
import { Nginx } from '../../support/services/nginx.js';
import { Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

const SHIPPED = readFileSync(join(import.meta.dirname, '../../../deploy/nginx-tls.conf'), 'utf8');
const TLS = 'ssl_certificate /etc/nginx/tls/public.crt; ssl_certificate_key /etc/nginx/tls/private.key;';
/** Proxies like to decode and normalize such a name. */
const KEY = 'a+b 100%25 ü#.html';

let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
});
afterAll(() => browser.close());

/** nginx listens on the `public` ports, and the server on the other two. */
type Ports = Readonly<Record<'public' | 'publicConsole' | 's3' | 'console', number>>;

interface SetUp {
  readonly site: string;
  readonly env: Readonly<Record<string, string>>;
  /** The public URL of the console's first page, and of its OpenID callback. */
  readonly root: string;
  readonly callback: string;
}

const https = (port: number, path = ''): string => `https://127.0.0.1:${port}${path}`;

/**
 * Presigned URLs need larger header buffers, because they contain the session token with the user's groups. All other
 * requests must fit nginx's default buffers.
 */
const site = (port: number, locations: string, buffers = 'large_client_header_buffers 4 32k;'): string =>
  `server { listen 127.0.0.1:${port} ssl; ${TLS} ${buffers} ${locations} }`;
const location = (path: string, upstream: string, host = '$http_host'): string =>
  `location ${path} { proxy_pass http://127.0.0.1:${upstream}; proxy_set_header Host ${host}; }`;

const SET_UPS: Readonly<Record<string, (ports: Ports) => SetUp>> = {
  'deploy/nginx-tls.conf': (ports) => ({
    site: SHIPPED.replace('listen 443', `listen 127.0.0.1:${ports.public}`).replaceAll(/:900([01])\b/g, (_, last) =>
      last === '0' ? `:${ports.s3}` : `:${ports.console}`,
    ),
    env: {
      MINIO_CONSOLE_ADDRESS: `127.0.0.1:${ports.console}`,
      MINIO_SERVER_URL: https(ports.public),
      MINIO_BROWSER_REDIRECT_URL: https(ports.public, '/minio/ui/'),
      MTS_TRUSTED_PROXIES: '127.0.0.1',
    },
    root: https(ports.public, '/minio/ui/'),
    callback: https(ports.public, '/minio/ui/oauth_callback'),
  }),
  'TLS termination without any setting': (ports) => ({
    site: site(ports.public, location('/', String(ports.s3))),
    env: {},
    root: https(ports.public, '/minio/console/'),
    callback: https(ports.public, '/oauth_callback'),
  }),
  'a second public port whose Host header lacks the port': (ports) => ({
    site:
      site(ports.public, location('/', String(ports.s3))) +
      site(ports.publicConsole, location('/', String(ports.console), '$host'), ''),
    env: {
      MINIO_CONSOLE_ADDRESS: `127.0.0.1:${ports.console}`,
      MINIO_SERVER_URL: https(ports.public),
      MINIO_BROWSER_REDIRECT_URL: https(ports.publicConsole),
    },
    root: https(ports.publicConsole, '/minio/console/'),
    callback: https(ports.publicConsole, '/oauth_callback'),
  }),
  'a sub-path of the S3 port with a rewritten Host header': (ports) => ({
    site: site(ports.public, location('/', String(ports.s3)) + location('/ui/', `${ports.s3}/`, 'upstream')),
    env: { MINIO_BROWSER_REDIRECT_URL: https(ports.public, '/ui') },
    root: https(ports.public, '/ui/minio/console/'),
    callback: https(ports.public, '/ui/oauth_callback'),
  }),
};

it.each(Object.entries(SET_UPS).slice(0, scaled(1, Infinity)))(
  'behind a TLS proxy, an OpenID user in 300 groups logs in, uploads, downloads and shares: %s',
  async (_, setUp) => {
    const ports = {
      public: await reservePort(),
      publicConsole: await reservePort(),
      s3: await reservePort(),
      console: await reservePort(),
    };
    const { site: config, env, root, callback } = setUp(ports);
    const groups = Array.from({ length: 300 }, (__, index) => `department-of-something-${index}`);
    using folder = temporaryFolder('console-proxy');
    await using provider = await OpenIdProvider.start({ ada: { policy: 'readwrite', groups } }, ['app'], callback);
    const settings = {
      ...env,
      MINIO_DEFAULT_BUCKETS: 'papers',
      MINIO_IDENTITY_OPENID_CONFIG_URL: provider.settingsUrl,
      MINIO_IDENTITY_OPENID_CLIENT_ID: 'app',
      MINIO_IDENTITY_OPENID_CLIENT_SECRET: 'app-secret',
    };
    await using _server = await ServerProcess.start([`${String(folder)}/drive`], settings, { port: ports.s3 });
    await using _nginx = await Nginx.start(ports.public, config);

    await using context = await browser.newContext({ locale: 'en-GB', ignoreHTTPSErrors: true });
    const page = await context.newPage();
    page.setDefaultTimeout(WAIT_MS);
    await page.route(
      ({ hostname }) => hostname !== '127.0.0.1',
      (route) => route.abort(),
    );
    await page.goto(https(ports.public));
    await page.getByRole('button', { name: 'Log in with OpenID' }).click();
    await page.locator('input[name=login]').fill('ada');
    await page.locator('input[name=password]').fill('any');
    await page.locator('button[type=submit]').click();
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByRole('link', { name: 'papers', exact: true }).click();
    await page.waitForURL(`${root}files/papers*`);
    const cookies = (await context.cookies()).filter(({ name }) => name.startsWith('mts-session'));
    expect(new Set(cookies.map(({ secure }) => secure))).toEqual(new Set([true]));

    await page
      .locator('input[aria-label="Upload files"]')
      .setInputFiles({ name: KEY, mimeType: 'text/html', buffer: Buffer.from('page') });
    await page.getByText('1 of 1 file uploaded').waitFor();
    await page.goto(`${root}files/papers?object=${encodeURIComponent(KEY)}`);
    const download = page.waitForEvent('download');
    await page.getByRole('link', { name: 'Download', exact: true }).first().click();
    expect(await text(await (await download).createReadStream())).toBe('page');

    await page.getByRole('button', { name: 'Share' }).click();
    await page.locator('dialog [type=submit]').click();
    const url = await page.locator('dialog input[readonly]').inputValue();
    expect(url).toMatch(https(ports.public, '/papers/a'));
    const shared = await context.request.get(url);
    expect(await shared.text()).toBe('page');
    const isSameOrigin = root.startsWith(https(ports.public, '/'));
    expect(shared.headers()['content-security-policy']?.startsWith('sandbox ') ?? false).toBe(isSameOrigin);
  },
);

it('when the browser uses HTTPS, the cookie is Secure and presigned URLs use HTTPS', async () => {
  await using server = await startServer();
  const visitor = new Visitor(server.url);
  const origin = server.url.replace('http:', 'https:');
  const post = (path: string, value: object): Promise<Response> =>
    visitor.call(path, { method: 'POST', body: JSON.stringify(value), headers: { origin } });
  await post('session', { accessKey: server.accessKey, secretKey: server.secretKey });
  expect(visitor.given).toMatch(/; Secure$/);
  const link = await post('link', { bucket: 'papers', key: 'a', seconds: 60 });
  expect(await link.text()).toContain(`"${origin}/papers/a?`);
});

it.each([
  'files.example.com',
  'ftp://example.com',
  'https://a:b@example.com',
  'https://example.com/a;b',
  'http://a/?b',
])('MINIO_SERVER_URL and MINIO_BROWSER_REDIRECT_URL must be plain HTTP or HTTPS URLs: %s is refused', (text) => {
  for (const name of ['MINIO_BROWSER_REDIRECT_URL', 'MINIO_SERVER_URL'])
    expect(() => publicUrls({ [name]: text })).toThrow(`${name} is not a valid URL`);
});
