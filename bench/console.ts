/**
 * Web console latency in Chromium: the first load on a phone with a quarter of this CPU's speed, and views of a bucket
 * with a million objects. Reports elapsed time and the CPU time of page and server, which are equal on an idle machine.
 *
 *     npx tsx bench/rescue-namespace.ts /dev/shm/bench 1000000 5 1 linked
 *     npx tsx bench/console.ts /dev/shm/bench/d1
 */
import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';

import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../test/support/servers/server-process.js';
import { firstLoadMs, logIn, openBrowser, openConsole, pageMs } from '../test/support/clients/browser.js';
import { ROOT } from '../test/support/clients/visitor.js';

const ROUNDS = 9;
const SLOWER = 4;

const [drive = ''] = process.argv.slice(2);
if (drive === '') throw new Error('usage: console.ts DRIVE');

const [browser, server] = await Promise.all([
  openBrowser({ isComplete: true }),
  ServerProcess.start([drive], { MINIO_CI_CD: '1' }),
]);

/** The server's CPU time; the kernel counts in hundredths of a second. */
function serverMs(): number {
  const fields = readFileSync(`/proc/${server.pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

/** When the selector first matched, by the page's clock. */
const shownMs = (page: Page, selector: string): Promise<number> =>
  page.evaluate(`new Promise((resolve) => {
    const look = () => document.querySelector('${selector}') ? resolve(performance.now()) : requestAnimationFrame(look);
    look();
  })`);

/** The time from a click on a bucket or folder name to the first rows of its contents. */
async function open(
  page: Page,
  from: string,
  name: string,
): Promise<{ readonly passedMs: number; readonly busyMs: number }> {
  await page.goto(from);
  await page.getByText(name, { exact: true }).first().waitFor();
  await page.waitForLoadState('networkidle');
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const before = serverMs();
  const clickedMs = await page.evaluate<number>(`(() => {
    const names = [...document.querySelectorAll('main a, main .text')];
    const clickedMs = performance.now();
    names.find(({ textContent }) => textContent === '${name}').click();
    return clickedMs;
  })()`);
  const passedMs = (await shownMs(page, `.rows:not(:has([title^="${name}"])) [aria-selected]`)) - clickedMs;
  const busyMs = serverMs() - before + (await pageMs(session));
  await session.detach();
  return { passedMs, busyMs };
}

async function measure(what: string, from: string, name: string): Promise<void> {
  const times: Awaited<ReturnType<typeof open>>[] = [];
  for (let round = 0; round < ROUNDS; round++) times.push(await open(page, from, name));
  const median = (of: 'passedMs' | 'busyMs'): string =>
    (times.map((time) => time[of]).sort((a, b) => a - b)[ROUNDS >> 1] ?? 0).toFixed(0);
  console.log(`${what}: ${median('passedMs')} ms elapsed, ${median('busyMs')} ms of CPU time`);
}

console.log(
  `first load, CPU throttled ${SLOWER}x: ${(SLOWER * (await firstLoadMs(browser, server.url))).toFixed(0)} ms of CPU time`,
);
const page = await openConsole(browser, server.url);
await logIn(page, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
await measure('the bucket', server.url + ROOT, 'bench');
await measure('a folder in the middle', `${server.url}${ROOT}files/bench?find=p0005`, 'p000500');
await browser.close();
await server.end();
