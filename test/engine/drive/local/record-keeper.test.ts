/** A drive's error record across restarts, replacements and failures of its disk. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { LocalDrive, type DriveRecord } from '../../../../src/engine/drive/index.js';
import { silentLog, Slots } from '../../../../src/shared/base/index.js';
import { ManualClock } from '../../../support/doubles/manual-clock.js';
import { LoopDrive } from '../../../support/drives/loop-drive.js';
import { TestSet } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

const ID = '7d3f4c63-373a-4d1b-a89c-e7e930f93cfc';

async function formattedSet(): Promise<TestSet> {
  const testSet = await TestSet.begin(1);
  writeFileSync(join(testSet.paths[0]!, '.minio.sys/format.json'), JSON.stringify({ xl: { this: ID } }));
  return testSet;
}

async function scene() {
  const testSet = await formattedSet();
  const [path, clock] = [testSet.paths[0]!, new ManualClock()];
  const open = async (isReadOnly = false): Promise<LocalDrive> => {
    const drive = new LocalDrive(path, { isReadOnly, record: { clock, log: silentLog, saves: new Slots(1) } });
    drive.attach(ID);
    await drive.info();
    await until(() => drive.record);
    return drive;
  };
  return {
    path,
    clock,
    file: join(path, '.minio.sys/mts/drive-record.json'),
    /** Starts the drive, uses it, and stops it. Returns its last record. */
    async run(
      work: (drive: LocalDrive) => unknown = () => undefined,
      isReadOnly = false,
    ): Promise<DriveRecord | undefined> {
      const drive = await open(isReadOnly);
      await work(drive);
      await drive.close();
      return drive.record;
    },
    [Symbol.asyncDispose]: () => testSet[Symbol.asyncDispose](),
  };
}

const corrupt = (isRepaired: boolean) => ({ kind: 'corrupt', object: 'b/key', shard: '1', isRepaired }) as const;

it('a drive writes no error record if nothing has happened, or on a read-only server', async () => {
  await using drives = await scene();
  expect(await drives.run()).toMatchObject({ corruptShards: 0, ioErrors: 0, timeouts: 0 });
  expect(await drives.run((drive) => drive.note({ kind: 'timeout' }), true)).toMatchObject({ timeouts: 1 });
  expect(existsSync(drives.file)).toBe(false);
});

it('a drive counts a corrupt shard once until it is repaired, also across restarts', async () => {
  await using drives = await scene();
  const counts: unknown[] = [];
  for (const isRepaired of [false, false, true, true])
    counts.push((await drives.run((drive) => drive.note(corrupt(isRepaired))))?.corruptShards);
  expect(counts).toEqual([1, 1, 1, 2]);
});

it("a drive's error record counts repeats of the same timeout or I/O error once, unless they are far apart in time", async () => {
  await using drives = await scene();
  await drives.run((drive) => {
    for (const pauseMs of [0, 1000, 3_600_000]) {
      drives.clock.pass(pauseMs);
      drive.note({ kind: 'timeout' });
      for (const message of ['file a', 'file b']) drive.note({ kind: 'io-error', message });
    }
  });
  expect(await drives.run()).toMatchObject({ timeouts: 2, ioErrors: 4, lastErrorMs: drives.clock.now() });
});

it('a drive records the time of a deep scan only once all 720 steps of the scan have been verified', async () => {
  await using drives = await scene();
  const verify = async (first: number, count: number): Promise<unknown> =>
    (await drives.run((drive) => drive.note({ kind: 'verified', first, count, stepCount: 720 })))?.lastDeepScanMs;
  expect([await verify(700, 400), await verify(381, 319), await verify(0, 380)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect(await verify(380, 1)).toBe(drives.clock.now());
});

it('a drive does not save the errors of a failed disk on its replacement', async () => {
  await using drives = await scene();
  await drives.run((drive) => {
    drive.note({ kind: 'timeout' });
    utimesSync(join(drives.path, '.minio.sys/format.json'), 1, 1);
  });
  expect(await drives.run()).toMatchObject({ timeouts: 0 });
});

it('a drive keeps counting errors and stays writable if the file of its error record cannot be used', async () => {
  await using drives = await scene();
  mkdirSync(drives.file, { recursive: true });
  const work = async (drive: LocalDrive): Promise<void> => {
    drive.note(corrupt(true));
    expect((await drive.info()).refusesWrites).toBeUndefined();
  };
  expect(await drives.run(work)).toMatchObject({ corruptShards: 1 });
  rmSync(drives.file, { recursive: true });
  writeFileSync(drives.file, '{"version":2}');
  expect(await drives.run(work)).toMatchObject({ corruptShards: 1 });
  expect(readFileSync(drives.file, 'utf8')).toBe('{"version":2}');
});

it(
  "a drive's error record names the device, does not block reads while its save hangs, and counts a repeated I/O error once",
  { tags: ['system'] },
  async () => {
    await using testSet = await formattedSet();
    const root = mkdtempSync(join(tmpdir(), 'mts-test-record-'));
    using _root = { [Symbol.dispose]: () => rmSync(root, { recursive: true }) };
    using disk = new LoopDrive(root);
    cpSync(testSet.paths[0]!, disk.path, { recursive: true });
    const warnings: string[] = [];
    const log = { ...silentLog, warn: (message: string) => void warnings.push(message) };
    const drive = new LocalDrive(disk.path, { record: { clock: new ManualClock(), log, saves: new Slots(1) } });
    await using _drive = { [Symbol.asyncDispose]: () => drive.close() };
    drive.attach(ID);
    await drive.writeFile('bucket', 'file', new Uint8Array(100_000));
    await drive.info();
    expect(await until(() => drive.hardware?.device)).toMatch(/^\/dev\/loop\d+$/);

    disk.freeze();
    try {
      drive.note(corrupt(true));
      await until(() => warnings.some((warning) => warning.includes('cannot be saved')));
      expect(await drive.readFile('bucket', 'file')).toHaveLength(100_000);
      expect([drive.state, drive.record?.timeouts]).toEqual(['online', 0]);
    } finally {
      disk.thaw();
    }
    await until(() => existsSync(join(disk.path, '.minio.sys/mts/drive-record.json')));

    disk.fail();
    for (let i = 0; i < 100; i++) await expect(drive.readFile('bucket', 'file')).rejects.toThrow();
    expect(drive.record?.ioErrors).toBe(1);
  },
);
