import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import type { Clock } from '../../../../src/shared/base/index.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import { DriveQuarantine } from '../../../../src/engine/store/heal/quarantine.js';
import type { HealItem } from '../../../../src/engine/store/repair/types.js';
import { BUCKET, TestSet, content, leftovers } from '../../../support/drives/test-set.js';
import { ObjectFiles } from '../../../support/drives/damage.js';

const MINUTE_MS = 60_000;

class LaterClock implements Clock {
  aheadMs = 0;
  now = (): number => Date.now() + this.aheadMs;
  nextModTimeNs = (): bigint => BigInt(this.now()) * 1_000_000n;
  monotonicMs = (): number => performance.now() + this.aheadMs;
}

/** A test set in which three of four copies of an object were removed by hand. */
async function stranded(size = 300_000): Promise<
  {
    testSet: TestSet;
    files: ObjectFiles;
    quarantine: DriveQuarantine;
    clock: LaterClock;
    heal: () => Promise<HealItem[]>;
  } & AsyncDisposable
> {
  const testSet = await TestSet.begin(4);
  await testSet.put('dir/key', content(size));
  await testSet.idle();
  const files = new ObjectFiles(testSet, BUCKET, 'dir/key');
  for (const slot of [0, 1, 2]) files.damage(slot, 'no folder');
  const clock = new LaterClock();
  const quarantine = new DriveQuarantine({ ...testSet.context, clock });
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  const heal = (): Promise<HealItem[]> =>
    healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'dir/key' },
      { isDryRun: false, scan: 'normal', onDangling: (stray) => quarantine.handleDangling(stray) },
    );
  return { testSet, files, quarantine, clock, heal, [Symbol.asyncDispose]: () => testSet[Symbol.asyncDispose]() };
}

describe('the quarantine', () => {
  it.each([5000, 300_000])(
    'receives a dangling version of %d bytes only after two heals have found it and it is an hour old, and restores it unchanged',
    async (size) => {
      await using stuck = await stranded(size);
      const { testSet, files, quarantine, clock, heal } = stuck;
      expect((await heal())[0]?.outcome).toBe('dangling');
      clock.aheadMs = 11 * MINUTE_MS;
      expect((await heal())[0]?.outcome, 'too young').toBe('dangling');
      clock.aheadMs = 61 * MINUTE_MS;
      expect((await heal())[0]?.outcome).toBe('quarantined');
      expect(files.isThere(3)).toBe(false);
      expect(await heal()).toEqual([]);

      const [entry, ...others] = await quarantine.list();
      expect(others).toEqual([]);
      expect(entry).toMatchObject({
        bucket: BUCKET,
        object: 'dir/key',
        versionId: 'null',
        size,
        drives: [testSet.paths[3]],
      });

      expect(await quarantine.restore(entry!.id)).toMatchObject({ unreadable: { name: `${BUCKET}/dir/key` } });
      expect(files.changed()).toEqual([0, 1, 2]);
      expect(await quarantine.list()).toEqual([]);
      files.restore();
      expect(await testSet.get('dir/key')).toEqual(content(size));
      expect(leftovers(testSet)).toEqual([]);
    },
  );

  it.each([5000, 300_000])(
    'restores a version of %d bytes that is already back on its drives, without replacing its files',
    async (size) => {
      await using stuck = await stranded(size);
      const { testSet, files, quarantine, clock, heal } = stuck;
      await heal();
      clock.aheadMs = 61 * MINUTE_MS;
      await heal();
      files.restore();
      const [entry] = await quarantine.list();
      const quarantined = join(testSet.paths[3]!, '.minio.sys/mts/quarantine', entry!.id);
      for (const name of readdirSync(quarantined, { recursive: true, encoding: 'utf8' }))
        if (name.endsWith('part.1')) writeFileSync(join(quarantined, name), 'damaged');
      expect(await quarantine.restore(entry!.id)).toEqual({});
      expect([files.changed(), await quarantine.list(), leftovers(testSet)]).toEqual([[], [], []]);
    },
  );

  it('lists and keeps an entry whose age cannot be read', async () => {
    await using stuck = await stranded();
    const { testSet, quarantine, clock, heal } = stuck;
    await heal();
    clock.aheadMs = 61 * MINUTE_MS;
    await heal();
    const [entry] = await quarantine.list();
    const about = join(testSet.paths[3]!, '.minio.sys/mts/quarantine', entry!.id, 'about.json');
    const right = readFileSync(about);
    clock.aheadMs = 1000 * MINUTE_MS;
    writeFileSync(about, right.subarray(0, 20));
    expect(await quarantine.list()).toMatchObject([{ bucket: '', object: '' }]);
    expect(await quarantine.empty({ olderThanMs: MINUTE_MS })).toBe(0);
    writeFileSync(about, right);
    testSet.faulty[3]!.misbehave('readFile', { fail: 'drive-timeout' });
    expect(await quarantine.empty({ olderThanMs: MINUTE_MS })).toBe(0);
    testSet.faulty[3]!.behave();
    expect(await quarantine.list()).toHaveLength(1);
    await quarantine.restore(entry!.id);
  });

  it('receives no version that was found dangling only once, and none while a drive is offline', async () => {
    await using stuck = await stranded();
    const { testSet, files, clock, heal } = stuck;
    clock.aheadMs = 2 * 61 * MINUTE_MS;
    expect((await heal())[0]?.outcome).toBe('dangling');
    clock.aheadMs += 11 * MINUTE_MS;
    testSet.faulty[0]!.pretend('offline');
    expect((await heal())[0]?.outcome).toBe('failed');
    expect(files.isThere(3)).toBe(true);
    await expect(testSet.get('dir/key')).rejects.toMatchObject({ code: 'object-not-found' });
    expect(files.isThere(3), 'a GET deletes nothing').toBe(true);
  });

  it('includes damaged metadata that is left beside a quarantined version', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const folders = testSet.paths.map((path) => join(path, BUCKET, 'key'));
    for (const folder of folders.slice(0, 2)) rmSync(folder, { recursive: true });
    writeFileSync(join(folders[2]!, 'xl.meta'), 'rotten');
    const quarantine = new DriveQuarantine(testSet.context);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const items = await healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'key' },
      {
        isDryRun: false,
        scan: 'normal',
        onDangling: (stray) => quarantine.put(stray),
        onRemnant: (remnant) => quarantine.putRemnant(remnant),
      },
    );
    expect(items.map(({ outcome }) => outcome)).toEqual(['quarantined', 'quarantined']);
    expect(folders.filter((folder) => existsSync(folder))).toEqual([]);
    expect(await quarantine.list()).toHaveLength(2);
  });

  it('leaves the other versions of the object alone', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000, 1), { versioning: 'enabled' });
    const old = await testSet.put('key', content(300_000, 2), { versioning: 'enabled' });
    await testSet.put('key', content(300_000, 3), { versioning: 'enabled' });
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const slot of [0, 1, 2]) rmSync(`${files.folders[slot]!}/${old.dataDir}`, { recursive: true });
    const quarantine = new DriveQuarantine(testSet.context);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const items = await healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'key' },
      { isDryRun: false, scan: 'normal', onDangling: (stray) => quarantine.put(stray) },
    );
    expect(items.map(({ outcome }) => outcome)).toEqual(['ok', 'quarantined', 'ok']);
    expect(await testSet.get('key')).toEqual(content(300_000, 3));
    await quarantine.restore((await quarantine.list())[0]!.id);
    expect(files.changed()).toEqual([0, 1, 2]);
    files.restore();
    expect(await testSet.get('key', { versionId: old.versionId })).toEqual(content(300_000, 2));
  });

  it('completes a restore that one drive missed when it is repeated', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const slot of [0, 1, 2]) files.damage(slot, 'no part');
    const quarantine = new DriveQuarantine(testSet.context);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    await healObject(
      { context: testSet.context, set, volume: BUCKET, path: 'key' },
      { isDryRun: false, scan: 'normal', onDangling: (stray) => quarantine.put(stray) },
    );
    const [entry] = await quarantine.list();
    testSet.faulty[3]!.pretend('offline');
    await quarantine.restore(entry!.id);
    testSet.faulty[3]!.behave();

    await quarantine.restore(entry!.id);
    expect(await quarantine.list()).toEqual([]);
    expect(files.changed()).toEqual([0, 1, 2]);
  });

  it('refuses to restore a version over an object that was written since, and deletes an entry only once it is older than the given age', async () => {
    await using stuck = await stranded();
    const { testSet, quarantine, clock, heal } = stuck;
    await heal();
    clock.aheadMs = 61 * MINUTE_MS;
    await heal();
    const [entry] = await quarantine.list();
    await testSet.put('dir/key', content(100));
    await expect(quarantine.restore(entry!.id)).rejects.toMatchObject({ code: 'precondition-failed' });
    await expect(quarantine.restore('nothing')).rejects.toMatchObject({ code: 'object-not-found' });
    expect(await quarantine.empty({ olderThanMs: MINUTE_MS })).toBe(0);
    clock.aheadMs += 2 * MINUTE_MS;
    expect(await quarantine.empty({ olderThanMs: MINUTE_MS })).toBe(1);
    expect(await quarantine.list()).toEqual([]);
    expect(await testSet.get('dir/key')).toEqual(content(100));
  });

  it('receives the files that a deletion left on a drive with a corrupted xl.meta, but not the objects below that key', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.put('key/below', content(300_000));
    await testSet.idle();
    const folder = join(testSet.paths[2]!, BUCKET, 'key');
    writeFileSync(join(folder, 'xl.meta'), 'rotten');
    await deleteObject(testSet.context, BUCKET, 'key', { versioning: 'unversioned' });
    await testSet.idle();
    const quarantine = new DriveQuarantine(testSet.context);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const heal = (): Promise<HealItem[]> =>
      healObject(
        { context: testSet.context, set, volume: BUCKET, path: 'key' },
        { isDryRun: false, scan: 'normal', onRemnant: (remnant) => quarantine.putRemnant(remnant) },
      );
    expect(await heal()).toMatchObject([{ outcome: 'quarantined' }]);
    expect(await heal()).toEqual([]);
    expect(readdirSync(folder)).toEqual(['below']);
    const [entry] = await quarantine.list();
    expect(entry).toMatchObject({ bucket: BUCKET, object: 'key', versionId: '', drives: [testSet.paths[2]] });
    expect(readdirSync(join(testSet.paths[2]!, '.minio.sys/mts/quarantine', entry!.id))).toHaveLength(3);
    await expect(quarantine.restore(entry!.id)).rejects.toMatchObject({ code: 'precondition-failed' });
    expect(await quarantine.empty({ olderThanMs: 0 })).toBe(1);
    expect(await testSet.get('key/below')).toEqual(content(300_000));
  });
});
