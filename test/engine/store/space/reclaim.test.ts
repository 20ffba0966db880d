/** What a reclaim removes, and in which states of the drives it refuses to. */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

import type { Drive } from '../../../../src/engine/drive/index.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import type { ReclaimOptions } from '../../../../src/shared/space/index.js';
import { ManualClock } from '../../../support/doubles/manual-clock.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { age, found, plant } from '../../../support/drives/space-scene.js';
import { content, TestSet } from '../../../support/drives/test-set.js';

const HOUR_MS = 3_600_000;
const ORPHAN = `bucket/key/${randomUUID()}`;
const FILES = {
  orphan: `${ORPHAN}/part.1`,
  leftover: '.minio.sys/tmp-old/old/file',
  cache: '.minio.sys/buckets/bucket/.usage-cache.bin/xl.meta',
};
const ALL = Object.keys(FILES);

/** Four drives, each with orphaned data, a leftover temporary file and a usage cache, all two hours old. */
async function begin() {
  const testSet = await TestSet.begin(4);
  const clock = new ManualClock();
  const store = storeOver(testSet.context, [], clock);
  const on = (path: string): string[] => testSet.paths.map((drive) => join(drive, path));
  for (const file of Object.values(FILES)) plant(testSet.paths, file);
  age(testSet.paths);
  return {
    testSet,
    store,
    clock,
    on,
    set: testSet.context.deployment.pools[0]!.sets[0]!,
    reclaim: (options: Partial<ReclaimOptions> = {}, signal = new AbortController().signal) =>
      store.healing.space.reclaim({ isDryRun: false, olderThanMs: HOUR_MS, withOrphans: true, ...options }, signal),
    /** The kinds of files that every drive still has. */
    kept: () => Object.entries(FILES).flatMap(([kind, file]) => (on(file).every(existsSync) ? kind : [])),
    async [Symbol.asyncDispose]() {
      await store.healing.close();
      await testSet[Symbol.asyncDispose]();
    },
  };
}
type Scene = Awaited<ReturnType<typeof begin>>;

it('a reclaim of space reports in a dry run exactly what it then frees, and counts an orphan of several drives once', async () => {
  await using scene = await begin();
  const [orphaned, leftovers, caches] = Object.values(FILES).map((file) => found(...scene.on(dirname(file))));
  const none = { count: 0, examples: [] };
  const orphans = { count: 1, examples: [{ path: ORPHAN, bytes: orphaned!.bytes }] };
  const expected = {
    orphaned,
    leftovers,
    caches,
    recent: { bytes: 0, inodes: 0 },
    orphans,
    kept: none,
    failures: none,
  };
  expect([await scene.reclaim({ isDryRun: true }), scene.kept()]).toMatchObject([expected, ALL]);
  expect(await scene.reclaim()).toMatchObject(expected);
  expect(Object.values(FILES).flatMap(scene.on).filter(existsSync)).toEqual([]);
  expect(await scene.store.healing.quarantine.list()).toMatchObject([
    { bucket: 'bucket', reason: expect.stringContaining('no drive has metadata') as string },
  ]);
});

it('a reclaim of space keeps orphaned data unless the option withOrphans is set', async () => {
  await using scene = await begin();
  await scene.reclaim({ withOrphans: false });
  expect(scene.kept()).toEqual(['orphan']);
});

it('a reclaim of space keeps orphaned data on all drives while one copy is recent, and ignores the drives that lack it', async () => {
  await using scene = await begin();
  plant([scene.testSet.paths[3]!], FILES.orphan);
  const rare = `bucket/other/${randomUUID()}`;
  plant([scene.testSet.paths[2]!], `${rare}/part.1`);
  age([scene.on(rare)[2]!]);
  expect(await scene.reclaim()).toMatchObject({
    recent: found(...scene.on(ORPHAN)),
    orphans: { examples: [{ path: rare }] },
    kept: { count: 0 },
    failures: { count: 0 },
  });
  expect(scene.kept()).toEqual(['orphan']);
});

it('a reclaim of space measures the age of files at the start of its run, so recent files are kept however long the run takes', async () => {
  await using scene = await begin();
  const drive = scene.testSet.faulty[0]!;
  const listDir = drive.listDir.bind(drive);
  drive.listDir = (...args) => (scene.clock.pass(2 * HOUR_MS), listDir(...args));
  await scene.reclaim();
  expect(scene.kept()).toEqual(ALL);
});

it.each<[string, (scene: Scene) => unknown, string, string[]]>([
  [
    'is offline',
    ({ testSet }) => testSet.faulty[3]!.pretend('offline'),
    'is offline, so its erasure set was skipped',
    ALL,
  ],
  [
    'cannot sweep',
    ({ testSet }) => testSet.faulty[3]!.misbehave('sweep', { fail: 'drive-timeout' }),
    'drive-timeout',
    ALL,
  ],
  [
    'ends a sweep early',
    ({ testSet }) => (testSet.faulty[3]!.sweep = async function* () {}),
    'stopped responding',
    ALL,
  ],
  [
    'cannot list the caches',
    ({ testSet }) => testSet.faulty[3]!.misbehave('listDir', { fail: 'drive-timeout' }),
    'drive-timeout',
    ALL,
  ],
  ['is being rebuilt', ({ set }) => set.setHealing(set.drives[3]!, true), 'is being rebuilt', ['orphan']],
  [
    'cannot check an orphan',
    ({ testSet }) => testSet.faulty[3]!.misbehave('handleOrphan', { fail: 'drive-timeout' }),
    'drive-timeout',
    ['orphan'],
  ],
  [
    'cannot read the metadata',
    ({ testSet }) => testSet.faulty[3]!.misbehave('readXlMeta', { fail: 'drive-timeout' }),
    'drive-timeout',
    ['orphan'],
  ],
])(
  'a reclaim names a drive that %s, and keeps the files whose removal depends on that drive',
  async (_, disturb, reason, kept) => {
    await using scene = await begin();
    disturb(scene);
    const { failures } = await scene.reclaim();
    expect([failures.examples, scene.kept()]).toEqual([[expect.stringContaining(reason)], kept]);
    expect(failures.examples[0]!.split(scene.testSet.paths[3]!)).toHaveLength(2);
  },
);

it('a reclaim of space reports a failure once, and the paths that a drive could not read', async () => {
  await using scene = await begin();
  const [first, second] = scene.testSet.faulty;
  for (const nth of [2, 3]) first!.misbehave('sweep', { fail: 'drive-timeout' }, nth);
  const sweep = second!.sweep.bind(second);
  second!.sweep = async function* (options): ReturnType<Drive['sweep']> {
    if ('path' in options && options.path === 'tmp-old') yield { tally: { unreadable: { bytes: 0, inodes: 2 } } };
    yield* sweep(options);
  };
  expect((await scene.reclaim()).failures.examples).toEqual([
    expect.stringContaining('drive-timeout'),
    expect.stringContaining('2 paths could not be read'),
  ]);
});

it.each<[string, (scene: Scene) => unknown]>([
  ['the metadata of its key is unreadable on', ({ testSet }) => plant([testSet.paths[3]!], 'bucket/key/xl.meta')],
  [
    'the drives disagree',
    async ({ testSet }) => {
      testSet.faulty[3]!.misbehave('stage', { fail: 'drive-timeout' });
      await testSet.put('key', content(10));
      await testSet.idle();
    },
  ],
  [
    'the quarantine already has a directory with its name on',
    async (scene) => {
      await scene.reclaim();
      plant(scene.testSet.paths, FILES.orphan);
      age(scene.on(ORPHAN));
    },
  ],
])(
  'a reclaim of space keeps orphaned data on all drives, and gives the reason, if it cannot safely be quarantined: %s',
  async (reason, disturb) => {
    await using scene = await begin();
    await disturb(scene);
    expect(await scene.reclaim()).toMatchObject({
      orphaned: { inodes: 0 },
      orphans: { count: 0 },
      kept: { count: 1, examples: [{ path: ORPHAN, reason: expect.stringContaining(reason) as string }] },
    });
    expect(scene.kept()).toEqual(['orphan']);
  },
);

it('orphaned data that a reclaim quarantined is not restored over a directory that exists again, and stays in the quarantine', async () => {
  await using scene = await begin();
  const { quarantine } = scene.store.healing;
  await scene.reclaim();
  plant(scene.testSet.paths, FILES.orphan);
  const entries = await quarantine.list();
  await expect(quarantine.restore(entries[0]!.id)).rejects.toThrow('a directory with its name exists again');
  expect(await quarantine.list()).toEqual(entries);
});

it('a reclaim of space counts every orphan, and lists the first hundred', async () => {
  await using scene = await begin();
  for (let index = 0; index < 100; index++) plant([scene.testSet.paths[0]!], `bucket/z${index}/${randomUUID()}/part.1`);
  age(scene.on('bucket'));
  const { orphans } = await scene.reclaim({ isDryRun: true });
  expect([orphans.count, orphans.examples.length]).toEqual([101, 100]);
});

it('a reclaim of space ends a run after 10,000 orphans, and says that there may be more', async () => {
  await using testSet = await TestSet.begin(1);
  const drive = testSet.faulty[0]!;
  const orphans = Array.from({ length: 10_001 }, (_, index) => ({ path: `key-${index}`, dataDir: randomUUID() }));
  drive.walk = async function* (_, { onMeasured }) {
    onMeasured?.({ tally: {}, orphans, through: '', isLast: false });
    yield await Promise.resolve([]);
  };
  drive.handleOrphan = () => Promise.resolve({ bytes: 1, inodes: 1, ageMs: HOUR_MS });
  const missing = new StorageError('file-not-found', 'the key has no metadata');
  drive.readXlMeta = () => Promise.reject(missing);
  const options = { isDryRun: true, olderThanMs: 0, withOrphans: true };
  expect(await storeOver(testSet.context).healing.space.reclaim(options, new AbortController().signal)).toMatchObject({
    orphans: { count: 10_000 },
    failures: { examples: [expect.stringContaining('A run ends after 10000')] },
  });
});

it('a reclaim of space ends with the error if it is aborted, or if a failure is not that of a drive', async () => {
  await using scene = await begin();
  await expect(scene.reclaim({}, AbortSignal.abort(new Error('stopped')))).rejects.toThrow('stopped');
  scene.testSet.faulty[0]!.listDir = () => Promise.reject(new TypeError('a bug'));
  await expect(scene.reclaim()).rejects.toThrow('a bug');
  expect(scene.kept()).toEqual(ALL);
});
