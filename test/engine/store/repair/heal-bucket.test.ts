import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { healBucket } from '../../../../src/engine/store/repair/heal-bucket.js';
import { BUCKET, TestSet } from '../../../support/drives/test-set.js';

const REAL = { isDryRun: false, remove: false };

describe('healing a bucket', () => {
  it('creates the directory on drives that lack it', async () => {
    await using testSet = await TestSet.begin(4);
    rmSync(join(testSet.paths[1]!, BUCKET), { recursive: true });

    const dry = await healBucket(testSet.context, BUCKET, { ...REAL, isDryRun: true });
    expect(dry.outcome).toBe('healable');
    expect(existsSync(join(testSet.paths[1]!, BUCKET))).toBe(false);

    const item = await healBucket(testSet.context, BUCKET, REAL);
    expect(item).toMatchObject({ type: 'bucket', bucket: BUCKET, outcome: 'healed' });
    expect(item.drives.map(({ before, after }) => `${before} ${after}`)).toEqual([
      'ok ok',
      'missing ok',
      'ok ok',
      'ok ok',
    ]);
    expect(existsSync(join(testSet.paths[1]!, BUCKET))).toBe(true);
    expect((await healBucket(testSet.context, BUCKET, REAL)).outcome).toBe('ok');
  });

  it('reports a bucket that only a minority of drives has, and removes it only on request', async () => {
    await using testSet = await TestSet.begin(4);
    for (const path of testSet.paths.slice(1)) rmSync(join(path, BUCKET), { recursive: true });

    expect((await healBucket(testSet.context, BUCKET, REAL)).outcome).toBe('dangling');
    expect(testSet.paths.map((path) => existsSync(join(path, BUCKET)))).toEqual([true, false, false, false]);

    expect((await healBucket(testSet.context, BUCKET, { ...REAL, remove: true })).outcome).toBe('healed');
    expect(existsSync(join(testSet.paths[0]!, BUCKET))).toBe(false);
  });

  it('skips a bucket that is being created or removed, until that is done', async () => {
    await using testSet = await TestSet.begin(4);
    for (const path of testSet.paths.slice(2)) rmSync(join(path, BUCKET), { recursive: true });
    const lock = await testSet.context.locker.acquire([`.minio.sys/buckets/${BUCKET}`], 'write', { timeoutMs: 1000 });
    const healing = healBucket(testSet.context, BUCKET, REAL);
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(existsSync(join(testSet.paths[3]!, BUCKET))).toBe(false);
    for (const path of testSet.paths.slice(0, 2)) rmSync(join(path, BUCKET), { recursive: true });
    lock.release();
    expect((await healing).outcome).toBe('skipped');
    expect(testSet.paths.map((path) => existsSync(join(path, BUCKET)))).toEqual([false, false, false, false]);
  });

  it('does not remove a bucket that may exist on offline drives', async () => {
    await using testSet = await TestSet.begin(4);
    rmSync(join(testSet.paths[3]!, BUCKET), { recursive: true });
    for (const slot of [1, 2]) testSet.faulty[slot]!.pretend('offline');

    expect((await healBucket(testSet.context, BUCKET, { ...REAL, remove: true })).outcome).toBe('failed');
    expect(existsSync(join(testSet.paths[0]!, BUCKET))).toBe(true);
    expect((await healBucket(testSet.context, BUCKET, { ...REAL, isDryRun: true })).outcome).toBe('failed');
  });

  it('never removes a bucket that is not empty', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', Buffer.from('hello'));
    await testSet.idle();
    for (const path of testSet.paths.slice(1)) rmSync(join(path, BUCKET), { recursive: true });

    const item = await healBucket(testSet.context, BUCKET, { ...REAL, remove: true });
    expect(item.outcome).toBe('dangling');
    expect(existsSync(join(testSet.paths[0]!, BUCKET, 'key/xl.meta'))).toBe(true);
  });
});
