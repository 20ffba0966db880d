/** `cluster events` with a real server, and with scripted responses for what one server cannot show. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HistoryResponse } from '../../src/shared/history/index.js';
import { runMts, spawnMts, type Ended } from '../support/clients/mts.js';
import { mtsOn } from '../support/clients/run-doctor.js';
import { answer, withServer, type Reply } from '../support/doubles/fake-server.js';
import { adminEvent } from '../support/doubles/history.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { until } from '../support/wait.js';

/** Returns the output lines without their timestamps. */
const linesOf = (stdout: string): string[] =>
  stdout.split('\n').flatMap((line) => /^\w{3} [ \d]\d \d\d:\d\d {2}(.*)/.exec(line)?.[1] ?? (line || []));

describe('with a server', () => {
  const root = temporaryFolder('events');
  const drive = join(String(root), 'drive');
  const operator = `${ACCESS_KEY} (127.0.0.1)`;
  const cleaner = { accessKey: 'cleaner', secretKey: 'cleaner-secret' };
  let server: ServerProcess;

  async function events(...flags: string[]): Promise<string[]> {
    const { code, stdout, stderr } = await mtsOn(server, ['cluster', 'events', ...flags]);
    expect(code, stderr).toBe(0);
    return linesOf(stdout);
  }

  beforeAll(async () => {
    mkdirSync(drive);
    const file = join(String(root), 'file');
    writeFileSync(file, 'text');
    server = await ServerProcess.start([drive]);
    await server.mts('mb', 'srv/invoices', 'srv/photos');
    for (const key of ['2023/a', '2024/a', '2024/b', 'x\u001b[2J\nforged'])
      await server.mts('cp', file, `srv/invoices/${key}`);
    await server.mts('admin', 'user', 'add', 'srv', cleaner.accessKey, cleaner.secretKey);
    await server.mts('admin', 'policy', 'attach', 'srv', 'readwrite', '--user', 'cleaner');
    await server.mts('anonymous', 'set', 'download', 'srv/photos');
    await server.mts('rm', 'srv/invoices/2023/a');
    await server.mts('rm', 'srv/invoices/x\u001b[2J\nforged');
    await mtsOn({ url: server.url, ...cleaner }, ['rm', '-r', '--force', 'srv/invoices/2024/']);
    // Request workers report their deletions to the main process in batches.
    for (const folder of ['2023', '2024', 'x'])
      await until(async () =>
        (await events('--kind', 'objects', '--bucket', `invoices/${folder}`)).join().includes('deleted'),
      );
  });
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    root[Symbol.dispose]();
  });

  it('says who deleted a prefix', async () => {
    expect(await events('--bucket', 'invoices/2024')).toEqual([
      `admin    ${operator} created the bucket invoices`,
      'objects  cleaner (127.0.0.1) deleted 2 objects below invoices/2024/',
    ]);
  });

  it('says who made a bucket public', async () => {
    expect(await events('--kind', 'admin', '--bucket', 'photos', 'srv')).toContain(
      `admin    ${operator} made the bucket photos public for reading`,
    );
  });

  it('shows what a user did, and what was done to that user', async () => {
    expect(await events('--user', 'cleaner')).toEqual([
      `admin    ${operator} created the user cleaner or set its secret key (status enabled)`,
      `admin    ${operator} attached the policy readwrite to the user cleaner`,
      'objects  cleaner (127.0.0.1) deleted 2 objects below invoices/2024/',
    ]);
  });

  it('escapes control characters in an object key even if the output is piped, and prints the exact key with --json', async () => {
    const flags = ['--kind', 'objects', '--bucket', 'invoices/x'];
    expect(await events(...flags)).toEqual([`objects  ${operator} deleted "invoices/x\\u001b[2J\\nforged"`]);
    expect((await mtsOn(server, ['cluster', 'events', '--json', ...flags])).objects).toMatchObject([
      { status: 'success', kind: 'objects', user: ACCESS_KEY, prefix: 'x\u001b[2J\nforged', count: 1 },
    ]);
  });

  it('takes durations and dates as the period', async () => {
    expect(await events('--kind', 'node,job', '--since', '1h')).toEqual([expect.stringMatching(/started with mts/)]);
    expect(await events('--kind', 'node', '--since', '2020-01-01')).toHaveLength(1);
    expect(await events('--until', '1h')).toEqual([]);
  });

  it('refuses a user without the permission of admin logs', async () => {
    const { code, stdout, stderr } = await mtsOn({ url: server.url, ...cleaner }, ['cluster', 'events']);
    expect([code, stdout, stderr]).toEqual([1, '', expect.stringMatching(/admin:ConsoleLog.*denied/i)]);
  });

  it('says in `cluster space` that the forecast needs more samples', async () => {
    expect((await mtsOn(server, ['cluster', 'space'])).stdout).toMatch(/No forecast yet: it needs 7 daily samples/);
  });

  it('--watch continues across a server restart and shows each event once, the same events that --local reads from the drives', async () => {
    const host = server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);
    const flags = ['cluster', 'events', '--kind', 'node,admin,objects'];
    const watch = spawnMts([...flags, '--watch', 'srv'], { MC_HOST_srv: host, MTS_OUTAGE_SECONDS: '0' });
    const exited = once(watch, 'close');
    let [stdout, stderr] = ['', ''];
    watch.stdout!.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
    watch.stderr!.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    try {
      await until(() => stdout.includes('invoices/2024/'));
      await server.end();
      await until(() => stderr.includes('The history is unavailable; retrying.'));
      await server.start();
      await server.mts('mb', 'srv/later');
      await until(() => stdout.includes('created the bucket later'));
    } finally {
      watch.kill();
      await exited;
    }
    await server.end();
    const local = linesOf((await runMts([...flags, '--local', drive], {})).stdout);
    expect(local.at(-1)).toMatch(/^node .* stopped$/);
    expect(linesOf(stdout)).toEqual(local.slice(0, -1));
  });

  it('notes that the deletions counted for a parent folder may not include the given prefix, and warns of a server crash even if the filter hides that event', async () => {
    const search = (): Promise<Ended> => mtsOn(server, ['cluster', 'events', '--bucket', 'invoices/2024/untouched/']);
    await server.start();
    const { stdout, stderr } = await search();
    expect(stdout).toContain('below invoices/2024/ (may or may not include the given prefix)');
    expect(stderr).not.toContain('clean stop');
    await server.end('SIGKILL');
    await server.start();
    expect((await search()).stderr).toContain('without a clean stop 1 time');
  });
});

async function eventsOf(reply: Reply, ...flags: string[]): Promise<Ended> {
  let ended: Ended | undefined;
  await withServer([reply], async ({ alias }) => {
    ended = await mtsOn(alias, ['cluster', 'events', ...flags]);
  });
  return ended!;
}

it('cluster events names an unreachable node and fails, but still shows the events of the other nodes', async () => {
  const response: HistoryResponse = {
    events: [adminEvent()],
    unreachable: [{ node: 'store3:9000', reason: 'connection refused' }],
    isTruncated: true,
    samples: [],
    nowMs: 0,
  };
  const { code, stdout, stderr } = await eventsOf(answer(200, JSON.stringify(response)), 'srv');
  expect([code, linesOf(stdout).length]).toEqual([1, 1]);
  expect(stderr).toMatch(/Only the newest.*\n.*The entries of store3:9000 are missing: connection refused/);
});

it.each([426, 501])(
  'cluster events fails and says that the server has no history if the server does not implement the call: status %i',
  async (status) => {
    const { code, stderr } = await eventsOf(answer(status), 'srv');
    expect([code, stderr]).toEqual([1, expect.stringContaining('`srv` has no history')]);
  },
);

it.each([
  ['--since yesterday srv', 'Unable to parse --since'],
  ['--since 1h --until 2h srv', '--since is later than --until'],
  ['--watch --until 1h srv', '--watch follows a running server'],
  ['--watch --local /mnt', '--watch follows a running server'],
  ['--bucket /2024 srv', '--bucket names nothing'],
  ['--kind reads srv', 'problem, node, job, admin, objects'],
  ['srv/invoices/2024', 'mts cluster events --bucket invoices/2024 srv'],
])('cluster events refuses invalid or contradictory arguments with the reason: %s', async (line, message) => {
  const { code, stderr } = await eventsOf(answer(200), ...line.split(' '));
  expect([code, stderr]).toEqual([1, expect.stringContaining(message)]);
});
