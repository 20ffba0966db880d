// @module-tag system
/** The console behind a reverse proxy that removes a path and rewrites the Host header, or terminates TLS. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer } from '../../src/server/index.js';
import { publicUrls } from '../../src/server/settings/index.js';
import { ACCESS_KEY, freePort, SECRET_KEY, ServerProcess, temporaryFolder } from '../e2e/server-process.js';
import { OpenIdProvider } from '../iam/sources/openid-provider.js';
import { openBrowser } from './browser.js';
import { Visitor } from './visitor.js';

const PATH = '/minio/ui/';

let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
});
afterAll(() => browser.close());

/** Serves the console below PATH and S3 everywhere else. */
async function startProxy(port: number, s3Port: number, consolePort: number): Promise<Disposable> {
  const proxy = createServer((incoming, response) => {
    const { url = '', method, headers } = incoming;
    const target = url.startsWith(PATH)
      ? { port: consolePort, path: url.slice(PATH.length - 1), headers: { ...headers, host: 'upstream' } }
      : { port: s3Port, path: url, headers };
    const outgoing = request({ host: '127.0.0.1', method, ...target }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    incoming.pipe(outgoing.on('error', () => response.destroy()));
  });
  await once(proxy.listen(port, '127.0.0.1'), 'listening');
  return { [Symbol.dispose]: () => proxy.close().closeAllConnections() };
}

it.each([
  { name: 'its own port', hasOwnPort: true, root: PATH },
  { name: 'the S3 port', hasOwnPort: false, root: `${PATH}minio/console/` },
])('below a path, on $name, a user in 300 groups logs in with OpenID and shares', async ({ hasOwnPort, root }) => {
  const [port, ownPort] = [await freePort(), await freePort()];
  const origin = `http://127.0.0.1:${port}`;
  const groups = Array.from({ length: 300 }, (_, index) => `department-${index}`);
  const people = { ada: { policy: 'readwrite', groups } };
  using folder = temporaryFolder('console-proxy');
  await using provider = await OpenIdProvider.start(people, ['app'], `${origin}${PATH}oauth_callback`);
  await using server = await ServerProcess.start([`${String(folder)}/drive`], {
    MINIO_BROWSER_REDIRECT_URL: origin + PATH.slice(0, -1),
    MINIO_IDENTITY_OPENID_CONFIG_URL: provider.settingsUrl,
    MINIO_IDENTITY_OPENID_CLIENT_ID: 'app',
    MINIO_IDENTITY_OPENID_CLIENT_SECRET: 'app-secret',
    ...(hasOwnPort && { MINIO_CONSOLE_ADDRESS: `127.0.0.1:${ownPort}` }),
  });
  const consolePort = hasOwnPort ? ownPort : server.port;
  using _ = await startProxy(port, server.port, consolePort);
  const admin = new Visitor(`http://127.0.0.1:${consolePort}`);
  await admin.logIn(ACCESS_KEY, SECRET_KEY);
  await admin.call('s3/papers', { method: 'PUT' });
  await admin.call('s3/papers/a.html', { method: 'PUT', body: 'page', headers: { 'content-type': 'text/html' } });

  await using context = await browser.newContext({ locale: 'en-GB' });
  const page = await context.newPage();
  await page.route(
    ({ hostname }) => hostname !== '127.0.0.1',
    (route) => route.abort(),
  );
  await page.goto(origin);
  await page.getByRole('button', { name: 'Log in with OpenID' }).click();
  await page.locator('input[name=login]').fill('ada');
  await page.locator('input[name=password]').fill('any');
  await page.locator('button[type=submit]').click();
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByRole('link', { name: 'Access', exact: true }).click();
  await page.getByRole('link', { name: 'Access keys' }).waitFor();
  expect(page.url()).toBe(`${origin}${root}access`);

  await page.goto(`${origin}${root}files/papers?object=a.html`);
  await page.getByRole('button', { name: 'Share' }).click();
  await page.locator('dialog [type=submit]').click();
  const url = await page.locator('dialog input[readonly]').inputValue();
  expect(url).toMatch(`${origin}/papers/a.html?`);
  const shared = await fetch(url);
  expect(await shared.text()).toBe('page');
  expect(shared.headers.get('content-security-policy')).toMatch(/^sandbox /);
});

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
])('the public URL %s is rejected', (text) => {
  for (const name of ['MINIO_BROWSER_REDIRECT_URL', 'MINIO_SERVER_URL'])
    expect(() => publicUrls({ [name]: text })).toThrow(`${name} is not a valid URL`);
});
