/** `npm run docs:images`: runs mts in tmux against a server under load, and saves the screens in docs/images. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { temporaryFolder } from '../folders.js';
import { ACCESS_KEY, MTS, SECRET_KEY, ServerProcess } from '../servers/server-process.js';
import { Terminal } from '../clients/terminal.js';
import { request } from '../clients/requester.js';
import { saveScreenshots } from './screenshot.js';

const KIB = 1024;
const LOAD_SECONDS = 60;
const FOLDERS = { 2023: 14, 2024: 31, 2025: 52, raw: 90, thumbnails: 4 };

using folder = temporaryFolder('images');
await using server = await ServerProcess.start([join(folder.toString(), 'drive{1...6}')], {
  MINIO_SCANNER_CYCLE: '30s',
});
const env = { MC_HOST_local: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
const screens = new Map<string, string>();

const open = (columns: number, rows: number, ...words: string[]): Terminal =>
  new Terminal([process.execPath, MTS, ...words], { columns, rows, env });

function capture(name: string, terminal: Terminal): void {
  screens.set(join(import.meta.dirname, `../../../docs/images/${name}.png`), terminal.painted);
}

async function send(accessKey: string, method: string, target: string, bytes = 0): Promise<void> {
  await request(server.port, {
    method,
    target,
    body: Buffer.alloc(bytes),
    accessKey,
    secretKey: SECRET_KEY,
    timeMs: Date.now(),
  });
}

async function populate(): Promise<void> {
  await server.mts('mb', 'srv/photos', 'srv/backups', 'srv/logs');
  for (const user of ['gallery', 'backup', 'logger']) {
    await server.mts('admin', 'user', 'add', 'srv', user, SECRET_KEY);
    await server.mts('admin', 'policy', 'attach', 'srv', 'readwrite', '--user', user);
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
  using terminal = open(120, 36, 'dashboard', 'local');
  await load();
  capture('dashboard', terminal);
  using browser = open(80, 18, 'dashboard', 'local/photos');
  await browser.shows([/Total: \d/, /healthy/]);
  capture('dashboard-browser', browser);
}

async function captureProgress(): Promise<void> {
  const source = join(folder.toString(), 'holiday');
  mkdirSync(source);
  for (let index = 0; index < 200; index++)
    writeFileSync(join(source, `IMG_${1000 + index}.jpg`), Buffer.alloc(60 * KIB));
  for (const [name, size] of Object.entries({ beach: 90, harbor: 40, sunset: 60 }))
    writeFileSync(join(source, `${name}.mov`), Buffer.alloc(size * KIB * KIB));
  process.chdir(folder.toString());
  const words = ['mirror', '--limit-upload', '12MiB', 'holiday', 'local/photos/holiday'];
  using terminal = new Terminal(
    ['sh', '-c', `clear; echo $ mts ${words.join(' ')}; exec "$@"`, 'sh', process.execPath, MTS, ...words],
    { columns: 120, rows: 14, env },
  );
  await terminal.shows(/ [5-9]\d% .*\.mov/);
  capture('progress', terminal);
}

await populate();
await captureDashboard();
await captureProgress();
await saveScreenshots(screens);
