// @module-tag system
/** Details of working with files, buckets and settings in the console. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Download, Locator } from 'playwright-core';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';

import { confirm, PHONE } from '../../support/clients/browser.js';
import { temporaryFolder } from '../../support/folders.js';
import {
  button,
  confirmation,
  get,
  open,
  page,
  put,
  section,
  send,
  setVersioning,
  upload,
  useRootConsole,
  WAIT,
} from './root-console.js';

useRootConsole(1);
beforeAll(() => put('s3/home'));

const select = (name: string): Promise<void> => page.getByLabel(`Select ${name}`, { exact: true }).click();
const names = (): Promise<string[]> => page.locator('[role=gridcell].name').allInnerTexts();

async function download(control: Locator): Promise<Download> {
  const started = page.waitForEvent('download');
  await control.click();
  return started;
}

async function share(key: string): Promise<Locator> {
  await open(`files/home?object=${key}`);
  await button('Share').click();
  await confirm(page);
  return page.getByLabel('Presigned URL', { exact: true });
}

describe('downloads', () => {
  it.each(["Mom's taxes (1).pdf", '报告; 100%25.txt'])(
    'of the file %s, and of its folder, keep their names',
    async (name) => {
      const key = `${name} folder/${name}`;
      await put(`s3/home/${key.split('/').map(encodeURIComponent).join('/')}`, 'data');
      await open(`files/home?object=${encodeURIComponent(key)}`);
      expect((await download(page.getByRole('link', { name: 'Download' }))).suggestedFilename()).toBe(name);
      await select(`${name} folder/`);
      expect((await download(button('Download'))).suggestedFilename()).toBe(`${name} folder.zip`);
    },
  );

  it('include each file only once if both a folder and its files are selected, and so do deletions', async () => {
    for (const key of ['trip/', 'trip/one', 'trip/two']) await put(`s3/home/${key}`);
    await open('files/home?find=trip&deep=yes');
    for (const name of ['trip/', 'trip/one', 'trip/two']) await select(name);
    const zip = readFileSync(await (await download(button('Download'))).path(), 'latin1');
    // A zip has each name in the file's header and in the central directory.
    expect(zip.match(/trip\/one/g)).toHaveLength(2);
    await button('Delete').click();
    await confirmation().getByText('This deletes 3 objects').waitFor();
    await confirm(page);
    await page.getByText('3 objects deleted').waitFor();
  });

  it('are not offered for a deleted file', async () => {
    await put('s3/past');
    await setVersioning('past', 'Enabled');
    await put('s3/past/gone');
    await send('DELETE', 's3/past/gone');
    await open('files/past?deleted=yes');
    await select('gone');
    await button('Delete').waitFor();
    expect(await button('Download').count()).toBe(0);
  });
});

describe('uploads', () => {
  it('keep the order and the selection of the list, and do not reload it for each file', async () => {
    await put('s3/home/sorted/a', '1');
    await put('s3/home/sorted/b', '123');
    await open('files/home?prefix=sorted/');
    await button('Size').click();
    await select('b');
    let listings = 0;
    await page.route(/list-type=2/, (route) => route.continue().then(() => void listings++));
    await upload(
      Object.fromEntries(['c', 'd', 'e', 'f', 'g', 'h'].map((name, index) => [name, 'x'.repeat(4 + index)])),
    );
    await expect.poll(names, WAIT).toEqual(['h', 'g', 'f', 'e', 'd', 'c', 'b', 'a']);
    await page.getByText('1 selected').waitFor();
    expect(listings).toBeLessThanOrEqual(3);
  });

  it('take the files and folders that are dropped on the list', async () => {
    using folder = temporaryFolder('dropped');
    const [file, album] = [join(String(folder), 'loose'), join(String(folder), 'album')];
    mkdirSync(join(album, 'inner'), { recursive: true });
    writeFileSync(file, 'loose');
    writeFileSync(join(album, 'inner/photo'), 'photo');
    await open('files/home?prefix=dropped/');
    const { x, y } = (await page.getByText('Drag files or folders here').boundingBox())!;
    const session = await page.context().newCDPSession(page);
    // The first `dragOver` shows an overlay, which the pointer then enters and moves over.
    for (const type of ['dragEnter', 'dragOver', 'dragOver', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', {
        type,
        x,
        y,
        data: { items: [], files: [file, album], dragOperationsMask: 1 },
      });
    await page.getByText('2 of 2 files uploaded').waitFor();
    expect([await get('s3/home/dropped/loose'), await get('s3/home/dropped/album/inner/photo')]).toEqual([
      'loose',
      'photo',
    ]);
  });

  describe('of two parts, of which only the first has arrived,', () => {
    const CONTENT = `${'a'.repeat(16 * 2 ** 20)}end`;

    async function interrupt(folder: string, name: string): Promise<() => Promise<void>> {
      writeFileSync(join(folder, name), CONTENT);
      const choose = (): Promise<void> =>
        page.locator('input[aria-label="Upload files"]').setInputFiles(join(folder, name));
      await open('files/home');
      await page.route(/partNumber=2/, () => undefined, { times: 1 });
      const first = page.waitForResponse(/partNumber=1/);
      await choose();
      await first;
      return choose;
    }

    it('send only the second part when the file is selected again', async () => {
      using folder = temporaryFolder('resumed');
      const choose = await interrupt(String(folder), 'resumed');
      await open('files/home');
      const parts: unknown[] = [];
      page.on('request', (request) => void parts.push(...(/partNumber=\d/.exec(request.url()) ?? [])));
      await choose();
      await page.getByText('1 of 1 file uploaded').waitFor();
      expect(parts).toEqual(['partNumber=2']);
      expect((await get('s3/home/resumed')) === CONTENT).toBe(true);
    });

    it('leave no parts when they are canceled', async () => {
      using folder = temporaryFolder('canceled');
      await interrupt(String(folder), 'canceled');
      const unfinished = (): Promise<string> => get('s3/home?uploads&prefix=canceled');
      expect(await unfinished()).toContain('<Upload>');
      await button('Cancel canceled').click();
      await expect.poll(unfinished, WAIT).not.toContain('<Upload>');
    });
  });
});

it('a folder cannot be created under a name that uploaded files use', async () => {
  await put('s3/home/implied/a');
  await open('files/home');
  await button('Create folder').click();
  await page.getByLabel('Name', { exact: true }).fill('implied');
  await confirm(page);
  await page.getByText('The folder implied already exists.').waitFor();
});

it('the expiry of an object is shown as a local time', async () => {
  await put(
    's3/home?lifecycle',
    '<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>brief</Prefix></Filter><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>',
  );
  await put('s3/home/brief');
  await open('files/home?object=brief');
  expect(await page.locator('dt:text-is("Expires") + dd').innerText()).toMatch(/^\w+day.* \d{4} at /);
});

it('on a phone, search results show the name of the file, and the upload buttons have different icons', async () => {
  const wide = page.viewportSize()!;
  onTestFinished(() => page.setViewportSize(wide));
  await put(`s3/home/${'a long folder/'.repeat(6)}needle.txt`);
  await page.setViewportSize(PHONE);
  await open('files/home?find=needle&deep=yes');
  const name = (await page.getByText('needle.txt', { exact: true }).boundingBox())!;
  const cell = (await page.locator('[role=gridcell].name').boundingBox())!;
  expect(name.width).toBeGreaterThan(50);
  expect(name.x + name.width).toBeLessThanOrEqual(cell.x + cell.width);
  const iconOf = (label: string): Promise<string> => button(label).locator('svg').innerHTML();
  expect(await iconOf('Upload folder')).not.toBe(await iconOf('Upload files'));
});

it.each(['/album/', 'album/ '])('the public prefix "%s" is refused', async (prefix) => {
  await open('settings/home');
  await section('Public prefixes').getByRole('textbox').fill(prefix);
  await page.getByText('A prefix cannot start with a slash').waitFor();
  expect(await button('Add prefix').isDisabled()).toBe(true);
});

it('a click beside a dialog keeps typed text and a new secret key, which can be copied', async () => {
  await page.context().grantPermissions(['clipboard-read']);
  await open('access/keys');
  await button('Create access key').click();
  await page.getByLabel('Name', { exact: true }).fill('typed');
  await page.mouse.click(5, 5);
  expect(await page.getByLabel('Name', { exact: true }).inputValue()).toBe('typed');
  await confirm(page);
  const secret = await page.getByLabel('Secret key').inputValue();
  await page.mouse.click(5, 5);
  await button('Copy').last().click();
  expect(await page.evaluate('navigator.clipboard.readText()')).toBe(secret);
});

it.each([
  ['api', 'root_access', 'off', 'The root user and its access keys are locked out'],
  ['storage_class', 'standard', 'EC:0', 'New objects have no parity'],
])(
  'saving the setting %s %s=%s first shows a confirmation that states its effect',
  async (subsystem, key, value, effect) => {
    await open('cluster/configuration');
    await page.route(/set-config-kv/, (route) => route.fulfill({ status: 500 }));
    await button(subsystem).click();
    await page.getByLabel(key, { exact: true }).fill(value);
    await confirm(page);
    await confirmation().getByText(effect).waitFor();
  },
);

describe('a shared URL', () => {
  it('declares the charset of a text file only if the file is UTF-8', async () => {
    await open('files/home');
    await upload({ 'utf8.txt': '报告', 'gbk.txt': Buffer.from('b1a8b8e6', 'hex') });
    await page.getByText('2 of 2 files uploaded').waitFor();
    const typeOf = async (key: string): Promise<unknown> =>
      (await fetch(await (await share(key)).inputValue())).headers.get('content-type');
    expect([await typeOf('utf8.txt'), await typeOf('gbk.txt')]).toEqual(['text/plain; charset=utf-8', 'text/plain']);
  });

  it('is withdrawn from the dialog when another duration is chosen, and expires after that duration', async () => {
    await put('s3/home/shared');
    const field = await share('shared');
    const forDay = await field.inputValue();
    await page.getByLabel('1 hour').check();
    expect(await field.count()).toBe(0);
    await confirm(page);
    const urls = [await field.inputValue(), forDay];
    const statuses = (): Promise<number[]> => Promise.all(urls.map(async (url) => (await fetch(url)).status));
    expect(await statuses()).toEqual([200, 200]);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3_660_000, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    expect(await statuses()).toEqual([403, 200]);
  });
});
