import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { encodeVersion, withShardIndex, type ObjectVersion } from '../../../../src/shared/format/index.js';
import { recover } from '../../../../src/engine/store/commit/recovery.js';
import { encodeInline } from '../../../../src/engine/store/encode/inline-shards.js';
import type { ObjectInfo } from '../../../../src/engine/store/types.js';
import { BUCKET, TestSet, content, leftovers } from '../../../support/drives/test-set.js';
import { WAIT_MS } from '../../../support/wait.js';

const OLD = content(3000, 1);
const NEW = content(3500, 2);

/** The last step of a transaction that a drive completed before the crash. */
type Reached = 'nothing' | 'staged' | 'committed' | 'settled';

/** Starts a change of an object, and stops it on each drive after the step that `reached` gives for that drive. */
async function interrupt(
  testSet: TestSet,
  before: ObjectInfo,
  reached: readonly Reached[],
  isRemoval: boolean,
  leavesTrace = false,
): Promise<void> {
  const id = randomUUID();
  const { key } = before;
  const version: ObjectVersion = {
    ...before,
    dataDir: randomUUID(),
    size: NEW.length,
    parts: [{ number: 1, size: NEW.length, actualSize: NEW.length }],
    modTimeNs: before.modTimeNs + 1000n,
  };
  const streams = encodeInline(NEW, version.erasure);
  const entry = encodeVersion(version, { shardIndex: 1 });
  for (const [slot, state] of reached.entries()) {
    if (state === 'nothing') continue;
    const drive = testSet.drives[slot]!;
    const shard = version.erasure.distribution[slot]!;
    await drive.stage(
      id,
      BUCKET,
      key,
      isRemoval
        ? { kind: 'remove', versionId: 'null' }
        : { kind: 'put', entry: withShardIndex(entry, shard), inline: streams[shard - 1]! },
    );
    if (state === 'staged') continue;
    await drive.commit(id, { leavesTrace });
    if (state === 'settled') await drive.settle(id);
  }
}

it.each([
  [['committed', 'committed', 'staged', 'staged', 'offline', 'offline']],
  [['settled', 'staged', 'staged', 'settled', 'offline', 'offline']],
] as const)(
  'a read returns the new object before any recovery if the writer died after committing an overwrite on two drives: %j',
  async (reached) => {
    await using testSet = await TestSet.begin(6);
    const before = await testSet.put('key', OLD);
    await testSet.idle();
    await interrupt(
      testSet,
      before,
      reached.map((state) => (state === 'offline' ? 'staged' : state)),
      false,
    );
    await testSet.restart();
    for (const slot of [4, 5]) testSet.faulty[slot]!.pretend('offline');
    expect(await testSet.get('key')).toEqual(NEW);
  },
);

const cases: readonly (readonly [string, readonly Reached[], 'old' | 'new'])[] = [
  ['staged on all, committed nowhere', ['staged', 'staged', 'staged', 'staged'], 'old'],
  ['staged on some', ['nothing', 'staged', 'staged', 'nothing'], 'old'],
  ['committed on one', ['staged', 'committed', 'staged', 'staged'], 'new'],
  ['committed on a quorum, so maybe acknowledged', ['committed', 'committed', 'staged', 'committed'], 'new'],
  ['settled on some', ['settled', 'committed', 'settled', 'staged'], 'new'],
  ['settled on all but one, which is behind', ['settled', 'settled', 'staged', 'settled'], 'new'],
  ['committed everywhere', ['committed', 'committed', 'committed', 'committed'], 'new'],
];

describe('after a crash', () => {
  it('each change is on all drives or on none, acknowledged ones are kept, and nothing is left over', async () => {
    await using testSet = await TestSet.begin(4);
    for (const [i, [, reached]] of cases.entries()) {
      for (const kind of ['put', 'remove'] as const)
        await interrupt(testSet, await testSet.put(`${kind}-${i}`, OLD), reached, kind === 'remove');
    }
    // Large objects also have part files to move.
    const large = content(1_500_000, 5);
    await testSet.put('large', OLD);
    for (const slot of [0, 2, 3]) testSet.faulty[slot]!.misbehave('commit', { fail: 'drive-faulty' });
    await expect(testSet.put('large', large)).rejects.toMatchObject({ code: 'write-quorum' });

    await testSet.restart();
    expect(await recover(testSet.context, { signal: AbortSignal.abort() })).toMatchObject({ completed: 0, dropped: 0 });
    const first = await recover(testSet.context);
    expect(first).toMatchObject({ unread: [] });
    expect(first.dropped).toBeGreaterThanOrEqual(4);
    expect(leftovers(testSet)).toEqual([]);
    for (const [i, [name, , expected]] of cases.entries()) {
      expect((await testSet.get(`put-${i}`)).equals(expected === 'new' ? NEW : OLD), name).toBe(true);
      const removed = testSet.get(`remove-${i}`);
      if (expected === 'new') await expect(removed, name).rejects.toMatchObject({ code: 'object-not-found' });
      else expect((await removed).equals(OLD), name).toBe(true);
      // All drives must have the same versions.
      const lists = await Promise.all(
        testSet.drives.map((drive) => drive.readXlMeta(BUCKET, `put-${i}`, { inline: true })),
      );
      expect(new Set(lists.map((bytes) => bytes.length)).size, name).toBe(1);
    }
    expect((await testSet.get('large')).equals(large)).toBe(true);
    for (const pair of [
      [0, 1],
      [2, 3],
    ]) {
      for (const slot of pair) testSet.faulty[slot]!.pretend('offline');
      expect((await testSet.get('large')).equals(large)).toBe(true);
      for (const slot of pair) testSet.faulty[slot]!.behave();
    }
    expect(await recover(testSet.context)).toEqual({ completed: 0, dropped: 0, unread: [] });
  });

  it('a change that was left staged on one drive does not undo what came after it', async () => {
    await using testSet = await TestSet.begin(4);
    const before = await testSet.put('later', OLD);
    await interrupt(testSet, before, ['staged', 'committed', 'nothing', 'nothing'], false);
    const later = content(2000, 9);
    await testSet.put('later', later);
    await testSet.restart();
    await recover(testSet.context);
    await vi.waitFor(() => expect(leftovers(testSet)).toEqual([]), WAIT_MS);
    expect((await testSet.get('later')).equals(later)).toBe(true);
    for (const slot of [1, 2]) testSet.faulty[slot]!.pretend('offline');
    expect((await testSet.get('later')).equals(later)).toBe(true);
  });

  it('recovery completes an overwrite that only a minority of drives has finished, because those drives have already deleted the previous data', async () => {
    await using testSet = await TestSet.begin(6);
    await testSet.put('key', OLD);
    await testSet.idle();
    for (const slot of [0, 1]) testSet.faulty[slot]!.pretend('offline');
    const before = await testSet.put('key', content(2000, 9));
    await testSet.idle();
    await interrupt(testSet, before, ['nothing', 'nothing', 'staged', 'nothing', 'settled', 'settled'], false);
    rmSync(join(testSet.paths[3]!, BUCKET, 'key'), { recursive: true });
    await testSet.restart();
    expect(await recover(testSet.context)).toMatchObject({ completed: 1, dropped: 0 });
    expect((await testSet.get('key')).equals(NEW)).toBe(true);
  });

  it('recovery neither completes nor rolls back an overwrite while an offline drive may have it and too few shards remain for a rollback', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(2000, 9));
    testSet.faulty[1]!.pretend('offline');
    const before = await testSet.put('key', OLD);
    await testSet.idle();
    await interrupt(testSet, before, ['committed', 'nothing', 'staged', 'committed'], false);
    rmSync(join(testSet.paths[0]!, BUCKET, 'key'), { recursive: true });
    await testSet.restart();
    testSet.faulty[3]!.pretend('offline');
    expect(await recover(testSet.context)).toMatchObject({ completed: 0, dropped: 0 });
    testSet.faulty[3]!.behave();
    expect(await recover(testSet.context)).toMatchObject({ completed: 1, dropped: 0 });
    expect((await testSet.get('key')).equals(NEW)).toBe(true);
  });

  it.each(['an overwrite', 'a removal'])(
    'recovery keeps %s that only offline drives have committed, if too few shards of the previous version would remain for a rollback',
    async (change) => {
      await using testSet = await TestSet.begin(6);
      const before = await testSet.put('key', OLD, { storageClass: 'REDUCED_REDUNDANCY' });
      expect(before.erasure.parityShards).toBe(1);
      const reached = ['staged', 'staged', 'staged', 'staged', 'committed', 'committed'] as const;
      await interrupt(testSet, before, reached, change === 'a removal');
      await testSet.restart();
      for (const slot of [4, 5]) testSet.faulty[slot]!.pretend('offline');
      await recover(testSet.context);
      for (const slot of [4, 5]) testSet.faulty[slot]!.behave();
      await recover(testSet.context);
      if (change === 'a removal') await expect(testSet.get('key')).rejects.toMatchObject({ code: 'object-not-found' });
      else expect(await testSet.get('key')).toEqual(NEW);
      expect(leftovers(testSet)).toEqual([]);
    },
  );

  it('recovery discards an interrupted change despite an offline drive if most drives have the previous state', async () => {
    await using testSet = await TestSet.begin(4);
    await interrupt(testSet, await testSet.put('key', OLD), ['staged', 'nothing', 'staged', 'committed'], false);
    await testSet.restart();
    testSet.faulty[3]!.pretend('offline');
    expect(await recover(testSet.context)).toMatchObject({ completed: 0, dropped: 1 });
    expect((await testSet.get('key')).equals(OLD)).toBe(true);
  });

  it('recovery marks a drive for healing if the drive refuses to commit a change because a later change has superseded it', async () => {
    await using testSet = await TestSet.begin(4);
    const before = await testSet.put('key', OLD);
    await interrupt(testSet, before, ['committed', 'committed', 'committed', 'staged'], true, true);
    const [staged] = await testSet.drives[3]!.listStaged({ abandonedMs: 0 });
    expect(staged?.state).toBe('staged');
    // A later change is staged on the fourth drive and then abandoned.
    await testSet.drives[3]!.stage('later', BUCKET, 'key', { kind: 'remove', versionId: 'null' }, staged?.id);
    await testSet.drives[3]!.settle('later');
    await recover(testSet.context, { abandonedMs: 0 });
    expect(await testSet.drives[3]!.listStaged({ abandonedMs: 0 })).toEqual([]);
    await vi.waitFor(() => expect(leftovers(testSet)).toEqual([]), WAIT_MS);
    expect((await testSet.drives[0]!.listMissed(10)).map(({ slot }) => slot)).toContain(3);
  });

  it('recovery marks a drive for healing if its metadata was corrupted after the change was staged', async () => {
    await using testSet = await TestSet.begin(4);
    await interrupt(testSet, await testSet.put('key', OLD), ['committed', 'committed', 'committed', 'staged'], true);
    const path = join(testSet.paths[3]!, BUCKET, 'key', 'xl.meta');
    const bytes = readFileSync(path);
    bytes[40]! ^= 1;
    writeFileSync(path, bytes);
    await testSet.restart();
    await recover(testSet.context);
    await vi.waitFor(() => expect(leftovers(testSet)).toEqual([]), WAIT_MS);
    expect((await testSet.drives[0]!.listMissed(10)).map(({ slot }) => slot)).toContain(3);
  });
});
