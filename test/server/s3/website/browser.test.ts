// @module-tag system
/** Sites that real tools have built and configured, in Chromium. */
import { execFile } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { temporaryFolder } from '../../../support/folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../../../support/servers/server-process.js';
import { reservePort } from '../../../support/ports.js';
import { confirm, logIn, openBrowser, openConsole } from '../../../support/clients/browser.js';
import { WAIT_MS } from '../../../support/wait.js';

const MODULES = join(import.meta.dirname, '../../../../node_modules');
const PYTHON = join(MODULES, '.cache/test-python/bin/python');
const SOURCES = {
  'app/index.html': '<!doctype html><body><script type="module" src="/main.js"></script>',
  'app/style.css': 'h1 { color: rgb(1, 2, 3) }',
  'app/view.js':
    "import { h } from 'preact'; export default () => h('h1', {}, `${location.pathname} ${localStorage.visits}`);",
  'app/main.js': `import { h, render } from 'preact'; import './style.css';
    localStorage.visits = Number(localStorage.visits ?? 0) + 1;
    import('./view.js').then((view) => render(h(view.default), document.body));`,
  'mkdocs.yml': 'site_name: Manual\ntheme: { name: mkdocs, highlightjs: false }',
  'docs/index.md': '# Welcome',
  'docs/guide/first steps.md': '# First steps\n\n[Go back](../index.md)',
  'rules.json': JSON.stringify({
    IndexDocument: { Suffix: 'index.html' },
    RoutingRules: [{ Condition: { KeyPrefixEquals: 'a&b/' }, Redirect: { ReplaceKeyPrefixWith: '' } }],
  }),
};

let folder: ReturnType<typeof temporaryFolder>;
let server: ServerProcess;
let browser: Browser;
let page: Page;
let port: number;

beforeAll(async () => {
  [folder, port] = [temporaryFolder('website'), await reservePort()];
  const root = folder.toString();
  for (const [name, text] of Object.entries(SOURCES)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  symlinkSync(MODULES, join(root, 'node_modules'));
  const flags = ['--website-address', `127.0.0.1:${port}`];
  [server, browser] = await Promise.all([
    ServerProcess.start([join(root, 'drive')], { MINIO_DEFAULT_BUCKETS: 'app,manual,rules' }, { flags }),
    openBrowser(),
  ]);
  page = await openConsole(browser, server.url);
  await logIn(page, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
}, 300_000);
afterAll(async () => {
  await Promise.all([browser.close(), server.end()]);
  folder[Symbol.dispose]();
});

async function run(program: string, ...args: string[]): Promise<string> {
  const env = {
    HOME: folder.toString(),
    MC_HOST_srv: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
    AWS_ACCESS_KEY_ID: ACCESS_KEY,
    AWS_SECRET_ACCESS_KEY: SECRET_KEY,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return (await promisify(execFile)(program, args, { env, cwd: folder.toString() })).stdout;
}

const mts = (...words: string[]): Promise<string> => run(process.execPath, MTS, ...words);

async function publish(directory: string, bucket: string, errorKey: string): Promise<string> {
  await mts('mirror', directory, `srv/${bucket}`);
  await mts('anonymous', 'set', 'download', `srv/${bucket}`);
  await run(
    PYTHON,
    '-m',
    'awscli',
    '--endpoint-url',
    server.url,
    's3',
    'website',
    `s3://${bucket}`,
    '--index-document=index.html',
    `--error-document=${errorKey}`,
  );
  return `http://${bucket}.localhost:${port}`;
}

it('a single-page application loads on any route, without the cookies of the console', { tags: ['soak'] }, async () => {
  await run(process.execPath, join(MODULES, 'vite/bin/vite.js'), 'build', 'app');
  const site = await publish('app/dist', 'app', 'index.html');
  for (const [index, route] of ['/', '/minio/console/users/7'].entries()) {
    const response = await page.goto(site + route);
    expect(await page.locator('h1').textContent()).toBe(`${route} ${index + 1}`);
    expect(await response?.request().headerValue('cookie')).toBeNull();
  }
  expect(await page.evaluate("getComputedStyle(document.querySelector('h1')).color")).toBe('rgb(1, 2, 3)');
});

it('a documentation site has working links, assets and an error page', { tags: ['soak'] }, async () => {
  await run(PYTHON, '-m', 'mkdocs', 'build', '--quiet');
  const site = await publish('site', 'manual', '404.html');
  const failures: string[] = [];
  page.on(
    'response',
    (response) => response.url().startsWith(site) && response.status() >= 400 && failures.push(response.url()),
  );
  await page.goto(`${site}/guide/first steps`);
  expect(page.url()).toBe(`${site}/guide/first%20steps/`);
  await page.getByRole('link', { name: 'Go back' }).click();
  await page.getByRole('heading', { name: 'Welcome' }).waitFor();
  await page.goto(`${site}/no/such/page`);
  await page.getByText('Page not found').waitFor();
  expect(failures).toEqual([`${site}/no/such/page`]);
});

it('editing a website in the console keeps the routing rules that the CLI has set, and HTML in a key is shown as text', async () => {
  const markup = '<img src=x onerror=alert(1)>';
  await mts('website', 'set', 'srv/rules', 'rules.json');
  await page.goto(`http://rules.localhost:${port}/a&b/${markup}`);
  expect(await page.locator('li').allTextContents()).toContain(`Key: ${markup}`);

  await page.goto(`${server.url}/minio/console/settings/rules`);
  await page.getByLabel('Error document').fill(markup);
  await page.keyboard.press('Enter');
  await page.getByText('Saved.').waitFor();
  expect(JSON.parse(await mts('website', 'get', 'srv/rules'))).toEqual({
    ...JSON.parse(SOURCES['rules.json']),
    ErrorDocument: { Key: markup },
  });
  const toggle = page.getByRole('switch', { name: 'Serve as a website' });
  await toggle.click();
  await confirm(page);
  await expect.poll(() => toggle.isChecked(), { timeout: WAIT_MS }).toBe(false);
  await toggle.click();
  expect(await page.getByLabel('Index document').inputValue()).toBe('index.html');

  await mts('website', 'set', 'srv/rules', '--redirect', 'https://example.test/');
  expect(JSON.parse(await mts('website', 'get', '--json', 'srv/rules'))).toMatchObject({
    website: { RedirectAllRequestsTo: { HostName: 'example.test', Protocol: 'https' } },
  });
  await mts('website', 'remove', 'srv/rules');
  expect(await mts('website', 'get', 'srv/rules')).toContain('No website configuration');
});
