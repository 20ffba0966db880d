import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { SystemClock, silentLog, systemRandom, type StorageError } from '../../../../src/shared/base/index.js';
import { LocalLocker } from '../../../../src/engine/cluster/index.js';
import { createStore } from '../../../../src/engine/store/index.js';
import { FaultyDrive } from '../../../support/doubles/faulty-drive.js';
import { FreshDeployment, poolOf, storeOver } from '../../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';

const PUT = { metaUser: new Map<string, string>(), finalize: finalizeWithMd5 } as const;

it('a bucket that was created with mkdir is listed with the creation time of its directory, also after its settings change', async () => {
  await using fresh = new FreshDeployment(4);
  const directories = fresh.paths.map((path) => join(path, 'manual'));
  for (const directory of directories) mkdirSync(directory);
  const times = directories
    .map((directory) => statSync(directory))
    .map((stat) => Math.trunc(stat.birthtimeMs || stat.ctimeMs));
  const store = storeOver(fresh);
  expect(times).toContain((await store.listBuckets())[0]?.createdMs);
  await store.updateBucket('manual', new Map([['OwnershipControlsXML', Buffer.from('<a/>')]]));
  expect(times).toContain((await store.listBuckets())[0]?.createdMs);
});

describe('removing a bucket', () => {
  it('waits for the drives to finish cleaning up after its deleted objects', async () => {
    const slow: FaultyDrive[] = [];
    await using fresh = new FreshDeployment(4, (drive) => {
      const faulty = new FaultyDrive(drive);
      slow.push(faulty);
      return faulty;
    });
    const warnings: string[] = [];
    const store = storeOver(fresh, warnings);
    await store.makeBucket('short-lived', {});
    await store.put('short-lived', 'large', body(content(2_000_000)), PUT);
    await store.idle();
    for (const drive of slow.slice(0, 2)) drive.misbehave('settle', { delayMs: 300 });
    await store.delete('short-lived', 'large', {});
    await store.deleteBucket('short-lived', { force: false });
    expect(warnings).toEqual([]);
    for (const path of fresh.paths) expect(existsSync(join(path, 'short-lived')), path).toBe(false);
  });

  it('refuses while it holds an object, and keeps it', async () => {
    await using fresh = new FreshDeployment(4);
    const store = storeOver(fresh);
    await store.makeBucket('kept', {});
    await store.put('kept', 'object', body(content(10)), PUT);
    await expect(store.deleteBucket('kept', { force: false })).rejects.toMatchObject({ code: 'bucket-not-empty' });
    expect((await store.stat('kept', 'object', {})).size).toBe(10);
  });

  it.each([
    ['volume-not-empty', 'bucket-not-empty'],
    ['drive-timeout', 'write-quorum'],
  ] as const)(
    'recreates the bucket in every erasure set if its removal from a later set fails with %s',
    async (fail, code) => {
      await using fresh = new FreshDeployment(4);
      const { id } = fresh.deployment;
      const failing = fresh.drives.slice(2).map((drive) => new FaultyDrive(drive).misbehave('deleteVolume', { fail }));
      const store = storeOver({ deployment: { id, pools: [poolOf([fresh.drives.slice(0, 2), failing], id)] } });
      await store.makeBucket('kept', {});
      await expect(store.deleteBucket('kept', { force: false })).rejects.toMatchObject({ code });
      for (const path of fresh.paths) expect(existsSync(join(path, 'kept')), path).toBe(true);
    },
  );
});

describe('creating a bucket', () => {
  const LOCKED = { objectLock: true, documents: new Map([['OwnershipControlsXML', Buffer.from('<a/>')]] as const) };

  it.each([
    ['stage', { fail: 'drive-full' }],
    ['commit', { loseAnswer: 'drive-timeout' }],
    ['makeVolume', { fail: 'drive-full' }],
    ['makeVolume', { loseAnswer: 'drive-timeout' }],
  ] as const)('leaves either no bucket or a complete one if the drive call %s fails with %j', async (call, fault) => {
    await using fresh = new FreshDeployment(4);
    const { id } = fresh.deployment;
    const drives = fresh.drives.map((drive) => new FaultyDrive(drive));
    const deployment = { id, pools: [poolOf([drives.slice(0, 2), drives.slice(2)], id)] };
    for (const drive of drives.slice(call === 'makeVolume' ? 2 : 0)) drive.misbehave(call, fault);
    const store = storeOver({ deployment });
    await expect(store.makeBucket('vault', LOCKED)).rejects.toThrow();
    await store.idle();
    for (const drive of drives) drive.behave();
    const isThere = (await storeOver({ deployment }).listBuckets()).length > 0;
    const retry = await store.makeBucket('vault', LOCKED).catch((error: StorageError) => error.code);
    expect(retry).toBe(isThere ? 'bucket-exists' : undefined);
    const { objectLockEnabled, documents } = await storeOver({ deployment }).bucketSettings('vault');
    expect([objectLockEnabled, documents.has('OwnershipControlsXML')]).toEqual([true, true]);
    for (const path of fresh.paths) expect(existsSync(join(path, 'vault')), path).toBe(true);
    await store.idle();
  });

  it.each(['complete', 'interrupted'])(
    'inherits nothing from a bucket of the same name whose deletion was %s',
    async (deletion) => {
      await using fresh = new FreshDeployment(4);
      const store = storeOver(fresh);
      const begin = async (bucket: string): Promise<string> => {
        await store.makeBucket(bucket, { versioning: 'enabled' });
        return (await store.createUpload(bucket, 'key', { metaUser: new Map() })).uploadId;
      };
      const [uploadId, otherId] = [await begin('tenant'), await begin('tenant-two')];
      await store.idle();
      if (deletion === 'complete') {
        await store.deleteBucket('tenant', { force: false });
        expect(readdirSync(join(fresh.paths[0]!, '.minio.sys/multipart'))).toHaveLength(1);
      } else for (const path of fresh.paths.slice(1)) rmSync(join(path, 'tenant'), { recursive: true });
      await store.makeBucket('tenant', {});
      expect((await store.bucketSettings('tenant')).versioning).toBe('unversioned');
      await expect(store.listParts('tenant', 'key', uploadId)).rejects.toMatchObject({ code: 'upload-not-found' });
      expect((await store.listParts('tenant-two', 'key', otherId)).parts).toEqual([]);
      await store.idle();
    },
  );
});

describe('settings of a bucket', () => {
  it('survive a restart', async () => {
    await using fresh = new FreshDeployment(4);
    const store = storeOver(fresh);
    await store.makeBucket('settled', { versioning: 'enabled' });
    await store.updateBucket('settled', new Map([['TaggingConfigXML', Buffer.from('<Tagging/>')]]));
    const again = await storeOver(fresh).bucketSettings('settled');
    expect(again.versioning).toBe('enabled');
    expect(Buffer.from(again.documents.get('TaggingConfigXML') ?? []).toString()).toBe('<Tagging/>');
  });
});

describe('a bucket whose creation or removal some drives missed', () => {
  /** The bucket was created, or removed, while two of six drives were offline. */
  async function missed(change: 'made' | 'removed') {
    const drives: FaultyDrive[] = [];
    const fresh = new FreshDeployment(6, (drive) => drives[drives.push(new FaultyDrive(drive)) - 1]!);
    const store = storeOver(fresh);
    const away = (...slots: number[]): void =>
      drives.forEach((drive, slot) => (slots.includes(slot) ? drive.pretend('offline') : drive.behave()));
    if (change === 'removed') await store.makeBucket('bucket', {});
    away(4, 5);
    await (change === 'made' ? store.makeBucket('bucket', {}) : store.deleteBucket('bucket', { force: false }));
    return { away, other: storeOver(fresh), [Symbol.asyncDispose]: () => fresh[Symbol.asyncDispose]() };
  }

  /**
   * The results of a bucket listing and of a read of the bucket's settings. A minority of drives must never decide
   * them.
   */
  const said = async (store: ReturnType<typeof storeOver>): Promise<[string, string]> => {
    const codeOf = (error: unknown): string => (error as StorageError).code;
    const listed = await store.listBuckets().then((buckets) => buckets.map(({ name }) => name).join(), codeOf);
    return [listed, await store.bucketSettings('bucket').then(() => 'bucket', codeOf)];
  };

  it.each<[readonly number[], [string, string]]>([
    [[], ['bucket', 'bucket']],
    [
      [4, 5],
      ['bucket', 'bucket'],
    ],
    [[0], ['bucket', 'bucket']],
    [
      [0, 1],
      ['bucket', 'read-quorum'],
    ],
    [
      [0, 1, 2],
      ['bucket', 'read-quorum'],
    ],
    [
      [1, 2, 3],
      ['bucket', 'read-quorum'],
    ],
    [
      [0, 1, 2, 3],
      ['read-quorum', 'read-quorum'],
    ],
  ])(
    'is found after its creation, or the lookup fails with a quorum error, but it is never reported missing: drives %j offline',
    async (slots, expected) => {
      await using fresh = await missed('made');
      fresh.away(...slots);
      expect(await said(fresh.other)).toEqual(expected);
    },
  );

  it.each<[readonly number[], [string, string]]>([
    [[], ['', 'bucket-not-found']],
    [
      [4, 5],
      ['', 'bucket-not-found'],
    ],
    [
      [2, 3],
      ['', 'bucket-not-found'],
    ],
    [
      [0, 1, 2],
      ['', 'bucket-not-found'],
    ],
    [
      [0, 1, 2, 3],
      ['read-quorum', 'read-quorum'],
    ],
  ])(
    'is not found after its removal, or the lookup fails with a quorum error: drives %j offline',
    async (slots, expected) => {
      await using fresh = await missed('removed');
      fresh.away(...slots);
      expect(await said(fresh.other)).toEqual(expected);
    },
  );
});

it('the store creates a bucket while half of the drives are slow to report that they lack it', async () => {
  const drives: FaultyDrive[] = [];
  await using fresh = new FreshDeployment(6, (drive) => drives[drives.push(new FaultyDrive(drive)) - 1]!);
  for (const drive of drives.slice(3)) drive.misbehave('statVolume', { delayMs: 1200 }, 1);
  const store = storeOver(fresh);
  await store.makeBucket('bucket', {});
  expect(await store.listBuckets()).toMatchObject([{ name: 'bucket' }]);
});

describe('a bucket whose set has two newly replaced drives', () => {
  async function withNewDrives() {
    const drives: FaultyDrive[] = [];
    const fresh = new FreshDeployment(4, (drive) => drives[drives.push(new FaultyDrive(drive)) - 1]!);
    await storeOver(fresh).makeBucket('bucket', { versioning: 'enabled' });
    for (const slot of [2, 3]) {
      rmSync(join(fresh.paths[slot]!, 'bucket'), { recursive: true });
      fresh.deployment.pools[0]!.sets[0]!.setHealing(drives[slot]!, true);
    }
    const misbehave = (fault: Parameters<FaultyDrive['misbehave']>[1]): void => {
      for (const call of ['listVolumes', 'statVolume', 'makeVolume'] as const) drives[1]!.misbehave(call, fault);
    };
    return { fresh, store: storeOver(fresh), misbehave, [Symbol.asyncDispose]: () => fresh[Symbol.asyncDispose]() };
  }

  const TROUBLES = [
    ['late', { delayMs: 3000 }],
    ['failing', { fail: 'drive-faulty' }],
  ] as const;

  it.each(TROUBLES)('is still found if it predates bucket settings and another drive is %s', async (_, fault) => {
    await using testSet = await withNewDrives();
    for (const path of testSet.fresh.paths) rmSync(join(path, '.minio.sys/buckets/bucket'), { recursive: true });
    testSet.misbehave(fault);
    expect((await testSet.store.listBuckets()).map(({ name }) => name)).toEqual(['bucket']);
    expect((await testSet.store.bucketSettings('bucket')).versioning).toBe('unversioned');
  });

  it.each(TROUBLES)('is not created again, and keeps its settings, if another drive is %s', async (_, fault) => {
    await using testSet = await withNewDrives();
    testSet.misbehave(fault);
    await expect(testSet.store.makeBucket('bucket', {})).rejects.toMatchObject({ code: 'bucket-exists' });
    expect((await testSet.store.bucketSettings('bucket')).versioning).toBe('enabled');
  });
});

describe('a bucket changed on another server', () => {
  it('is seen with that change on this server immediately', async () => {
    await using fresh = new FreshDeployment(4);
    const stores: ReturnType<typeof storeOver>[] = [];
    for (const index of [0, 1]) {
      const announceBucket = (bucket: string): Promise<void> =>
        Promise.resolve(stores[1 - index]!.forgetBucket(bucket));
      stores.push(
        createStore({
          deployment: fresh.deployment,
          locker: new LocalLocker(),
          clock: new SystemClock(),
          random: systemRandom,
          log: silentLog,
          announceBucket,
        }),
      );
    }
    const [one, two] = stores as [(typeof stores)[0], (typeof stores)[0]];
    await one.makeBucket('bucket', {});
    expect((await two.bucketSettings('bucket')).versioning).toBe('unversioned');
    await one.updateBucket(
      'bucket',
      new Map([
        [
          'VersioningConfigXML',
          Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'),
        ],
      ]),
    );
    expect((await two.bucketSettings('bucket')).versioning).toBe('enabled');
    await two.deleteBucket('bucket', { force: false });
    await expect(one.bucketSettings('bucket')).rejects.toMatchObject({ code: 'bucket-not-found' });
  });
});
