import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { acrossCommits } from '../../../../src/engine/store/read/during-commit.js';
import { statObject } from '../../../../src/engine/store/get.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { isErrno } from '../../../../src/shared/base/index.js';
import { BUCKET, TestSet, content, md5 } from '../../../support/drives/test-set.js';
import { until } from '../../../support/wait.js';

describe('a read of a 12+4 set while only some drives have committed a change', () => {
  let testSet: TestSet;
  beforeAll(async () => void (testSet = await TestSet.begin(16)));
  afterAll(() => testSet[Symbol.asyncDispose]());

  /** Holds the commit on all but `count` drives until the read is repeated. */
  async function during<T>(key: string, change: () => Promise<unknown>, read: () => Promise<T>, count = 9): Promise<T> {
    await testSet.idle();
    const metaOn = (path: string): string => {
      try {
        return readFileSync(join(path, BUCKET, key, 'xl.meta'), 'hex');
      } catch (error) {
        if (isErrno(error, 'ENOENT')) return '';
        throw error;
      }
    };
    const before = testSet.paths.map(metaOn);
    const held = testSet.faulty.slice(count);
    for (const drive of held) drive.misbehave('commit', { hang: true });
    const changing = change();
    await until(() => testSet.paths.slice(0, count).every((path, slot) => metaOn(path) !== before[slot]));
    const asked = held[0]!.counts.get('readXlMeta') ?? 0;
    const reading = read();
    reading.catch(() => undefined);
    await until(() => (held[0]!.counts.get('readXlMeta') ?? 0) > asked + 1);
    for (const drive of held) drive.behave();
    await changing;
    return reading;
  }

  it.each([100, 2_000_000])('returns the new content of an overwritten object of %d bytes', async (size) => {
    const key = `overwritten-${size}`;
    await testSet.put(key, content(size, 1));
    const read = await during(
      key,
      () => testSet.put(key, content(size, 2)),
      () => testSet.get(key),
    );
    expect(read.equals(content(size, 2))).toBe(true);
  });

  it('finds a new object', async () => {
    const info = await during(
      'new',
      () => testSet.put('new', content(100)),
      () => statObject(testSet.context, BUCKET, 'new', {}),
    );
    expect(info.metaUser.get('etag')).toBe(md5(content(100)));
  });

  it('returns the version that a listing already shows', async () => {
    const put = (seed: number): Promise<unknown> =>
      testSet.put('versions', content(100, seed), { versioning: 'enabled' });
    await put(1);
    const read = await during(
      'versions',
      () => put(2),
      () => testSet.get('versions'),
    );
    expect(read).toEqual(content(100, 2));
  });

  it('does not find an object that is being deleted', async () => {
    await testSet.put('deleted', content(100));
    const remove = (): Promise<unknown> =>
      deleteObject(testSet.context, BUCKET, 'deleted', { versioning: 'unversioned' });
    await expect(during('deleted', remove, () => testSet.get('deleted'), 6)).rejects.toMatchObject({
      code: 'object-not-found',
    });
  });
});

describe('a read that is repeated because a commit is in progress', () => {
  afterEach(() => void vi.useRealTimers());

  it.each([
    { drives: 'stay split', isChanging: false, limitMs: 2000 },
    { drives: 'keep changing', isChanging: true, limitMs: 10_000 },
  ])('stops retrying after $limitMs ms if the drives $drives', async ({ isChanging, limitMs }) => {
    vi.useFakeTimers();
    const startedMs = performance.now();
    let count = 0;
    const conclude = (): number => performance.now() - startedMs;
    const result = acrossCommits(() => Promise.resolve({ split: String(isChanging && count++), conclude }));
    await vi.runAllTimersAsync();
    expect(await result).toBeGreaterThanOrEqual(limitMs);
    expect(await result).toBeLessThanOrEqual(limitMs + 250);
  });
});
