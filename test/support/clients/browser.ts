/** A real browser at the console of a server. */
import { accessSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import axe from 'axe-core';
import { chromium, type Browser, type BrowserContext, type CDPSession, type Page } from 'playwright-core';
import { expect } from 'vitest';

import { mouse } from './input-methods.js';
import { ROOT } from './visitor.js';
import { WAIT_MS } from '../wait.js';

interface Keys {
  readonly url: string;
  readonly accessKey: string;
  readonly secretKey: string;
}

export const PHONE = { width: 390, height: 780 };

interface Barrier {
  readonly id: string;
  readonly impact: string | null;
  readonly nodes: readonly { readonly html: string }[];
}

/** Flags that keep Chromium from contacting Google's services. */
const ALONE = ['--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync'];

/** Prefers Chromium's headless shell, which needs half the CPU time. Only the complete browser has a PDF viewer. */
export function openBrowser({ isComplete = false } = {}): Promise<Browser> {
  const programs = isComplete ? ['chromium'] : ['chromium-headless-shell', 'chromium'];
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const locations = programs.flatMap((program) => folders.map((folder) => join(folder, program)));
  const executablePath = locations.find((path) => {
    try {
      accessSync(path);
      return true;
    } catch {
      return false;
    }
  });
  if (executablePath === undefined) throw new Error('chromium is missing: run test/support/setup/install-tools.sh');
  return chromium.launch({ executablePath, args: ALONE });
}

/** Opens the console. An uncaught error in the page's scripts fails the test. */
export async function openConsole(
  browser: Browser,
  url: string,
  options: Parameters<Browser['newContext']>[0] = {},
): Promise<Page> {
  const context: BrowserContext = await browser.newContext({ locale: 'en-GB', ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(WAIT_MS);
  page.on('pageerror', (error) => expect.fail(`a script of the console failed: ${error.stack}`));
  await page.goto(`${url}${ROOT}`);
  return page;
}

/** Confirms the topmost dialog. */
export const confirm = (page: Page, input = mouse): Promise<void> =>
  input.press(page.locator('dialog [type=submit]').first());

export async function logIn(page: Page, { accessKey, secretKey }: Omit<Keys, 'url'>, input = mouse): Promise<void> {
  await input.write(page.getByLabel('Access key'), accessKey);
  await input.write(page.getByLabel('Secret key'), secretKey);
  await input.press(page.getByRole('button', { name: 'Log in', exact: true }));
  await page.getByRole('navigation', { name: 'Main menu' }).waitFor();
}

/**
 * The CPU time that a first visit takes until the login form is usable. Other load on the machine does not affect it.
 */
export async function firstLoadMs(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage({ viewport: PHONE });
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  await page.goto(`${url}${ROOT}`);
  await page.getByLabel('Access key').waitFor();
  const ms = await pageMs(session);
  await page.close();
  return ms;
}

/** The CPU time that the page has used since measuring began. */
export async function pageMs(session: CDPSession): Promise<number> {
  const { metrics } = await session.send('Performance.getMetrics');
  return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN);
}

/** The accessibility violations that an automated check finds in the view. */
export async function barriers(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<{ readonly violations: readonly Barrier[] }>('axe.run()');
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 160)).join(' | ')}`);
}
