// @module-tag long
import { expect, it } from 'vitest';

import { silentLog } from '../../../../src/shared/base/index.js';
import { createStore, type ScanHook, type Store } from '../../../../src/engine/store/index.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

function scanning(testSet: TestSet, hook: ScanHook): Store {
  const { deployment, locker, clock, random } = testSet.context;
  const store = createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause });
  store.addScanHook(hook);
  store.healing.start();
  return store;
}

it('the scanner continues an interrupted scan at its checkpoint, and counts every object once', async () => {
  await using testSet = await TestSet.begin(2);
  const keys = Array.from({ length: 230 }, (_, i) => `key-${String(i).padStart(3, '0')}`);
  for (let i = 0; i < keys.length; i += 23)
    await Promise.all(keys.slice(i, i + 23).map((key) => testSet.put(key, content(10))));
  await testSet.idle();
  const first = scanning(testSet, ({ signal }) => ({
    visit: async ({ key }) => {
      if (key === 'key-220') await until(() => signal.aborted);
    },
  }));
  await until(async () => (await first.healing.scannerJob())?.done.objects === 220);
  await first.healing.close();
  expect(first.healing.space.report()).not.toHaveProperty('counted');

  const cycles: string[][] = [];
  const second = scanning(testSet, () => {
    const visited: string[] = [];
    cycles.push(visited);
    return { visit: ({ key }) => void visited.push(key) };
  });
  await until(() => second.healing.scanner().cycle > 0);
  await second.healing.close();
  await second.idle();
  expect(cycles[0]?.sort()).toEqual(keys.slice(220));
  expect(second.healing.usage().buckets.get(BUCKET)).toMatchObject({ objects: 230, size: 2300 });
  expect(second.healing.space.report().counted).toMatchObject({ drives: 2, buckets: [{ current: 2300, inodes: 920 }] });
});

it('the scanner counts the used space of the online drives, and lists an offline drive as uncounted', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(1000));
  await testSet.idle();
  testSet.faulty[3]!.pretend('offline');
  const store = scanning(testSet, () => undefined);
  await until(() => store.healing.scanner().cycle > 0);
  await store.healing.close();
  await store.idle();
  expect(store.healing.space.report()).toMatchObject({
    uncounted: [{ drive: testSet.drives[3]!.endpoint }],
    counted: { drives: 3, buckets: [{ current: 750, inodes: 6 }] },
  });
});

it('the scanner reports a key whose processing failed, and visits the key again even though nothing has changed', async () => {
  await using testSet = await TestSet.begin(2);
  await testSet.put('key', content(10));
  await testSet.idle();
  let isOffline = true;
  const store = scanning(testSet, () => ({
    visit: () => (isOffline ? Promise.reject(new Error('the tier is offline')) : undefined),
  }));
  await expect
    .poll(() => store.healing.scannerJob(), { timeout: 30_000, interval: 20 })
    .toMatchObject({ state: 'failed', failures: [{ bucket: BUCKET, key: 'key', reason: 'the tier is offline' }] });
  isOffline = false;
  await until(async () => (await store.healing.scannerJob())?.state === 'completed');
  await store.healing.close();
  await store.idle();
});
