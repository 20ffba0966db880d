import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { StorageError } from '../../../src/base/index.js';
import type { Locker } from '../../../src/cluster/index.js';
import { healObject } from '../../../src/store/heal/heal-object.js';
import type { ObjectHealOptions } from '../../../src/store/heal/heal-options.js';
import { DriveQuarantine } from '../../../src/store/heal/quarantine.js';
import { removeStale } from '../../../src/store/heal/remove-stale.js';
import type { HealItem } from '../../../src/store/heal/types.js';
import { BUCKET, Life, content, litter } from '../life.js';
import { ObjectFiles } from './damage.js';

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

function heal(life: Life, locker: Locker, options: Partial<ObjectHealOptions> = {}): Promise<HealItem[]> {
  const set = life.context.deployment.pools[0]!.sets[0]!;
  return healObject(
    { context: { ...life.context, locker }, set, volume: BUCKET, path: 'key' },
    { isDryRun: false, scan: 'normal', ...options },
  );
}

/** Leaves the object on one drive of four. */
async function makeDangling(life: Life): Promise<void> {
  await life.put('key', content(300_000, 1));
  await life.idle();
  for (const path of life.paths.slice(0, 3)) rmSync(join(path, BUCKET, 'key'), { recursive: true });
}

describe('a heal that has lost its lock', () => {
  it.each(['quarantine', 'remove'])('does not %s the object that replaced a dangling one', async (action) => {
    await using life = await Life.begin(4);
    await makeDangling(life);
    const quarantine = new DriveQuarantine(life.context);
    let written: ObjectFiles | undefined;
    const items = await heal(life, expired, {
      onDangling: async (dangling) => {
        await life.put('key', content(300_000, 2));
        await life.idle();
        written = new ObjectFiles(life, BUCKET, 'key');
        return action === 'quarantine' ? quarantine.put(dangling) : removeStale(dangling);
      },
    });
    expect(items).toMatchObject([{ outcome: 'failed' }]);
    expect(written?.changed()).toEqual([]);
    expect(await quarantine.list()).toEqual([]);
    expect(litter(life)).toEqual([]);
  });

  it('does not restore a quarantined version', async () => {
    await using life = await Life.begin(4);
    await makeDangling(life);
    const quarantine = new DriveQuarantine(life.context);
    await heal(life, life.context.locker, { onDangling: (dangling) => quarantine.put(dangling) });
    const [entry] = await quarantine.list();
    const restoring = new DriveQuarantine({ ...life.context, locker: expired }).restore(entry!.id);
    await expect(restoring).rejects.toMatchObject({ code: 'write-quorum' });
    expect(await heal(life, life.context.locker)).toEqual([]);
    await quarantine.restore(entry!.id);
    expect(await heal(life, life.context.locker)).toMatchObject([{ outcome: 'dangling' }]);
  });

  it('does not rewrite corrupted metadata', async () => {
    await using life = await Life.begin(4);
    for (const seed of [1, 2]) await life.put('key', content(5000, seed), { versioning: 'enabled' });
    await life.idle();
    const files = new ObjectFiles(life, BUCKET, 'key');
    writeFileSync(join(life.paths[2]!, BUCKET, 'key/xl.meta'), 'corrupted');
    await expect(heal(life, expired)).rejects.toMatchObject({ code: 'write-quorum' });
    expect(files.changed()).toEqual([2]);
  });
});
