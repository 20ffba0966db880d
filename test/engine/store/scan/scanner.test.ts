// @module-tag long
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { SystemClock, silentLog } from '../../../../src/shared/base/index.js';
import { decodeUsageJson } from '../../../../src/shared/format/index.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5, readAll } from '../../../support/drives/test-set.js';
import { ObjectFiles } from '../../../support/drives/damage.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';

class MovedClock extends SystemClock {
  aheadMs = 0;
  override now(): number {
    return super.now() + this.aheadMs;
  }
}

function storeOver(testSet: TestSet, clock: SystemClock = new SystemClock()): Store {
  const { deployment, locker, random } = testSet.context;
  return createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause });
}

const put = (store: Store, key: string, size: number): Promise<unknown> =>
  store.put(BUCKET, key, body(content(size)), { metaUser: new Map(), finalize: finalizeWithMd5 });

describe('the scanner', () => {
  it('counts bucket usage, stores it as MinIO does, and loads it after a restart', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('small', content(100));
    await testSet.put('large', content(2_000_000));
    await testSet.put('versions', content(1000), { versioning: 'enabled' });
    await testSet.put('versions', content(2000), { versioning: 'enabled' });
    await deleteObject(testSet.context, BUCKET, 'versions', { versioning: 'enabled' });
    await testSet.idle();
    const store = storeOver(testSet);
    store.healing.start();
    await until(() => store.healing.scanner().cycle > 0);
    await store.healing.close();
    const usage = store.healing.usage().buckets.get(BUCKET);
    expect(usage).toMatchObject({ size: 2_003_100, objects: 3, versions: 4, deleteMarkers: 1 });
    expect(usage?.sizeHistogram.get('LESS_THAN_1024_B')).toBe(2);
    expect(usage?.sizeHistogram.get('BETWEEN_1_MB_AND_10_MB')).toBe(1);
    expect(usage?.versionHistogram.get('BETWEEN_2_AND_10')).toBe(1);

    const bytes = await readAll(testSet.context, '.minio.sys', 'buckets/.usage.json');
    expect(JSON.parse(bytes.toString())).toMatchObject({
      objectsCount: 3,
      versionsCount: 4,
      bucketsCount: 1,
      bucketsSizes: { [BUCKET]: 2_003_100 },
    });
    expect(decodeUsageJson(bytes).buckets.get(BUCKET)?.size).toBe(2_003_100);
    const again = storeOver(testSet);
    await again.recover();
    expect(again.healing.usage().buckets.get(BUCKET)?.size).toBe(2_003_100);
  });

  it('heals objects that are missing on one drive, although no client reads them', async () => {
    await using testSet = await TestSet.begin(4);
    for (let i = 0; i < 20; i++) await testSet.put(`key-${i}`, content(3000, i));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key-7');
    files.damage(2, 'no folder');
    rmSync(join(testSet.paths[0]!, BUCKET, 'key-11'), { recursive: true });
    const store = storeOver(testSet);
    store.healing.start();
    await until(() => store.healing.scanner().cycle > 0);
    await store.healing.close();
    expect(files.changed()).toEqual([]);
    expect(store.healing.background().itemsHealed).toBe(2);
  });

  it('heals a missing part file within 16 cycles, and bitrot after a month', { tags: ['soak'] }, async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('lost', content(300_000, 1));
    await testSet.put('rotten', content(300_000, 2));
    await testSet.idle();
    const lost = new ObjectFiles(testSet, BUCKET, 'lost');
    const rotten = new ObjectFiles(testSet, BUCKET, 'rotten');
    lost.damage(3, 'no part');
    rotten.damage(1, 'flipped part');
    const clock = new MovedClock();
    const store = storeOver(testSet, clock);
    store.healing.start();
    for (let cycle = 1; cycle <= 16; cycle++) {
      await until(() => store.healing.scanner().cycle >= cycle);
      await put(store, 'changing', 10);
    }
    expect(lost.changed()).toEqual([]);
    expect(rotten.changed()).toEqual([1]);
    clock.aheadMs = 31 * 24 * 3_600_000;
    await until(() => rotten.changed().length === 0);
    await store.healing.close();
  });

  it('starts a new cycle after midnight UTC, when lifecycle rules become due, although nothing has changed', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(3000));
    await testSet.idle();
    const clock = new MovedClock();
    const dayMs = 24 * 3_600_000;
    const toMidnightMs = dayMs - (Date.now() % dayMs);
    clock.aheadMs = toMidnightMs - 3_600_000;
    const store = storeOver(testSet, clock);
    store.healing.start();
    await until(() => store.healing.scanner().cycle > 0);
    const before = store.healing.scanner().cycle;
    clock.aheadMs = toMidnightMs + 1000;
    await until(() => store.healing.scanner().cycle > before);
    await store.healing.close();
  });

  it('starts no cycle and lists no drive until an object is written', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(3000));
    await testSet.idle();
    const store = storeOver(testSet);
    store.healing.start();
    await until(() => store.healing.scanner().cycle > 0);
    const before = store.healing.scanner().cycle;
    const walks = testSet.faulty.map((drive) => drive.counts.get('walk'));
    await new Promise((resolve) => setTimeout(resolve, 3 * (60_000 / 50)));
    expect(store.healing.scanner().cycle).toBe(before);
    expect(testSet.faulty.map((drive) => drive.counts.get('walk'))).toEqual(walks);
    await put(store, 'new', 10);
    await until(() => store.healing.scanner().cycle > before);
    await store.healing.close();
  });
});
