import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { silentLog } from '../../../../src/shared/base/index.js';
import { healWholeDrive } from '../../../../src/engine/store/heal/tracker-file.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';

const SLOT = 2;

function storeOver(testSet: TestSet): Store {
  const { deployment, locker, clock, random } = testSet.context;
  return createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause });
}

const put = (store: Store, key: string): Promise<unknown> =>
  store.put(BUCKET, key, body(content(3000)), { metaUser: new Map(), finalize: finalizeWithMd5 });
const isHealing = (testSet: TestSet): boolean => {
  const [set] = testSet.context.deployment.pools[0]!.sets;
  return set!.isHealing(set!.drives[SLOT]!);
};
const generationOn = (path: string): string => join(path, '.minio.sys/mts/generation', String(SLOT));

describe('a drive that has the right identity but outdated contents', () => {
  it('is rebuilt if it is an old copy', async () => {
    await using testSet = await TestSet.begin(4);
    const store = storeOver(testSet);
    await store.recover();
    store.healing.start();
    await put(store, 'before');
    await until(() => testSet.paths.every((path) => existsSync(generationOn(path))));
    await store.healing.close();
    await store.idle();
    const copy = `${testSet.paths[SLOT]!}-copy`;
    cpSync(testSet.paths[SLOT]!, copy, { recursive: true });

    const later = storeOver(testSet);
    await later.recover();
    later.healing.start();
    // Write as another node would, so that the store `later` does not count this change itself.
    await testSet.put('after', content(3000));
    await until(
      async () =>
        Buffer.from(await testSet.drives[0]!.readFile('.minio.sys', `mts/generation/${SLOT}`)).toString() !==
        readFileSync(generationOn(copy)).toString(),
    );
    await later.healing.close();
    await later.idle();
    rmSync(testSet.paths[SLOT]!, { recursive: true });
    cpSync(copy, testSet.paths[SLOT]!, { recursive: true });

    await testSet.restart();
    const last = storeOver(testSet);
    await last.recover();
    expect(isHealing(testSet)).toBe(true);
    last.healing.start();
    await until(() => last.healing.driveHeals()[0]?.isFinished === true);
    await last.healing.close();
    expect(existsSync(join(testSet.paths[SLOT]!, BUCKET, 'after/xl.meta'))).toBe(true);

    await testSet.restart();
    await storeOver(testSet).recover();
    expect(isHealing(testSet)).toBe(false);
  });

  it('is rebuilt if an old copy replaced it between two checks of a running server', async () => {
    await using testSet = await TestSet.begin(4);
    const path = testSet.paths[SLOT]!;
    const copy = `${path}-copy`;
    cpSync(path, copy, { recursive: true });
    const store = storeOver(testSet);
    await store.recover();
    store.healing.start();
    await put(store, 'since');
    await until(() => testSet.paths.every((each) => existsSync(generationOn(each))));

    renameSync(path, `${path}-away`);
    renameSync(copy, path);
    await until(() => existsSync(join(path, BUCKET, 'since/xl.meta')));
    await until(() => existsSync(generationOn(path)) && !isHealing(testSet));
    expect(store.healing.driveHeals()).toMatchObject([{ isFinished: true }]);
    await store.healing.close();
  });

  it('is rebuilt if it has its format.json but no data', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(3000));
    await testSet.idle();
    rmSync(testSet.paths[SLOT]!, { recursive: true });
    mkdirSync(join(testSet.paths[SLOT]!, '.minio.sys'), { recursive: true });
    const store = storeOver(testSet);
    await store.recover();
    expect(isHealing(testSet)).toBe(true);
    store.healing.start();
    await until(() => store.healing.driveHeals()[0]?.isFinished === true);
    await store.healing.close();
    expect(existsSync(join(testSet.paths[SLOT]!, BUCKET, 'key/xl.meta'))).toBe(true);
  });

  it('is not confused with a drive that was temporarily offline', async () => {
    await using testSet = await TestSet.begin(4);
    const store = storeOver(testSet);
    await store.recover();
    store.healing.start();
    await put(store, 'before');
    await until(() => testSet.paths.every((path) => existsSync(generationOn(path))));
    testSet.faulty[SLOT]!.pretend('offline');
    await put(store, 'missed');
    await until(
      async () => Buffer.from(await testSet.drives[0]!.readFile('.minio.sys', 'mts/generation/0')).toString() !== '1',
    );
    testSet.faulty[SLOT]!.pretend(undefined);
    await until(() => existsSync(join(testSet.paths[SLOT]!, BUCKET, 'missed/xl.meta')));
    expect(isHealing(testSet)).toBe(false);
    await store.healing.close();
  });
});

describe('drives that MinIO replaced and healed, and that therefore lack the generation counter of mts,', () => {
  /** Leaves drives 0 and 1 with all data but without a generation counter, and empties the drive in SLOT. */
  async function replaceDrives(testSet: TestSet): Promise<void> {
    for (const path of testSet.paths) rmSync(join(path, BUCKET), { recursive: true });
    const store = storeOver(testSet);
    await store.recover();
    await store.makeBucket(BUCKET, {});
    store.healing.start();
    await put(store, 'key');
    await until(() =>
      testSet.paths.every((path) => [0, 1, 2, 3].every((slot) => existsSync(join(generationOn(path), `../${slot}`)))),
    );
    await store.healing.close();
    await store.idle();
    for (const slot of [0, 1]) rmSync(join(testSet.paths[slot]!, '.minio.sys/mts'), { recursive: true });
    rmSync(testSet.paths[SLOT]!, { recursive: true });
    mkdirSync(join(testSet.paths[SLOT]!, '.minio.sys'), { recursive: true });
    await testSet.restart();
  }

  async function expectAllHealed(testSet: TestSet, store: Store): Promise<void> {
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    store.healing.start();
    await until(() => !set.drives.some((drive) => set.isHealing(drive!)));
    await store.healing.close();
    expect(existsSync(join(testSet.paths[SLOT]!, BUCKET, 'key/xl.meta'))).toBe(true);
  }

  it('count as up to date if the set has too few other drives', async () => {
    await using testSet = await TestSet.begin(4);
    await replaceDrives(testSet);
    const store = storeOver(testSet);
    await store.recover();
    await expect(testSet.get('absent')).rejects.toMatchObject({ code: 'object-not-found' });
    await expectAllHealed(testSet, store);
  });

  it('are all healed completely, even if most drives of the set are marked for healing at once', async () => {
    await using testSet = await TestSet.begin(4);
    await replaceDrives(testSet);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    for (const slot of [0, 1]) await healWholeDrive(set, slot, testSet.context.clock);
    const store = storeOver(testSet);
    await store.recover();
    await expectAllHealed(testSet, store);
  });
});
