/** How many objects a drive rebuild heals concurrently, and how the scanner is throttled meanwhile. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { healWholeDrive } from '../../../../src/engine/store/heal/tracker-file.js';
import { createStore } from '../../../../src/engine/store/index.js';
import { DEFAULT_SPEEDS } from '../../../../src/engine/store/speeds.js';
import type { StoreOptions } from '../../../../src/engine/store/store.js';
import { silentLog, SystemClock, type Schedule } from '../../../../src/shared/base/index.js';
import type { FaultyCall } from '../../../support/doubles/faulty-drive.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

/** Starts the rebuild of a drive on which `call` hangs. Returns the function that counts those calls. */
async function stalledRebuild(
  { count, size, call }: { count: number; size: number; call: FaultyCall },
  more: Partial<StoreOptions> = {},
): Promise<() => number> {
  const testSet = await TestSet.begin(4);
  const { deployment, locker, clock, random } = testSet.context;
  const store = createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause, ...more });
  const drive = testSet.faulty[0]!;
  onTestFinished(async () => {
    drive.behave();
    await store.healing.close();
    await testSet[Symbol.asyncDispose]();
  });
  await Promise.all(Array.from({ length: count }, (_, index) => testSet.put(`dir/${index}`, content(size))));
  await testSet.idle();
  rmSync(join(testSet.paths[0]!, BUCKET, 'dir'), { recursive: true });
  await healWholeDrive(deployment.pools[0]!.sets[0]!, 0, clock);
  drive.counts.clear();
  drive.misbehave(call, { hang: true });
  store.healing.start();
  return () => drive.counts.get(call) ?? 0;
}

it('a drive rebuild heals about 64 small objects concurrently', async () => {
  const calls = await stalledRebuild({ count: 70, size: 20_000, call: 'commit' });
  expect(await until(() => calls() >= 64 && calls())).toBeLessThan(70);
});

it('a drive rebuild heals exactly 16 objects with part files concurrently', async () => {
  const calls = await stalledRebuild({ count: 24, size: 300_000, call: 'closePart' });
  expect(await until(() => calls() >= 16 && calls())).toBe(16);
});

it('the scanner is throttled during a drive rebuild even if the server has no client requests', async () => {
  const pauseMaxMs = 4321;
  const delaysMs = new Set<number>();
  const schedule: Schedule = (callback, delayMs) => {
    delaysMs.add(delayMs);
    return fastPause(callback, delayMs);
  };
  // This clock runs 10,000 times too fast, so that the throttle pauses the scanner after every key.
  const clock = Object.assign(new SystemClock(), { monotonicMs: () => performance.now() * 10_000 });
  const speeds = { ...DEFAULT_SPEEDS, scanner: { pauseFactor: 10, pauseMaxMs } };
  await stalledRebuild(
    { count: 3, size: 300_000, call: 'closePart' },
    { clock, schedule, speeds: () => speeds, isBusy: () => false, scannerCycleMs: () => 1000 },
  );
  expect(await until(() => delaysMs.has(pauseMaxMs))).toBe(true);
});
