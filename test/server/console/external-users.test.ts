// @module-tag system
/** Console logins of LDAP users and OpenID users. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { LdapServer } from '../../support/services/ldap-server.js';
import { OpenIdProvider } from '../../support/services/openid-provider.js';
import { reservePort } from '../../support/ports.js';
import { barriers, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

const PEOPLE = { ada: { policy: 'readonly', email: 'ada@example.org' }, eve: {} };

let folder: string & Disposable;
let ldap: LdapServer;
let provider: OpenIdProvider;
let browser: Browser;
let server: ServerProcess;
beforeAll(async () => {
  const port = await reservePort();
  folder = temporaryFolder('outsiders');
  ldap = await LdapServer.start();
  provider = await OpenIdProvider.start(PEOPLE, ['app'], `http://127.0.0.1:${port}/oauth_callback`);
  const settings = {
    ...Object.fromEntries(Object.entries(ldap.settings).map(([key, value]) => [`LDAP_${key.toUpperCase()}`, value])),
    OPENID_CONFIG_URL: provider.settingsUrl,
    OPENID_CLIENT_ID: 'app',
    OPENID_CLIENT_SECRET: 'app-secret',
    OPENID_DISPLAY_NAME: 'the company',
  };
  const env = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`MINIO_IDENTITY_${key}`, value]));
  server = await ServerProcess.start([`${folder}/drive`], { ...env, MINIO_CI_CD: '1' }, { port });
  browser = await openBrowser();
  const root = new Visitor(server.url);
  await root.logIn(ACCESS_KEY, SECRET_KEY);
  await root.call('s3/papers', { method: 'PUT' });
  const body = JSON.stringify({ policies: ['readwrite'], group: 'cn=readers,ou=groups,dc=example,dc=org' });
  expect((await root.call('admin/idp/ldap/policy/attach', { method: 'POST', body })).status).toBe(200);
});
afterAll(async () => {
  await browser.close();
  await server[Symbol.asyncDispose]();
  await provider[Symbol.asyncDispose]();
  await ldap[Symbol.asyncDispose]();
  folder[Symbol.dispose]();
});

/** Logs in on the OpenID provider's pages, up to the consent that redirects back to the console. */
async function signIn(page: Page, name: string): Promise<void> {
  // The provider's pages would load fonts from the internet.
  await page.route(
    ({ hostname }) => hostname !== '127.0.0.1',
    (route) => route.abort(),
  );
  await page.getByRole('button', { name: 'Log in with the company' }).click();
  await page.locator('input[name=login]').fill(name);
  await page.locator('input[name=password]').fill('any');
  await page.locator('button[type=submit]').click();
  await page.getByRole('button', { name: 'Continue' }).click();
}

it('an LDAP user sees what the policies of their groups allow', async () => {
  const page = await openConsole(browser, server.url);
  await logIn(page, { accessKey: 'ada', secretKey: 'ada-secret' });
  await page.getByRole('link', { name: 'papers', exact: true }).waitFor();
  await page.getByRole('button', { name: 'ada', exact: true }).waitFor();
  await page.context().close();
});

it('an OpenID login ends with a session cookie, and exposes no token to the page', async () => {
  const page = await openConsole(browser, server.url);
  expect(await barriers(page)).toEqual([]);
  await signIn(page, 'ada');
  await page.getByRole('button', { name: 'ada@example.org' }).click();
  expect(page.url()).toBe(`${server.url}${ROOT}`);
  await page.getByRole('link', { name: 'papers', exact: true }).waitFor();
  expect(await page.getByRole('button', { name: 'Create bucket' }).count()).toBe(0);
  // The provider runs on the same host, so its cookies are listed too.
  const cookies = await page.context().cookies(`${server.url}${ROOT}api/session`);
  const own = cookies.filter(({ name }) => name.startsWith('mts-'));
  expect(own.map(({ name, httpOnly, sameSite }) => [name, httpOnly, sameSite])).toEqual([
    [`mts-session-${server.port}`, true, 'Strict'],
  ]);
  expect(await page.evaluate('JSON.stringify([localStorage, sessionStorage])')).not.toMatch(/eyJ/);
  const data = { bucket: 'papers', key: 'a', seconds: 60 };
  const headers = { 'x-mts-console': '1', origin: server.url };
  const link = await page.request.post(`${server.url}${ROOT}api/link`, { data, headers });
  expect(await link.json()).toMatchObject({ endsWithSession: true });
  expect(await page.getByRole('button', { name: 'Change password' }).count()).toBe(0);
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByLabel('Access key').waitFor();
  await page.context().close();
});

it('an OpenID user without a policy sees why the login failed', async () => {
  const page = await openConsole(browser, server.url);
  await signIn(page, 'eve');
  expect(await page.getByRole('alert').textContent()).toContain('This identity has no policy');
  await page.getByLabel('Access key').waitFor();
  await page.context().close();
});

it('an authorization code that another browser requested is refused', async () => {
  const page = await openConsole(browser, server.url);
  const asked = page.waitForRequest(/oauth_callback\?/);
  await signIn(page, 'ada');
  const seen = (await asked).url();
  expect(seen).toContain('code=');
  const other = await openConsole(browser, server.url);
  await other.goto(seen);
  await other.getByRole('alert').getByText('started in another browser').waitFor();
  await other.context().close();
  await page.context().close();
});
