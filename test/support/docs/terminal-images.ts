/**
 * `npm run docs:images`: runs mts in tmux against a cluster under load, and saves the screens and the console's overview
 * in docs/images. It needs root, for its namespaces.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { MTS, SECRET_KEY } from '../servers/server-process.js';
import { logIn, openBrowser, openConsole } from '../clients/browser.js';
import { Terminal } from '../clients/terminal.js';
import { request } from '../clients/requester.js';
import { startNamedCluster, STORE_KEYS, STORE_URL } from './named-cluster.js';
import { saveScreenshots } from './screenshot.js';

// The script runs itself again with `--inside`, in new namespaces that also hold the cluster. All processes in them end
// when the script does.
if (!process.argv.includes('--inside')) {
  const script = `ip link set lo up; mount -t tmpfs tmpfs /mnt || exit
    mkdir /mnt/.bin; ln -s '${MTS}' /mnt/.bin/mts; export HOME=/mnt PATH=/mnt/.bin:$PATH MINIO_SCANNER_CYCLE=20s
    ${startNamedCluster(3, 2)}
    "$@" --inside`;
  const again = [process.execPath, ...process.execArgv, import.meta.filename];
  const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child'];
  process.exit(
    spawnSync('unshare', [...namespaces, 'bash', '-c', script, 'bash', ...again], { stdio: 'inherit' }).status ?? 1,
  );
}

const KIB = 1024;
const LOAD_SECONDS = 30;
const FOLDERS = { 2023: 14, 2024: 31, 2025: 52, raw: 90, thumbnails: 4 };

const env = { MC_HOST_prod: STORE_URL };
const screens = new Map<string, string>();

const open = (columns: number, rows: number, ...words: string[]): Terminal =>
  new Terminal([process.execPath, MTS, ...words], { columns, rows, env });

const mts = (...words: string[]): unknown => execFileSync(process.execPath, [MTS, ...words]);
const imagePath = (name: string): string => join(import.meta.dirname, `../../../docs/images/${name}.png`);

function capture(name: string, terminal: Terminal): void {
  screens.set(imagePath(name), terminal.painted);
}

async function send(accessKey: string, method: string, target: string, bytes = 0): Promise<void> {
  await request(9000, {
    method,
    target,
    body: Buffer.alloc(bytes),
    accessKey,
    secretKey: SECRET_KEY,
    timeMs: Date.now(),
  });
}

async function populate(): Promise<void> {
  mts('mb', 'prod/photos', 'prod/backups', 'prod/logs');
  for (const user of ['gallery', 'backup', 'logger']) {
    mts('admin', 'user', 'add', 'prod', user, SECRET_KEY);
    mts('admin', 'policy', 'attach', 'prod', 'readwrite', '--user', user);
  }
  for (const [name, count] of Object.entries(FOLDERS))
    for (let index = 0; index < count; index++) await send('gallery', 'PUT', `/photos/${name}/${index}.jpg`, 200 * KIB);
  await send('gallery', 'PUT', '/photos/catalog.db', 1500 * KIB);
}

async function load(): Promise<void> {
  for (let second = 0; second < LOAD_SECONDS; second++)
    await Promise.all([
      sleep(1000),
      send('backup', 'PUT', `/backups/${second}`, Math.round(1200 + 1000 * Math.cos(second / 7)) * KIB),
      send('logger', second % 25 === 20 ? 'GET' : 'PUT', `/logs/${second}.log`),
      ...Array.from({ length: 12 + 9 * Math.sin(second / 5) }, (_, index) =>
        send('gallery', 'GET', `/photos/raw/${index}.jpg`),
      ),
    ]);
}

async function captureDashboard(): Promise<void> {
  using terminal = open(120, 32, 'dashboard', 'prod');
  await load();
  await terminal.shows(/Problems \(1\)/);
  capture('dashboard', terminal);
  using browser = open(80, 18, 'dashboard', 'prod/photos');
  await browser.shows([/Total: \d/, /DEGRADED/]);
  capture('dashboard-browser', browser);
}

async function captureProgress(): Promise<void> {
  const source = join('/mnt', 'holiday');
  mkdirSync(source);
  for (let index = 0; index < 200; index++)
    writeFileSync(join(source, `IMG_${1000 + index}.jpg`), Buffer.alloc(60 * KIB));
  for (const [name, size] of Object.entries({ beach: 90, harbor: 40, sunset: 60 }))
    writeFileSync(join(source, `${name}.mov`), Buffer.alloc(size * KIB * KIB));
  process.chdir('/mnt');
  const words = ['mirror', '--limit-upload', '12MiB', 'holiday', 'prod/photos/holiday'];
  using terminal = new Terminal(
    ['sh', '-c', `clear; echo $ mts ${words.join(' ')}; exec "$@"`, 'sh', process.execPath, MTS, ...words],
    { columns: 120, rows: 14, env },
  );
  await terminal.shows(/ [5-9]\d% .*\.mov/);
  capture('progress', terminal);
}

async function captureConsole(): Promise<void> {
  await using browser = await openBrowser();
  const page = await openConsole(browser, 'http://127.0.0.1:9000', { viewport: { width: 1100, height: 680 } });
  await logIn(page, STORE_KEYS);
  await page.getByRole('link', { name: 'Cluster', exact: true }).click();
  await page.getByText('Needs attention').waitFor();
  await page.screenshot({ path: imagePath('console-cluster') });
}

await populate();
execFileSync('umount', ['--lazy', '/mnt/store3/disk2']);
rmdirSync('/mnt/store3/disk2');
await captureDashboard();
await captureConsole();
await captureProgress();
await saveScreenshots(screens);
