// @module-tag long
// @module-tag system
/** The progress display in tmux, and `--stats`. A proxy holds requests, so that each state lasts until it is seen. */
import { closeSync, openSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { ended, Harness } from '../support/clients/cp-harness.js';
import { MTS } from '../support/servers/server-process.js';
import { Terminal } from '../support/clients/terminal.js';
import { errorResponse } from '../support/transfers/faults/moments.js';
import { Proxy, type Rule } from '../support/transfers/proxy.js';
import { until } from '../support/wait.js';

let h: Harness;
let proxy: Proxy;
let env: Record<string, string>;
let rule: Rule;
let release = (): void => {};

function hold(): { beforeRequest: () => Promise<void> } {
  const released = new Promise<void>((resolve) => (release = resolve));
  return { beforeRequest: () => released };
}

beforeAll(async () => {
  h = await Harness.start();
  const { url, accessKey, secretKey } = h.server;
  proxy = new Proxy(Number(new URL(url).port), false, (exchange) => rule(exchange));
  env = {
    MC_HOST_loc: (await proxy.listen()).replace('//', `//${accessKey}:${secretKey}@`),
    MTS_CONFIG_DIR: h.configDir,
  };
  for (const name of ['a', 'b', 'denied']) h.file(`tree/${name}`, 10);
  h.file(`tree/${'旅行の写真'.repeat(12)}.mp4`, 2 ** 21);
});
afterEach(() => release());
afterAll(async () => {
  proxy.close();
  await h[Symbol.asyncDispose]();
});

const DENIED = { respond: errorResponse(403, 'AccessDenied') };
const inTerminal = (words: readonly string[], columns = 80, rows = 24): Terminal =>
  new Terminal([process.execPath, MTS, ...words], { columns, rows, env });

test.each([
  [80, 24],
  [200, 60],
])(
  'in a terminal of %i x %i, errors stay above the progress display, and one summary replaces the display',
  async (columns, rows) => {
    const held = hold();
    let isDown = true;
    rule = ({ key }) =>
      key.endsWith('denied')
        ? { ...held, ...DENIED }
        : key.endsWith('mp4') && isDown && { respond: errorResponse(503, 'Down') };
    using terminal = inTerminal(['mirror', h.path('tree'), `loc/bkt/${columns}`], columns, rows);
    await terminal.shows([/ \/ 2\.00 MiB .*ETA/, /2 \/ 4 files.* 0 failed +[1-9]\d* retr/, /% +2\.0 MiB .*写真\.mp4/]);
    release();
    await terminal.shows(/^mts: <ERROR> Failed to copy .* 1 failed.*Retrying for \d+s/ms);
    isDown = false;
    const screen = await terminal.shows(/ended 1/);
    expect(screen).toMatch(/^screen before\n.*<ERROR>.*Incomplete after .*retries:\n/s);
    expect(screen).toContain(
      '3 files copied (2.00 MiB), 0 skipped, 0 removed, 1 failed\nAfter correcting the errors, run:\n  mts mirror /',
    );
    expect(screen).not.toMatch(/ETA|elapsed|░/);
  },
);

test('the progress display appears only once after the terminal is resized, and Ctrl-C leaves a summary and a usable terminal', async () => {
  const held = hold();
  rule = ({ key }) => key.endsWith('mp4') && held;
  using terminal = inTerminal(['cp', '-r', h.path('tree'), 'loc/bkt/resized/'], 200, 60);
  await terminal.shows([/3 \/ 4 files/, /[█░]{60}/]);
  for (const [columns, rows, line] of [
    [40, 12, /^ +\d+% +….*写真\.mp4$/m],
    [80, 24, /^ [█░]{22} /m],
    [200, 60, /^ [█░]{60} /m],
  ] as const) {
    terminal.resize(columns, rows);
    await terminal.shows(line);
    await until(() => terminal.screen.match(/elapsed|mp4/g)?.length === 2, `one display in\n${terminal.screen}`);
  }
  terminal.keys('C-c');
  const screen = await terminal.shows([/ended 130/, /^icanon/m, /^echo/m]);
  expect(screen).toMatch(
    /^Interrupted after .*\n {2}3 files copied.*\nTo retry the rest, run:\n {2}mts cp --recursive /m,
  );
  expect(screen).not.toMatch(/elapsed|mp4/);
  expect(terminal.isCursorShown).toBe(true);
});

test('rm repeats an error that its other lines have pushed off the screen', async () => {
  for (let index = 0; index < 30; index++) await h.put(`old/${index}`, 'x');
  const held = hold();
  rule = ({ kind }) => kind === 'bulk-delete' && held;
  using terminal = inTerminal(['rm', '-r', '--force', 'loc/missing/', 'loc/bkt/old/']);
  await terminal.shows(/objects +1 failed/);
  release();
  expect(await terminal.shows(/ended 1/)).toMatch(
    /First errors:\n {2}Failed to remove `loc\/missing\/`.*30 objects removed \(30 B\), 1 failed.*--force loc\/missing\/\n/s,
  );
});

test('--stats shows the total number of files even if there are more than the 10,000 that are planned ahead', async () => {
  h.file('many/last', 1000);
  for (let index = 0; index < 10_500; index++) closeSync(openSync(h.path(`many/${index}`), 'w'));
  const held = hold();
  rule = ({ kind }) => kind === 'put' && held;
  for (const command of [['mirror'], ['mv', '-r']]) {
    const child = h.spawn([...command, '--stats', '50ms', 'many/', 'loc/bkt/many/'], env);
    const ending = ended(child);
    let log = '';
    child.stderr!.on('data', (chunk) => (log += String(chunk)));
    await until(() => log.includes('%'), 'a total').finally(() => child.kill());
    const { stdout, stderr } = await ending;
    expect(stderr).toMatch(/^\[\S+\] 0%, 0 B \/ 1000 B, 0 B\/s, ETA -, 0 \/ 10,501 files, 0 failed, 0 retries/m);
    expect(stdout).not.toContain('files');
  }
});

test.each(['source', 'target'])('mirror names the %s if its listing is denied', async (side) => {
  await h.put('source/a', 'a');
  rule = ({ query }) => query['prefix'] === `${side}/` && query['max-keys'] !== '1' && DENIED;
  const { code, stderr } = await ended(h.spawn(['mirror', 'loc/bkt/source', 'loc/bkt/target'], env));
  expect(stderr).toContain(`Unable to list the ${side} \`loc/bkt/${side}\`. Injected by the test.`);
  expect(code).toBe(1);
});
