// @module-tag long
/** The pages, the summary and the records of the list of lost versions. */
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { reportingUnreadable } from '../../../../src/engine/store/losses/failed-reads.js';
import { isLossSettled, type LossList } from '../../../../src/engine/store/losses/loss-list.js';
import { survey } from '../../../../src/engine/store/repair/survey.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { parseXlMetaIndex } from '../../../../src/shared/format/index.js';
import { content, TestSet } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';
import { lossScene, type LossScene } from './scene.js';

const SYSTEM = '.minio.sys';

async function lose(scene: LossScene, ...keys: string[]): Promise<void> {
  await Promise.all(keys.map((key) => scene.put(key, content(100))));
  for (const key of keys) scene.destroy(key);
  await scene.heal();
  await scene.store.idle();
}

/** Polls until the summary has a current count of lost versions, because one call waits only a second for the count. */
const counted = ({ losses, clock }: LossScene) =>
  until(async () => {
    const summary = await losses.summary();
    return summary.countedMs === clock.now() && summary;
  });

const failWalks = ({ testSet }: LossScene): void => {
  for (const drive of testSet.faulty)
    drive.walk = () => {
      throw new StorageError('drive-timeout', 'the drive does not respond');
    };
};

it('the store lists lost versions in pages of 100, and reuses a count of them that was slow to compute until a loss is acknowledged', async () => {
  await using scene = await lossScene();
  const { losses, clock, testSet } = scene;
  await lose(scene, ...Array.from({ length: 103 }, (_, index) => `key-${index}`));
  const first = await losses.list('');
  const second = await losses.list(first.next!);
  expect([first.versions.length, second.versions.length, second.next]).toEqual([100, 3, undefined]);
  expect([...first.versions, ...second.versions].map(({ id }) => id)).toEqual(scene.records('open').sort());

  const drive = testSet.faulty[0]!;
  const walk = drive.walk.bind(drive);
  const walks = vi.spyOn(drive, 'walk').mockImplementationOnce((...args) => (clock.pass(2000), walk(...args)));
  expect(await counted(scene)).toMatchObject({ count: 103, first: first.versions });
  walks.mockClear();
  clock.pass(7999);
  expect([(await losses.summary()).count, walks.mock.calls.length]).toEqual([103, 0]);
  expect(await losses.acknowledge([second.versions[0]!.id])).toBe(1);
  expect(await counted(scene)).toMatchObject({ count: 102 });
  clock.pass(1);
  expect(await counted(scene)).toMatchObject({ count: 102 });
});

it('the count of lost versions stays 0 for a minute after the list becomes unreadable, and is then unknown', async () => {
  await using scene = await lossScene();
  const summary = await counted(scene);
  failWalks(scene);
  scene.clock.pass(60_000);
  expect(await scene.losses.summary()).toEqual({ ...summary, count: 0, first: [] });
  scene.clock.pass(1);
  expect(await scene.losses.summary()).toEqual({ count: 0, first: [] });
});

it('a cached count of 0 lost versions is discarded once a listing shows a loss, and a count above 0 is kept while the list is unreadable', async () => {
  await using scene = await lossScene();
  await counted(scene);
  await lose(scene, 'key');
  await scene.listed();
  const walks = scene.testSet.faulty.map((drive) => drive.walk.bind(drive));
  failWalks(scene);
  expect((await scene.losses.summary()).countedMs).toBeUndefined();
  await expect(scene.listed()).rejects.toThrow('does not respond');
  scene.testSet.faulty.forEach((drive, slot) => (drive.walk = walks[slot]!));
  const summary = await counted(scene);
  await scene.listed();
  failWalks(scene);
  scene.clock.pass(120_000);
  expect(await scene.losses.summary()).toEqual({ ...summary, count: 1 });
});

it('a background refresh reads the list of lost versions again once its cached count is over 30 seconds old, but only if that count is 0', async () => {
  await using scene = await lossScene();
  const walks = vi.spyOn(scene.testSet.faulty[0]!, 'walk');
  const readsAfter = async (ms: number): Promise<boolean> => {
    await counted(scene);
    walks.mockClear();
    scene.clock.pass(ms);
    await (scene.losses as LossList).refresh();
    return walks.mock.calls.length > 0;
  };
  expect([await readsAfter(30_000), await readsAfter(30_001)]).toEqual([false, true]);
  await lose(scene, 'key');
  scene.clock.pass(1);
  expect(await readsAfter(30_001)).toBe(false);
});

it.each<[string, (scene: LossScene) => Promise<unknown>]>([
  ['a heal', (scene) => scene.heal()],
  ['a listing', (scene) => scene.listed()],
  ['the background refresh', async (scene) => (scene.losses as LossList).refresh()],
])('a dry-run heal logs a lost version once without storing it, and %s then stores the record', async (_, store) => {
  await using scene = await lossScene();
  await counted(scene);
  scene.destroy(await scene.put('key', content(100)));
  for (let run = 0; run < 2; run++) await scene.heal({ isDryRun: true });
  const unsaved = scene.losses.unsaved();
  expect([unsaved, scene.records('open')]).toMatchObject([[{ key: 'key' }], []]);
  await store(scene);
  expect([scene.losses.unsaved(), scene.records('open')]).toEqual([[], [unsaved[0]!.id]]);
  expect(scene.logged.filter((line) => line.includes('a version is lost'))).toHaveLength(1);
});

it('the store keeps the record of a lost version in memory while that record cannot be written to the drives', async () => {
  await using scene = await lossScene();
  scene.destroy(await scene.put('key', content(100)));
  for (const drive of scene.testSet.faulty) drive.misbehave('stage', { fail: 'drive-full' });
  await scene.heal();
  expect([await scene.listed(), scene.losses.unsaved()]).toMatchObject([[], [{ key: 'key' }]]);
});

it.each([true, false])(
  'acknowledging a lost version removes only that one from the list, and deletes its remaining files (found by a dry run: %s)',
  async (isDryRun) => {
    await using scene = await lossScene();
    const { losses } = scene;
    for (const key of ['a', 'b']) scene.destroy(await scene.put(key, content(100)));
    await scene.heal({ isDryRun });
    const { id } = (isDryRun ? losses.unsaved() : await scene.listed()).find(({ key }) => key === 'a')!;
    expect(await losses.acknowledge([id, id, '0'.repeat(32)])).toBe(1);
    expect(losses.unsaved().map(({ key }) => key)).toEqual(isDryRun ? ['b'] : []);
    expect(await scene.listed()).toMatchObject([{ key: 'b' }]);
    await scene.store.idle();
    expect([readdirSync(join(scene.testSet.paths[0]!, 'data')), scene.records('closed')]).toEqual([['b'], []]);
  },
);

it('the record of an acknowledged loss is kept for as long as any drive may still have files of the lost version', async () => {
  await using scene = await lossScene();
  const { losses, testSet, store } = scene;
  await lose(scene, 'key');
  const [{ id, versionId }] = (await scene.listed()) as [Awaited<ReturnType<LossScene['listed']>>[0]];
  const isSettled = async (): Promise<boolean> =>
    isLossSettled(testSet.context, { bucket: 'data', key: 'key', path: 'key', versionId }, modTimeNs);
  const modTimeNs = await modTimeOf(testSet, 'data', 'key');
  const prune = async (signal = new AbortController().signal): Promise<string[]> => {
    await (losses as LossList).prune(signal);
    await store.idle();
    return scene.records('closed');
  };
  expect(await isSettled()).toBe(false);
  testSet.faulty[0]!.pretend('offline');
  await losses.acknowledge([id]);
  expect([await isSettled(), await prune()]).toEqual([true, [id]]);
  testSet.faulty[0]!.behave();
  expect(await prune()).toEqual([id]);
  rmSync(join(testSet.paths[0]!, 'data/key'), { recursive: true });
  expect([await prune(AbortSignal.abort()), await prune()]).toEqual([[id], []]);
});

it('the store does not mistake the files that a missed deletion left for an acknowledged loss', async () => {
  await using scene = await lossScene();
  const { testSet } = scene;
  scene.destroy(await scene.put('key', content(100)));
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  set.setHealing(set.drives[0]!, true);
  const { versionId } = (await scene.heal()).at(-1)!;
  expect([await scene.listed(), scene.records('closed').length]).toEqual([[], 1]);
  const ref = { bucket: 'data', key: 'key', path: 'key', versionId };
  expect(await isLossSettled(testSet.context, ref, await modTimeOf(testSet, 'data', 'key'))).toBe(false);
});

it.each([
  [SYSTEM, 'mts/scanner.json', true],
  [SYSTEM, 'buckets/data/.usage-cache.bin', true],
  [SYSTEM, 'config/config.json', false],
  ['data', 'mts/scanner.json', false],
])(
  'an unreadable object is listed as a lost version unless it is a cache that the server regenerates: %s/%s',
  async (bucket, path, isDerived) => {
    await using scene = await lossScene();
    const { testSet, store } = scene;
    await scene.put(bucket === SYSTEM ? 'document' : path, content(100));
    if (bucket === SYSTEM)
      for (const drive of testSet.paths)
        cpSync(join(drive, 'data/document'), join(drive, bucket, path), { recursive: true });
    for (const drive of testSet.paths) writeFileSync(join(drive, bucket, path, 'xl.meta'), 'damaged');
    await store.reported.healNow(testSet.context.deployment.pools[0]!.sets[0]!, bucket, path);
    expect(await isLossSettled(testSet.context, { bucket, key: path, path }, 0n)).toBe(isDerived);
    expect([await scene.listed(), scene.records('closed')]).toMatchObject([
      isDerived ? [] : [{ bucket, key: path }],
      [],
    ]);
  },
);

it.each([
  ['that are lost, until that is acknowledged', false, false, 1],
  ['never in a dry run', true, false, 0],
  ['never if their remains are harmless', false, true, 0],
])(
  'lost bucket settings are marked as unreadable on every drive until the loss is acknowledged, except in a dry run or if the remains are harmless: %s',
  async (_, isDryRun, isRebuilding, count) => {
    await using scene = await lossScene();
    const { context, paths } = scene.testSet;
    const marks = (): number[] =>
      paths
        .map((drive) => join(drive, SYSTEM, 'mts/unreadable'))
        .map((directory) => (existsSync(directory) ? readdirSync(directory).length : 0));
    await scene.store.idle();
    scene.destroy('buckets/data', SYSTEM);
    const set = context.deployment.pools[0]!.sets[0]!;
    set.setHealing(set.drives[0]!, isRebuilding);
    const subject = { context, set, volume: SYSTEM, path: 'buckets/data/.metadata.bin' };
    const look = await survey(subject, 'normal');
    const { lost } = await (scene.losses as LossList).assess(subject, look, { scan: 'normal', isDryRun });
    expect([lost.size, marks()]).toEqual([isRebuilding ? 0 : 1, Array(4).fill(count)]);
    await scene.losses.acknowledge((await scene.listed()).map(({ id }) => id));
    expect(marks()).toEqual([0, 0, 0, 0]);
  },
);

it('the list of lost versions skips an entry whose own record is damaged, but fails if an offline drive may have that record', async () => {
  await using scene = await lossScene();
  await lose(scene, 'a', 'b');
  const [lost, other] = await scene.listed();
  for (const drive of scene.testSet.paths.slice(1))
    writeFileSync(join(drive, SYSTEM, 'mts/losses/open', lost!.id, 'xl.meta'), 'damaged');
  expect((await scene.listed()).filter(({ bucket }) => bucket === 'data')).toEqual([other]);
  scene.testSet.faulty[3]!.pretend('offline');
  await expect(scene.listed()).rejects.toMatchObject({ code: 'read-quorum' });
});

it.each([
  ['read-quorum', { bucket: 'data', key: 'dir/' }, 'online', [['data', 'dir__XLDIR__']]],
  ['read-quorum', { bucket: 'data', key: 'key' }, 'offline', []],
  ['read-quorum', { bucket: 'data' }, 'online', []],
  ['read-quorum', { key: 'key' }, 'online', []],
  ['object-not-found', { bucket: 'data', key: 'key' }, 'online', []],
] as const)(
  'a failed read requests a heal of its key only after a quorum error with all drives online: %s for %j, a drive is %s',
  async (code, about, state, heals) => {
    await using testSet = await TestSet.begin(4);
    testSet.faulty[0]!.pretend(state);
    const damaged = vi.fn<typeof testSet.context.notices.damaged>();
    const error = new StorageError(code, 'the read failed', about);
    const context = { ...testSet.context, notices: { ...testSet.context.notices, damaged } };
    await expect(reportingUnreadable(context, () => Promise.reject(error))()).rejects.toBe(error);
    expect(damaged.mock.calls.map(([, bucket, path]) => [bucket, path])).toEqual(heals);
  },
);

async function modTimeOf({ drives }: TestSet, bucket: string, key: string): Promise<bigint> {
  return parseXlMetaIndex(await drives[0]!.readXlMeta(bucket, key, { inline: false })).versions[0]!.header.modTimeNs;
}
