// @module-tag system
/** Daily account work in the console, as an administrator, a user with a home folder and an LDAP user. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import { barriers, confirm, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT as CONSOLE, Visitor } from '../../support/clients/visitor.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { LdapServer } from '../../support/services/ldap-server.js';
import { IS_SOAK } from '../../support/soak.js';

const READERS = 'cn=readers,ou=groups,dc=example,dc=org';
const ZOE = 'uid=zoë,ou=People,dc=example,dc=org';
const KEY = keysOf('backup-key');
const HOME = [
  {
    Effect: 'Allow',
    Action: 's3:ListBucket',
    Resource: 'arn:aws:s3:::corp',
    Condition: { StringLike: { 's3:prefix': ['', 'home/', 'home/${aws:username}/*'] } },
  },
  { Effect: 'Allow', Action: ['s3:GetObject', 's3:PutObject'], Resource: 'arn:aws:s3:::corp/home/${aws:username}/*' },
];

let browser: Browser;
let ldap: LdapServer;
beforeAll(async () => void ([browser, ldap] = await Promise.all([openBrowser(), LdapServer.start()])));
afterAll(() => Promise.all([browser.close(), ldap[Symbol.asyncDispose]()]));

/** The user `bob` has a policy of the same name, for a home folder. */
async function openServer(): Promise<AccessServer> {
  const server = await AccessServer.start({ ...ldap.environment(), MTS_WEBSITE_ADDRESS: '127.0.0.1:0' });
  await server.status(ROOT, 'PUT', '/corp', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  await server.addUser('bob', ...HOME);
  await server.admin('PUT', 'update-group-members', { group: 'staff', members: ['bob'] });
  return server;
}

async function openAs(server: AccessServer, keys: Keys): Promise<Page> {
  const page = await openConsole(browser, server.url, { timezoneId: 'Asia/Shanghai' });
  onTestFinished(() => page.context().close());
  await logIn(page, keys);
  return page;
}

const show = (page: Page, view: string): Promise<unknown> => page.goto(new URL(CONSOLE + view, page.url()).href);
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole('button', { name, exact: true });
const row = (page: Page, hasText: string): Locator => page.getByRole('row').filter({ hasText });
const read = async (server: AccessServer, path: string): Promise<object> =>
  (await (await server.admin('GET', path)).json()) as object;

async function checkView(page: Page): Promise<void> {
  if (IS_SOAK) expect(await barriers(page)).toEqual([]);
}

async function save(page: Page): Promise<void> {
  await checkView(page);
  await confirm(page);
  await page.locator('dialog').waitFor({ state: 'detached' });
}

async function changePassword(server: AccessServer, page: Page, keys: Keys): Promise<void> {
  const { accessKey, secretKey } = keys;
  const other = new Visitor(server.url);
  await other.logIn(accessKey, secretKey);
  const before = await read(server, `user-info?accessKey=${accessKey}`);
  await button(page.getByLabel('Main menu'), accessKey).click();
  await button(page, 'Change password').click();
  await page.getByLabel('Current password').fill('a guess');
  await page.getByLabel('New password', { exact: true }).fill('another-secret');
  await confirm(page);
  await page.getByText('The new passwords do not match.').waitFor();
  await page.getByLabel('Repeat the new password').fill('another-secret');
  await confirm(page);
  await page.getByText('The current password is incorrect.').waitFor();
  await page.getByLabel('Current password').fill(secretKey);
  await save(page);
  expect(await server.status(keys, 'GET', '/')).toBe(403);
  expect(await server.status({ accessKey, secretKey: 'another-secret' }, 'GET', '/')).toBe(200);
  expect((await other.call('session')).status).toBe(401);
  expect(await read(server, `user-info?accessKey=${accessKey}`)).toEqual(before);
}

/**
 * Edits, in the open page, an access key that has every attribute. Each edit must leave the other attributes as they
 * are.
 */
async function editKey(server: AccessServer, page: Page): Promise<void> {
  const info = (): Promise<object> => read(server, `info-service-account?accessKey=${KEY.accessKey}`);
  const before = await info();
  await button(page, 'Disable').click();
  await save(page);
  expect(await info()).toEqual({ ...before, accountStatus: 'off' });
  expect(await server.status(KEY, 'GET', '/')).toBe(403);
  const day = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
  await button(page, `Expiry of ${KEY.accessKey}`).click();
  await page.getByLabel('Expires', { exact: true }).fill(`${day}T20:30`);
  await save(page);
  await row(page, '20:30').waitFor();
  expect(await info()).toEqual({ ...before, accountStatus: 'off', expiration: `${day}T12:30:00Z` });
  await button(page, `Expiry of ${KEY.accessKey}`).click();
  await page.getByLabel('Never expires').check();
  await save(page);
  await button(page, 'Enable').click();
  await button(page, 'Disable').waitFor();
  await checkView(page);
  expect(await info()).toEqual({ ...before, expiration: undefined });
  expect(await server.status(KEY, 'GET', '/')).toBe(200);
}

const keyOf = (targetUser: string): object => ({
  ...KEY,
  targetUser,
  name: 'backup',
  description: 'nightly',
  policy: policyOf(...HOME),
  expiration: new Date(Date.now() + 86_400_000).toISOString().replace(/T.*/, 'T23:00:00Z'),
});

/** Reaches the empty home folder and uploads to it. No view shows an error or a control for administrators. */
async function workAtHome(page: Page, name: string): Promise<void> {
  const folder = (text: string): Locator => page.locator('.rows').getByText(new RegExp(`^${text}/?$`));
  await show(page, 'files/corp');
  await folder('home').click();
  await folder(name).click();
  await page.getByText('Drag files or folders here').waitFor();
  const file = { name: 'new.txt', mimeType: 'text/plain', buffer: Buffer.from('new') };
  await page.locator('input[type=file]:not([webkitdirectory])').setInputFiles(file);
  await page.getByLabel('Select new.txt').waitFor();
  for (const [view, shown] of [
    ['files/corp?prefix=home/', folder(name)],
    ['settings/corp', page.getByText('You are not allowed to view this.').first()],
    ['access', row(page, KEY.accessKey)],
    [`files/corp?prefix=home/${name}/&object=home/${name}/new.txt`, button(page, 'Share')],
  ] as const) {
    await show(page, view);
    await page.waitForLoadState('networkidle');
    await shown.waitFor();
    await checkView(page);
    expect(await page.getByRole('alert').allInnerTexts(), view).toEqual([]);
    expect(await page.getByRole('button', { name: /Disable|Expiry|LDAP|who has access/ }).count(), view).toBe(0);
  }
}

it('an administrator manages keys, groups and LDAP policies, and sees who has access', async () => {
  const server = await openServer();
  const admin = await server.addUser(
    'chief',
    { Effect: 'Allow', Action: 'admin:*' },
    { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' },
  );
  await server.admin('PUT', 'add-service-account', keyOf('bob'));
  const page = await openAs(server, admin);
  await changePassword(server, page, admin);
  await show(page, 'access/keys');
  await page.getByLabel('User').selectOption('bob');
  await editKey(server, page);

  await show(page, 'access/groups');
  await button(row(page, 'staff'), 'Disable').click();
  await save(page);
  expect(await read(server, 'group?group=staff')).toMatchObject({ status: 'disabled', members: ['bob'] });
  await button(page, 'Enable').click();
  await button(page, 'Disable').waitFor();

  for (const [kind, typed, dn] of [
    ['group', READERS.toUpperCase(), READERS],
    ['user', 'ZOË', ZOE],
  ] as const) {
    await show(page, `access/${kind}s`);
    await button(page, `Attach policies to an LDAP ${kind}`).click();
    await page.getByLabel('DN').fill('cn=nobody');
    await page.getByLabel('readwrite').check();
    await confirm(page);
    await page.getByText('does not exist in the LDAP directory').waitFor();
    await page.getByLabel('DN').fill(typed);
    await save(page);
    await button(page, dn).click();
    // Another administrator's change is kept.
    await server.admin('POST', 'idp/ldap/policy/attach', { [kind]: dn, policies: ['diagnostics'] });
    await page.getByLabel('readwrite').uncheck();
    await page.getByLabel('writeonly').check();
    await save(page);
    await row(page, dn).getByText('diagnostics, writeonly', { exact: true }).waitFor();
    await checkView(page);
    expect(await row(page, dn).getByRole('button').count()).toBe(1);
  }
  await show(page, 'access/keys');
  await page.getByLabel('User').selectOption({ label: ZOE });
  await button(page, 'Create access key').click();
  await confirm(page);
  await page.getByText('Access key created').waitFor();

  await show(page, 'settings/corp');
  await page.getByRole('switch', { name: 'Serve as a website' }).click();
  await page.locator(`a[href="http://corp.localhost:${server.websitePort}/"]`).hover();
  await checkView(page);
  await button(page, 'Show who has access').click();
  await row(page, 'chief').waitFor();
  await checkView(page);
  expect((await page.locator('.holders tbody tr').allInnerTexts()).map((text) => text.replace(/\s+/g, ' '))).toEqual([
    'bobUser bob Limited Limited Limited No',
    'chiefUser chief Yes Yes Yes Yes',
    `${ZOE}User writeonly No No Yes No`,
    `${READERS}Group writeonly No No Yes No`,
  ]);
});

it('a new user changes their password unless a policy denies it, and works in their home folder', async () => {
  const server = await openServer();
  await server.admin('PUT', 'add-service-account', keyOf('bob'));
  const page = await openAs(server, keysOf('bob'));
  await changePassword(server, page, keysOf('bob'));
  expect(await server.status(KEY, 'GET', '/')).toBe(200);
  await workAtHome(page, 'bob');

  const denied = await server.addUser('kiosk', { Effect: 'Deny', Action: 'admin:CreateUser' });
  for (const keys of [denied, ROOT]) {
    const visitor = new Visitor(server.url);
    expect(await (await visitor.logIn(keys.accessKey, keys.secretKey)).json()).toMatchObject({
      mayChangePassword: false,
    });
    const body = JSON.stringify({ current: keys.secretKey, secretKey: 'another-secret' });
    expect([400, 403]).toContain((await visitor.call('password', { method: 'POST', body })).status);
    expect((await visitor.logIn(keys.accessKey, keys.secretKey)).status).toBe(200);
  }
});

it(
  'an LDAP user gets one home folder, creates presigned URLs that outlast the logout, and edits access keys once a policy allows that',
  { tags: ['soak'] },
  async () => {
    const server = await openServer();
    await server.admin('POST', 'idp/ldap/policy/attach', { policies: ['bob'], group: READERS });
    await server.admin('PUT', 'idp/ldap/add-service-account', keyOf('ada'));
    const page = await openAs(server, { accessKey: 'ADA', secretKey: 'ada-secret' });
    await workAtHome(page, 'ada');
    await button(page, 'Share').click();
    await confirm(page);
    const url = await page.getByLabel('Presigned URL').inputValue();

    await server.admin('POST', 'idp/ldap/policy/attach', { policies: ['consoleAdmin'], user: 'ada' });
    await show(page, 'access/keys');
    await editKey(server, page);
    await show(page, 'access/users');
    await row(page, 'uid=ada').waitFor();
    await button(page, 'Attach policies to an LDAP user').waitFor();
    await button(page, 'ada').click();
    await button(page, 'Log out').waitFor();
    expect(await button(page, 'Change password').count()).toBe(0);
    await button(page, 'Log out').click();
    await page.getByLabel('Secret key').waitFor();
    expect(await (await fetch(url)).text()).toBe('new');
  },
);
