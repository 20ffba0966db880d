/** One server and one browser page for all tests of a file. The page and a second client are logged in as root. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { logIn, openBrowser, openConsole } from '../../support/clients/browser.js';
import { ROOT, Visitor } from '../../support/clients/visitor.js';
import { WAIT_MS } from '../../support/wait.js';

export let page: Page;
let server: RunningServer;
let browser: Browser;
let other: Visitor;

export const WAIT = { timeout: WAIT_MS, interval: 20 };

export function useRootConsole(drives: number): void {
  beforeAll(async () => {
    [server, browser] = await Promise.all([startServer({ drives }), openBrowser()]);
    other = new Visitor(server.url);
    await other.logIn(server.accessKey, server.secretKey);
    page = await openConsole(browser, server.url);
    page.on('dialog', (beforeUnload) => void beforeUnload.accept());
    await logIn(page, server);
  });
  afterEach(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
  afterAll(async () => {
    await browser.close();
    await server.close();
  });
}

export const open = (path: string): Promise<unknown> => page.goto(`${server.url}${ROOT}${path}`);

export const button = (name: string, within: Locator | Page = page): Locator =>
  within.getByRole('button', { name, exact: true });

export const section = (name: string): Locator =>
  page.locator('section').filter({ has: page.getByRole('heading', { name, exact: true }) });

/** The dialog that confirms a destructive action. */
export const confirmation = (): Locator =>
  page.locator('dialog').filter({ has: page.locator('button.danger[type=submit]') });

/** Selects files for upload, given as their contents by name. */
export const upload = (files: Readonly<Record<string, string | Buffer>>): Promise<void> =>
  page
    .locator('input[aria-label="Upload files"]')
    .setInputFiles(
      Object.entries(files).map(([name, content]) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(content) })),
    );

/** Reads a path as the second client, and returns the response body. */
export const get = async (path: string): Promise<string> => (await other.call(path)).text();

/** Sends a request as the second client. */
export async function send(method: string, path: string, body: string | object = '', headers = {}): Promise<void> {
  const answer = await other.call(path, {
    method,
    body: typeof body === 'string' ? body : JSON.stringify(body),
    headers,
  });
  expect(answer.ok, await answer.text()).toBe(true);
}

export const put = (path: string, body?: string | object, headers = {}): Promise<void> =>
  send('PUT', path, body, headers);

export const setVersioning = (bucket: string, status: string, more = ''): Promise<void> =>
  put(
    `s3/${bucket}?versioning`,
    `<VersioningConfiguration><Status>${status}</Status>${more}</VersioningConfiguration>`,
  );
