import { describe, expect, it, vi } from 'vitest';
import { isStorageError } from '../../../src/shared/base/index.js';
import { locate, objectRef } from '../../../src/engine/store/context.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { poolOf } from '../../support/drives/deployment.js';
import { TestSet, BUCKET, content, contextOver, leftovers } from '../../support/drives/test-set.js';
import { WAIT_MS } from '../../support/wait.js';

describe('concurrent requests for one key', () => {
  it('see only complete objects, never an older one after a newer one, and the last writer wins', async () => {
    await using testSet = await TestSet.begin(4);
    const sizes = [700, 300_000, 5000, 1_200_000];
    const bodies = Array.from({ length: 24 }, (_, i) => content(sizes[i % sizes.length]!, 100 + i));
    const numberOf = (bytes: Buffer): number => bodies.findIndex((bytesPut) => bytesPut.equals(bytes));
    await testSet.put('k', bodies[0]!);
    let acknowledged = 0;
    let isWriting = true;
    const write = async (): Promise<void> => {
      for (let i = 1; i < bodies.length; i++) {
        await testSet.put('k', bodies[i]!);
        acknowledged = i;
      }
      isWriting = false;
    };
    const read = async (): Promise<number> => {
      let count = 0;
      let last = 0;
      while (isWriting) {
        const atLeast = acknowledged;
        const seen = numberOf(await testSet.get('k'));
        expect(seen, 'a torn object').toBeGreaterThanOrEqual(0);
        expect(seen, 'an acknowledged write was not seen').toBeGreaterThanOrEqual(atLeast);
        expect(seen, 'an older object after a newer one').toBeGreaterThanOrEqual(last);
        last = seen;
        count++;
      }
      return count;
    };
    const [, ...counts] = await Promise.all([write(), read(), read(), read()]);
    expect(Math.min(...counts)).toBeGreaterThan(3);
    expect(numberOf(await testSet.get('k'))).toBe(bodies.length - 1);

    // Writes race with deletions. One of them must win, and the same one on all drives.
    await Promise.all(
      bodies.map(async (bytes, i) =>
        i % 5 === 4
          ? deleteObject(testSet.context, BUCKET, 'many', { versioning: 'unversioned' })
          : testSet.put('many', bytes),
      ),
    );
    await testSet.idle();
    const outcome = await testSet
      .get('many')
      .then(numberOf, (error: unknown) => (isStorageError(error, 'object-not-found') ? 'gone' : error));
    expect(outcome === 'gone' || Number(outcome) >= 0).toBe(true);
    for (const pair of [
      [0, 1],
      [1, 2],
      [2, 3],
    ]) {
      for (const slot of pair) testSet.faulty[slot]!.pretend('offline');
      expect(
        await testSet
          .get('many')
          .then(numberOf, (error: unknown) => (isStorageError(error, 'object-not-found') ? 'gone' : error)),
      ).toBe(outcome);
      for (const slot of pair) testSet.faulty[slot]!.behave();
    }
    expect(leftovers(testSet)).toEqual([]);

    // With versioning, every concurrent write is kept.
    const versions = await Promise.all(
      bodies.map((bytes) => testSet.put('versions', bytes, { versioning: 'enabled' })),
    );
    for (const [i, { versionId }] of versions.entries())
      expect(numberOf(await testSet.get('versions', { versionId }))).toBe(i);
    expect(new Set(versions.map(({ modTimeNs }) => modTimeNs)).size).toBe(versions.length);
  });

  it('return the same content through every node while an overwrite is committed on only half of the drives', async () => {
    await using testSet = await TestSet.begin(4);
    const [old, next] = [content(1000, 1), content(1000, 2)];
    // Raise the latency limit. Otherwise, on a busy machine, a read could fall back from a slow drive to other drives.
    vi.spyOn(testSet.context.metaLatency, 'lateMs', 'get').mockReturnValue(30_000);
    const readThrough = async (own: readonly number[], key: string): Promise<boolean> => {
      testSet.faulty.forEach((drive, slot) => vi.spyOn(drive, 'isLocal', 'get').mockReturnValue(own.includes(slot)));
      return (await testSet.get(key)).equals(next);
    };
    for (const key of ['a', 'b', 'c', 'd', 'e', 'f']) {
      await testSet.put(key, old);
      await testSet.idle();
      const before = await testSet.drives[0]!.readXlMeta(BUCKET, key, { inline: false });
      for (const slot of [2, 3]) testSet.faulty[slot]!.misbehave('commit', { hang: true });
      const change = testSet.put(key, next);
      await vi.waitFor(
        async () => {
          for (const slot of [0, 1])
            expect(await testSet.drives[slot]!.readXlMeta(BUCKET, key, { inline: false })).not.toEqual(before);
        },
        { timeout: WAIT_MS },
      );
      expect(await readThrough([0, 1], key), key).toBe(await readThrough([2, 3], key));
      for (const slot of [2, 3]) testSet.faulty[slot]!.behave();
      await change;
    }
  });

  it('leave nothing of a new object on drives that receive it after another server has deleted it', async () => {
    await using testSet = await TestSet.begin(6);
    const { id } = testSet.context.deployment;
    const otherServer = contextOver({ id, pools: [poolOf([testSet.drives], id)] });
    for (const slot of [4, 5]) testSet.faulty[slot]!.misbehave('stage', { hang: true });
    await testSet.put('removed', content(1000));
    await testSet.put('kept', content(1000));
    await deleteObject(otherServer, BUCKET, 'removed', { versioning: 'unversioned' });
    await otherServer.driveQueues.idle(testSet.drives);
    for (const slot of [4, 5]) testSet.faulty[slot]!.behave();
    await testSet.idle();
    const holds = async (key: string): Promise<boolean[]> =>
      Promise.all(
        testSet.drives.map((drive) =>
          drive.readXlMeta(BUCKET, key, { inline: false }).then(
            () => true,
            () => false,
          ),
        ),
      );
    expect(await holds('removed')).toEqual(testSet.drives.map(() => false));
    expect(await holds('kept')).toEqual(testSet.drives.map(() => true));
  });

  it('give a write a newer modification time than the object it replaces, regardless of the clock', async () => {
    await using testSet = await TestSet.begin(4);
    const first = await testSet.put('clock', content(400_000, 1));
    const late = { ...testSet.context.clock, now: () => 0, monotonicMs: () => 0, nextModTimeNs: () => 1_000_000_000n };
    testSet.context = { ...testSet.context, clock: late };
    for (const bytes of [content(10, 2), content(500_000, 3)]) {
      const info = await testSet.put('clock', bytes);
      expect(info.modTimeNs).toBeGreaterThan(first.modTimeNs);
      expect((await testSet.get('clock')).equals(bytes)).toBe(true);
    }
    await deleteObject(testSet.context, BUCKET, 'clock', { versioning: 'enabled' });
    await expect(testSet.get('clock')).rejects.toMatchObject({ code: 'delete-marker' });
    await testSet.idle();
    expect(leftovers(testSet)).toEqual([]);
  });

  it('give distinct times to versions that several sites with slow clocks write on top of the same version', async () => {
    await using testSet = await TestSet.begin(4);
    const options = { versioning: 'enabled' } as const;
    const first = await testSet.put('clock', content(10, 1), options);
    const late = { ...testSet.context.clock, now: () => 0, monotonicMs: () => 0, nextModTimeNs: () => 1_000_000_000n };
    const { random } = testSet.context;
    const times = new Set<bigint>();
    for (const [index, write] of (['put', 'put', 'delete', 'delete'] as const).entries()) {
      const uuid = (): string => random.uuid().replace(/.$/, String(index));
      const context = { ...testSet.context, clock: late, random: { ...random, uuid } };
      testSet.context = context;
      if (write === 'put') await testSet.put('clock', content(10, 2), options);
      else await deleteObject(context, BUCKET, 'clock', options);
      const { version } = (await locate(context, objectRef(BUCKET, 'clock'), { inline: false }))!;
      expect(version.modTimeNs).toBeGreaterThan(first.modTimeNs);
      expect(version.modTimeNs - first.modTimeNs).toBeLessThan(1_000_000n);
      times.add(version.modTimeNs);
      await deleteObject(context, BUCKET, 'clock', { ...options, versionId: version.versionId });
    }
    expect(times.size).toBe(4);
  });
});
