// @module-tag long
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { silentLog, StorageError } from '../../../../src/shared/base/index.js';
import { decodeHealingTracker, encodeHealingTracker, newHealingTracker } from '../../../../src/shared/format/index.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { DEFAULT_SPEEDS } from '../../../../src/engine/store/speeds.js';
import type { StoreOptions } from '../../../../src/engine/store/store.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { filesBelow } from '../../../support/drives/damage.js';
import { fastPause, journalEntries } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';
import { SETUP } from '../../../support/doubles/held-lock.js';

const SLOT = 1;

function storeOver(testSet: TestSet, more: Partial<StoreOptions> = {}): Store {
  const { deployment, locker, clock, random } = testSet.context;
  return createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause, ...more });
}

const trackerOf = (testSet: TestSet): ReturnType<typeof decodeHealingTracker> =>
  decodeHealingTracker(readFileSync(join(testSet.paths[SLOT]!, '.minio.sys/buckets/.healing.bin')));

/** Simulates a replaced drive that the cluster has formatted: empty, with a healing tracker. */
async function replaceDrive(testSet: TestSet): Promise<void> {
  await testSet.idle();
  rmSync(testSet.paths[SLOT]!, { recursive: true });
  mkdirSync(join(testSet.paths[SLOT]!, '.minio.sys'), { recursive: true });
  const endpoint = testSet.paths[SLOT]!;
  const tracker = newHealingTracker({
    driveId: '',
    poolIndex: 0,
    setIndex: 0,
    slot: SLOT,
    path: endpoint,
    endpoint,
    startedNs: BigInt(Date.now()) * 1_000_000n,
  });
  await testSet.drives[SLOT]!.writeFile('.minio.sys', 'buckets/.healing.bin', encodeHealingTracker(tracker));
  setHealing(testSet);
}

function setHealing(testSet: TestSet): void {
  const [set] = testSet.context.deployment.pools[0]!.sets;
  set!.setHealing(set!.drives[SLOT]!, true);
}

const lasting = (testSet: TestSet): Map<string, Buffer> =>
  new Map(
    [...filesBelow(testSet.paths[SLOT]!)].filter(
      ([name]) => !/^\.minio\.sys\/(tmp|mts)|\.healing\.bin$|\.usage\.json/.test(name),
    ),
  );

async function populated(testSet: TestSet): Promise<Map<string, Buffer>> {
  const store = storeOver(testSet);
  await store.makeBucket('older', {});
  for (let i = 0; i < 30; i++) await testSet.put(`dir-${i % 3}/key-${i}`, content(i % 5 === 0 ? 300_000 : 3000, i));
  await testSet.put('versions', content(1000, 50), { versioning: 'enabled' });
  await testSet.put('versions', content(300_000, 51), { versioning: 'enabled' });
  await testSet.idle();
  return lasting(testSet);
}

describe('an emptied drive', () => {
  it('is rebuilt completely, including versions with future times, system objects, open uploads and keys that sort before its checkpoint', async () => {
    await using testSet = await TestSet.begin(4);
    const store = storeOver(testSet);
    await store.makeBucket('older', {});
    await testSet.put('ahead', content(300_000), {
      origin: { modTimeNs: BigInt(Date.now() + 3_600_000) * 1_000_000n },
    });
    const documents = ['pool.bin', 'rebalance.bin', 'mts/jobs/1/job.json', 'mts/new-feature/state.json', 'other/a'];
    for (const path of documents) await documentsOf(testSet.context).write(path, content(100), SETUP);
    const { uploadId } = await store.createUpload('older', 'open', { metaUser: new Map() });
    for (const [index, size] of [2_500_000, 0, 100].entries())
      await store.putPart('older', 'open', uploadId, index + 1, body(content(size)), { finalize: finalizeWithMd5 });
    await testSet.idle();
    const held = (): Map<string, Buffer> =>
      new Map([...filesBelow(testSet.paths[SLOT]!)].filter(([name]) => /xl\.meta$|part\.\d/.test(name)));
    const before = held();
    await replaceDrive(testSet);
    // Write a healing tracker in which another server has marked this bucket as healed without healing it.
    const tracker = { ...trackerOf(testSet), queuedBuckets: ['older'], healedBuckets: [BUCKET] };
    await testSet.drives[SLOT]!.writeFile('.minio.sys', 'buckets/.healing.bin', encodeHealingTracker(tracker));
    store.healing.start();
    await until(() => store.healing.driveHeals()[0]?.isFinished === true);
    await store.healing.close();
    const after = held();
    expect([...before].flatMap(([name, bytes]) => (after.get(name)?.equals(bytes) === true ? [] : name))).toEqual([]);
    expect(store.healing.driveHeals()[0]).toMatchObject({ itemsFailed: 0 });
  });

  it('is marked as healed on all other servers before its own server reports it as healed', async () => {
    await using testSet = await TestSet.begin(4);
    await populated(testSet);
    await replaceDrive(testSet);
    const [set] = testSet.context.deployment.pools[0]!.sets;
    const reported: boolean[][] = [];
    const announceDrives = (): Promise<void> =>
      Promise.resolve(void reported.push([trackerOf(testSet).isFinished, set!.isHealing(set!.drives[SLOT]!)]));
    const store = storeOver(testSet, { announceDrives });
    store.healing.start();
    await until(() => !set!.isHealing(set!.drives[SLOT]!));
    await store.healing.close();
    await store.idle();
    expect(reported).toEqual([[true, true]]);
  });

  it('is rebuilt, system data first, and its tracker records the progress', async () => {
    await using testSet = await TestSet.begin(4);
    const before = await populated(testSet);
    await replaceDrive(testSet);
    const store = storeOver(testSet);
    expect(await testSet.get('versions')).toEqual(content(300_000, 51));
    store.healing.start();
    await until(() => store.healing.driveHeals()[0]?.isFinished === true);
    await store.healing.close();
    await store.idle();

    expect([...lasting(testSet).keys()]).toEqual([...before.keys()]);
    for (const [name, bytes] of before) expect(lasting(testSet).get(name)?.equals(bytes), name).toBe(true);
    const tracker = trackerOf(testSet);
    expect(tracker).toMatchObject({ isFinished: true, queuedBuckets: [] });
    expect(tracker.healedBuckets.slice(0, 2)).toEqual(['.minio.sys/config', '.minio.sys/buckets']);
    expect(new Set(tracker.healedBuckets.slice(2))).toEqual(new Set([BUCKET, 'older']));
    expect(store.healing.driveHeals()[0]).toMatchObject({ slot: SLOT, itemsFailed: 0, failures: [] });
    // The count varies. The heal journal may heal the key that was read before the rebuild does, and the rebuild's
    // final comparison of the drives may heal a system document that is being written.
    expect(store.healing.driveHeals()[0]?.itemsHealed).toBeGreaterThanOrEqual(30);
    const [set] = testSet.context.deployment.pools[0]!.sets;
    expect(set!.isHealing(set!.drives[SLOT]!)).toBe(false);
  });

  it('resumes from its saved tracker after a crash', async () => {
    await using testSet = await TestSet.begin(4);
    const before = await populated(testSet);
    await replaceDrive(testSet);
    // Use only two workers. With more, the rebuild could finish all keys before the test stops it after ten.
    const first = storeOver(testSet, { speeds: () => ({ ...DEFAULT_SPEEDS, healWorkers: 2 }) });
    testSet.faulty[SLOT]!.misbehave('commit', { delayMs: 50 });
    first.healing.start();
    await until(() => (first.healing.driveHeals()[0]?.itemsHealed ?? 0) >= 10);
    await first.healing.close();
    expect(trackerOf(testSet)).toMatchObject({ isFinished: false, bucket: BUCKET });
    const { object, counters } = trackerOf(testSet);
    expect(object).toMatch(/^dir-/);

    await testSet.restart();
    setHealing(testSet);
    const second = storeOver(testSet);
    second.healing.start();
    await until(() => second.healing.driveHeals()[0]?.isFinished === true);
    await second.healing.close();
    await second.idle();
    expect([...lasting(testSet).keys()]).toEqual([...before.keys()]);
    const staged = testSet.faulty[SLOT]!.counts.get('stage') ?? 0;
    expect(staged).toBeLessThanOrEqual(33 - counters.get('ItemsHealed')! + 16);
    expect(trackerOf(testSet).counters.get('RetryAttempts')).toBe(1);
  });

  it('finishes despite objects that fail, which are retried separately', async () => {
    await using testSet = await TestSet.begin(4);
    const before = await populated(testSet);
    await replaceDrive(testSet);
    const store = storeOver(testSet);
    const drive = testSet.faulty[SLOT]!;
    const [stage, failOnce] = [drive.stage.bind(drive), new Set(['dir-0/key-6', 'dir-2/key-11'])];
    drive.stage = (transaction, volume, path, ...rest) =>
      failOnce.delete(path)
        ? Promise.reject(new StorageError('drive-faulty', `drive-faulty at ${path}`))
        : stage(transaction, volume, path, ...rest);
    store.healing.start();
    await until(() => store.healing.driveHeals()[0]?.isFinished === true);
    const [status] = store.healing.driveHeals();
    expect(status?.itemsFailed).toBe(2);
    // The count may be higher: the rebuild's final comparison of the drives may also heal objects that the heal journal
    // or a background write has not reached yet.
    expect(status?.itemsHealed).toBeGreaterThanOrEqual(31);
    expect(status?.failures).toHaveLength(2);
    expect(status?.failures[0]?.reason).toContain('drive-faulty');
    await until(async () => (await journalEntries(testSet)) === 0);
    await store.healing.close();
    await store.idle();
    expect([...lasting(testSet).keys()]).toEqual([...before.keys()]);
  });

  it('is not marked as healed while empty if the state of the other drives is unknown', async () => {
    await using testSet = await TestSet.begin(4);
    await Promise.all(testSet.drives.map((drive) => drive.deleteVolume(BUCKET, { force: false })));
    await storeOver(testSet).makeBucket(BUCKET, {});
    const before = await populated(testSet);
    await replaceDrive(testSet);
    const [set] = testSet.context.deployment.pools[0]!.sets;
    const others = testSet.faulty.filter((_, slot) => slot !== SLOT);
    for (const other of others) {
      // Simulate remote drives whose healing trackers cannot be read. Such a drive is treated as healing.
      Object.defineProperty(other, 'isLocal', { value: false });
      other.misbehave('readFile', { fail: 'drive-not-found' });
      set!.setHealing(other, true);
    }
    const store = storeOver(testSet);
    const looks = testSet.faulty[SLOT]!.counts;
    store.healing.start();
    await until(() => (looks.get('readFile') ?? 0) > 6);
    expect(trackerOf(testSet).isFinished).toBe(false);
    for (const other of others) other.behave();
    await until(() => store.healing.driveHeals()[0]?.isFinished === true);
    await store.healing.close();
    await store.idle();
    expect([...lasting(testSet).keys()]).toEqual([...before.keys()]);
  });

  it('is not evidence that an object is absent until it is rebuilt', async () => {
    await using testSet = await TestSet.begin(4);
    await populated(testSet);
    await replaceDrive(testSet);
    rmSync(join(testSet.paths[0]!, BUCKET, 'versions'), { recursive: true });
    testSet.faulty[2]!.pretend('offline');
    await expect(testSet.get('versions')).rejects.toMatchObject({ code: 'read-quorum' });
    expect(existsSync(join(testSet.paths[3]!, BUCKET, 'versions'))).toBe(true);
  });
});
