// @module-tag system
/** The dashboard in a real terminal, on a cluster of three nodes with injected failures. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster/harness.js';
import { head, makeBucket, put } from '../support/cluster/s3.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../support/servers/server-process.js';
import { Terminal } from '../support/clients/terminal.js';
import { until } from '../support/wait.js';

const OBJECTS = 200;
const PANELS = [
  /Drives \(6\)/,
  /Nodes \(3\)/,
  /Buckets \(/,
  /Capacity/,
  /Busiest clients/,
  /Traffic/,
  /Healing/,
  /Errors and slow requests/,
];

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    nodes: 3,
    drivesPerNode: 2,
    env: { MINIO_SCANNER_CYCLE: '15s' },
  });
  await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
  await makeBucket(cluster.node(1), 'photos');
  for (let first = 0; first < OBJECTS; first += 20) {
    await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        put(cluster.node(1), `holiday/${first + index}.jpg`, Buffer.alloc(20_000, first + index), 'photos'),
      ),
    );
  }
});
afterAll(() => cluster[Symbol.asyncDispose]());
// A test that failed may have left a node dead.
beforeEach(async () => {
  await Promise.all(cluster.nodes.filter((node) => !node.isRunning).map((node) => node.start()));
});

interface OpenOptions {
  /** The node that the dashboard queries. */
  readonly machine?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Wraps the dashboard's command line in another command. */
  readonly within?: (words: readonly string[]) => readonly string[];
}

/** The dashboard on a terminal of its own. */
function open(
  columns: number,
  rows: number,
  { machine = 1, env = {}, within = (words) => words }: OpenOptions = {},
): Terminal {
  const url = cluster.node(machine).url.replace('://', `://${ACCESS_KEY}:${SECRET_KEY}@`);
  return new Terminal(within([process.execPath, MTS, 'dashboard', 'prod']), {
    columns,
    rows,
    env: { MC_HOST_prod: url, ...env },
  });
}

/**
 * Matches the status symbols of the drives in slot order, either on one row for each drive or in the compact drive map.
 */
const drives = (...symbols: readonly string[]): RegExp =>
  new RegExp(
    `^[ >]1 ${symbols.join('')}|${symbols.map((symbol, slot) => `^[ >] ${slot + 1} ${symbol} .*`).join('\\n')}`,
    'm',
  );

describe('the dashboard', () => {
  it(
    'shows at 80x24 and 200x60 a healthy cluster, a node that is killed, and a drive that is emptied and healed',
    { tags: ['soak'] },
    async () => {
      using small = open(80, 24);
      using large = open(200, 60);
      const both = (wanted: RegExp | readonly RegExp[]): Promise<string[]> =>
        Promise.all([small, large].map((terminal) => terminal.shows(wanted)));
      const healthy = await both([/HEALTHY .*6 drives online, 0 drives offline, EC:3/, ...PANELS]);
      expect(healthy.map((screen) => screen.split('\n')[0]?.length)).toEqual([80, 200]);
      expect(small.painted).toMatch(/\u001b\[[\d;]*32m●/);
      await both(/requests +[\d.]+\/s[^]*▁/);

      await cluster.node(2).kill();
      await both([
        /DEGRADED .*4 drives online, 2 drives offline, EC:3/,
        drives(...'●●✖✖●●'),
        new RegExp(`✖ ${cluster.node(2).host}:\\d+ 0/2 offline`),
        /Writes tolerate 0 more drive failures/,
      ]);
      await cluster.node(2).start();
      await both(/6 drives online, 0 drives offline/);

      cluster.node(3).empty(2);
      // The drive is shown as empty, or as already healing.
      await both(drives(...'.....', '[✖◐]'));
      await both([/HEALTHY .*6 drives online, 0 drives offline, EC:3/, drives(...'●●●●●●')]);
      for (const key of [0, 77, OBJECTS - 1])
        expect(cluster.node(3).has(2, join('photos', `holiday/${key}.jpg`, 'xl.meta'))).toBe(true);
    },
  );

  it(
    'continues on another node, reports the loss of all nodes, and resumes when they return',
    { tags: ['long'] },
    async () => {
      using terminal = open(80, 24, { machine: 3 });
      await terminal.shows(/6 drives online, 0 drives offline/);
      await cluster.node(3).kill();
      await terminal.shows(/^ mts prod via 127\.0\.0\.1:\d+ +DEGRADED/m);
      await Promise.all([cluster.node(1).kill(), cluster.node(2).kill()]);
      await terminal.shows([
        /SERVER LOST/,
        /http:\/\/[\d.:]+: connection refused\. Retrying; data is from/,
        /Drives \(6\)/,
      ]);
      await cluster.startAll();
      await terminal.shows(/^ mts prod .*HEALTHY +6 drives online/m);
      terminal.signal('SIGTERM');
      expectRestored(terminal, await terminal.shows(/ended \d+[^]*echo/), 143);
    },
  );

  it.each([
    ['SIGTERM', 143],
    ['SIGINT', 130],
    ['SIGHUP', 129],
  ] as const)('restores the terminal on %s', { tags: ['soak'] }, async (signal, status) => {
    using terminal = open(80, 24);
    await terminal.shows(/6 drives online/);
    terminal.signal(signal);
    expectRestored(terminal, await terminal.shows(/ended \d+[^]*echo/), status);
  });

  it('exits on SIGHUP without crashing when its terminal closes', { tags: ['soak'] }, async () => {
    const status = join(cluster.root, 'status');
    const terminal = open(80, 24, {
      within: (words) => ['sh', '-c', `trap : HUP; ${words.join(' ')}; echo $? > ${status}`],
    });
    await terminal.shows(/6 drives online/);
    terminal[Symbol.dispose]();
    expect(await until(() => existsSync(status) && readFileSync(status, 'utf8').trim(), 'the dashboard ends')).toBe(
      '129',
    );
  });

  it('restores the terminal on Ctrl-C', async () => {
    using terminal = open(80, 24);
    await terminal.shows(/6 drives online/);
    terminal.keys('C-c');
    expectRestored(terminal, await terminal.shows(/ended \d+[^]*echo/), 130);
  });

  it('restores the terminal when it crashes, and prints the error', { tags: ['long'] }, async () => {
    const crash = 'process.on("SIGUSR2",()=>{throw(new(Error)("a-bug"))})';
    using terminal = open(80, 24, {
      env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(crash)}` },
    });
    await terminal.shows(/6 drives online/);
    terminal.signal('SIGUSR2');
    const screen = await terminal.shows(/ended \d+[^]*echo/);
    expect(screen).toContain('Error: a-bug');
    expectRestored(terminal, screen, 1);
  });

  it(
    'responds to the keys for help, filters, panels and quitting, and to a resize, on a real terminal',
    { tags: ['long'] },
    async () => {
      using terminal = open(80, 24, { env: { NO_COLOR: '1' } });
      // This test runs last, because objects are counted once per scan cycle, and the first cycle found none.
      await terminal.shows(/ photos +3\.8 MiB +200 obj/);
      expect(terminal.painted).not.toMatch(/\u001b\[(\d+;)*3[0-7]m/);

      terminal.keys('?');
      await terminal.shows(/heal the selected set, drive[^]*✖ offline/);
      terminal.keys('?');
      await terminal.shows(/▶ Drives \(6\)/);

      terminal.keys('/', 'e2');
      await terminal.shows(/Drives \(3\) \/e2[^]*Filter: e2_/);
      terminal.keys('Enter', 'Escape');
      await terminal.shows(/Drives \(6\)/);

      // Several keys arrive in one read, as over a slow connection.
      terminal.keys('Tab', 'Tab', 'h');
      await terminal.shows(/Heal bucket photos of prod\?/);
      terminal.keys('n');
      await terminal.shows(/photos: [\d.]+ MiB in 200 objects/);
      terminal.keys('h', 'y');
      await terminal.shows(/Healed bucket photos:/);

      terminal.keys('t');
      await terminal.shows(/Live trace of S3 requests/);
      // A trace shows only the requests that begin after it has started.
      for (const deadline = Date.now() + 30_000; !/404 .*HeadObject \/photos\/nothing/.test(terminal.screen);) {
        if (Date.now() > deadline) throw new Error(`the trace shows no request:\n${terminal.screen}`);
        await head(cluster.node(2), 'nothing', 'photos').catch(() => undefined);
      }
      terminal.keys('t');
      // A long duration wraps the path to the next line, which begins with the panel on the left.
      await terminal.shows(/404 .*HeadObject(?: *\n.*)? \/photo/);

      terminal.keys('e');
      await terminal.shows(/History of 7 days/);
      // The entries of earlier tests can fill the screen.
      terminal.keys('/', 'created');
      await terminal.shows([/Filter: created_/, /created the bucket\s+photos/]);
      terminal.keys('Enter', 'e');

      terminal.resize(200, 60);
      const large = await terminal.shows([/^ mts prod .{185,}$/m, /^>photos +3\.8 MiB +200 obj/m, /^tab panel/m]);
      expect(large.split('\n')[59]).toMatch(/^tab panel/);
      terminal.resize(50, 10);
      await terminal.shows(/50x10 is too small/);
      terminal.resize(80, 24);
      await terminal.shows(/▶ Buckets \(1\)/);

      terminal.keys('q');
      expectRestored(terminal, await terminal.shows(/ended \d+[^]*echo/), 0);
    },
  );
});

function expectRestored(terminal: Terminal, screen: string, status: number): void {
  expect(screen).toMatch(new RegExp(`^screen before\\n[^]*^ended ${status}\\n`, 'm'));
  expect(screen).not.toContain('Drives (');
  expect(screen).toMatch(/^icanon/m);
  expect(screen).toMatch(/^echo/m);
  expect(terminal.isCursorShown).toBe(true);
}
