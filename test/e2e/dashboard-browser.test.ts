// @module-tag system
/** The dashboard's clients and browser in a real terminal. */
import { expect, it } from 'vitest';

import { AccessServer, ROOT, type Keys } from '../support/servers/access-fixture.js';
import { MTS } from '../support/servers/server-process.js';
import { Terminal } from '../support/clients/terminal.js';

const SIZES = { 'ada/照片/a': 300, 'ada/照片/b': 400, 'ada/cafe\u0301\u001b[2J': 20, 'eve/c': 5 };

async function start(): Promise<AccessServer> {
  const server = await AccessServer.start();
  await server.status(ROOT, 'PUT', '/home');
  for (const [key, size] of Object.entries(SIZES))
    await server.status(ROOT, 'PUT', encodeURI(`/home/${key}`), { body: 'x'.repeat(size) });
  return server;
}

const open = ({ url }: AccessServer, { accessKey, secretKey }: Keys, target: string): Terminal =>
  new Terminal([process.execPath, MTS, 'dashboard', target], {
    columns: 80,
    rows: 24,
    env: { MC_HOST_prod: url.replace('//', `//${accessKey}:${secretKey}@`) },
  });

it('the dashboard lists clients and new buckets, and its object browser survives terminal resizes until Ctrl-C', async () => {
  const server = await start();
  using terminal = open(server, ROOT, 'prod');
  await terminal.shows([/Buckets \(1\)/, /^ home /m, /\d% of .* free/]);
  await expect
    .poll(() => server.status(ROOT, 'GET', '/home/eve/c').then(() => terminal.screen), { interval: 300 })
    .toMatch(/operator 127\.0\.0\.1 +[\d.]+\/s/);
  terminal.keys('o', 'r');
  await terminal.shows(/^> +725 B +100% .* 4 obj +home\//m);
  terminal.keys('Enter');
  await terminal.shows(/^> +720 B .* ada\/\n +5 B .* eve\//m);
  terminal.keys('Enter');
  await terminal.shows(/700 B .* 照片\/\n +20 B .* cafe\u0301·\[2J/);
  terminal.keys('s', 's');
  await terminal.shows(/by name\n.*cafe/);

  terminal.resize(200, 60);
  await terminal.shows([/cafe.* {60}\d{4}-/, /^(?:.*\n){59}enter open/]);
  terminal.resize(30, 5);
  await terminal.shows(/too small/);
  terminal.resize(80, 24);
  await terminal.shows(/^(?:.*\n){23}enter open/);

  await server.status(ROOT, 'PUT', '/home/eve/d', { body: 'x'.repeat(900) });
  terminal.keys('Left', 'r', 's');
  await terminal.shows(/^ +905 B .* eve\/\n> +720 B/m);
  terminal.keys('o');
  await terminal.shows(/Capacity/);
  terminal.keys('o', 'C-c');
  await terminal.shows(/^screen before\nended 130\nicanon\s+echo/);
  expect(terminal.isCursorShown).toBe(true);
});

it(
  'without access to the admin API, the dashboard opens only its object browser, and shows a denied folder as unknown',
  { tags: ['soak'] },
  async () => {
    const server = await start();
    const ada = await server.addUser('ada', {
      Effect: 'Allow',
      Action: 's3:ListBucket',
      Resource: 'arn:aws:s3:::home',
      Condition: { StringLike: { 's3:prefix': ['', 'ada/*'] } },
    });
    using terminal = open(server, ada, 'prod/home/ada');
    await terminal.shows([/No cluster status/, /Total: 720 B in 3 objects/]);
    terminal.keys('o', 'Left');
    await terminal.shows([/Total: at least 720 B/, /\? +eve\//, /Unable to list home\/eve\/: Access Denied/]);
    terminal.keys('q');
    await terminal.shows(/ended 0/);
    using denied = open(server, ada, 'prod/home/eve');
    await denied.shows(/Unable to list `prod\/home\/eve`[^]*ended 1/);
  },
);
