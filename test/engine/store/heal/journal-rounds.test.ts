/** Which entries a round of the heal journal heals, and which it removes afterwards. */
import { describe, expect, it, vi } from 'vitest';

import { silentLog, StorageError, SystemClock } from '../../../../src/shared/base/index.js';
import { LocalLocker, type Deployment } from '../../../../src/engine/cluster/index.js';
import { DriveProblems } from '../../../../src/engine/store/heal/drive-problems.js';
import { HealQueue } from '../../../../src/engine/store/repair/heal-queue.js';
import { Journal, type JournalOptions } from '../../../../src/engine/store/heal/journal.js';
import * as trackerFile from '../../../../src/engine/store/heal/tracker-file.js';
import type { HealItem } from '../../../../src/engine/store/repair/types.js';
import { isBehind } from '../../../../src/engine/store/read/missed-by.js';
import { scriptedSet } from '../../../support/doubles/scripted-drive.js';

const clock = new SystemClock();

/** The outcome of a version, and its state on drive 1 before and after. */
function item(text: string): HealItem {
  const [outcome, before, after] = text.split(' ');
  return { outcome, drives: [{}, { before, after }] } as unknown as HealItem;
}

/** Sets up a heal journal on drive 0, which records that drive 1 has missed changes to `paths`. */
function journalOf(...paths: string[]) {
  const { set, drives } = scriptedSet([], [], [], []);
  // A drive's only file is its healing tracker.
  for (const drive of set.drives)
    drive!.writeFile = (_volume, _path, bytes) => {
      drive!.readFile = () => Promise.resolve(bytes);
      return Promise.resolve();
    };
  const miss = (slot: number, missed: readonly string[], isAll = false, holder = 0): void => {
    const changes = missed.map((path) => ({ volume: 'bucket', path }));
    drives[holder]!.missed.push({ slot, count: changes.length, isAll, changes });
  };
  if (paths.length > 0) miss(1, paths);
  const log = { ...silentLog, info: vi.fn(), warn: vi.fn() };
  const heal = vi.fn<JournalOptions['heal']>((_, confirm) => confirm([item('healed')], new Set()));
  const healWholeDrive = vi.fn<JournalOptions['healWholeDrive']>((_, slot) =>
    trackerFile.healWholeDrive(set, slot, clock),
  );
  const problems = new DriveProblems(silentLog);
  const deployment = { pools: [{ sets: [set] }] } as unknown as Deployment;
  const queue = new HealQueue(1);
  const journal = new Journal({ deployment, queue, locker: new LocalLocker(), log, problems, heal, healWholeDrive });
  const stop = new AbortController();
  /** Runs one round of the heal journal, and returns the entries that remain. */
  const round = async (): Promise<string[]> => {
    await journal.round(stop.signal);
    return drives[0]!.missed.flatMap(({ slot, changes }) => changes.map(({ path }) => `${slot}:${path}`));
  };
  return { set, drives, miss, log, heal, healWholeDrive, problems, queue, journal, stop, round };
}

const keys = (count: number): string[] => Array.from({ length: count }, (_, index) => `k${index}`);

it.each([
  [['ok', 'healed', 'dangling', 'quarantined'], true],
  [['failed missing ok'], true],
  [[], true],
  [['ok', 'failed missing missing'], false],
  [['failed ok ok'], false],
  [['skipped'], false],
  [['healable'], false],
])(
  'a heal journal entry is removed only once the drive has every version that can be healed: outcomes %j',
  async (outcomes, isRemoved) => {
    const { heal, round, log } = journalOf('a');
    heal.mockImplementation((_, confirm) => confirm(outcomes.map(item), new Set()));
    expect(await round()).toEqual(isRemoved ? [] : ['1:a']);
    expect(log.info.mock.calls.map(([, fields]) => fields as unknown)).toMatchObject(isRemoved ? [{ changes: 1 }] : []);
  },
);

it("the heal journal heals an object once for all of this server's online drives that missed it, and keeps the entries of offline, remote and unchecked drives", async () => {
  const { drives, miss, heal, round } = journalOf('a');
  for (const slot of [0, 2, 3]) miss(slot, ['a']);
  drives[2]!.state = 'offline';
  drives[3]!.isLocal = false;
  heal.mockImplementation((_, confirm) => confirm([item('healed')], new Set([0])));
  expect(await round()).toEqual(['0:a', '2:a', '3:a']);
  expect(heal.mock.calls.map(([{ slots }]) => slots)).toEqual([new Set([0, 1])]);
  await round();
  expect(drives.map((drive) => isBehind(drive as never))).toEqual([true, false, true, true]);
});

it('the heal journal treats an object as deleted only while a majority of the drives is online', async () => {
  const { drives, heal, round } = journalOf('deleted', 'kept');
  heal.mockImplementation(({ path }, confirm) => confirm(path === 'kept' ? [item('ok')] : [], new Set()));
  drives[2]!.state = drives[3]!.state = 'offline';
  expect(await round()).toEqual(['1:deleted']);
  drives[2]!.state = 'online';
  expect(await round()).toEqual([]);
});

it('the heal journal retries a failed entry ever less often, and at once when a drive returns or the entry is new', async () => {
  const { drives, miss, heal, round, log } = journalOf('a');
  const attempts = async (rounds: number): Promise<string> => {
    let text = '';
    while (text.length < rounds) {
      heal.mockClear();
      await round();
      text += heal.mock.calls.filter(([{ path }]) => path === 'a').length;
    }
    return text;
  };
  heal.mockRejectedValue(new StorageError('timed-out', ''));
  drives[3]!.state = 'offline';
  expect(await attempts(5)).toBe('11010');
  expect(log.warn).toHaveBeenCalledTimes(3);
  drives[3]!.state = 'online';
  expect(await attempts(4)).toBe('1101');
  drives[0]!.missed = [];
  miss(1, ['b']);
  await round();
  miss(1, ['a']);
  expect(await attempts(3)).toBe('110');
  heal.mockImplementation((_, confirm) => confirm([], new Set()));
  expect(await attempts(1)).toBe('1');
  miss(1, ['a']);
  heal.mockRejectedValue(new StorageError('timed-out', ''));
  expect(await attempts(3)).toBe('110');
});

it('the heal journal heals more than one batch in a round, and reaches the entries behind a batch of failures', async () => {
  expect(await journalOf(...keys(1001)).round()).toEqual([]);
  const { heal, round } = journalOf(...keys(1000), 'last');
  heal.mockImplementation(({ path }, confirm) => confirm([item(path === 'last' ? 'ok' : 'skipped')], new Set()));
  expect(await round()).toContain('1:last');
  expect(await round()).not.toContain('1:last');
});

it('a round of the heal journal ends without a warning when it is aborted or shut down, but rethrows an unexpected error', async () => {
  const { heal, round, stop, queue, log } = journalOf(...keys(20));
  heal.mockRejectedValueOnce(new TypeError('bug'));
  await expect(round()).rejects.toThrow('bug');
  heal.mockImplementation((_, confirm) => (stop.abort(), confirm([], new Set())));
  expect((await round()).length).toBeGreaterThan(8);
  queue.close();
  const closed = journalOf('a');
  closed.queue.close();
  expect(await closed.round()).toEqual(['1:a']);
  expect([log.warn.mock.calls, closed.log.warn.mock.calls]).toEqual([[], []]);
});

it("if any drive's journal of missed writes has overflowed, a rebuild of the drive that missed them is scheduled before that journal is cleared", async () => {
  const { set, miss, heal, healWholeDrive, round } = journalOf();
  miss(1, ['a'], true);
  miss(1, ['a'], false, 2);
  healWholeDrive.mockRejectedValueOnce(new StorageError('drive-full', 'full'));
  await expect(round()).rejects.toThrow('full');
  expect(await round()).toEqual([]);
  expect([healWholeDrive.mock.calls, heal.mock.calls]).toEqual([
    [
      [set, 1],
      [set, 1],
    ],
    [],
  ]);
});

it('an overflowed journal is kept if the drive that missed the writes goes offline before its rebuild is scheduled', async () => {
  const { set, drives, miss, healWholeDrive, round } = journalOf();
  miss(1, ['a'], true);
  miss(2, ['b'], true);
  // Drive 2 goes offline while the rebuild of drive 1 is being scheduled.
  healWholeDrive.mockImplementationOnce(() => {
    drives[2]!.state = 'offline';
    return Promise.resolve(true);
  });
  expect(await round()).toEqual(['2:b']);
  drives[2]!.state = 'online';
  expect(await round()).toEqual([]);
  expect(set.isHealing(set.drives[2]!)).toBe(true);
});

it.each([
  ['has not begun', [], [], []],
  ['has buckets left', ['second'], ['first'], []],
  ['is in its final check', [], ['first', 'second'], ['1:a']],
])(
  'an overflowed journal is cleared only if a check of every key is still to come: the rebuild %s',
  async (_, queuedBuckets, healedBuckets, left) => {
    const { set, miss, round } = journalOf();
    const drive = set.drives[1]!;
    const tracker = { ...trackerFile.freshTracker(set, 1, drive, clock), queuedBuckets, healedBuckets };
    await trackerFile.writeTracker(drive, tracker);
    set.setHealing(drive, true);
    miss(1, ['a'], true);
    expect(await round()).toEqual(left);
    expect(await trackerFile.readTracker(drive)).toMatchObject({ queuedBuckets, healedBuckets });
    // The rebuild finishes. A journal that was kept causes another.
    set.setHealing(drive, false);
    expect([await round(), set.isHealing(drive)]).toEqual([[], left.length > 0]);
  },
);

it("the heal journal reports the longest journal on this server's drives, and the remaining time during a round", async () => {
  const { drives, miss, heal, journal, round } = journalOf(...keys(12));
  miss(1, ['a'], false, 2);
  miss(1, keys(20), true, 3);
  drives[3]!.isLocal = false;
  expect(await journal.status()).toMatchObject([
    { remainingMs: undefined, drives: [{ slot: 1, endpoint: 'd1', missed: 12, isWholeDrive: false }] },
  ]);
  drives[3]!.missed = drives[2]!.missed = [];
  const estimates: string[] = [];
  const estimate = async (): Promise<unknown> => estimates.push(typeof (await journal.status())[0]!.remainingMs);
  heal.mockImplementation((_, confirm) => estimate().then(() => confirm([], new Set())));
  await round().then(estimate);
  expect([estimates[0], estimates[11], estimates[12]]).toEqual(['undefined', 'number', 'undefined']);
});

it('after it has healed a missed write, the heal journal is checked every 500 ms instead of every 5 s for twenty rounds', async () => {
  const { journal, miss, round } = journalOf();
  const pauses: number[] = [];
  for (let index = 0; index < 22; index++) {
    if (index === 1) miss(1, ['a']);
    await round();
    pauses.push(journal.pauseMs);
  }
  expect(pauses).toEqual([5000, ...Array<number>(20).fill(500), 5000]);
});

describe('a missed change of a bucket', () => {
  const [gone, faulty] = ['volume-not-found', 'drive-faulty'] as const;
  const DELETED = 'deleteVolume force, remove buckets/bucket';

  it.each([
    [[undefined, undefined, gone], {}, 'makeVolume', true],
    [[undefined, undefined, gone], { makeVolume: 'volume-exists' }, 'makeVolume', true],
    [[undefined, undefined, gone], { makeVolume: faulty }, 'makeVolume', false],
    [[undefined, gone, gone], {}, DELETED, true],
    [[undefined, gone, gone], { deleteVolume: gone }, DELETED, true],
    [[undefined, gone, gone], { deleteVolume: faulty }, 'deleteVolume force', false],
    [[undefined, gone, faulty], {}, '', false],
  ] as const)(
    'is healed by creating or deleting the bucket as at least half of the other drives have it, and stays in the journal if that fails: others %j, failures %j',
    async (others, failures, changes, isDone) => {
      const { drives, round } = journalOf('');
      others.forEach((code, index) => (drives[index && index + 1]!.failures['statVolume'] = code ? [code] : []));
      for (const [method, code] of Object.entries(failures)) drives[1]!.failures[method] = [code];
      expect([await round(), drives[1]!.changes]).toEqual([isDone ? [] : ['1:'], changes]);
    },
  );

  it('is not healed by deleting the bucket if one of the drives that lack the bucket is being rebuilt', async () => {
    const { set, drives, round } = journalOf('');
    drives[2]!.failures['statVolume'] = [gone];
    drives[3]!.failures['statVolume'] = [gone];
    set.setHealing(set.drives[3]!, true);
    expect([await round(), drives[1]!.changes]).toEqual([['1:'], '']);
  });

  it("is healed after the bucket's objects, and denied access is reported as a problem of the drive", async () => {
    const { set, drives, heal, problems, round } = journalOf('', 'a');
    drives[1]!.failures['makeVolume'] = ['file-access-denied'];
    heal.mockImplementation(() => drives[1]!.settle());
    await round();
    expect([drives[1]!.changes, problems.of(set.drives[1]!)?.kind]).toEqual(['settle, makeVolume', 'denied']);
  });
});
