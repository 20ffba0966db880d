/** The scanner and the journal sweep, with a tier whose requests time out. */
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { silentLog, StorageError, systemRandom } from '../../../src/shared/base/index.js';
import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { restoreState } from '../../../src/shared/format/index.js';
import { createStore, type Store, type TierTarget } from '../../../src/engine/store/index.js';
import type { StoreTiering } from '../../../src/engine/store/tier/tiering.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';
import { FreshDeployment } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { SOON } from '../../support/clients/tiers.js';

const BUCKET = 'bucket';
/** Each key starts with the name of its tier. */
const KEYS = ['A1', 'A2', 'A3', 'B1'];

let fresh: FreshDeployment;
let store: Store;
let clock: ManualClock;
let isStalled: boolean;
let timeouts: number;
/** Maps the name of each remote object to its key. */
let remote: Map<string, string>;

function target(tier: string): TierTarget {
  const ping = (): Promise<void> => {
    if (tier !== 'A' || !isStalled) return Promise.resolve();
    timeouts++;
    clock.pass(120_000);
    return Promise.reject(new StorageError('tier-away', 'The request timed out'));
  };
  return {
    ping,
    async write({ object, key, stream }) {
      await ping();
      await buffer(stream);
      remote.set(object, key);
      return '';
    },
    remove: ({ object }) => ping().then(() => void remote.delete(object)),
    probe: ping,
    isConfigured: () => Promise.resolve(true),
  };
}

beforeEach(async () => {
  [fresh, clock, remote, isStalled, timeouts] = [
    new FreshDeployment(1),
    new ManualClock(),
    new Map<string, string>(),
    false,
    0,
  ];
  store = createStore({
    deployment: fresh.deployment,
    locker: new LocalLocker(),
    clock,
    random: systemRandom,
    log: silentLog,
    // Only tasks without a delay are run, so nothing is retried.
    schedule: (run, ms) => {
      const timer = ms === 0 ? setTimeout(run) : undefined;
      return () => clearTimeout(timer);
    },
    tiers: {
      async *read({ tier }) {
        await target(tier).ping(new AbortController().signal);
        yield content(1);
      },
      configured: () => Promise.resolve(new Map(['A', 'B'].map((tier) => [tier, undefined]))),
      target: (tier) => Promise.resolve(target(tier)),
    },
  });
  await store.makeBucket(BUCKET, {});
  for (const key of KEYS)
    await store.put(BUCKET, key, body(content(1)), { finalize: finalizeWithMd5, metaUser: new Map() });
  const rules = ['A', 'B'].map(
    (tier) =>
      `<Rule><ID>${tier}</ID><Status>Enabled</Status><Filter><Prefix>${tier}</Prefix></Filter>` +
      `<Transition><Days>0</Days><StorageClass>${tier}</StorageClass></Transition></Rule>`,
  );
  const lifecycle = Buffer.from(`<LifecycleConfiguration>${rules.join('')}</LifecycleConfiguration>`);
  await store.updateBucket(BUCKET, new Map([['LifecycleConfigXML', lifecycle]]));
});

afterEach(async () => {
  await store.tiering.close();
  await store.idle();
  await fresh[Symbol.asyncDispose]();
});

/** Returns the keys that the scanner reports as failed. */
async function scan(): Promise<unknown[]> {
  const failed: unknown[] = [];
  const visitor = await (store.tiering as StoreTiering).scanHook({
    bucket: BUCKET,
    set: fresh.deployment.pools[0]!.sets[0]!,
    settings: await store.bucketSettings(BUCKET),
    nowMs: clock.now(),
    isClockSuspect: false,
    signal: new AbortController().signal,
    fail: ({ key }) => void failed.push(key),
  });
  for (const key of KEYS) {
    // Longer than any pause between retries.
    clock.pass(60_000);
    await visitor?.visit({ key, versions: await store.keyVersions(BUCKET, key) } as Parameters<
      typeof visitor.visit
    >[0]);
  }
  return failed;
}

it("after one transition to an unresponsive tier times out, the scanner queues that tier's other objects instead of waiting for each", async () => {
  isStalled = true;
  expect(await scan()).toEqual(['A1', 'A2', 'A3']);
  expect([...remote.values()]).toEqual(['B1']);
  // Two requests time out: the one for the object, and a probe that shows that the whole tier is unresponsive.
  expect(timeouts).toBe(2);
  expect(store.tiering.activity()?.queued).toBe(3);
});

it("the cleanup of a deleted bucket's tiered data waits for only one object on an unresponsive tier, and still deletes the data on the other tiers", async () => {
  await scan();
  expect([...remote.values()]).toEqual(KEYS);
  isStalled = true;
  await store.deleteBucket(BUCKET, { force: true });
  store.tiering.start();
  await expect.poll(() => [...remote.values()], SOON).toEqual(['A1', 'A2', 'A3']);
  // Two requests time out: the one for the object, and a probe that shows that the whole tier is unresponsive.
  expect(timeouts).toBe(2);

  isStalled = false;
  clock.pass(60_000);
  store.tiering.notify(BUCKET, '');
  await expect.poll(() => remote.size, SOON).toBe(0);
});

it('an expired restored copy is kept until the tier shows that it has the data', async () => {
  const state = async (): Promise<unknown> => restoreState(await store.stat(BUCKET, 'A1', {}))?.kind;
  await scan();
  await store.requestRestore(BUCKET, 'A1', { days: 1 });
  await scan();
  clock.pass(3 * 86_400_000);
  isStalled = true;
  await scan();
  expect(await state()).toBe('restored');

  isStalled = false;
  clock.pass(60_000);
  store.tiering.start();
  store.tiering.notify(BUCKET, 'A1');
  await expect.poll(state, SOON).toBeUndefined();
});
