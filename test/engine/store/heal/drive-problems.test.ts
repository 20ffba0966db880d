// @module-tag long
import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import type { ErasureSet } from '../../../../src/engine/cluster/index.js';
import type { Drive, DriveInfo } from '../../../../src/engine/drive/index.js';
import { describeOutOfSpace, capacityOf, describeTooSmall } from '../../../../src/engine/store/heal/drive-capacity.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';
import { filesBelow } from '../../../support/drives/damage.js';
import { healingOf, journalEntries, wanting } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';

const MiB = 1024 * 1024;

function driveOf(endpoint: string, info: Partial<DriveInfo>): Drive {
  const space = { usedBytes: 0, freeBytes: 0, totalInodes: 0, freeInodes: 0, ...info };
  return { endpoint, state: 'online', info: () => Promise.resolve(space) } as unknown as Drive;
}

const setOf = (drives: readonly Drive[]): ErasureSet =>
  ({ drives, size: drives.length, isHealing: (drive: Drive) => drive === drives[0] }) as unknown as ErasureSet;

describe('the capacity that a drive needs', () => {
  const words = async (own: Partial<DriveInfo>, other: Partial<DriveInfo>): Promise<string | undefined> => {
    const drives = [driveOf('/new', own), driveOf('/a', other), driveOf('/b', { ...other, usedBytes: 900 * MiB })];
    const room = await capacityOf(setOf(drives), drives[0]!);
    return describeTooSmall(drives[0]!, room!);
  };

  it('is the usage of the other drives of its set, whatever their size', async () => {
    expect(await words({ freeBytes: 100 * MiB }, { usedBytes: 300 * MiB, freeBytes: 1 })).toBe(
      'drive /new is too small for its set: it has 100 MiB and needs 300 MiB to match the other drives; replace it with a larger drive',
    );
    expect(await words({ freeBytes: 100 * MiB }, { usedBytes: 30 * MiB, freeBytes: 9000 * MiB })).toBeUndefined();
  });

  it('includes inodes if the file system limits them', async () => {
    const other = { totalInodes: 9000, freeInodes: 4000 };
    expect(await words({ totalInodes: 1000, freeInodes: 900 }, other)).toMatch(/1000 inodes and needs 5000/);
    expect(await words({}, other)).toBeUndefined();
  });

  it('is reported with the advice to delete unrelated files if the drive uses more space than the other drives of its set', async () => {
    const drives = [driveOf('/new', { usedBytes: 500 * MiB }), driveOf('/a', { usedBytes: 300 * MiB })];
    const room = await capacityOf(setOf(drives), drives[0]!);
    expect(describeOutOfSpace(drives[0]!, room!)).toMatch(
      /it has 500 MiB, .* hold 300 MiB; delete unrelated files from it/,
    );
  });
});

describe('a drive that cannot be healed', () => {
  it('is reported once if it is full, and resumes healing when there is space', async () => {
    await using testSet = await TestSet.begin(4);
    for (let i = 0; i < 5; i++) await testSet.put(`key-${i}`, content(300_000, i));
    await testSet.idle();
    rmSync(join(testSet.paths[1]!, BUCKET), { recursive: true });
    testSet.faulty[1]!.misbehave('stage', { fail: 'drive-full' });
    const healing = healingOf(testSet);
    healing.start();
    await until(() => healing.problems()[0]?.kind === 'full');
    await until(() => (healing.driveHeals()[0]?.retryAttempts ?? 0) >= 2);
    expect(healing.driveHeals()[0]).toMatchObject({ isFinished: false, itemsHealed: 0, itemsFailed: 0 });
    expect(testSet.warnings.filter((warning) => /ran out of space|too small/.test(warning))).toHaveLength(1);
    testSet.faulty[1]!.behave();
    await until(() => healing.problems().length === 0);
    expect(healing.driveHeals()).toMatchObject([{ isFinished: true, itemsHealed: 5 }]);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });

  it('is reported with the reason while its files belong to another user', async () => {
    await using testSet = await TestSet.begin(4);
    testSet.faulty[2]!.misbehave('stage', { fail: 'file-access-denied' });
    for (let i = 0; i < 5; i++) await testSet.put(`key-${i}`, content(3000, i));
    await testSet.idle();
    const healing = healingOf(testSet);
    healing.start();
    await until(() => healing.problems().length > 0);
    expect(healing.problems()).toMatchObject([{ endpoint: testSet.paths[2], kind: 'denied' }]);
    expect(testSet.warnings.filter((warning) => warning.includes('cannot be healed'))).toHaveLength(1);
    testSet.faulty[2]!.behave();
    await until(async () => (await journalEntries(testSet)) === 0);
    await until(() => healing.problems().length === 0);
    await healing.close();
  });
});

describe('a drive whose bucket directory was removed', () => {
  it('is not healthy until the bucket is rebuilt, even without reads or writes', async () => {
    await using testSet = await TestSet.begin(4);
    for (let i = 0; i < 20; i++) await testSet.put(`key-${i}`, content(3000, i));
    await testSet.idle();
    const healing = healingOf(testSet);
    healing.start();
    await until(() => healing.scanner().cycle > 0 && !healing.scanner().isRunning);
    const folder = join(testSet.paths[3]!, BUCKET);
    const before = filesBelow(folder);
    const away = join(mkdtempSync(`${testSet.paths[3]!}-away-`), BUCKET);
    renameSync(folder, away);
    const [set] = testSet.context.deployment.pools[0]!.sets;
    await until(() => set!.isHealing(set!.drives[3]!));
    await until(() => !set!.isHealing(set!.drives[3]!));
    await healing.close();
    expect([...filesBelow(folder).keys()]).toEqual([...before.keys()]);
    rmSync(join(away, '..'), { recursive: true });
  });

  it('is also detected if the directory exists but its contents are gone', async () => {
    await using testSet = await TestSet.begin(4);
    for (let i = 0; i < 150; i++) await testSet.put(`key-${i}`, content(100, i));
    await testSet.idle();
    const healing = healingOf(testSet);
    healing.start();
    await until(() => healing.scanner().cycle > 0 && !healing.scanner().isRunning);
    const folder = join(testSet.paths[3]!, BUCKET);
    const before = filesBelow(folder);
    for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true });
    const [set] = testSet.context.deployment.pools[0]!.sets;
    await until(() => set!.isHealing(set!.drives[3]!));
    await until(() => !set!.isHealing(set!.drives[3]!));
    await healing.close();
    expect([...filesBelow(folder).keys()]).toEqual([...before.keys()]);
  });

  it('is distinguished from one that was offline when the bucket was created', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(3000));
    await testSet.idle();
    rmSync(join(testSet.paths[3]!, BUCKET), { recursive: true });
    await testSet.drives[0]!.noteMissed([3], { volume: BUCKET, path: '' });
    const healing = healingOf(testSet);
    const items = healing.heal(
      { bucket: BUCKET },
      { recursive: false, isDryRun: false, scan: 'normal', remove: false },
    );
    for await (const { outcome } of items) expect(outcome).toBe('healed');
    const [set] = testSet.context.deployment.pools[0]!.sets;
    expect(set!.isHealing(set!.drives[3]!)).toBe(false);
    await healing.close();
  });
});
