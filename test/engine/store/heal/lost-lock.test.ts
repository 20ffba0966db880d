import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { StorageError } from '../../../../src/shared/base/index.js';
import type { Locker } from '../../../../src/engine/cluster/index.js';
import { healObject } from '../../../../src/engine/store/heal/heal-object.js';
import type { ObjectHealOptions } from '../../../../src/engine/store/heal/heal-options.js';
import { DriveQuarantine } from '../../../../src/engine/store/heal/quarantine.js';
import { removeStale } from '../../../../src/engine/store/heal/remove-stale.js';
import type { HealItem } from '../../../../src/engine/store/heal/types.js';
import { BUCKET, TestSet, content, leftovers } from '../../../support/drives/test-set.js';
import { ObjectFiles } from '../../../support/drives/damage.js';

/** Grants locks that have already expired, so that other writers can take them. */
const expired: Locker = {
  acquire: () =>
    Promise.resolve({
      signal: new AbortController().signal,
      check: () => {
        throw new StorageError('write-quorum', 'the lock was lost');
      },
      release: () => undefined,
    }),
};

function heal(testSet: TestSet, locker: Locker, options: Partial<ObjectHealOptions> = {}): Promise<HealItem[]> {
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  return healObject(
    { context: { ...testSet.context, locker }, set, volume: BUCKET, path: 'key' },
    { isDryRun: false, scan: 'normal', ...options },
  );
}

/** Leaves the object on one drive of four. */
async function makeDangling(testSet: TestSet): Promise<void> {
  await testSet.put('key', content(300_000, 1));
  await testSet.idle();
  for (const path of testSet.paths.slice(0, 3)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
}

describe('a heal that has lost its lock', () => {
  it.each(['quarantine', 'remove'])('does not %s the object that replaced a dangling one', async (action) => {
    await using testSet = await TestSet.begin(4);
    await makeDangling(testSet);
    const quarantine = new DriveQuarantine(testSet.context);
    let written: ObjectFiles | undefined;
    const items = await heal(testSet, expired, {
      onDangling: async (dangling) => {
        await testSet.put('key', content(300_000, 2));
        await testSet.idle();
        written = new ObjectFiles(testSet, BUCKET, 'key');
        return action === 'quarantine' ? quarantine.put(dangling) : removeStale(dangling);
      },
    });
    expect(items).toMatchObject([{ outcome: 'failed' }]);
    expect(written?.changed()).toEqual([]);
    expect(await quarantine.list()).toEqual([]);
    expect(leftovers(testSet)).toEqual([]);
  });

  it('does not restore a quarantined version', async () => {
    await using testSet = await TestSet.begin(4);
    await makeDangling(testSet);
    const quarantine = new DriveQuarantine(testSet.context);
    await heal(testSet, testSet.context.locker, { onDangling: (dangling) => quarantine.put(dangling) });
    const [entry] = await quarantine.list();
    const restoring = new DriveQuarantine({ ...testSet.context, locker: expired }).restore(entry!.id);
    await expect(restoring).rejects.toMatchObject({ code: 'write-quorum' });
    expect(await heal(testSet, testSet.context.locker)).toEqual([]);
    await quarantine.restore(entry!.id);
    expect(await heal(testSet, testSet.context.locker)).toMatchObject([{ outcome: 'dangling' }]);
  });

  it('does not rewrite corrupted metadata', async () => {
    await using testSet = await TestSet.begin(4);
    for (const seed of [1, 2]) await testSet.put('key', content(5000, seed), { versioning: 'enabled' });
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    writeFileSync(join(testSet.paths[2]!, BUCKET, 'key/xl.meta'), 'corrupted');
    await expect(heal(testSet, expired)).rejects.toMatchObject({ code: 'write-quorum' });
    expect(files.changed()).toEqual([2]);
  });
});
