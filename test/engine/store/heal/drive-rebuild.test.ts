/** The course of a drive's rebuild: what it visits, counts and saves, and when it stops. Object heals are scripted. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';

import { silentLog, StorageError } from '../../../../src/shared/base/index.js';
import { LocalLocker, type ErasureSet } from '../../../../src/engine/cluster/index.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import type { Drive, DriveInfo } from '../../../../src/engine/drive/index.js';
import type { HealingTracker } from '../../../../src/shared/format/index.js';
import { Throttle } from '../../../../src/engine/jobs/throttle.js';
import { DriveHeal, type DriveHealOptions } from '../../../../src/engine/store/heal/drive-heal.js';
import { DriveProblems } from '../../../../src/engine/store/heal/drive-problems.js';
import { HealQueue } from '../../../../src/engine/store/repair/heal-queue.js';
import { freshTracker, readTracker, writeTracker } from '../../../../src/engine/store/heal/tracker-file.js';
import type { HealItem } from '../../../../src/engine/store/repair/types.js';
import type { FoundUpload } from '../../../../src/engine/store/multipart/find-uploads.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';
import { SETUP } from '../../../support/doubles/held-lock.js';

let testSet: TestSet;
let set: ErasureSet;
/** The first drive of the set. It lacks `b` and the system document, which the rebuild's final comparison detects. */
let drive: Drive;

beforeAll(async () => {
  testSet = await TestSet.begin(4);
  set = testSet.context.deployment.pools[0]!.sets[0]!;
  drive = set.drives[0]!;
  for (const key of ['a', 'b', 'c']) await testSet.put(key, content(10));
  await documentsOf(testSet.context).write('config/document', content(10), SETUP);
  await testSet.idle();
  for (const path of [`${BUCKET}/b`, '.minio.sys/config']) rmSync(join(testSet.paths[0]!, path), { recursive: true });
});
afterAll(() => testSet[Symbol.asyncDispose]());

const track = (slot: number, changes: Partial<HealingTracker> = {}): Promise<void> =>
  writeTracker(set.drives[slot]!, { ...freshTracker(set, slot, set.drives[slot]!, testSet.context.clock), ...changes });

beforeEach(async () => {
  vi.restoreAllMocks();
  for (const [slot, each] of testSet.faulty.entries()) {
    each.behave();
    set.setHealing(each, slot === 0);
    for (const other of set.drives.keys()) await each.forgetMissed(other, 'all');
  }
  await track(0);
});

function item(outcome: HealItem['outcome'], code?: string): HealItem {
  const after = outcome === 'failed' ? 'missing' : 'ok';
  const own = { poolIndex: 0, setIndex: 0, slot: 0, before: outcome === 'ok' ? 'ok' : 'missing', after, code };
  return { outcome, size: 10, reason: outcome, drives: [own] } as unknown as HealItem;
}

/** Sets up a rebuild. `results` scripts the heal of a key, upload or bucket by its name. All other heals succeed. */
function rebuildOf(results: Record<string, () => HealItem> = {}, more: Partial<DriveHealOptions> = {}) {
  const { clock, random } = testSet.context;
  const visited: string[] = [];
  const visit = async (name: string): Promise<HealItem> => {
    await Promise.resolve(visited.push(name.replace('config/', '')));
    return results[name]?.() ?? item('healed');
  };
  const schedule = () => (): void => {};
  const log = { ...silentLog, info: vi.fn(), warn: vi.fn() };
  const options: DriveHealOptions = {
    clock,
    random,
    log,
    schedule,
    locker: new LocalLocker(),
    node: '',
    throttle: new Throttle({ clock, schedule, isBusy: () => false, speed: () => ({ pauseFactor: 0, pauseMaxMs: 0 }) }),
    workers: () => 1,
    queue: new HealQueue(1),
    problems: new DriveProblems(silentLog),
    listBuckets: () => Promise.resolve([BUCKET]),
    healBucket: visit,
    heal: async (_, __, path) => [await visit(path)],
    uploadsOf: () => streamOf([]),
    healUpload: async (_, directory) => [await visit(directory)],
    onRebuilt: async () => void (await visit('rebuilt')),
    onHealthy: async () => void (await visit('healthy')),
    total: () => ({ objects: 3, bytes: 30 }),
    ...more,
  };
  const heal = new DriveHeal(options, set, 0, drive);
  const stop = new AbortController();
  const run = async (): Promise<string> => `${await heal.run(stop.signal)}: ${visited.splice(0).join(' ')}`;
  return { heal, run, stop, log, problems: options.problems, locker: options.locker };
}

async function* streamOf(uploads: readonly object[]): AsyncGenerator<FoundUpload> {
  yield* await Promise.resolve(uploads as FoundUpload[]);
}
const failing = (error: Error) => (): never => {
  throw error;
};
const saved = async (): Promise<object> => {
  const tracker = (await readTracker(drive))!;
  return { ...tracker, ...Object.fromEntries(tracker.counters) };
};
const WHOLE = 'true: document bucket a b c document bucket b rebuilt healthy';

it('a rebuild heals system data, then the buckets, then what still differs, and counts an object again only if the second pass changes it', async () => {
  const { heal, run, problems, log } = rebuildOf({ b: () => item('ok') });
  problems.block(drive, { kind: 'full', reason: '' });
  expect(await run()).toBe(WHOLE);
  expect(await saved()).toMatchObject({
    isFinished: true,
    healId: expect.stringMatching(/./) as string,
    queuedBuckets: [],
    ObjectsTotalCount: 3,
    ItemsHealed: 5,
    RetryAttempts: 0,
  });
  expect(heal.record).toMatchObject({ phase: 'ended', done: { objects: 5, bytes: 50 } });
  expect([set.isHealing(drive), problems.of(drive), log.info.mock.calls.length]).toEqual([false, undefined, 1]);
});

it.each<[Partial<HealingTracker>, string, object]>([
  [{ queuedBuckets: [BUCKET], bucket: BUCKET, object: 'c' }, 'bucket c ', { healId: 'id', RetryAttempts: 1 }],
  [{ queuedBuckets: [BUCKET], bucket: 'other', object: 'c' }, 'bucket a b c ', { healId: 'id' }],
  [{ healedBuckets: [BUCKET] }, '', { RetryAttempts: 1 }],
  [{ healedBuckets: [BUCKET], isFinished: true }, 'document bucket a b c ', { RetryAttempts: 0 }],
])(
  'a rebuild skips the buckets and keys that its saved tracker marks as done, and starts again if the tracker is finished: %j',
  async (tracker, queued, after) => {
    await track(0, { healId: 'id', ...tracker });
    expect(await rebuildOf().run()).toBe(`true: ${queued}document bucket b rebuilt healthy`);
    expect(await saved()).toMatchObject(after);
  },
);

it('a rebuild saves its progress file (tracker) before it heals the first object, and again after each bucket', async () => {
  const queues: unknown[] = [];
  const heal = async (): Promise<HealItem[]> => (queues.push((await readTracker(drive))!.queuedBuckets.length), []);
  await rebuildOf({}, { heal }).run();
  expect(queues).toEqual([3, 1, 1, 1, 0, 0]);
});

it("a drive's rebuild finishes even if some objects fail to heal, and records them in the heal journal for a retry", async () => {
  const { heal, run, log } = rebuildOf({ a: () => item('failed'), b: failing(new StorageError('timed-out', 'late')) });
  expect(await run()).toBe('true: document bucket a b c document bucket rebuilt healthy');
  expect(heal.failures.map(({ reason }) => reason)).toEqual(['failed', 'late']);
  expect(await set.drives[1]!.listMissed(9)).toMatchObject([{ slot: 0, count: 2 }]);
  expect(log.warn).toHaveBeenCalledTimes(2);
});

it("a drive's rebuild heals open multipart uploads, including unreadable ones, skips leftovers of uploads, and keeps only the last hundred failures", async () => {
  const old = { directory: 'old', version: { parts: [{}] } };
  const uploads = [
    { directory: 'open', version: { parts: [] }, isUnreadable: false },
    { directory: 'leftover', isUnreadable: false },
    { directory: 'unreadable', isUnreadable: true },
    ...Array<object>(101).fill(old),
  ];
  const { heal, run } = rebuildOf({}, { uploadsOf: () => streamOf(uploads) });
  expect(await run()).toBe(WHOLE.replace(' c ', ' c open unreadable '));
  expect([heal.failures.length, await saved()]).toMatchObject([100, { ItemsHealed: 8, ItemsFailed: 101 }]);
});

it.each([
  ['b', 'drive-full', 'full', 'ran out of space', 'a'],
  [BUCKET, 'file-access-denied', 'denied', '', ''],
])(
  'a rebuild stops and reports a problem of the drive if it is full or denies access: healing %s fails with %s',
  async (name, code, kind, reason, object) => {
    const { heal, run, problems, log } = rebuildOf({ [name]: () => item('failed', code) });
    expect(await run()).toMatch(/^false: document bucket( a b( c)?)?$/);
    expect(problems.of(drive)).toMatchObject({
      kind,
      reason: expect.stringMatching(`^${reason && '.*'}${reason || '$'}`) as string,
    });
    expect([heal.record?.phase, await saved()]).toMatchObject(['interrupted', { isFinished: false, object }]);
    expect([log.info.mock.calls.length, log.warn.mock.calls.length]).toEqual([1, 0]);
  },
);

it('a rebuild stops if the drive denies access to a bucket that was created meanwhile, but not if it denies one object', async () => {
  const denied = (): HealItem => item('failed', 'file-access-denied');
  expect(await rebuildOf({ a: denied }).run()).toBe(WHOLE);
  await track(0, { healedBuckets: ['older'] });
  expect(await rebuildOf({ [BUCKET]: denied }).run()).toBe('false: document bucket');
});

it('a rebuild stops and releases its lease when the drive goes offline, when it is aborted, and on an unexpected error', async () => {
  const offline = rebuildOf({ a: () => (testSet.faulty[0]!.pretend('offline'), item('ok')) });
  expect(await offline.run()).toMatch(/^false: document bucket a( b)?$/);
  expect([offline.log.warn.mock.calls.length, offline.problems.of(drive)]).toEqual([1, undefined]);
  testSet.faulty[0]!.behave();
  const { locker } = offline;
  const stopped = rebuildOf({ b: () => (stopped.stop.abort(), item('ok')) }, { locker });
  await expect(stopped.run()).rejects.toMatchObject({ code: 'aborted' });
  await expect(rebuildOf({ b: failing(new TypeError('bug')) }, { locker }).run()).rejects.toThrow('bug');
  expect(await rebuildOf({ b: failing(new StorageError('aborted', '')) }, { locker }).run()).toMatch(/^false: bucket/);
});

it("a drive's rebuild waits while another drive of the set is rebuilt", async () => {
  const { run, locker } = rebuildOf();
  vi.spyOn(locker, 'acquire').mockRejectedValue(new StorageError('timed-out', ''));
  expect(await run()).toBe('false: ');
});

it.each([
  [200, 200, undefined],
  [202, 100, undefined],
  [202, 101, 'small'],
])(
  "a rebuild reports a drive with 100 free bytes as too small only if both the object sizes and the other drives' usage exceed it: %i bytes of objects, %i used",
  async (bytes, used, kind) => {
    for (const each of set.drives) {
      const info = { usedBytes: each === drive ? 0 : used, freeBytes: 100, totalInodes: 0 };
      vi.spyOn(each!, 'info').mockResolvedValue(info as DriveInfo);
    }
    const { run, problems } = rebuildOf(
      { a: failing(new StorageError('aborted', '')) },
      { total: () => ({ objects: 1, bytes }) },
    );
    await run();
    expect(problems.of(drive)?.kind).toBe(kind);
    problems.block(drive, { kind: 'full', reason: '' });
    await run();
    expect(problems.of(drive)?.kind).toBe('full');
  },
);

it('a rebuild completes even if the drive fails to report its capacity', async () => {
  testSet.faulty[0]!.misbehave('info', { fail: 'drive-faulty' });
  expect(await rebuildOf().run()).toBe(WHOLE);
});

it('if fewer than half of the drives are complete, a rebuild finishes only if all drives are online and no object fails', async () => {
  const run = async (results = {}): Promise<string> => {
    await track(0, { queuedBuckets: [BUCKET] });
    set.setHealing(drive, true);
    return rebuildOf(results).run();
  };
  set.setHealing(set.drives[1]!, true);
  expect(await run({ a: () => item('failed') })).toMatch(/^true/);
  set.setHealing(set.drives[2]!, true);
  expect(await run({ 'config/document': () => item('failed') })).toMatch(/^true/);
  expect(await run({ a: () => item('failed') })).toMatch(/^false/);
  expect(await run({ a: failing(new StorageError('timed-out', '')) })).toMatch(/^false/);
  testSet.faulty[2]!.pretend('offline');
  expect(await run()).toBe('false: bucket');
});

it('a rebuild finishes without a healthy source drive only if every drive of the set has an unfinished tracker', async () => {
  for (const slot of [1, 2, 3]) {
    set.setHealing(set.drives[slot]!, true);
    await track(slot, { isFinished: slot === 3 });
  }
  const { run } = rebuildOf({}, { uploadsOf: () => streamOf([{ directory: 'upload', isUnreadable: true }]) });
  expect(await run()).toBe('false: ');
  await track(3);
  testSet.faulty[3]!.pretend('offline');
  expect(await run()).toBe('false: ');
  testSet.faulty[3]!.behave();
  expect(await run()).toBe('true: bucket rebuilt healthy');
});
