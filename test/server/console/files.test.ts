// @module-tag system
/** Everyday work with files in the console. */
import { linkSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { IS_SOAK } from '../../support/soak.js';
import { barriers, firstLoadMs, logIn, openBrowser, openConsole, PHONE } from '../../support/clients/browser.js';
import { keys, mouse, type InputMethod } from '../../support/clients/input-methods.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

let server: RunningServer;
let browser: Browser;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'mts-console-'));
  mkdirSync(join(folder, 'album/sea'), { recursive: true });
  writeFileSync(join(folder, 'drawing.svg'), '<svg xmlns="http://www.w3.org/2000/svg" width="40" height="30"/>');
  writeFileSync(join(folder, 'film.bin'), '');
  truncateSync(join(folder, 'film.bin'), 200 * 1024 * 1024);
  writeFileSync(join(folder, 'album/sea/boat.txt'), 'a boat');
  mkdirSync(join(folder, 'drive'));
  [server, browser] = await Promise.all([startServer({ drives: [join(folder, 'drive')] }), openBrowser()]);
});
afterAll(async () => {
  await browser.close();
  await server.close();
  rmSync(folder, { recursive: true });
});

const row = (page: Page, name: string) => page.getByRole('grid').getByRole('row').filter({ hasText: name });

/** Goes through the whole life of a file, from the login to the deletion. */
async function walk(page: Page, input: InputMethod, bucket: string): Promise<void> {
  const { press, write } = input;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const choose = async (name: string, ...paths: readonly string[]): Promise<void> => {
    const chooser = page.waitForEvent('filechooser');
    await press(button(name));
    await (await chooser).setFiles(paths.map((path) => join(folder, path)));
  };
  await logIn(page, server, input);
  await press(button('Create bucket'));
  await write(page.getByLabel('Name', { exact: true }), bucket);
  await press(page.getByLabel('Enable versioning'));
  await press(button('Create'));
  await page.getByText('The bucket is empty.').waitFor();

  writeFileSync(join(folder, 'note.txt'), 'first words');
  await choose('Upload files', 'note.txt', 'drawing.svg', 'film.bin');
  await page.getByText('3 of 3 files uploaded').waitFor();
  await choose('Upload folder', 'album');
  await row(page, 'album').waitFor();
  expect(await row(page, 'film.bin').innerText()).toMatch(/200 MiB/);
  await press(button('Close'));

  await press(row(page, 'note.txt'));
  const panel = page.getByRole('complementary');
  await panel.getByText('first words').waitFor();
  await press(panel.getByRole('button', { name: 'Share' }));
  await press(button('Create presigned URL'));
  const link = await page.getByLabel('Presigned URL', { exact: true }).inputValue();
  expect(await (await fetch(link)).text()).toBe('first words');
  await page.keyboard.press('Escape');

  // Uploading the same name again asks for a confirmation, and then creates a second version.
  writeFileSync(join(folder, 'note.txt'), 'second words');
  await press(button('Close').last());
  await choose('Upload files', 'note.txt');
  await press(button('Overwrite'));
  await press(page.getByRole('dialog').getByRole('button', { name: 'Overwrite' }));
  await page.getByText('1 of 1 file uploaded').waitFor();
  await press(row(page, 'note.txt'));
  await panel.getByText('second words').waitFor();
  await press(panel.getByRole('button', { name: 'Restore' }));
  await panel.getByText('first words').waitFor();

  await press(panel.getByRole('button', { name: 'Delete', exact: true }));
  await press(page.getByRole('dialog').getByRole('button', { name: 'Delete' }));
  await row(page, 'note.txt').waitFor({ state: 'detached' });
  await press(page.getByLabel('Show deleted'));
  await press(row(page, 'note.txt'));
  await press(button('Undelete'));
  await panel.getByText('first words').waitFor();
  expect(await barriers(page)).toEqual([]);
}

describe('a user uploads, previews, shares, replaces, restores, deletes and undeletes files in the console', () => {
  it('with a mouse', async () => {
    const page = await openConsole(browser, server.url);
    await walk(page, mouse, 'mouse-wide');
    await page.context().close();
  });

  it.each([
    ['by the keys alone, on a phone', keys, { viewport: PHONE }] as const,
    ...(IS_SOAK ? [['on a phone', mouse, { viewport: PHONE }] as const, ['by the keys alone', keys, {}] as const] : []),
  ])('%s', { tags: ['soak'] }, async (name, input, screen) => {
    const page = await openConsole(browser, server.url, { ...screen, colorScheme: 'dark' });
    await walk(page, input, name.replaceAll(/\W+/g, '-'));
    await page.context().close();
  });
});

it('the first load takes less than a second on a slow phone', { tags: ['soak'] }, async () => {
  const slower = 4;
  expect(slower * (await firstLoadMs(browser, server.url))).toBeLessThan(1000);
});

it('a long folder is fetched on scroll, and only the visible rows are drawn', async () => {
  const root = new Visitor(server.url);
  await root.logIn(server.accessKey, server.secretKey);
  await root.call('s3/long', { method: 'PUT' });
  await root.call('s3/long/0000.txt', { method: 'PUT', body: 'x' });
  const bucket = join(folder, 'drive/long');
  for (let index = 1; index < 1400; index++) {
    const object = join(bucket, `${String(index).padStart(4, '0')}.txt`);
    mkdirSync(object);
    linkSync(join(bucket, '0000.txt/xl.meta'), join(object, 'xl.meta'));
  }
  const page = await openConsole(browser, server.url);
  const pages: (string | null)[] = [];
  page.on('request', (request) => {
    const { pathname, searchParams } = new URL(request.url());
    if (pathname.endsWith('/s3/long')) pages.push(searchParams.get('max-keys'));
  });
  await logIn(page, server);
  await page.getByRole('link', { name: 'long', exact: true }).click();
  await row(page, '0000.txt').waitFor();
  expect(pages[0]).toBe('200');
  await page.waitForLoadState('networkidle');
  expect(pages).toHaveLength(2);
  await page.getByRole('grid').focus();
  await expect
    .poll(
      async () => {
        await page.keyboard.press('End');
        return row(page, '1399.txt').count();
      },
      { timeout: WAIT_MS },
    )
    .toBe(1);
  expect(pages).toHaveLength(3);
  expect(await page.getByRole('grid').getByRole('row').count()).toBeLessThan(100);
  await page.context().close();
});

it(
  'the console shows the contents of a folder whose listing arrives just as the listing request is canceled',
  { tags: ['soak'] },
  async () => {
    const page = await openConsole(browser, server.url);
    await logIn(page, server);
    const root = new Visitor(server.url);
    await root.logIn(server.accessKey, server.secretKey);
    await root.call('s3/slow', { method: 'PUT' });
    await root.call('s3/slow/inner/late.txt', { method: 'PUT', body: 'x' });
    await page.clock.install();
    await page.goto(`${server.url}${ROOT}files/slow`);
    await row(page, 'inner').waitFor();
    let answer = (): void => undefined;
    const mayAnswer = new Promise<void>((resolve) => (answer = resolve));
    await page.route(/prefix=inner/, async (route) => {
      await mayAnswer;
      await route.continue();
    });
    await page.clock.pauseAt(Date.now() + 60_000);
    await row(page, 'inner').click();
    const waiting = page.getByRole('main').getByRole('status');
    while ((await waiting.count()) === 0) await page.clock.runFor(1);
    // The listing arrives before the next frame, in which the view would subscribe to the new list.
    const answered = page.waitForResponse(/prefix=inner/);
    answer();
    await (await answered).finished();
    await page.waitForTimeout(300);
    await page.clock.resume();
    await row(page, 'late.txt').waitFor();
    await page.context().close();
  },
);

it('a dialog receives input typed right after the key that opened it', async () => {
  const page = await openConsole(browser, server.url);
  await logIn(page, server);
  await page.getByRole('button', { name: 'Create bucket' }).focus();
  // Pausing the clock simulates a browser that is too busy to draw a frame between the keystrokes.
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000);
  await page.keyboard.press('Enter');
  await page.keyboard.type('at-once');
  expect(await page.getByLabel('Name', { exact: true }).inputValue()).toBe('at-once');
  await page.context().close();
});
