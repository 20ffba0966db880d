/** Writes of a key that a full pool holds. */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { silentLog, StorageError, SystemClock, systemRandom } from '../../../../src/shared/base/index.js';
import { LocalLocker } from '../../../../src/engine/cluster/index.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { body, content, finalizeWithMd5, md5 } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';
import { ALL, BUCKET, GIB, put, read, TwoPools } from './two-pools.js';

const [OLD, NEW] = [content(200_000), content(300_000)];
const MODES = ['unversioned', 'enabled', 'suspended'] as const;

/** The pool `full` has the key and no space. Except in an unversioned bucket, the key has an older version too. */
async function begin(mode: (typeof MODES)[number] = 'unversioned', full = 0): Promise<TwoPools> {
  const pools = new TwoPools([1, 1]);
  await pools.store.makeBucket(BUCKET, mode === 'unversioned' ? {} : { versioning: 'enabled' });
  const own = pools.only(full);
  const origin = mode === 'unversioned' ? undefined : { versionId: randomUUID() };
  await put(own, 'key', content(10), { ...(origin && { origin }) });
  await put(own, 'key', OLD, { origin: { versionId: mode === 'enabled' ? randomUUID() : 'null' } });
  await put(own, 'untouched', OLD);
  await own.idle();
  if (mode === 'suspended') {
    const xml = '<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>';
    await pools.store.updateBucket(BUCKET, new Map([['VersioningConfigXML', Buffer.from(xml)]]));
  }
  pools.space[full]!.freeBytes = 0;
  return pools;
}

async function whileOffline(pools: TwoPools, pool: number, work: () => Promise<unknown>): Promise<void> {
  await pools.store.idle();
  for (const drive of pools.faulty[pool]!) drive.pretend('offline');
  await work();
  for (const drive of pools.faulty[pool]!) drive.pretend(undefined);
}

const expectUnreadable = (pools: TwoPools, offline: number): Promise<void> =>
  whileOffline(pools, offline, () => expect(read(pools.store, 'key')).rejects.toMatchObject({ code: 'read-quorum' }));

const listed = async (store: Store): Promise<number[]> =>
  (await store.list(BUCKET, { ...ALL, prefix: 'key' })).objects.map(({ size }) => size);

/** Holds back a pool's part of the reads that `start` begins, until the other pool has responded and `release` is called. */
async function stalled<T>(pools: TwoPools, pool: number, start: () => Promise<T>) {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  let [held, answered, running] = [0, 0, 0];
  let isListing = false;
  const spies = pools.faulty.flatMap((drives, index) =>
    drives.flatMap((drive) => {
      const [readXlMeta, walk] = [drive.readXlMeta.bind(drive), drive.walk.bind(drive)];
      const pass = async (): Promise<void> => void (index === pool ? await (held++, released) : running++);
      const passed = (): void => void (index === pool || (answered++, running--));
      return [
        vi.spyOn(drive, 'readXlMeta').mockImplementation(async (...request) => {
          if (request[0] !== BUCKET) return readXlMeta(...request);
          await pass();
          return readXlMeta(...request).finally(passed);
        }),
        vi.spyOn(drive, 'walk').mockImplementation(async function* (...request) {
          isListing = true;
          await pass();
          const batches = [];
          for await (const batch of walk(...request)) batches.push(batch);
          passed();
          yield* batches;
        }),
      ];
    }),
  );
  const result = start();
  // A lookup turns to the remaining drives when the first ones are slow, and would then complete.
  const needed = (): number => (isListing ? 1 : pools.faulty[pool]!.length);
  await until(() => held >= needed() && answered > 0 && running === 0);
  for (const spy of spies) spy.mockRestore();
  return { result, release };
}

function storeOn(pools: TwoPools, announcePools: () => Promise<boolean>): Store {
  const [locker, clock] = [new LocalLocker(), new SystemClock()];
  const { undisturbed: deployment } = pools;
  const common = { deployment, locker, clock, random: systemRandom, log: silentLog };
  return createStore({ ...common, schedule: fastPause, announcePools });
}

const WRITES = {
  'a PUT': (store: Store) => put(store, 'key', NEW),
  'a PUT of unknown length': (store: Store) =>
    store.put(BUCKET, 'key', { ...body(NEW), size: undefined }, { metaUser: new Map(), finalize: finalizeWithMd5 }),
  'a multipart upload': async (store: Store) => {
    const { uploadId } = await store.createUpload(BUCKET, 'key', { metaUser: new Map() });
    await store.putPart(BUCKET, 'key', uploadId, 1, body(NEW), { finalize: finalizeWithMd5 });
    const parts = [{ number: 1, etag: md5(NEW) }];
    return store.completeUpload(BUCKET, 'key', uploadId, parts, { finalize: () => ({ etag: 'etag-1' }) });
  },
};

it.each(MODES.flatMap((mode) => Object.entries(WRITES).map(([name, write]) => ({ mode, name, write }))))(
  '$name of a key in a full pool goes to the pool with space, and the old data is never read again ($mode)',
  async ({ mode, write }) => {
    await using pools = await begin(mode);
    const { store } = pools;
    await write(store);
    expect([await read(store, 'key'), await listed(store)]).toEqual([NEW, [NEW.length]]);
    const { versions } = await store.listVersions(BUCKET, { ...ALL, prefix: 'key' });
    expect(versions).toHaveLength({ unversioned: 1, suspended: 2, enabled: 3 }[mode]);
    await expectUnreadable(pools, 1);
    await whileOffline(pools, 1, async () => expect(await read(store, 'untouched')).toEqual(OLD));
    await whileOffline(pools, 0, async () => expect(await read(store, 'key')).toEqual(NEW));
    await store.delete(BUCKET, 'key', {});
    expect(await listed(store)).toEqual([]);
    await expectUnreadable(pools, 1);
  },
);

it.each([
  ['its pool has space', 5 * GIB, 50 * GIB],
  ['the other pool is full too', 0, 0],
])(
  'an overwrite stays in the pool of its key unless that pool is full and another has space: %s',
  async (_, own, other) => {
    await using pools = await begin();
    [pools.space[0]!.freeBytes, pools.space[1]!.freeBytes] = [own, other];
    await put(pools.store, 'key', NEW);
    expect([pools.has(0, 'key'), pools.has(1, 'key')]).toEqual([true, false]);
  },
);

it("a replica that is older than the key's latest version is stored in the key's pool, although that pool is full", async () => {
  await using pools = await begin('enabled');
  await put(pools.store, 'key', NEW, { origin: { versionId: randomUUID(), modTimeNs: 10n ** 18n } });
  expect(pools.has(1, 'key')).toBe(false);
});

it('a conditional write of a key in a full pool checks its precondition against the version in that pool', async () => {
  await using pools = await begin();
  const sizes: unknown[] = [];
  for (const bytes of [NEW, OLD])
    await put(pools.store, 'key', bytes, { precondition: (now) => void sizes.push(now?.size) });
  expect([...new Set(sizes)]).toEqual([OLD.length, NEW.length]);
});

it('a write of a key that a full pool holds writes nothing if the full pool cannot record that its version is superseded', async () => {
  await using pools = await begin();
  for (const drive of pools.faulty[0]!)
    vi.spyOn(drive, 'stage').mockRejectedValue(new StorageError('drive-full', 'full'));
  await expect(put(pools.store, 'key', NEW)).rejects.toMatchObject({ code: 'storage-full' });
  expect([pools.has(1, 'key'), await read(pools.store, 'key')]).toEqual([false, OLD]);
});

it('the store does not complete an upload while the pool with the latest version is offline', async () => {
  await using pools = await begin();
  const { store } = pools;
  const { uploadId } = await store.createUpload(BUCKET, 'key', { metaUser: new Map() });
  await store.putPart(BUCKET, 'key', uploadId, 1, body(NEW), { finalize: finalizeWithMd5 });
  const complete = () =>
    store.completeUpload(BUCKET, 'key', uploadId, [{ number: 1, etag: md5(NEW) }], {
      finalize: () => ({ etag: 'e-1' }),
    });
  await whileOffline(pools, 0, () => expect(complete()).rejects.toMatchObject({ code: 'read-quorum' }));
  await complete();
  expect(await read(store, 'key')).toEqual(NEW);
});

it('deleting noncurrent versions in a full pool does not make an older one look current while the pool with the latest version is offline', async () => {
  await using pools = await begin('enabled');
  const { store } = pools;
  await store.delete(BUCKET, 'key', {});
  await put(store, 'key', NEW);
  const { versions } = await store.listVersions(BUCKET, { ...ALL, prefix: 'key' });
  for (const { versionId } of versions.slice(1, 3)) {
    await expectUnreadable(pools, 1);
    await store.delete(BUCKET, 'key', { versionId });
  }
  await expectUnreadable(pools, 1);
  const { versionId } = versions[3]!;
  await whileOffline(pools, 1, async () => expect((await store.stat(BUCKET, 'key', { versionId })).size).toBe(10));
});

it.each([{}, { versionId: 'null' }])(
  'the store does not expose the replaced copy when a deletion fails (%o)',
  async (options) => {
    await using pools = await begin('unversioned', 1);
    await put(pools.store, 'key', NEW);
    await whileOffline(pools, 1, () => expect(pools.store.delete(BUCKET, 'key', options)).rejects.toThrow());
    expect(await read(pools.store, 'key')).toEqual(NEW);
    await pools.store.delete(BUCKET, 'key', options);
    await pools.store.idle();
    expect([pools.has(0, 'key'), pools.has(1, 'key')]).toEqual([false, false]);
  },
);

it.each(MODES)(
  'a key that is lost in a pool whose decommission has failed can be written again, into the other pool (%s)',
  async (mode) => {
    await using pools = await begin(mode);
    for (const path of pools.paths(0).slice(1)) writeFileSync(join(path, BUCKET, 'key/xl.meta'), 'damaged');
    await pools.record({ isFailed: true });
    await put(pools.store, 'key', NEW);
    expect([pools.has(1, 'key'), await read(pools.store, 'key')]).toEqual([true, NEW]);
  },
);

const READS = Object.entries({
  lookup: (store: Store) =>
    store.stat(BUCKET, 'key', {}).then(
      ({ size }) => [size],
      () => [],
    ),
  listing: listed,
});

it.each(READS)('a %s that overlaps a deletion does not return the replaced copy', async (_, look) => {
  await using pools = await begin();
  await put(pools.store, 'key', NEW);
  await pools.store.idle();
  const { result, release } = await stalled(pools, 1, () => look(pools.store));
  await pools.store.delete(BUCKET, 'key', {}).finally(release);
  expect([[], [NEW.length]]).toContainEqual(await result);
});

it.each(READS)(
  'the replaced copy in a full pool is deleted only after a slow %s that began earlier has finished',
  async (_, look) => {
    await using pools = await begin();
    const { result, release } = await stalled(pools, 0, () => look(pools.store));
    let [asked, isReachable] = [0, false];
    const other = storeOn(pools, async () => {
      asked++;
      if (isReachable) await pools.store.pools.refresh();
      return isReachable;
    });
    try {
      for (const bytes of [OLD, NEW]) await put(pools.store, 'key', bytes);
      other.healing.start();
      await until(() => asked > 0 && other.healing.scanner().cycle > 0);
      const before = asked;
      isReachable = true;
      other.healing.wakeScanner({ rescans: true });
      await until(() => asked > before);
      expect(pools.has(0, 'key')).toBe(true);
      release();
      expect(await result).toHaveLength(1);
      await until(() => !pools.has(0, 'key'));
      expect(await read(pools.store, 'key')).toEqual(NEW);
    } finally {
      release();
      await other.healing.close();
      await other.idle();
    }
  },
);

it('a write of a key that a full pool holds removes the replaced copy in the full pool without waiting for the scanner, because a bulk delete on MinIO would expose it', async () => {
  await using pools = await begin();
  const { store } = pools;
  store.healing.start();
  try {
    await put(store, 'key', NEW);
  } finally {
    await store.healing.close();
  }
  await store.idle();
  expect([pools.has(0, 'key'), await read(store, 'key')]).toEqual([false, NEW]);
});

it('an overwrite of a key in a full pool retries marking the old version as superseded if the first attempt fails for lack of space', async () => {
  await using pools = await begin();
  for (const drive of pools.faulty[0]!)
    vi.spyOn(drive, 'stage').mockRejectedValueOnce(new StorageError('drive-full', 'full'));
  await put(pools.store, 'key', NEW);
  await expectUnreadable(pools, 1);
});
