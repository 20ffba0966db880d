// @module-tag system
/**
 * Other clients see the changes that the console makes to buckets, identities and the cluster.
 * @module-tag long
 */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { barriers, confirm, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { keys } from '../../support/clients/input-methods.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

let server: RunningServer;
let browser: Browser;
let page: Page;
let root: Visitor;

beforeAll(async () => {
  [server, browser] = await Promise.all([startServer(), openBrowser()]);
  root = new Visitor(server.url);
  await root.logIn(server.accessKey, server.secretKey);
  await root.call('s3/papers', { method: 'PUT' });
  await root.call('s3/papers/a.txt', { method: 'PUT', body: 'a' });
  await root.call('s3/locked', { method: 'PUT', headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
  page = await openConsole(browser, server.url);
  await logIn(page, server);
});
afterAll(async () => {
  await browser.close();
  await server.close();
});

const open = (path: string): Promise<unknown> => page.goto(`${server.url}${ROOT}${path}`);
const part = (title: string): Locator =>
  page.locator('section').filter({ has: page.getByRole('heading', { name: title, exact: true }) });
const seen = async (path: string): Promise<string> => (await root.call(path)).text();
const button = (name: string): Locator => page.getByRole('button', { name, exact: true });

async function confirmAndWait(): Promise<void> {
  await confirm(page, keys);
  await page.locator('dialog').first().waitFor({ state: 'detached' });
}

it('making a prefix public allows anonymous access to only its objects, and the bucket list flags the bucket', async () => {
  await root.call('s3/site', { method: 'PUT' });
  for (const key of ['www/a', 'other']) await root.call(`s3/site/${key}`, { method: 'PUT', body: 'a' });
  const status = async (key: string): Promise<number> => (await fetch(`${server.url}/site/${key}`)).status;
  await open('settings/site');
  await part('Public prefixes').getByLabel('Prefix').fill('*');
  expect(await button('Add prefix').isDisabled()).toBe(true);
  await keys.write(part('Public prefixes').getByLabel('Prefix'), 'www/');
  await keys.press(button('Add prefix'));
  await confirmAndWait();
  expect([await status('www/a'), await status('other')]).toEqual([200, 403]);
  await open('');
  await page.getByRole('row', { name: /site.*Public/ }).waitFor();
  expect(await page.getByText('Public', { exact: true }).count()).toBe(1);
  expect(await barriers(page)).toEqual([]);
  await root.call('admin/add-user?accessKey=guest', { method: 'PUT', body: '{"secretKey":"guest-secret"}' });
  await root.call('admin/idp/builtin/policy/attach', {
    method: 'POST',
    body: '{"user":"guest","policies":["readonly"]}',
  });
  const guest = new Visitor(server.url);
  await guest.logIn('guest', 'guest-secret');
  const listed = await (await guest.call('admin/accountinfo?mts-policies=true')).text();
  expect(listed).toContain('"site"');
  expect(listed).not.toContain('www/');
  await open('settings/site');
  await button('Remove prefix www/').click();
  await confirmAndWait();
  expect(await seen('s3/site?policy')).toContain('NoSuchBucketPolicy');
});

it('retention and legal hold apply to the version that is shown', async () => {
  const written = await root.call('s3/locked/deed', { method: 'PUT', body: 'first' });
  const version = `versionId=${written.headers.get('x-amz-version-id')}`;
  await open('files/locked?object=deed');
  await page.getByText('This version has no retention.').waitFor();
  await root.call('s3/locked/deed', { method: 'PUT', body: 'second' });
  await keys.press(page.getByRole('switch', { name: 'Legal hold' }));
  await expect.poll(() => seen(`s3/locked/deed?legal-hold&${version}`), { timeout: 20_000 }).toContain('>ON<');
  const year = new Date().getFullYear() + 2;
  await page.getByLabel('Retention mode').selectOption('Governance');
  await page.getByLabel('Retain until').fill(`${year}-06-15T12:00`);
  expect(await barriers(page)).toEqual([]);
  await button('Save').click();
  await confirmAndWait();
  expect(await seen(`s3/locked/deed?retention&${version}`)).toMatch(new RegExp(`GOVERNANCE.*${year}-06`, 's'));
  expect(await seen('s3/locked/deed?retention')).toContain('NoSuchObjectLockConfiguration');
  await page.getByLabel('Retention mode').selectOption('No retention');
  await button('Save').click();
  await page.getByText('This bypasses the current governance retention').waitFor();
  await confirmAndWait();
  await page.getByText('This version has no retention.').waitFor();

  await open('files/locked?object=deed');
  await button('Delete all versions').click();
  await confirm(page);
  await page.getByText('Some versions were not deleted').waitFor();
  expect(await seen('s3/locked/deed')).toBe('first');
});

describe('settings of a bucket', () => {
  it('include versioning, quota, access, expiry and tags', async () => {
    await open('settings/papers');
    await part('Versioning').getByRole('switch').check();
    await expect.poll(() => seen('s3/papers?versioning')).toContain('<Status>Enabled</Status>');
    await part('Quota').getByRole('spinbutton').fill('2.5');
    await part('Quota').getByRole('button').click();
    await expect.poll(() => seen('admin/get-bucket-quota?bucket=papers')).toContain(String(2.5 * 1024 ** 3));
    await part('Anonymous access').getByRole('combobox').selectOption('Public read');
    await part('Anonymous access').getByRole('button').click();
    await confirm(page);
    await expect.poll(async () => (await fetch(`${server.url}/papers/a.txt`)).status).toBe(200);
    await part('Anonymous access').getByText('Anyone can list and download').waitFor();
    const lifecycle = part('Lifecycle rules');
    await lifecycle.getByLabel('Prefix').fill('tmp/');
    await lifecycle.getByLabel('Days').fill('7');
    await lifecycle.getByRole('button', { name: 'Add' }).click();
    await confirm(page);
    await lifecycle.getByText('Expire current versions after 7 days').waitFor();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await lifecycle.getByLabel('Versions to expire').selectOption('Noncurrent versions');
    await lifecycle.getByLabel('Days').fill('30');
    await lifecycle.getByRole('button', { name: 'Add' }).click();
    await confirm(page);
    await lifecycle.getByText('Permanently delete noncurrent versions after 30 days').waitFor();
    expect(await seen('s3/papers?lifecycle')).toMatch(/<Prefix>tmp\/<\/Prefix>.*<Days>7<.*<NoncurrentDays>30</s);
    await part('Tags').getByLabel('Tag key').fill('team');
    await part('Tags').getByLabel('Tag value').fill('vision');
    await part('Tags').getByRole('button', { name: 'Add' }).click();
    await expect.poll(() => seen('s3/papers?tagging')).toContain('vision');
  });

  it('include retention if object lock is enabled', async () => {
    await open('settings/locked');
    await part('Default retention').getByLabel('Retention mode').selectOption('Compliance');
    await part('Default retention').getByLabel('Retention period').fill('3');
    await part('Default retention').getByRole('button').click();
    await page.getByRole('dialog').getByText('for 3 days, no user, including root').waitFor();
    await confirm(page);
    await expect.poll(() => seen('s3/locked?object-lock')).toMatch(/COMPLIANCE.*<Days>3</s);
  });

  it('can delete the bucket after the user has typed its name', async () => {
    await open('settings/papers');
    await page.getByRole('button', { name: 'Delete bucket' }).click();
    const remove = page.getByRole('dialog').getByRole('button', { name: 'Delete' });
    expect(await remove.isDisabled()).toBe(true);
    await page.getByLabel('Type the bucket name').fill('papers');
    await remove.click();
    await page.getByRole('link', { name: 'locked', exact: true }).waitFor();
    expect((await root.call('s3/papers', { method: 'HEAD' })).status).toBe(404);
  });
});

it('an access key is shown once, and its policy can be set and removed', async () => {
  await open('access/keys');
  await page.getByRole('button', { name: 'Create access key' }).click();
  await page.getByLabel('Name', { exact: true }).fill('importer');
  await keys.press(page.getByLabel('Restrict with a policy'));
  await page.getByRole('button', { name: 'Create', exact: true }).click();
  const dialog = page.getByRole('dialog');
  const accessKey = await dialog.getByLabel('Access key', { exact: true }).inputValue();
  expect(await dialog.getByLabel('Secret key').inputValue()).toHaveLength(40);
  await dialog.getByRole('button', { name: 'Close' }).click();
  await page.getByRole('row', { name: new RegExp(`${accessKey}.*Restricted.*importer`) }).waitFor();
  const info = (): Promise<string> => seen(`admin/info-service-account?accessKey=${accessKey}`);
  await button(`Policy of ${accessKey}`).click();
  const text = dialog.getByRole('textbox');
  await text.fill((await text.inputValue()).replace('BUCKET', 'inbox'));
  expect(await barriers(page)).toEqual([]);
  await confirmAndWait();
  expect(await info()).toContain('inbox/*');
  await button(`Policy of ${accessKey}`).click();
  await dialog.getByLabel('Restrict with a policy').uncheck();
  await confirm(page);
  await page.getByText('The key then has all permissions of its user.').waitFor();
  await confirmAndWait();
  expect(await info()).toContain('"impliedPolicy":true');
});

it('a setting of the cluster takes effect without a restart', async () => {
  await open('cluster/configuration');
  await page.getByRole('button', { name: 'compression' }).click();
  await page.getByLabel('enable', { exact: true }).fill('on');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved. The change is in effect.').waitFor();
  expect(await seen('admin/get-config-kv?key=compression')).not.toContain('enable=off');
});

it('the first page and the overview report unreadable objects and clock skew', async () => {
  const info = JSON.parse(await seen('admin/info')) as { servers: { endpoint: string; state: string; mts?: object }[] };
  const unreadable = [{ bucket: 'site', key: 'damaged', reason: 'too few shards' }];
  for (const node of info.servers) node.mts = { ...node.mts, unreadable };
  info.servers.push({ endpoint: 'peer:9000', state: 'online', mts: { clockOffset: 3600e9 } });
  await page.route(/admin\/info$/, (route) => route.fulfill({ json: info }));
  await open('');
  await page.getByText(/degraded.*1 version is lost \(site\/damaged\).*The clock of peer:9000/).waitFor();
  expect(await barriers(page)).toEqual([]);
  await keys.press(page.getByRole('link', { name: 'Details' }));
  await page.getByText(/Enable NTP/).waitFor();
  expect(await page.locator('.troubles b').allTextContents()).toEqual([
    '1 version is lost (site/damaged).',
    expect.stringContaining('The clock of peer:9000 is 3600 s ahead'),
  ]);
  await page.unroute(/admin\/info$/);
});
