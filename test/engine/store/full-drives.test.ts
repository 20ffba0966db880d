// @module-tag system
/** Drives that are real file systems without a free block or inode. Another program takes whatever becomes free. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';

import type { Store } from '../../../src/engine/store/index.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../../support/servers/server-process.js';
import { scaled } from '../../support/soak.js';
import { FreshDeployment, poolOf, storeOver } from '../../support/drives/deployment.js';
import { body, content, finalizeWithMd5 } from '../../support/drives/test-set.js';
import { until } from '../../support/wait.js';

type Shortage = 'bytes' | 'inodes';

const SHORTAGES: Shortage[] = ['bytes', 'inodes'];
const ALL = { prefix: '', delimiter: '', after: '', limit: 1000 };
const WAIT = { timeout: 60_000, interval: 20 };

function mounted(driveCount: number): FreshDeployment {
  const fresh = new FreshDeployment(driveCount);
  for (const path of fresh.paths) {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=24m,nr_inodes=2000', 'tmpfs', path]);
    mkdirSync(join(path, '.minio.sys'));
  }
  onTestFinished(async () => {
    for (const path of fresh.paths) execFileSync('umount', ['-l', path]);
    await fresh[Symbol.asyncDispose]();
  });
  return fresh;
}

function fill(paths: readonly string[], shortage: Shortage): void {
  for (const path of paths) {
    const ballast = join(path, 'lost+found');
    const untilFull = (write: (count: number) => void): void => {
      expect(() => {
        for (let count = 0; ; count++) write(count);
      }).toThrow('ENOSPC');
    };
    mkdirSync(ballast, { recursive: true });
    const first = readdirSync(ballast).length;
    const block = Buffer.alloc(1024 * 1024);
    if (shortage === 'bytes') untilFull(() => appendFileSync(join(ballast, 'large'), block));
    else untilFull((count) => writeFileSync(join(ballast, String(first + count)), ''));
  }
}

const free = (paths: readonly string[]): void =>
  paths.forEach((path) => rmSync(join(path, 'lost+found'), { recursive: true }));

const put = (store: Store, bucket: string, key: string, size: number): Promise<{ readonly versionId: string }> =>
  store.put(bucket, key, body(content(size)), { metaUser: new Map(), finalize: finalizeWithMd5 });

/** A store over one pool of two drives, or two such pools. */
function storeOf({ drives, deployment: { id } }: Pick<FreshDeployment, 'drives' | 'deployment'>): Store {
  const sets = drives.length === 2 ? [drives] : [drives.slice(0, 2), drives.slice(2)];
  const pools = sets.map((set, index) => ({ ...poolOf([set], id, index), commandLine: `/pool${index}` }));
  const store = storeOver({ deployment: { id, pools } });
  onTestFinished(async () => {
    await store.jobs.close();
    await store.idle();
  });
  return store;
}

/** Keys of any length, with versions that are inline, large or both. */
const population = fc.array(
  fc.record({
    prefix: fc.constantFrom('', 'a/b/', `${'long'.repeat(60)}/`),
    sizes: fc.array(fc.constantFrom(0, 100, 12_000, 150_000), { minLength: 1, maxLength: 4 }),
  }),
  { minLength: 30, maxLength: 30 },
);
const SEEDS = Array.from({ length: scaled(1, 40) }, (_, index) => index + 1);

describe.each(SHORTAGES)('on drives without free %s', (shortage) => {
  it.each(SEEDS)('objects, versions and buckets are deleted (seed %d)', async (seed) => {
    const [keys = []] = fc.sample(population, { seed, numRuns: 1 });
    const fresh = mounted(seed % 2 === 0 ? 4 : 2);
    const store = storeOf(fresh);
    await store.makeBucket('plain', {});
    await store.makeBucket('versioned', { versioning: 'enabled' });
    const versions = new Map(keys.map(({ prefix }, index) => [`${prefix}key-${index}`, [] as string[]]));
    const everyKey = async (work: (key: string, ids: string[], index: number) => Promise<unknown>): Promise<void> => {
      await Promise.all([...versions].map(([key, ids], index) => work(key, ids, index)));
      await store.idle();
      const listed = (await store.listVersions('versioned', ALL)).versions.map(({ versionId }) => versionId);
      expect(listed.sort()).toEqual([...versions.values()].flat().sort());
    };
    await everyKey(async (key, ids, index) => {
      await put(store, 'plain', key, 100);
      for (const size of keys[index]!.sizes) ids.push((await put(store, 'versioned', key, size)).versionId);
    });

    fill(fresh.paths, shortage);
    await expect(put(store, 'plain', 'new', 100)).rejects.toMatchObject({ code: 'storage-full' });
    expect(await store.delete('versioned', 'missing', {})).toMatchObject({ wasMissing: true });
    await everyKey(async (key, ids) => ids.push((await store.delete('versioned', key, {})).versionId!));
    while ([...versions.values()].some((ids) => ids.length > 0)) {
      fill(fresh.paths, shortage);
      await everyKey(async (key, ids, index) => {
        for (const versionId of ids.splice(index % ids.length, 1)) await store.delete('versioned', key, { versionId });
      });
    }
    fill(fresh.paths, shortage);
    await store.deleteBucket('versioned', { force: false });
    fill(fresh.paths, shortage);
    await store.deleteBucket('plain', { force: true });
    expect(await store.listBuckets()).toEqual([]);
  });

  it('a job that fails for lack of space still stores its state and its error, and a lifecycle rule can still be added', async () => {
    const fresh = mounted(2);
    const store = storeOf(fresh);
    await store.makeBucket('bucket', {});
    let isFull = false;
    store.jobs.register('test', () =>
      Promise.resolve({
        async run() {
          await until(() => isFull);
          await put(store, 'bucket', 'key', 100);
        },
      }),
    );
    const { id } = await store.jobs.start({ kind: 'test', params: {}, description: '' });
    await store.idle();
    fill(fresh.paths, shortage);
    isFull = true;
    store.jobs.open();
    const other = storeOf(fresh);
    await expect.poll(() => other.jobs.status(id), WAIT).toMatchObject({ state: 'failed' });
    expect((await other.jobs.status(id)).error).toContain('free space');
    await store.updateBucket('bucket', new Map([['LifecycleConfigXML', Buffer.from('<LifecycleConfiguration/>')]]));
    expect((await other.bucketSettings('bucket')).documents.has('LifecycleConfigXML')).toBe(true);
  });

  it('creating a bucket fails and leaves no bucket, and a retry after space was freed creates it with the requested object lock', async () => {
    const fresh = mounted(2);
    const store = storeOf(fresh);
    await store.makeBucket('other', {});
    await store.idle();
    fill(fresh.paths, shortage);
    await expect(store.makeBucket('vault', { objectLock: true })).rejects.toMatchObject({ code: 'storage-full' });
    expect((await store.listBuckets()).map(({ name }) => name)).toEqual(['other']);
    free(fresh.paths);
    await store.makeBucket('vault', { objectLock: true });
    expect((await store.bucketSettings('vault')).objectLockEnabled).toBe(true);
  });

  it('that form the first pool, an added pool still accepts new buckets and the objects of a decommission', async () => {
    const fresh = mounted(4);
    const alone = storeOf({ deployment: fresh.deployment, drives: fresh.drives.slice(0, 2) });
    await alone.makeBucket('old', {});
    await put(alone, 'old', 'key', 150_000);
    await alone.makeBucket('history', { versioning: 'enabled' });
    const keys = Array.from({ length: 40 }, (_, index) => `key-${index}`);
    for (const size of [100, 12_000, 3000]) await Promise.all(keys.map((key) => put(alone, 'history', key, size)));
    await alone.idle();
    fill(fresh.paths.slice(0, 2), shortage);
    const store = storeOf(fresh);
    await store.rememberPools();
    await store.makeBucket('new', {});
    await put(store, 'new', 'key', 100);
    store.jobs.open();
    await (await store.pools.moves()).startDecommission([0], 'root');
    await expect.poll(() => store.jobs.list(), WAIT).toMatchObject([{ state: 'completed' }]);
    expect((await store.stat('old', 'key', {})).size).toBe(150_000);
    expect((await store.listVersions('history', ALL)).versions).toHaveLength(3 * keys.length);
  });

  it('the server starts, and reads and deletes an object', async () => {
    const { paths } = mounted(2);
    await using server = await ServerProcess.start(paths);
    const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
    const s3 = new S3({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
    const object = { Bucket: 'bucket', Key: 'key' };
    await s3.createBucket({ Bucket: 'bucket' });
    await s3.putObject({ ...object, Body: 'text' });
    await server.end();
    // The tmp directory can be missing after MinIO has used the drive, or after a cleanup of temporary files.
    for (const path of paths) rmSync(join(path, '.minio.sys/tmp'), { recursive: true, force: true });
    fill(paths, shortage);
    await server.start('cluster/read');
    expect(await (await s3.getObject(object)).Body?.transformToString()).toBe('text');
    await s3.deleteObject(object);
    await s3.deleteBucket({ Bucket: 'bucket' });
    expect(server.output).toContain('is full');
  });
});

it.each(SHORTAGES)("an overwrite goes to another pool if the key's pool has no free %s", async (shortage) => {
  const fresh = mounted(4);
  const before = storeOf({ ...fresh, drives: fresh.drives.slice(0, 2) });
  await before.makeBucket('bucket', {});
  const sizes = Array.from({ length: 40 }, (_, index) => [0, 100_000, 200_000][index % 3]!);
  for (const [index, size] of sizes.entries()) await put(before, 'bucket', `key-${index}`, size);
  await before.idle();
  for (const drive of fresh.drives.slice(2)) await drive.makeVolume('bucket');
  const store = storeOf(fresh);
  fill(fresh.paths.slice(0, 2), shortage);
  for (const index of sizes.keys()) await put(store, 'bucket', `key-${index}`, 1000);
  expect((await store.list('bucket', ALL)).objects.map(({ size }) => size)).toEqual(sizes.map(() => 1000));
});
