// @module-tag system
/** The console's cluster and user views, against servers in separate processes. */
import { mkdirSync, readdirSync, renameSync, rmSync, truncateSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { confirm, logIn, openBrowser, openConsole, PHONE } from '../../support/clients/browser.js';
import { keys, mouse } from '../../support/clients/input-methods.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

const PAPERS = 30;
const KEYS = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };

let browser: Browser;
let root: string & Disposable;
let server: ServerProcess;

beforeAll(async () => {
  root = temporaryFolder('console');
  const drives = Array.from({ length: 4 }, (_, index) => join(String(root), `d${index + 1}`));
  for (const drive of drives) mkdirSync(drive);
  [server, browser] = await Promise.all([ServerProcess.start(drives, { MINIO_CI_CD: '1' }), openBrowser()]);
  const visitor = new Visitor(server.url);
  await visitor.logIn(ACCESS_KEY, SECRET_KEY);
  await visitor.call('s3/papers', { method: 'PUT' });
  for (let i = 0; i < PAPERS; i++)
    await visitor.call(`s3/papers/${i}.txt`, { method: 'PUT', body: 'x'.repeat(300_000) });
});
afterAll(async () => {
  await browser.close();
  await server[Symbol.asyncDispose]();
  root[Symbol.dispose]();
});

it('the console shows a not-found page for an unknown view', async () => {
  const page = await openConsole(browser, server.url);
  await logIn(page, KEYS);
  for (const address of ['nowhere', 'cluster/nowhere', 'access/nowhere', 'live/nowhere', '100%']) {
    await page.goto(`${server.url}${ROOT}${address}`);
    await page.getByText('Page not found').waitFor();
    await page.getByRole('navigation', { name: 'Main menu' }).getByRole('link', { name: 'Cluster' }).click();
    await page.getByRole('link', { name: 'Overview', exact: true }).and(page.locator('[aria-current=page]')).waitFor();
  }
  await page.context().close();
});

it('the console shows what uses the disk space, and how many drives were counted', async () => {
  const page = await openConsole(browser, server.url);
  await logIn(page, KEYS);
  await page.goto(`${server.url}${ROOT}cluster/space`);
  await page.getByText('on 4 of 4 drives').waitFor();
  await page.getByRole('progressbar', { name: 'System data' }).waitFor();
  await page.context().close();
});

it('the console shows the cluster history in English and Chinese, and shows HTML in a user name as plain text', async () => {
  const name = '<b>eve';
  await server.mts('admin', 'user', 'add', 'srv', name, 'eve-secret');
  const page = await openConsole(browser, server.url);
  await logIn(page, KEYS);
  await page.goto(`${server.url}${ROOT}live/history`);
  const [created, started] = [page.getByText(`created the user ${name}`), page.getByText('started with mts')];
  await created.waitFor();
  await started.waitFor();
  await page.getByRole('combobox', { name: 'Kind' }).selectOption('admin');
  await started.waitFor({ state: 'detached' });
  await page.getByText('created the bucket papers').waitFor();
  await page.getByRole('searchbox', { name: 'Filter' }).fill('papers');
  await created.waitFor({ state: 'detached' });
  await page.evaluate("localStorage.setItem('mts-language', 'zh')");
  await page.reload();
  await page.getByText(`创建了用户 ${name}`).waitFor();
  await page.context().close();
  await server.mts('admin', 'user', 'remove', 'srv', name);
});

const WAYS = [
  { name: 'with a mouse', input: mouse, screen: {}, tags: [] },
  { name: 'on a phone', input: mouse, screen: { viewport: PHONE }, tags: ['soak'] },
  { name: 'by the keys alone', input: keys, screen: {}, tags: ['soak'] },
  { name: 'by the keys alone, on a phone', input: keys, screen: { viewport: PHONE }, tags: ['soak'] },
];

describe.each(WAYS)('an operator $name', ({ input, screen, tags }) => {
  const { press, write } = input;
  let page: Page;

  beforeAll(async () => {
    page = await openConsole(browser, server.url, screen);
    await logIn(page, KEYS, input);
  });
  afterAll(() => page.context().close());

  /** Navigates by following these links in order. */
  const open = async (...links: readonly string[]): Promise<void> => {
    for (const name of links) await press(page.getByRole('link', { name, exact: true }));
  };
  const button = (name: string) => page.getByRole('button', { name, exact: true });

  it('creates a user with a policy, and the user can do only what the policy allows', { tags }, async () => {
    const dialog = page.getByRole('dialog');
    await open('Access', 'Policies');
    await press(button('Create policy'));
    await write(dialog.getByLabel('Name'), 'papers-reader');
    await write(dialog.getByLabel('Policy'), '{"Statement":[{"Effect":"Perhaps"}]}');
    await dialog.getByText('"Effect" must be "Allow" or "Deny".').waitFor();
    const resources = ['arn:aws:s3:::papers', 'arn:aws:s3:::papers/*'];
    const actions = ['s3:ListBucket', 's3:GetObject', 's3:GetBucketLocation'];
    const policy = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: actions, Resource: resources }] };
    await write(dialog.getByLabel('Policy'), JSON.stringify(policy));
    await press(button('Create'));
    await press(button('papers-reader'));
    await press(button('Cancel'));

    await open('Users');
    await press(button('Create user'));
    await write(dialog.getByLabel('Access key'), 'reader');
    await write(dialog.getByLabel('Secret key'), 'reader-secret');
    await press(dialog.getByLabel('papers-reader'));
    await press(button('Create'));
    const reader = page.getByRole('row', { name: /reader.*papers-reader/ });
    await reader.waitFor();

    const his = await openConsole(browser, server.url, screen);
    await logIn(his, { accessKey: 'reader', secretKey: 'reader-secret' }, input);
    await press(his.getByRole('link', { name: 'papers', exact: true }));
    await his.getByRole('grid').getByText('1.txt', { exact: true }).waitFor();
    expect(await his.getByRole('button', { name: 'Upload files' }).count()).toBe(0);
    expect(await his.getByRole('link', { name: 'Cluster' }).count()).toBe(0);
    await his.goto(`${server.url}${ROOT}access/users`);
    await his.getByText('Access denied.').waitFor();

    await press(reader.getByRole('button', { name: 'Disable' }));
    await confirm(page, input);
    await page.getByRole('button', { name: 'Enable' }).waitFor();
    await his.goto(`${server.url}${ROOT}files/papers`);
    await his.getByLabel('Secret key').waitFor();
    await his.context().close();

    await press(button('Delete reader'));
    await press(button('Delete'));
    await page.getByText('No users other than root.').waitFor();
    await open('Policies');
    await press(button('papers-reader'));
    await press(button('Delete policy'));
    await confirm(page, input);
    await button('papers-reader').waitFor({ state: 'detached' });
  });

  it('sees a drive as offline, until its empty replacement is healed', { tags }, async () => {
    await open('Cluster');
    await page.getByText('Healthy', { exact: false }).first().waitFor();
    const drive = server.drives[1]!;
    renameSync(drive, `${drive}-dead`);
    writeFileSync(drive, 'no folder');
    await page.getByText('Needs attention').waitFor();
    unlinkSync(drive);
    mkdirSync(drive);
    await page.getByText('Needs attention').waitFor({ state: 'detached', timeout: 60_000 });
    expect(readdirSync(join(drive, 'papers'))).toHaveLength(PAPERS);
    rmSync(`${drive}-dead`, { recursive: true });
  });

  it('sees that the server is offline, and resumes when it returns', { tags: ['soak'] }, async () => {
    await open('Objects', 'papers');
    await page.getByRole('grid').getByText('1.txt', { exact: true }).waitFor();
    await server.end('SIGKILL');
    await write(page.getByPlaceholder(/^Filter by prefix/), '12');
    await page.getByRole('alert').getByText('The server is unreachable.').waitFor();
    await server.start();
    await page.getByRole('alert').waitFor({ state: 'detached' });
    await page.getByRole('grid').getByText('12.txt').waitFor();
    expect(await page.getByRole('grid').getByRole('row').count()).toBe(2);
  });

  it('completes the upload of a large file across a server outage', { tags: ['soak'] }, async () => {
    const film = join(String(root), 'film.bin');
    writeFileSync(film, '');
    truncateSync(film, 200 * 1024 * 1024);
    await open('Objects', 'papers');
    const chooser = page.waitForEvent('filechooser');
    await press(button('Upload files'));
    await (await chooser).setFiles(film);
    await page.getByText(/^[3-9]\d.*MiB \/ 200 MiB/).waitFor();
    await server.end('SIGKILL');
    await page.getByRole('alert').waitFor();
    await server.start();
    await page.getByText('1 of 1 file uploaded').waitFor({ timeout: 120_000 });
    await write(page.getByPlaceholder(/^Filter by prefix/), 'film');
    await press(page.getByRole('grid').getByRole('row').filter({ hasText: 'film.bin' }));
    await page.getByText('200 MiB (209,715,200 B)').waitFor();
    const panel = page.getByRole('complementary');
    await press(panel.getByRole('button', { name: 'Delete', exact: true }));
    await press(page.getByRole('dialog').getByRole('button', { name: 'Delete' }));
    await panel.waitFor({ state: 'detached' });
  });
});
