/** The size of the history under floods, and its files on drives that fail. */
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { localHistory } from '../../../src/cli/offline/index.js';
import { LocalDrive, type Drive } from '../../../src/engine/drive/index.js';
import { ClusterTime, History } from '../../../src/server/history/index.js';
import { OpenProblems } from '../../../src/server/admin/history/open-problems.js';
import { silentLog, StorageError, sum, systemRandom } from '../../../src/shared/base/index.js';
import { respond, type HistoryEvent, type HistoryQuery } from '../../../src/shared/history/index.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';
import { TestSet } from '../../support/drives/test-set.js';
import { scaled } from '../../support/soak.js';
import { until } from '../../support/wait.js';

const DAY_MS = 86_400_000;
const ADA = { user: 'ada', address: '10.0.0.7' };

function historyOn(drives: readonly Drive[], clock = new ManualClock(), isReadOnly = false): History {
  const [time, node] = [new ClusterTime(clock, []), 'store1:9000'];
  const tools = { time, clock, random: systemRandom, log: silentLog };
  return new History({ ...tools, node, isDistributed: true, version: '1.2.3', isReadOnly, drives: () => drives });
}

async function scene(count: number) {
  const set = await TestSet.begin(count);
  const drives = set.paths.map((path) => new LocalDrive(path));
  const folder = (index: number): string => join(set.paths[index]!, '.minio.sys/mts/history');
  return {
    paths: set.paths,
    drives,
    folder,
    bytesOn: (index: number) => sum(readdirSync(folder(index)).map((name) => statSync(join(folder(index), name)).size)),
    stored: async (query: HistoryQuery, paths = set.paths) => (await localHistory(paths, query)).events,
    async [Symbol.asyncDispose]() {
      await Promise.all(drives.map((drive) => drive.close()));
      await set[Symbol.asyncDispose]();
    },
  };
}

const eventsOf = (history: History, query: HistoryQuery): readonly HistoryEvent[] =>
  respond(history.entries(), query, undefined).events;

const offline = (drive: string) => ({
  facts: {
    kind: 'problem',
    check: 'drives',
    subject: drive,
    drive,
    severity: 'critical',
    condition: 'offline',
    cause: 'the drive is offline',
    detail: 'input/output error',
  } as const,
});

it("the cluster history sums up a million deletions, a flapping drive and a flood of changes, so that they do not push out last week's entries", async () => {
  await using disks = await scene(1);
  const clock = new ManualClock();
  const history = historyOn(disks.drives, clock);
  await history.open();
  const problems = new OpenProblems(history);
  history.recorder.deleted(ADA, 'books', 'invoices/2024/1', false);
  history.recorder.changed(ADA, 'PutBucketPolicy', 'books', { public: 'read' });
  problems.update('drives', [offline('/disk2')], () => false);
  problems.update('drives', [], () => false);
  const lastWeek = eventsOf(history, {});
  clock.pass(7 * DAY_MS);

  const seconds = scaled(2000, 100_000);
  for (let second = 0; second < seconds; second++) {
    const by = { user: `user-${second % 1000}`, address: '10.0.0.31' };
    for (let key = 0; key < 1_000_000 / seconds; key++)
      history.recorder.deleted(by, 'logs', `app-${second % 50}/${second}/${key}`, false);
    history.recorder.changed(by, 'AddServiceAccount', undefined, { accessKey: `key-${second}` });
    problems.update('drives', second % 2 === 0 ? [offline('/disk1')] : [], () => false);
    clock.pass(1000);
  }
  problems.update('drives', [offline('/disk3')], () => false);
  await until(async () => existsSync(disks.folder(0)) && (await disks.stored({ drive: '/disk3' })).length > 0);
  await history.close();

  const events = await disks.stored({});
  const total = (kind: string): number => sum(events.flatMap((event) => (event.kind === kind ? event.count : [])));
  expect([total('objects'), total('admin'), total('problem')]).toEqual([1_000_001, seconds + 1, seconds / 2 + 2]);
  expect(events.slice(0, lastWeek.length)).toEqual(lastWeek);
  expect(await disks.stored({ drive: '/disk3' })).toMatchObject([{ count: 1, detail: 'input/output error' }]);
  expect((await disks.stored({ drive: '/disk1' })).at(-1)).toMatchObject({ isSummed: true });
  expect(disks.bytesOn(0)).toBeLessThan(Math.ceil((seconds * 1000) / DAY_MS) * 500_000);
});

it('under a daily flood of admin changes, the cluster history stays within 6 MiB, keeps over 40 days of them, and drops no other kind of event', async () => {
  await using disks = await scene(1);
  const clock = new ManualClock();
  const history = historyOn(disks.drives, clock);
  await history.open();
  const long = Object.fromEntries(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((name) => [name, 'x'.repeat(1000)]));
  for (let day = 0; day < 50; day++, clock.pass(DAY_MS))
    for (let index = 0; index < 80; index++) history.recorder.changed({ user: `${index}` }, 'AddUser', undefined, long);
  await until(() => disks.bytesOn(0) > 6 * 1024 ** 2 - 64 * 1024);
  await history.close();
  expect(disks.bytesOn(0)).toBeLessThan(6 * 1024 ** 2 + 2000);
  const ageDays = (clock.now() - (await disks.stored({ kinds: ['admin'] }))[0]!.startMs) / DAY_MS;
  expect(ageDays).toBeGreaterThan(40);
  expect(ageDays).toBeLessThan(50);
  expect(await disks.stored({ kinds: ['node'] })).toMatchObject([{ action: 'start' }, { action: 'stop' }]);
});

it('the cluster history groups deletions by their common folder, such as invoices/2024/, although the user also deleted in many other folders', async () => {
  const history = historyOn([]);
  for (let index = 0; index < 1200; index++)
    for (const key of [`invoices/2024/${index % 12}/${index}`, `tmp/${index}/a`, `cache/${index % 40}/x/${index}`])
      history.recorder.deleted(ADA, 'books', key, key.startsWith('tmp'));
  history.recorder.deleted(ADA, 'books', 'readme\n\u001b[31m', false);
  await history.recorder.flush();
  expect(eventsOf(history, { user: 'ada' })).toMatchObject([
    { prefix: 'readme\n\u001b[31m', count: 1 },
    { prefix: 'cache/', count: 1200, markers: 0 },
    { prefix: 'invoices/2024/', count: 1200, markers: 0 },
    { prefix: 'tmp/', count: 1200, markers: 1200 },
  ]);
});

it('a corrupt or truncated line in a history file loses only that entry, and the next start restores it from another drive', async () => {
  await using disks = await scene(2);
  const first = historyOn(disks.drives);
  await first.open();
  for (const user of ['a', 'b', 'c', 'd\nforged']) first.recorder.changed(ADA, 'AddUser', undefined, { user });
  await first.close();
  const file = join(disks.folder(0), 'admin-000001.log');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"user":"b"', '"user":"x"').slice(0, -9));
  const users = async (): Promise<unknown> =>
    (await disks.stored({ kinds: ['admin'] }, [disks.paths[0]!])).map(
      (one) => one.kind === 'admin' && one.details['user'],
    );
  expect(await users()).toEqual(['a', 'c']);

  const second = historyOn(disks.drives);
  await second.open();
  await second.close();
  expect(await users()).toEqual(['a', 'b', 'c', 'd\nforged']);
});

it('the cluster history is written to a healthy drive while others hang or are full, and is written again completely to an emptied drive', async () => {
  await using disks = await scene(4);
  const failing = (index: number, writeFile: () => Promise<void>): Drive => {
    const drive = disks.drives[index]!;
    const reads = { listDir: drive.listDir.bind(drive), readFiles: drive.readFiles.bind(drive) };
    return { ...reads, endpoint: drive.endpoint, writeFile } as unknown as Drive;
  };
  let release = (): void => undefined;
  const hanging = failing(0, () => new Promise((resolve) => (release = resolve)));
  const full = failing(1, () => Promise.reject(new StorageError('drive-full', 'no space left')));
  const history = historyOn([hanging, full, disks.drives[2]!]);
  await history.open();
  history.recorder.changed(ADA, 'AddUser', undefined, {});
  const countOnThird = async (): Promise<number> => (await disks.stored({}, [disks.paths[2]!]).catch(() => [])).length;
  await until(async () => (await countOnThird()) === 2);
  rmSync(disks.folder(2), { recursive: true });
  release();
  await history.close();
  expect(await countOnThird()).toBe(3);
});

it('the cluster history records a crash once as an unclean end, and does not mistake a clean stop that one drive missed for a crash', async () => {
  await using disks = await scene(2);
  const clock = new ManualClock();
  const run = async (drives: Drive[], how: 'stop' | 'crash', loses = false): Promise<void> => {
    const history = historyOn(drives, clock);
    await history.open();
    clock.pass(1000);
    if (loses) drives.pop();
    if (how === 'stop') await history.close();
    clock.pass(1000);
  };
  await run([...disks.drives], 'crash');
  await run([...disks.drives], 'stop', true);
  await run([disks.drives[1]!], 'stop');
  const actions = (await disks.stored({})).map((event) => event.kind === 'node' && event.action);
  expect(actions).toEqual(['start', 'unclean-end', 'start', 'stop', 'start', 'stop']);
});

it('a read-only server writes no cluster history to its drives', async () => {
  await using disks = await scene(1);
  const history = historyOn(disks.drives, new ManualClock(), true);
  await history.open();
  history.recorder.changed(ADA, 'Service', undefined, {});
  await history.close();
  expect(() => disks.bytesOn(0)).toThrow(/ENOENT/);
});

it("the timestamps of the cluster history follow the other nodes' clocks while this node's clock is wrong or has just been changed", () => {
  const clock = new ManualClock();
  const peers = ['b', 'c', 'd'].map((node) => ({
    node,
    state: { kind: 'connected', reason: '' } as const,
    clockOffsetMs: 0,
  }));
  const time = new ClusterTime(clock, peers);
  expect(time.now()).toBe(clock.rightMs);
  clock.setOff(-400 * DAY_MS);
  expect(time.now()).toBe(clock.rightMs);
  for (const peer of peers) peer.clockOffsetMs = 400 * DAY_MS;
  peers[0]!.clockOffsetMs = 500 * DAY_MS;
  clock.pass(3_600_000);
  expect(time.now()).toBe(clock.rightMs);
});
