// @module-tag system
/** Names, metadata and contents that contain markup or scripts are shown as text in every view. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { IS_SOAK } from '../../support/soak.js';
import { barriers, logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';

const BAIT = '<img src=x onerror="top.caught=1"><script>top.caught=1</script>';
const SVG = '<svg xmlns="http://www.w3.org/2000/svg" onload="top.caught=1"><script>top.caught=1</script></svg>';

/** A PDF file of one red page, with a script that runs when it is opened. */
function redPage(script: string): string {
  const paint = '1 0 0 rg 0 0 200 200 re f';
  const objects = [
    '<</Type/Catalog/Pages 2 0 R/OpenAction 5 0 R>>',
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    '<</Type/Page/Parent 2 0 R/MediaBox[0 0 200 200]/Contents 4 0 R>>',
    `<</Length ${paint.length}>>stream\n${paint}\nendstream`,
    `<</S/JavaScript/JS(${script})>>`,
  ];
  let file = '%PDF-1.4\n';
  const locations = objects.map((object, index) => {
    const location = String(file.length).padStart(10, '0');
    file += `${index + 1} 0 obj${object}endobj\n`;
    return `${location} 00000 n \n`;
  });
  return `${file}xref\n0 6\n0000000000 65535 f \n${locations.join('')}trailer<</Size 6/Root 1 0 R>>\nstartxref\n${file.length}\n%%EOF`;
}

let server: RunningServer;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  [server, browser] = await Promise.all([startServer({ drives: 4 }), openBrowser({ isComplete: true })]);
  const root = new Visitor(server.url);
  await root.logIn(server.accessKey, server.secretKey);
  const put = async (path: string, body: string, headers: Record<string, string> = {}): Promise<void> => {
    const answer = await root.call(path, { method: 'PUT', body, headers });
    expect(answer.ok, `${path}: ${await answer.text()}`).toBe(true);
  };
  const name = encodeURIComponent(BAIT.replaceAll('/', '∕'));
  await put('s3/hostile', '');
  await put('s3/hostile?versioning', '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');
  await put(`s3/hostile/${name}`, BAIT, {
    'content-type': 'text/html',
    'x-amz-meta-note': BAIT,
  });
  await put(`s3/hostile/${name}%2F${name}`, BAIT);
  await put('s3/hostile/picture.svg', SVG, { 'content-type': 'image/svg+xml' });
  await put('s3/hostile/page.html', BAIT, { 'content-type': 'text/html' });
  await put('s3/hostile/lie.png', BAIT, { 'content-type': 'image/png' });
  await put('s3/hostile/lie.pdf', BAIT, { 'content-type': 'application/pdf' });
  await put(`s3/hostile/${name}.pdf`, redPage('top.caught = 1; this.top.caught = 1;'), {
    'content-type': 'application/pdf',
  });
  await put(
    `admin/add-user?accessKey=${encodeURIComponent('<b>user')}`,
    JSON.stringify({ secretKey: 'a-long-secret', status: 'enabled' }),
  );
  await put('admin/update-group-members', JSON.stringify({ group: '<i>group', members: ['<b>user'], isRemove: false }));
  page = await openConsole(browser, server.url);
  await logIn(page, server);
});
afterAll(async () => {
  await browser.close();
  await server.close();
});

const object = (key: string): string => `files/hostile?object=${encodeURIComponent(key)}`;

it.each([
  '',
  'files/hostile',
  'files/hostile?deleted=yes',
  'files/hostile?find=%3Cimg&deep=yes',
  object(BAIT.replaceAll('/', '∕')),
  object('picture.svg'),
  object('page.html'),
  object('lie.png'),
  object('lie.pdf'),
  'settings/hostile',
  'cluster',
  'cluster/healing',
  'cluster/jobs',
  'cluster/space',
  'cluster/traffic',
  'cluster/configuration',
  'access/users',
  'access/groups',
  'access/policies',
  'access/keys',
  'live/requests',
  'live/log',
  `files/hostile?prefix=${encodeURIComponent(`${BAIT.replaceAll('/', '∕')}/`)}`,
])('the view /%s runs no injected script and passes the accessibility check', async (path) => {
  await page.goto(`${server.url}${ROOT}${path}`);
  await page.locator('h1').waitFor();
  await page.waitForLoadState('load');
  await page.waitForTimeout(300);
  expect(await page.evaluate('top.caught')).toBeUndefined();
  for (const colorScheme of IS_SOAK || path === 'files/hostile' ? (['light', 'dark'] as const) : (['light'] as const)) {
    await page.emulateMedia({ colorScheme });
    expect(await barriers(page), colorScheme).toEqual([]);
  }
});

it('a PDF file is previewed, and its script cannot access the console', async () => {
  await page.goto(`${server.url}${ROOT}${object(`${BAIT.replaceAll('/', '∕')}.pdf`)}`);
  const frame = page.locator('iframe.preview');
  await frame.waitFor();
  /** Red, green and blue in the middle of the preview. */
  const colour = async (): Promise<readonly number[]> => {
    const picture = (await frame.screenshot()).toString('base64');
    return page.evaluate(`(async () => {
      const image = new Image();
      image.src = 'data:image/png;base64,${picture}';
      await image.decode();
      const canvas = new OffscreenCanvas(image.width, image.height).getContext('2d');
      canvas.drawImage(image, 0, 0);
      return [...canvas.getImageData(image.width / 2, image.height / 2, 1, 1).data].slice(0, 3);
    })()`);
  };
  await expect.poll(colour, { timeout: 30_000 }).toEqual([255, 0, 0]);
  expect(await page.evaluate('top.caught')).toBeUndefined();
});

it('an HTML object that is opened directly cannot access the console', async () => {
  const visitor = new Visitor(server.url);
  await visitor.logIn(server.accessKey, server.secretKey);
  const body = `<script>fetch('${ROOT}api/session').then((answer) => answer.text()).then((text) => (document.title = text), () => (document.title = 'refused'))</script>`;
  await visitor.call('s3/hostile/thief.html', { method: 'PUT', body, headers: { 'content-type': 'text/html' } });
  const options = JSON.stringify({ bucket: 'hostile', key: 'thief.html', seconds: 60 });
  const { url } = (await (await visitor.call('link', { method: 'POST', body: options })).json()) as { url: string };
  await page.goto(url);
  await page.waitForFunction('document.title !== ""');
  expect(await page.title()).toBe('refused');
});
