/** How the space of drives is divided into categories, and which drives stay uncounted. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import type { Task } from '../../../../src/engine/jobs/index.js';
import { createStore, exportVersion } from '../../../../src/engine/store/index.js';
import type { BucketCount } from '../../../../src/engine/store/scan/bucket-count.js';
import { countSpace, measuring } from '../../../../src/engine/store/scan/set-space.js';
import { divided } from '../../../../src/engine/store/scan/space-count.js';
import { countDrive } from '../../../../src/engine/store/space/one-drive.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { poolOf, storeOver } from '../../../support/drives/deployment.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { plant } from '../../../support/drives/space-scene.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

const use = (bytes: number, inodes = 0) => ({ bytes, inodes });
const RUNNING = new AbortController().signal;

it.each([
  [use(1000, 10), { current: use(100, 6), noncurrent: use(200, 4), parity: use(300), overhead: use(400) }],
  [use(300, 2), { current: use(50, 0), noncurrent: use(100, 2), parity: use(150), overhead: use(0) }],
])(
  'the disk space of objects is split into current versions, noncurrent versions, parity and overhead, and the parts are scaled down if they add up to more than was measured: %j',
  (objects, expected) => {
    const shares = { current: use(100), noncurrent: use(200, 4), parity: use(300) };
    expect(divided({ objects, foreign: use(1) }, shares)).toEqual({ ...expected, foreign: use(1) });
  },
);

describe('the space count of a single drive without a running server', () => {
  it("reports that drive's share of current versions, noncurrent versions and parity, and its files outside the buckets", async () => {
    await using testSet = await TestSet.begin(4);
    const versioning = 'enabled';
    for (const size of [400_000, 4000, 800_000]) await testSet.put('kept', content(size), { versioning });
    await testSet.put('deleted', content(400), { versioning });
    const store = storeOver(testSet.context);
    await store.updateBucket(
      BUCKET,
      new Map([
        [
          'VersioningConfigXML',
          Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'),
        ],
      ]),
    );
    await testSet.idle();
    await store.delete(BUCKET, 'deleted', {});
    await store.idle();
    plant(testSet.paths, 'notes.txt');
    plant(testSet.paths, `${BUCKET}/unreadable/xl.meta`);
    expect(await countDrive(testSet.drives[0]!, RUNNING)).toMatchObject({
      uncounted: [],
      fileSystems: [{}],
      buckets: [{ tally: { current: use(200_000, 6), noncurrent: use(101_100, 4), parity: use(301_100) } }],
      rest: { foreign: { inodes: 1 } },
    });
  });

  it('includes no data bytes for a version whose data is only on a tier', async () => {
    await using testSet = await TestSet.begin(4);
    const store = storeOver(testSet.context);
    const written = await testSet.put('key', content(400));
    const fields = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': 'remote' };
    const entries = Object.entries(fields).map(
      ([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)] as const,
    );
    const onTier = { ...written, metaSys: new Map(entries) };
    await testSet.idle();
    await store.importVersion(exportVersion(store, BUCKET, onTier), { inPlace: () => onTier });
    await store.idle();
    const { buckets } = await countDrive(testSet.drives[0]!, RUNNING);
    expect(buckets).toMatchObject([{ tally: { current: use(0, 2), parity: use(0) } }]);
  });

  it('lists the drive as uncounted if it fails, but throws if the count was aborted or the failure is a bug', async () => {
    await using testSet = await TestSet.begin(1);
    const drive = testSet.faulty[0]!.misbehave('listVolumes', { fail: 'drive-timeout' });
    expect(await countDrive(drive, RUNNING)).toMatchObject({ fileSystems: [], uncounted: [{ drive: drive.endpoint }] });
    await expect(countDrive(drive, AbortSignal.abort())).rejects.toThrow('drive-timeout');
    drive.listVolumes = () => Promise.reject(new TypeError('a bug'));
    await expect(countDrive(drive, RUNNING)).rejects.toThrow('a bug');
  });
});

describe('the scanner', () => {
  const taskOf = ({ context }: TestSet, more: Partial<Task<BucketCount[]>>): Task<BucketCount[]> =>
    ({ set: context.deployment.pools[0]!.sets[0]!, pace: () => Promise.resolve(), ...more }) as Task<BucketCount[]>;
  const finished = { tally: { objects: use(10) } };
  const countOf = (more: Partial<BucketCount> = {}): BucketCount =>
    ({ bucket: BUCKET, versions: 1, sharesOf: 1, measured: { 0: finished, 1: finished }, ...more }) as BucketCount;

  it('reports the space of each drive as uncounted before the first scan cycle, and counts again after leftover files are reclaimed', async () => {
    await using testSet = await TestSet.begin(2);
    plant(testSet.paths, '.minio.sys/tmp-old/file');
    const { deployment, locker, clock, random, log } = testSet.context;
    const { healing } = createStore({ deployment, locker, clock, random, log, schedule: fastPause });
    expect(healing.space.report()).toEqual({
      drives: 2,
      uncounted: testSet.paths.map((drive) => ({ drive, reason: 'the scanner has not counted it yet' })),
    });
    const leftovers = (): number | undefined =>
      healing.space.report().counted?.categories.find(({ category }) => category === 'leftovers')?.inodes;
    healing.start();
    try {
      await until(() => leftovers() === 2);
      const countedBeforeMs = clock.now();
      await until(() => clock.now() > countedBeforeMs);
      expect(healing.space.report().counted?.ageMs).toBeGreaterThan(0);
      await healing.space.reclaim({ isDryRun: false, withOrphans: false, olderThanMs: -60_000 }, RUNNING);
      await until(() => leftovers() === 0);
    } finally {
      await healing.close();
    }
  });

  it.each<[string, Partial<BucketCount>, (testSet: TestSet) => unknown, number]>([
    ['it was offline', {}, ({ faulty }) => faulty[1]!.pretend('offline'), 1],
    ['it was being rebuilt', {}, (testSet) => taskOf(testSet, {}).set.setHealing(testSet.faulty[1]!, true), 1],
    ['drive-timeout', {}, ({ faulty }) => faulty[1]!.misbehave('sweep', { fail: 'drive-timeout' }), 1],
    ['it missed a part', { measured: { 0: finished } }, () => {}, 1],
    ['it missed a part', { measured: { 0: finished, 1: { ...finished, through: 'key' } } }, () => {}, 1],
    ['it missed a part', { sharesOf: undefined }, () => {}, 0],
  ])(
    'leaves a drive that was not measured completely out of all totals, and gives the reason: "%s"',
    async (reason, more, disturb, drives) => {
      await using testSet = await TestSet.begin(2);
      disturb(testSet);
      const state = [countOf(more), countOf({ bucket: 'other' }), countOf({ bucket: 'deleted', measured: {} })];
      const count = await countSpace(taskOf(testSet, { state }), [BUCKET, 'other'], testSet.context.deployment);
      expect([count.fileSystems.length, count.uncounted.length]).toEqual([drives, 2 - drives]);
      expect(count.uncounted.at(-1)).toEqual({
        drive: testSet.paths[1],
        reason: expect.stringContaining(reason) as string,
      });
      expect(count.buckets.map(({ tally }) => tally.overhead?.bytes ?? 0)).toEqual([10 * drives, 10 * drives]);
    },
  );

  it.each([new StorageError('aborted', 'the job has stopped'), new TypeError('a bug')])(
    'fails the whole count if a drive throws %s',
    async (error) => {
      await using testSet = await TestSet.begin(1);
      testSet.faulty[0]!.sweep = () => {
        throw error;
      };
      await expect(countSpace(taskOf(testSet, {}), [], testSet.context.deployment)).rejects.toBe(error);
    },
  );

  it('does not count a new drive of a resize as foreign files if its directory lies inside an old drive', async () => {
    await using testSet = await TestSet.begin(1);
    const [{ deployment }, root] = [testSet.context, testSet.paths[0]!];
    rmSync(join(root, BUCKET), { recursive: true });
    for (const file of ['.mts/drive/file', '.other']) plant([root], file);
    const inner = { endpoint: `http://node:9000${root}/.mts/drive` } as (typeof testSet.faulty)[0];
    const pools = [...deployment.pools, poolOf([[inner]], deployment.id, 1)];
    expect((await countSpace(taskOf(testSet, {}), [], { ...deployment, pools })).rest.foreign?.inodes).toBe(1);
  });

  it.each([
    [BUCKET, 'm', 'm'],
    [BUCKET, 'n', 'n'],
    [BUCKET, 'l', undefined],
    [BUCKET, undefined, undefined],
    ['other', 'l', 'l'],
  ])(
    'continues measuring a drive when a scan resumes at the key "m", unless that would skip keys that were not measured on that drive: scan in bucket %s, drive measured through key %s',
    async (bucket, through, after) => {
      await using testSet = await TestSet.begin(1);
      const count = countOf({ measured: { 0: { through, tally: {} } } });
      const task = taskOf(testSet, { position: { bucket, key: 'm' } as Task['position'] });
      const { measureAfter, onMeasured } = measuring(task, count)(testSet.faulty[0]!);
      onMeasured?.({ tally: finished.tally, orphans: [], through: 'x', isLast: false });
      expect([measureAfter, count.measured]).toEqual([
        after,
        { 0: after ? { ...finished, through: 'x' } : { through, tally: {} } },
      ]);
    },
  );
});
