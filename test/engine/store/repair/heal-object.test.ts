// @module-tag long
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { encodeObjectPath, parseXlMeta, serializeXlMeta } from '../../../../src/shared/format/index.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import type { ObjectHealOptions } from '../../../../src/engine/store/repair/heal-options.js';
import type { HealItem } from '../../../../src/engine/store/repair/types.js';
import { updateMetadata } from '../../../../src/engine/store/write/update-metadata.js';
import { BUCKET, TestSet, content, leftovers } from '../../../support/drives/test-set.js';
import { DAMAGES, META_DAMAGES, ObjectFiles, choices, type Damage } from '../../../support/drives/damage.js';

function heal(testSet: TestSet, key: string, options: Partial<ObjectHealOptions> = {}): Promise<HealItem[]> {
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  return healObject(
    { context: testSet.context, set, volume: BUCKET, path: encodeObjectPath(key) },
    { isDryRun: false, scan: 'deep', ...options },
  );
}

const states = (item: HealItem | undefined, when: 'before' | 'after'): string =>
  (item?.drives ?? []).map((drive) => drive[when]).join(' ');
const PARITY: Readonly<Record<number, number>> = { 4: 2, 6: 3, 8: 4, 16: 4 };

/** Assigns one kind of damage to each of `slots`. Different values of `turn` give different assignments. */
const rotate = (damages: readonly Damage[], slots: readonly number[], turn: number): [number, Damage][] =>
  slots.map((slot, i) => [slot, damages[(turn + i * (1 + (turn % 3))) % damages.length]!]);

describe('healing an object', () => {
  it('repairs every pair of faults on 4 drives, byte for byte', { tags: ['soak'] }, async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const [a, b] of choices(4, 2) as [number, number][]) {
      for (const [turn, first] of DAMAGES.entries()) {
        // Each pair of damages comes up on some pair of drives.
        for (const second of DAMAGES.filter((_, i) => (i + turn) % 2 === a % 2)) {
          files.damage(a, first);
          files.damage(b, second);
          const [item] = await heal(testSet, 'key');
          expect(item?.outcome, `${first} on ${a}, ${second} on ${b}: ${item?.reason}`).toBe('healed');
          expect(files.changed(), `${first} on ${a}, ${second} on ${b}`).toEqual([]);
        }
      }
    }
    expect(leftovers(testSet)).toEqual([]);
  });

  it.each([
    [4, 300_000, 1],
    [6, 2_500_000, 1],
    [8, 1_500_000, 7],
    [16, 2_500_000, 100],
  ])('repairs faults up to the parity on %d drives, byte for byte', async (size, bytes, step) => {
    await using testSet = await TestSet.begin(size);
    await testSet.put('key', content(bytes));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    const all = choices(size, PARITY[size]!);
    for (let turn = 0; turn < all.length; turn += step) {
      const damages = rotate(DAMAGES, all[turn]!, turn);
      for (const [slot, damage] of damages) files.damage(slot, damage);
      const [item] = await heal(testSet, 'key');
      expect(item?.outcome, `${JSON.stringify(damages)}: ${item?.reason}`).toBe('healed');
      expect(files.changed(), JSON.stringify(damages)).toEqual([]);
    }
  });

  it.each([4, 16])('repairs inline objects on %d drives', async (size) => {
    await using testSet = await TestSet.begin(size);
    await testSet.put('key', content(5000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    const all = choices(size, PARITY[size]!);
    for (let turn = 0; turn < all.length; turn += size === 16 ? 40 : 1) {
      const damages = rotate(META_DAMAGES, all[turn]!, turn);
      for (const [slot, damage] of damages) files.damage(slot, damage);
      const [item] = await heal(testSet, 'key', { scan: 'normal' });
      expect(item?.outcome, `${JSON.stringify(damages)}: ${item?.reason}`).toBe('healed');
      expect(files.changed(), JSON.stringify(damages)).toEqual([]);
    }
  });

  it.each([
    [4, 300_000],
    [6, 500_000],
    [8, 5000],
    [16, 5000],
  ])(
    'changes nothing and reports why if more of its %d drives are damaged than the parity allows',
    async (size, bytes) => {
      await using testSet = await TestSet.begin(size);
      await testSet.put('key', content(bytes));
      await testSet.idle();
      const files = new ObjectFiles(testSet, BUCKET, 'key');
      const slots = Array.from({ length: PARITY[size]! + 1 }, (_, i) => (i * (size === 6 ? 1 : 3) + 1) % size);
      const damages: readonly Damage[] = bytes > 200_000 ? DAMAGES : META_DAMAGES;
      for (const damage of damages) {
        for (const slot of slots) files.damage(slot, damage);
        const damaged = new ObjectFiles(testSet, BUCKET, 'key');
        for (const item of await heal(testSet, 'key')) {
          expect(['failed', 'dangling']).toContain(item.outcome);
          expect(item.reason).not.toBe('');
        }
        expect(damaged.changed()).toEqual([]);
        files.restore();
      }
      expect(await testSet.get('key')).toEqual(content(bytes));
    },
  );

  it("replaces a drive's stale inline object with the large one of the same version ID", async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(5000));
    await testSet.idle();
    testSet.faulty[3]!.pretend('offline');
    await testSet.put('key', content(600_000));
    await testSet.idle();
    testSet.faulty[3]!.behave();
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(item?.outcome, item?.reason).toBe('healed');
    expect(states(item, 'before')).toBe('ok ok ok outdated');
    for (const slot of [0, 1]) testSet.faulty[slot]!.pretend('offline');
    expect(await testSet.get('key')).toEqual(content(600_000));
  });

  it('reports its actions in a dry run, and changes nothing', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    files.damage(1, 'no folder');
    files.damage(3, 'short part');
    const [item] = await heal(testSet, 'key', { isDryRun: true, scan: 'normal' });
    expect(item).toMatchObject({
      type: 'object',
      bucket: BUCKET,
      object: 'key',
      versionId: 'null',
      size: 300_000,
      dataShards: 2,
      parityShards: 2,
      outcome: 'healable',
    });
    expect(states(item, 'before')).toBe('ok missing ok corrupt');
    expect(states(item, 'after')).toBe('ok missing ok corrupt');
    expect(files.changed()).toEqual([1, 3]);
  });

  it('detects and repairs bitrot in the data that a normal heal reads', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    files.damage(0, 'no folder');
    files.damage(1, 'flipped part');
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(item?.outcome).toBe('healed');
    expect(files.changed()).not.toContain(0);
    await heal(testSet, 'key');
    expect(files.changed()).toEqual([]);
  });

  it('restores all versions and delete markers in order', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(1000, 1), { versioning: 'enabled' });
    await testSet.put('key', content(300_000, 2), { versioning: 'enabled' });
    await deleteObject(testSet.context, BUCKET, 'key', { versioning: 'enabled' });
    await testSet.put('key', content(400_000, 3), { versioning: 'enabled' });
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const damages of [
      ['no folder', 'flipped xl.meta'],
      ['empty xl.meta', 'no xl.meta'],
      ['short xl.meta', 'short xl.meta'],
      ['no part', 'flipped part'],
    ] as const) {
      files.damage(1, damages[0]);
      files.damage(2, damages[1]);
      const items = await heal(testSet, 'key');
      expect(items.map(({ isDeleteMarker }) => isDeleteMarker)).toEqual([false, true, false, false]);
      expect(files.changed(), damages.join()).toEqual([]);
    }
    expect(leftovers(testSet)).toEqual([]);
  });

  it('applies the overwrite and the metadata change that one drive missed', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000, 1));
    await testSet.idle();
    testSet.faulty[2]!.pretend('offline');
    await testSet.put('key', content(200_000, 2));
    await testSet.idle();
    await updateMetadata(testSet.context, BUCKET, 'key', {}, ({ metaSys }) => ({
      metaUser: new Map([
        ['etag', 'x'],
        ['tag', 'new'],
      ]),
      metaSys,
    }));
    await testSet.idle();
    testSet.faulty[2]!.pretend(undefined);
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(states(item, 'before')).toBe('ok ok outdated ok');
    expect(item?.outcome).toBe('healed');
    for (const slot of [0, 1]) testSet.faulty[slot]!.pretend('offline');
    expect(await testSet.get('key')).toEqual(content(200_000, 2));
  });

  it.each([
    ['in part files', 1_500_000],
    ['in metadata', 900],
  ])('detects shards on the wrong drives, and restores each to its own: %s', async (_, size) => {
    await using testSet = await TestSet.begin(4);
    const bytes = content(size);
    await testSet.put('key', bytes);
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const [a, b] of choices(4, 2) as [number, number][]) {
      // This happens if two drives are swapped during a write, or if an operator copies directories between drives.
      files.swap(a, b);
      expect((await testSet.get('key')).equals(bytes), `drives ${a} and ${b}`).toBe(true);
      expect(await heal(testSet, 'key', { scan: 'normal' })).toMatchObject([{ outcome: 'healed' }]);
      expect(files.changed(), `drives ${a} and ${b}`).toEqual([]);

      files.swap(a, b);
      await updateMetadata(testSet.context, BUCKET, 'key', {}, (current) => current).catch((error: unknown) =>
        expect(error).toMatchObject({ code: 'write-quorum' }),
      );
      await testSet.idle();
      expect((await testSet.get('key')).equals(bytes), `drives ${a} and ${b}`).toBe(true);
      const [item] = await heal(testSet, 'key', { scan: 'normal' });
      expect(item?.outcome, item?.reason).toBe('healed');
      expect(await heal(testSet, 'key', { scan: 'parity', isDryRun: true })).toMatchObject([{ outcome: 'ok' }]);
      files.restore();
    }
  });

  it('writes only metadata if the data is intact', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000, 1));
    await testSet.idle();
    testSet.faulty[2]!.pretend('offline');
    await updateMetadata(testSet.context, BUCKET, 'key', {}, ({ metaSys }) => ({
      metaUser: new Map([
        ['etag', 'x'],
        ['tag', 'new'],
      ]),
      metaSys,
    }));
    await testSet.idle();
    testSet.faulty[2]!.pretend(undefined);
    rmSync(join(testSet.paths[3]!, BUCKET, 'key', 'xl.meta'));
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(item?.outcome).toBe('healed');
    expect(testSet.faulty.map((drive) => drive.counts.get('writePart') ?? 0)).toEqual([1, 1, 1, 1]);
    expect(readFileSync(join(testSet.paths[2]!, BUCKET, 'key', 'xl.meta')).length).toBe(
      readFileSync(join(testSet.paths[0]!, BUCKET, 'key', 'xl.meta')).length,
    );
    expect(await testSet.get('key')).toEqual(content(300_000, 1));
  });

  it('skips and reports offline drives', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    new ObjectFiles(testSet, BUCKET, 'key').damage(0, 'no folder');
    testSet.faulty[3]!.pretend('offline');
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(states(item, 'before')).toBe('missing ok ok offline');
    expect(states(item, 'after')).toBe('ok ok ok offline');
  });

  it('reports why each drive could not be healed', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    files.damage(0, 'no folder');
    files.damage(1, 'no folder');
    testSet.faulty[0]!.misbehave('writePart', { fail: 'drive-full' });
    const [item] = await heal(testSet, 'key', { scan: 'normal' });
    expect(item?.outcome).toBe('failed');
    expect(item?.reason).toContain('drive-full');
    expect(states(item, 'after')).toBe('missing ok ok ok');
    expect(item?.drives[0]?.reason).toContain('drive-full');
    testSet.faulty[0]!.behave();
    expect((await heal(testSet, 'key'))[0]?.outcome).toBe('healed');
    expect(files.changed()).toEqual([]);
    expect(leftovers(testSet)).toEqual([]);
  });

  it("removes unreadable metadata from a drive that missed the object's deletion, once every other drive confirms it", async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const damaged = join(testSet.paths[2]!, BUCKET, 'key', 'xl.meta');
    writeFileSync(damaged, 'rotten');
    await deleteObject(testSet.context, BUCKET, 'key', { versioning: 'unversioned' });
    await testSet.idle();
    // No journal says that this drive missed a deletion. The other drives may have lost the folder, and may get it
    // back.
    expect(await heal(testSet, 'key')).toMatchObject([{ outcome: 'dangling' }]);
    expect(await heal(testSet, 'key', { isLikely: true, missedBy: new Set([1]) })).toMatchObject([
      { outcome: 'dangling' },
    ]);
    testSet.faulty[0]!.pretend('offline');
    await heal(testSet, 'key', { isLikely: true, missedBy: new Set([2]) });
    expect(existsSync(damaged)).toBe(true);
    testSet.faulty[0]!.pretend(undefined);
    expect(await heal(testSet, 'key', { isLikely: true, missedBy: new Set([2]) })).toMatchObject([
      { outcome: 'healed', drives: [{}, {}, { before: 'corrupt', after: 'missing' }, {}] },
    ]);
    expect(await heal(testSet, 'key')).toEqual([]);
    expect(existsSync(dirname(damaged)), 'its data went too').toBe(false);
    expect(leftovers(testSet)).toEqual([]);
  });

  it.each(['readXlMeta', 'verifyPart'] as const)('replaces files without read permission: %s', async (call) => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    testSet.faulty[1]!.misbehave(call, { fail: 'file-access-denied' });
    const [item] = await heal(testSet, 'key', { isDryRun: true });
    expect(item).toMatchObject({
      outcome: 'healable',
      drives: [{ before: 'ok' }, { before: 'corrupt' }, { before: 'ok' }, { before: 'ok' }],
    });
    expect(await heal(testSet, 'key')).toMatchObject([{ outcome: 'healed' }]);
    expect(files.changed()).toEqual([]);
  });

  it('keeps unreadable metadata while half of the drives have metadata', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(3000));
    await testSet.idle();
    const paths = testSet.paths.map((path) => join(path, BUCKET, 'key', 'xl.meta'));
    for (const path of paths.slice(0, 2)) writeFileSync(path, 'rotten');
    for (const path of paths.slice(2)) rmSync(path);
    await heal(testSet, 'key', { isLikely: true, missedBy: new Set([0, 1]) });
    expect(paths.map((path) => existsSync(path))).toEqual([true, true, false, false]);
  });

  it('passes a version on too few drives to the handler of dangling versions', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const slot of [0, 1, 2]) files.damage(slot, 'no folder');
    const strays: unknown[] = [];
    const onDangling: NonNullable<ObjectHealOptions['onDangling']> = (stray) => {
      strays.push({ holders: stray.holders, isCertain: stray.isCertain });
      return Promise.resolve(stray.result);
    };
    expect(await heal(testSet, 'key', { onDangling })).toMatchObject([{ outcome: 'dangling' }]);
    testSet.faulty[0]!.pretend('offline');
    expect(await heal(testSet, 'key', { onDangling })).toMatchObject([{ outcome: 'failed' }]);
    expect(strays).toEqual([
      { holders: [3], isCertain: true },
      { holders: [3], isCertain: false },
    ]);
    expect(files.isThere(3)).toBe(true);
  });

  it('treats a version on too few drives as dangling even if the metadata of one is damaged', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    for (const path of testSet.paths.slice(0, 2)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
    writeFileSync(join(testSet.paths[2]!, BUCKET, 'key', 'xl.meta'), 'rotten');
    expect(await heal(testSet, 'key')).toMatchObject([{ outcome: 'dangling' }]);
  });

  it('needs no data for a deleted version that MinIO keeps until its deletion is replicated', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(50));
    await updateMetadata(testSet.context, BUCKET, 'key', {}, ({ metaUser, metaSys }) => ({
      metaUser,
      metaSys: new Map([
        ...metaSys,
        ['x-minio-internal-purgestatus', Buffer.from('arn:minio:replication::1:b=FAILED;')],
      ]),
    }));
    await testSet.idle();
    for (const path of testSet.paths) {
      const file = join(path, BUCKET, 'key', 'xl.meta');
      writeFileSync(file, serializeXlMeta({ ...parseXlMeta(readFileSync(file)), inline: new Map() }));
    }
    expect(await heal(testSet, 'key', { isDryRun: true })).toMatchObject([{ outcome: 'ok' }]);
    rmSync(join(testSet.paths[1]!, BUCKET, 'key'), { recursive: true });
    expect(await heal(testSet, 'key')).toMatchObject([{ outcome: 'healed' }]);
    expect(await heal(testSet, 'key')).toMatchObject([{ outcome: 'ok' }]);
  });

  it('does not lose an overwrite that runs concurrently', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    let last = 0;
    const writes = (async () => {
      for (let seed = 2; seed < 20; seed++) {
        await testSet.put('key', content(250_000, seed));
        last = seed;
        rmSync(join(testSet.paths[seed % 4]!, BUCKET, 'key'), { recursive: true, force: true });
      }
    })();
    const heals = (async () => {
      for (let i = 0; i < 30; i++) await heal(testSet, 'key', { scan: 'normal' });
    })();
    await Promise.all([writes, heals]);
    await testSet.idle();
    await heal(testSet, 'key');
    expect(await testSet.get('key')).toEqual(content(250_000, last));
  });
});
