import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { healWholeDrive } from '../../../../src/engine/store/heal/tracker-file.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { body, content, TestSet } from '../../../support/drives/test-set.js';
import { SETUP } from '../../../support/doubles/held-lock.js';
import { SYSTEM_VOLUME } from '../../../../src/shared/format/index.js';

const NAME = { volume: 'data', path: 'key' };

/** Four drives with one object. */
async function begin() {
  const testSet = await TestSet.begin(4);
  const { deployment, locker, clock, random, log } = testSet.context;
  const store = createStore({ deployment, locker, clock, random, log, schedule: fastPause });
  await store.makeBucket('data', {});
  await store.put('data', 'key', body(content(100)), { metaUser: new Map(), finalize: () => ({ etag: 'e' }) });
  await store.idle();
  return {
    testSet,
    store,
    set: deployment.pools[0]!.sets[0]!,
    /** Removes `path` from every drive except the first. */
    remove: (path: string) => testSet.paths.slice(1).forEach((drive) => rmSync(join(drive, path), { recursive: true })),
    async [Symbol.asyncDispose]() {
      await store.healing.close();
      await store.idle();
      await testSet[Symbol.asyncDispose]();
    },
  };
}

const listed = async ({ healing }: Store): Promise<string[]> =>
  (await healing.losses.list('')).versions.map(({ key }) => key);

async function heal({ healing }: Store, remove = false): Promise<string | undefined> {
  let outcome;
  for await (const item of healing.heal(
    { bucket: 'data' },
    { recursive: true, isDryRun: false, scan: 'normal', remove },
  ))
    outcome = item.outcome;
  return outcome;
}

it.each(['data/key', 'data'])(
  'the store lists an object as lost, without any request for it, after %s was removed from most drives',
  async (path) => {
    await using setup = await begin();
    setup.remove(path);
    setup.store.healing.start();
    await expect.poll(() => listed(setup.store)).toEqual(['key']);
  },
);

it('the store does not list as lost the objects that an old copy of a drive brings back, even after that drive is rebuilt', async () => {
  await using setup = await begin();
  const { set, store } = setup;
  setup.remove('data/key');
  for (const isHealing of [true, false]) {
    set.setHealing(set.drives[0]!, isHealing);
    expect([await heal(store), await listed(store)]).toEqual(['dangling', []]);
  }
});

it('a lost version stays listed as lost after the drive with its remaining files misses a write, and after those files are quarantined', async () => {
  await using setup = await begin();
  const { set, store } = setup;
  setup.remove('data/key');
  await heal(store);
  await set.drives[1]!.noteMissed([0], NAME);
  expect([await heal(store), await heal(store, true), await listed(store)]).toEqual([
    'dangling',
    'quarantined',
    ['key'],
  ]);
});

it('a heal does not quarantine a lost version until the record of its loss is stored', async () => {
  await using setup = await begin();
  const { testSet, store } = setup;
  setup.remove('data/key');
  for (const drive of testSet.faulty) drive.misbehave('stage', { fail: 'drive-full' });
  expect([await heal(store, true), store.healing.losses.unsaved()]).toMatchObject(['dangling', [{ key: 'key' }]]);
  for (const drive of testSet.faulty) drive.behave();
  expect([await listed(store), store.healing.losses.unsaved()]).toEqual([['key'], []]);
});

it('the store lists no version as lost that an unreachable drive could complete, and heals a lost version whose files return', async () => {
  await using setup = await begin();
  const { testSet, store } = setup;
  const [path, saved] = [join(testSet.paths[1]!, 'data/key'), join(testSet.paths[1]!, '.saved')];
  cpSync(path, saved, { recursive: true });
  setup.remove('data/key');
  testSet.faulty[1]!.misbehave('readXlMeta', { fail: 'drive-timeout' });
  await heal(store);
  testSet.faulty[1]!.behave();
  expect([await listed(store), await heal(store), await listed(store)]).toEqual([[], 'dangling', ['key']]);
  cpSync(saved, path, { recursive: true });
  expect([await listed(store), await heal(store)]).toEqual([[], 'ok']);
});

it('the lowest stored parity includes a multipart upload that began under an earlier parity setting, until that upload ends', async () => {
  await using setup = await begin();
  const { set, store } = setup;
  const { healing } = store;
  Object.assign(set, { defaultParity: 1 });
  await healing.recordParity();
  const { uploadId } = await store.createUpload('data', 'open', { metaUser: new Map() });
  Object.assign(set, { defaultParity: 2 });
  expect(healing.storedParity(set)).toEqual({ lowest: 1 });
  healing.start();
  await expect
    .poll(() => healing.storedParity(set))
    .toMatchObject({ lowest: 1, counted: { parities: [{ parity: 2, versions: 1, bytes: 100 }] } });
  await store.abortUpload('data', 'open', uploadId);
  await store.delete('data', 'key', {});
  await expect.poll(() => healing.storedParity(set).lowest).toBe(2);
});

it('requests to a bucket whose settings are lost fail until an operator acknowledges the loss', async () => {
  await using setup = await begin();
  setup.remove('.minio.sys/buckets/data');
  setup.store.healing.start();
  await expect.poll(() => listed(setup.store)).toEqual(['buckets/data/.metadata.bin']);
  const { store } = setup;
  const settings = (): Promise<unknown> => (
    store.forgetBucket('data'),
    store.bucketSettings('data').catch((error: unknown) => error)
  );
  await expect.poll(settings).toMatchObject({ code: 'read-quorum' });
  await store.healing.losses.acknowledge((await store.healing.losses.list('')).versions.map(({ id }) => id));
  expect(await settings()).toMatchObject({ versioning: 'unversioned' });
});

it("if three of four drives are being rebuilt and a bucket's settings are lost, the rebuilds finish only once the losses are acknowledged", async () => {
  await using setup = await begin();
  const { set, store, testSet } = setup;
  for (const path of ['.minio.sys/buckets/data', 'data']) setup.remove(path);
  for (const slot of [1, 2, 3]) await healWholeDrive(set, slot, testSet.context.clock);
  const rebuilding = (): number => set.drives.filter((drive) => set.isHealing(drive!)).length;
  store.healing.start();
  await expect.poll(async () => (await listed(store)).sort()).toEqual(['buckets/data/.metadata.bin', 'key']);
  await expect.poll(() => JSON.stringify(store.healing.driveHeals())).toContain('--acknowledge');
  expect(rebuilding()).toBe(3);
  await store.healing.losses.acknowledge((await store.healing.losses.list('')).versions.map(({ id }) => id));
  await expect.poll(rebuilding).toBe(0);
});

it.each([
  ['fails the read of a policy that rebuilt drives have lost', [1, 2, 3], 'read-quorum'],
  ['lists a policy whose deletion by MinIO one drive missed, but reads it as deleted', [], 'object-not-found'],
])(
  'a policy file that is left on only one drive is listed as lost, and reads as deleted only if no drive was rebuilt: the store %s',
  async (_, rebuilt, code) => {
    await using setup = await begin();
    const { set, store, testSet } = setup;
    const [objects, path] = [documentsOf(testSet.context), 'config/iam/policies/deny/policy.json'];
    await objects.write(path, Buffer.from('{}'), SETUP);
    await testSet.idle();
    setup.remove(`.minio.sys/${path}`);
    for (const isHealing of [true, false]) {
      for (const slot of rebuilt) set.setHealing(set.drives[slot]!, isHealing);
      await store.reported.healNow(set, '.minio.sys', path);
    }
    expect(await listed(store)).toEqual([path]);
    await expect(store.stat(SYSTEM_VOLUME, path, {})).rejects.toMatchObject({ code });
  },
);

it('listing and acknowledging 30 lost versions of one key does not read its xl.meta once for each version', async () => {
  await using setup = await begin();
  const { store, testSet } = setup;
  await store.makeBucket('history', { versioning: 'enabled' });
  for (let count = 0; count < 30; count++)
    await store.put('history', 'key', body(content(100)), { metaUser: new Map(), finalize: () => ({ etag: 'e' }) });
  await store.idle();
  setup.remove('history/key');
  const options = { recursive: true, isDryRun: false, scan: 'normal', remove: false } as const;
  for await (const item of store.healing.heal({ bucket: 'history' }, options)) expect(item.outcome).not.toBe('healed');
  const read = vi.spyOn(testSet.drives[0]!, 'readXlMeta');
  const readCount = (): number => read.mock.calls.filter(([volume]) => volume === 'history').length;
  const { versions } = await store.healing.losses.list('');
  expect([versions.length, readCount()]).toEqual([30, 1]);
  const ids = versions.map(({ id }) => id);
  expect(await store.healing.losses.acknowledge(ids.slice(0, 20), { continues: true })).toBe(20);
  expect(readCount()).toBe(1);
  expect(await store.healing.losses.acknowledge(ids.slice(20))).toBe(10);
  expect(readCount()).toBeLessThan(15);
  expect([await listed(store), (await store.healing.quarantine.list()).length]).toEqual([[], 30]);
});
