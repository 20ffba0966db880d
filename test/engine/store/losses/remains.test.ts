/** Leftover files that are not a loss or no longer one, and losses that the drives alone do not show. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { documentsOf } from '../../../../src/engine/store/documents.js';
import { exportVersion, type Tiers } from '../../../../src/engine/store/index.js';
import { reportUnreadable } from '../../../../src/engine/store/losses/failed-reads.js';
import { LossRecords } from '../../../../src/engine/store/losses/records.js';
import { DOUBT } from '../../../../src/engine/store/repair/diagnosis.js';
import { missingDirectories } from '../../../../src/engine/store/repair/lost-buckets.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { createCrc } from '../../../../src/shared/hash/index.js';
import { content } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';
import { BUCKET, TwoPools } from '../pools/two-pools.js';
import { lossScene, type LossScene } from './scene.js';

async function putAsMinio(scene: LossScene, size = 100): Promise<void> {
  await scene.put('key', content(size));
  scene.attributeToMinio('key');
}

const counts = async ({ losses }: LossScene): Promise<number[]> => [
  (await losses.list('')).versions.length,
  (await losses.list('', 'deleted')).versions.length,
];

it('the store lists the leftovers of versions that MinIO probably deleted separately from losses, and only ever quarantines them', async () => {
  await using scene = await lossScene();
  await putAsMinio(scene);
  scene.destroy('key');
  expect((await scene.heal({ isDryRun: true })).at(-1)).toMatchObject({ outcome: 'dangling', isRemains: true });
  expect([scene.losses.unsaved(), await counts(scene)]).toEqual([[], [0, 0]]);
  await scene.heal();
  await scene.testSet.drives[1]!.noteMissed([0], { volume: 'data', path: 'key' });
  expect([(await scene.heal()).at(-1)?.outcome, await counts(scene)]).toEqual(['dangling', [0, 1]]);
  expect(await scene.losses.acknowledge(scene.records('deleted'))).toBe(1);
  expect([await counts(scene), (await scene.store.healing.quarantine.list()).length]).toEqual([[0, 0], 1]);
});

it.each<[string, (scene: LossScene) => void]>([
  ['its data is still on the other drives', (scene) => scene.destroy('key/xl.meta')],
  ['the other drives lack its bucket', (scene) => scene.destroy('')],
  [
    'two of the other drives are new',
    (scene) => {
      const set = scene.testSet.context.deployment.pools[0]!.sets[0]!;
      for (const slot of [1, 2]) set.setHealing(set.drives[slot]!, true);
      scene.destroy('key');
    },
  ],
])(
  'a version that MinIO wrote and only one drive has is listed as lost if the other drives do not look as they would after a deletion: %s',
  async (_, damage) => {
    await using scene = await lossScene();
    await putAsMinio(scene, 300_000);
    damage(scene);
    await scene.heal();
    expect(await counts(scene)).toEqual([1, 0]);
  },
);

it.each([false, true])(
  'a loss record of release 0.5 for a version that MinIO probably deleted no longer counts as a loss, and its files are kept (quarantined: %s)',
  async (remove) => {
    await using scene = await lossScene();
    const { context } = scene.testSet;
    await putAsMinio(scene);
    scene.destroy('key');
    await scene.heal({ remove });
    const records = new LossRecords(context, documentsOf(context));
    const record = (await records.read('deleted', scene.records('deleted')[0]!))!;
    await records.remove('deleted', record.id);
    await records.write('open', {
      ...record,
      isProbablyDeleted: undefined,
      reason: `it is on only 1 of 4 drives${DOUBT}`,
    });
    expect(await counts(scene)).toEqual([0, 1]);
    expect(
      [await scene.store.healing.quarantine.list(), (await scene.heal()).slice(1)].map(({ length }) => length),
    ).toEqual(remove ? [1, 0] : [0, 1]);
  },
);

it('the list of lost versions forgets the losses of a deleted bucket, also if its name is used again', async () => {
  await using scene = await lossScene();
  scene.destroy(await scene.put('key', content(100)));
  await scene.heal();
  await scene.store.deleteBucket('data', { force: true });
  await until(() => scene.records('open').length === 0);
  await scene.store.makeBucket('data', {});
  expect(await scene.listed()).toEqual([]);
});

it('the list of lost versions keeps the losses of a bucket whose directories are gone until its settings are gone too', async () => {
  await using scene = await lossScene();
  scene.destroy(await scene.put('key', content(100)));
  await scene.heal();
  const listedWithout = async (path: string): Promise<number> => {
    for (const drive of scene.testSet.paths) rmSync(join(drive, path), { recursive: true });
    return (await scene.listed()).length;
  };
  expect([await listedWithout('data'), await listedWithout('.minio.sys/buckets/data')]).toEqual([1, 0]);
});

const NO_TIER_TARGETS: Omit<Tiers, 'read'> = {
  configured: () => Promise.resolve(new Map()),
  target: () => Promise.reject(new StorageError('tier-away', 'the tier is offline')),
};

/** Stores the object `key`, and marks it as transitioned to the tier COLD. `more` is further internal metadata. */
async function putOnTier(
  scene: Awaited<ReturnType<typeof lossScene>>,
  bytes: Uint8Array,
  more: Record<string, string> = {},
): Promise<void> {
  await scene.put('key', bytes);
  const tier = { 'transition-status': 'complete', 'transition-tier': 'COLD', 'transitioned-object': 'key', ...more };
  const metaSys = new Map(
    Object.entries(tier).map(([name, value]) => [`x-minio-internal-${name}`, Buffer.from(value)]),
  );
  const onTier = { ...(await scene.store.stat('data', 'key', {})), metaSys };
  await scene.store.importVersion(exportVersion(scene.store, 'data', onTier), { inPlace: () => onTier });
}

it('the store lists data that is missing from a tier until it is back, and nothing while the tier is offline', async () => {
  let failure: StorageError | undefined = new StorageError('tier-away', 'the tier is offline');
  const tiers: Tiers = {
    async *read() {
      yield await (failure === undefined ? Promise.resolve(new Uint8Array(1)) : Promise.reject(failure));
    },
    ...NO_TIER_TARGETS,
  };
  await using scene = await lossScene('unversioned', tiers);
  await putOnTier(scene, content(10));
  const deepHeal = async (): Promise<unknown> => [
    (await scene.heal({ scan: 'deep', remove: true })).at(-1)?.outcome,
    (await scene.listed()).length,
  ];
  expect(await deepHeal()).toEqual(['ok', 0]);
  failure = new StorageError('tier-data-lost', 'the data is missing');
  expect(await deepHeal()).toEqual(['failed', 1]);
  failure = undefined;
  expect(await deepHeal()).toEqual(['ok', 0]);

  failure = new StorageError('tier-data-lost', 'the data is missing');
  const object = await scene.store.open('data', 'key', {});
  await expect(object.read()[Symbol.asyncIterator]().next()).rejects.toBe(failure);
  expect(await until(async () => (await scene.listed())[0])).toMatchObject({ key: 'key', isCurrent: true });
  await scene.store.delete('data', 'key', {});
  await scene.store.idle();
  expect(await scene.listed()).toEqual([]);
});

it('a deep heal lists a tiered version without a checksum as lost if its remote data lacks the last byte', async () => {
  const intact = content(10);
  let remote = intact;
  const tiers: Tiers = {
    async *read(_, { start, length }) {
      if (start + length > remote.length) throw new StorageError('tier-data-lost', 'the data is truncated');
      yield await Promise.resolve(remote.subarray(start, start + length));
    },
    ...NO_TIER_TARGETS,
  };
  await using scene = await lossScene('unversioned', tiers);
  await putOnTier(scene, intact);
  await scene.heal({ scan: 'deep' });
  expect(await scene.listed()).toEqual([]);
  remote = intact.subarray(0, -1);
  await scene.heal({ scan: 'deep' });
  expect(await scene.listed()).toMatchObject([{ key: 'key', reason: 'the data is truncated' }]);
});

it.each([
  ['a deep heal', 10],
  ['a read', 2 * 1024 ** 2],
])('the store lists corrupted data on a tier that %s finds, until it is intact again', async (finder, size) => {
  const intact = content(size);
  let [remote, downloaded] = [Uint8Array.from(intact).fill(0, 0, 5), 0];
  const tiers: Tiers = {
    async *read(_, { start, length }) {
      downloaded += length;
      yield await Promise.resolve(remote.subarray(start, start + length));
    },
    ...NO_TIER_TARGETS,
  };
  await using scene = await lossScene('unversioned', tiers);
  const crc = createCrc('crc32');
  crc.update(intact);
  await putOnTier(scene, intact, { 'transition-crc32': `${Buffer.from(crc.finish()).toString('hex')} key` });
  if (finder === 'a read') {
    await scene.heal({ scan: 'deep' });
    expect(downloaded).toBe(1);
    const object = await scene.store.open('data', 'key', {});
    await expect(object.read()[Symbol.asyncIterator]().next()).rejects.toThrow('is corrupted');
    await until(async () => (await scene.listed())[0]);
  }
  await scene.heal({ scan: 'deep' });
  expect(await scene.listed()).toMatchObject([{ key: 'key', reason: "The object's data in tier COLD is corrupted" }]);
  remote = Uint8Array.from(intact);
  await scene.heal({ scan: 'deep' });
  expect(await scene.listed()).toEqual([]);
});

it('a key that a job could not read for lack of a quorum gets a deep heal, unless a drive is offline', async () => {
  await using scene = await lossScene();
  const { context, faulty } = scene.testSet;
  const damaged = vi.fn<typeof context.notices.damaged>();
  const set = context.deployment.pools[0]!.sets[0]!;
  const failures = (['read-quorum', 'storage-full'] as const).map((code) => ({
    bucket: 'data',
    key: code,
    error: new StorageError(code, 'it failed'),
  }));
  for (const state of ['online', 'offline'] as const) {
    faulty[0]!.pretend(state);
    reportUnreadable({ notices: { ...context.notices, damaged } }, set, failures);
  }
  expect(damaged.mock.calls.map((call) => call.slice(1))).toEqual([['data', 'read-quorum', 'deep']]);
});

it.each([
  [0, 0],
  [1, 0],
  [1, 1],
])(
  'a bucket is recognized as half-created if one erasure set has it and the other lacks it on most drives: set %i has it on %i drives',
  async (pool, count) => {
    await using pools = new TwoPools([1, 1]);
    const { store } = pools;
    await store.makeBucket(BUCKET, {});
    const directories = pools.paths(pool).map((drive) => join(drive, BUCKET));
    for (const directory of directories.slice(count)) rmSync(directory, { recursive: true });
    const [first, second] = pools.deployment.pools.map(({ sets }) => sets[0]!);
    expect(await missingDirectories(second!, first)).toMatchObject({ incomplete: [], halfCreated: [BUCKET] });
  },
);
