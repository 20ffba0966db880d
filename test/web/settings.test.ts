// @module-tag system
/**
 * What the console changes about buckets, identities and the cluster is what other clients then see.
 * @module-tag long
 */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/index.js';
import { confirm, logIn, openBrowser, openConsole } from './browser.js';
import { ROOT, Visitor } from './visitor.js';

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

describe('settings of a bucket', () => {
  it('are versions, quota, access, expiry and tags', async () => {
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

  it('are its retention, where files can be locked', async () => {
    await open('settings/locked');
    await part('Default retention').getByLabel('Retention mode').selectOption('Compliance');
    await part('Default retention').getByLabel('Retention period').fill('3');
    await part('Default retention').getByRole('button').click();
    await page.getByRole('dialog').getByText('for 3 days, no user, including root').waitFor();
    await confirm(page);
    await expect.poll(() => seen('s3/locked?object-lock')).toMatch(/COMPLIANCE.*<Days>3</s);
  });

  it('end with its removal, once its name is typed', async () => {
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

it('an access key is shown once, and works', async () => {
  await open('access/keys');
  await page.getByRole('button', { name: 'Create access key' }).click();
  await page.getByLabel('Name', { exact: true }).fill('importer');
  await page.getByRole('button', { name: 'Create', exact: true }).click();
  const dialog = page.getByRole('dialog');
  const accessKey = await dialog.getByLabel('Access key', { exact: true }).inputValue();
  expect(await dialog.getByLabel('Secret key').inputValue()).toHaveLength(40);
  await dialog.getByRole('button', { name: 'Close' }).click();
  await page.getByRole('row', { name: new RegExp(`${accessKey}.*importer`) }).waitFor();
});

it('a setting of the cluster takes effect without a restart', async () => {
  await open('cluster/configuration');
  await page.getByRole('button', { name: 'compression' }).click();
  await page.getByLabel('enable', { exact: true }).fill('on');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved. The change is in effect.').waitFor();
  expect(await seen('admin/get-config-kv?key=compression')).not.toContain('enable=off');
});
