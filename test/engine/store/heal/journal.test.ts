// @module-tag long
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { LossList } from '../../../../src/engine/store/losses/loss-list.js';
import { documentsOf } from '../../../../src/engine/store/documents.js';
import { silentLog } from '../../../../src/shared/base/index.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import { DriveProblems } from '../../../../src/engine/store/heal/drive-problems.js';
import { HealQueue } from '../../../../src/engine/store/repair/heal-queue.js';
import { Healer } from '../../../../src/engine/store/heal/healer.js';
import { Journal } from '../../../../src/engine/store/heal/journal.js';
import { DriveQuarantine } from '../../../../src/engine/store/heal/quarantine.js';
import { removeStale } from '../../../../src/engine/store/heal/remove-stale.js';
import type { HealItem } from '../../../../src/engine/store/repair/types.js';
import { listObjects } from '../../../../src/engine/store/list/list.js';
import { recover } from '../../../../src/engine/store/commit/recovery.js';
import { updateMetadata } from '../../../../src/engine/store/write/update-metadata.js';
import { BUCKET, TestSet, content, leftovers } from '../../../support/drives/test-set.js';
import { healingOf, fastPause, journalEntries, wanting } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';

/** Writes objects of every kind, before a drive goes offline. */
async function populate(testSet: TestSet): Promise<void> {
  await testSet.put('gone', content(300_000, 1));
  await testSet.put('overwritten', content(300_000, 2));
  await testSet.put('tagged', content(300_000, 3));
  await testSet.put('versions', content(300_000, 4), { versioning: 'enabled' });
  await testSet.idle();
}

async function change(testSet: TestSet): Promise<void> {
  await deleteObject(testSet.context, BUCKET, 'gone', { versioning: 'unversioned' });
  await testSet.put('overwritten', content(280_000, 12));
  await updateMetadata(testSet.context, BUCKET, 'tagged', {}, ({ metaSys }) => ({
    metaUser: new Map([
      ['etag', 'x'],
      ['tag', 'new'],
    ]),
    metaSys,
  }));
  await deleteObject(testSet.context, BUCKET, 'versions', { versioning: 'enabled' });
  await testSet.put('new/inline', content(5000, 15));
  await testSet.put('new/striped', content(300_000, 16));
  await testSet.idle();
}

function storeOver(testSet: TestSet): Store {
  const { deployment, locker, clock, random } = testSet.context;
  return createStore({ deployment, locker, clock, random, log: silentLog, schedule: fastPause });
}

function journalOf(testSet: TestSet): Journal {
  const { deployment, locker } = testSet.context;
  return new Journal({
    problems: new DriveProblems(silentLog),
    deployment,
    locker,
    log: silentLog,
    queue: new HealQueue(4),
    heal: async ({ set, volume, path, slots }, confirm) => {
      await healObject(
        { context: testSet.context, set, volume, path },
        { isDryRun: false, scan: 'normal', missedBy: slots, onDangling: removeStale, confirm },
      );
    },
    healWholeDrive: () => Promise.reject(new Error('not asked for')),
  });
}

describe('a write that a drive has missed', () => {
  it('makes the heal journal run more often for a while, as does a drive that goes offline or returns', async () => {
    await using testSet = await TestSet.begin(4);
    const journal = journalOf(testSet);
    const quickRounds = async (): Promise<number> => {
      let count = -1;
      do {
        await journal.round(AbortSignal.timeout(60_000));
        count++;
      } while (journal.pauseMs < 5000 && count < 100);
      return count;
    };
    expect(await quickRounds()).toBe(0);
    for (const state of ['offline', undefined] as const) {
      testSet.faulty[2]!.pretend(state);
      expect(await quickRounds()).toBe(20);
    }
    testSet.faulty[2]!.misbehave('stage', { fail: 'drive-not-found' }, 1);
    await testSet.put('key', content(5000));
    await testSet.idle();
    expect(await quickRounds()).toBe(20);
    expect(await journalEntries(testSet)).toBe(0);
  });

  it('is removed from the heal journal if its object has been deleted since, even while only three of five drives are online', async () => {
    await using testSet = await TestSet.begin(5);
    testSet.faulty[4]!.pretend('offline');
    await testSet.put('gone', content(5000));
    await deleteObject(testSet.context, BUCKET, 'gone', { versioning: 'unversioned' });
    await testSet.idle();
    expect(await journalEntries(testSet, 4)).toBe(4);
    testSet.faulty[4]!.pretend(undefined);
    for (const slot of [0, 1]) testSet.faulty[slot]!.pretend('offline');
    const healing = healingOf(testSet);
    healing.start();
    // The offline drives keep their entries.
    await until(async () => (await journalEntries(testSet, 4)) === 2);
    await healing.close();
  });

  it('is healed when the drive returns, without a read: overwrites, deletions, markers, metadata', async () => {
    await using testSet = await TestSet.begin(4);
    await populate(testSet);
    testSet.faulty[2]!.pretend('offline');
    await change(testSet);
    expect(await journalEntries(testSet, 2)).toBe(6 * 3);
    const healing = healingOf(testSet);
    healing.start();
    await until(async () => (await healing.journal())[0]?.drives.find(({ slot }) => slot === 2)?.missed === 6);
    expect(existsSync(join(testSet.paths[2]!, BUCKET, 'gone'))).toBe(true);

    testSet.faulty[2]!.pretend(undefined);
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(readdirSync(join(testSet.paths[2]!, BUCKET)).sort()).toEqual(['new', 'overwritten', 'tagged', 'versions']);
    expect(leftovers(testSet)).toEqual([]);
    for (const slot of [0, 1]) testSet.faulty[slot]!.pretend('offline');
    expect(await testSet.get('overwritten')).toEqual(content(280_000, 12));
    expect(await testSet.get('new/inline')).toEqual(content(5000, 15));
  });

  it('is healed by a manual heal, including deletions', async () => {
    await using testSet = await TestSet.begin(4);
    await populate(testSet);
    testSet.faulty[2]!.pretend('offline');
    await change(testSet);
    testSet.faulty[2]!.pretend(undefined);
    const healing = healingOf(testSet);
    const heal = async (isDryRun: boolean) => {
      const items: HealItem[] = [];
      const options = { recursive: true, isDryRun, scan: 'normal', remove: false } as const;
      for await (const item of healing.heal({ bucket: BUCKET }, options)) items.push(item);
      return Object.fromEntries(items.map(({ object, outcome }) => [object, outcome]));
    };
    expect(await heal(true)).toMatchObject({ gone: 'healable', overwritten: 'healable' });
    expect(await heal(false)).toMatchObject({ gone: 'healed', overwritten: 'healed' });
    expect(existsSync(join(testSet.paths[2]!, BUCKET, 'gone'))).toBe(false);
    await healing.close();
  });

  it('is not healed as a deletion if another drive that lacks the object has missed writes too, or is unavailable', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(5000));
    await testSet.idle();
    for (const slot of [0, 1, 2]) rmSync(join(testSet.paths[slot]!, BUCKET, 'key'), { recursive: true });
    const healing = healingOf(testSet);
    const outcome = async () => {
      const options = { recursive: true, isDryRun: false, scan: 'normal', remove: false } as const;
      for await (const item of healing.heal({ bucket: BUCKET }, options))
        if (item.object === 'key') return item.outcome;
      return undefined;
    };
    await testSet.drives[1]!.noteMissed([0, 3], { volume: BUCKET, path: 'key' });
    expect(await outcome()).toBe('dangling');
    await testSet.drives[1]!.forgetMissed(0, [{ volume: BUCKET, path: 'key' }]);
    testSet.faulty[0]!.pretend('offline');
    expect(await outcome()).toBe('failed');
    expect(existsSync(join(testSet.paths[3]!, BUCKET, 'key/xl.meta'))).toBe(true);
    await healing.close();
  });

  it('is not healed as a deletion if rebuilt drives may have lost the version and another drive cannot be read', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000));
    await testSet.idle();
    // Drives 1 and 2 were replaced and their rebuild failed for this object. Drive 3 missed an earlier change.
    const name = { volume: BUCKET, path: 'key' };
    for (const slot of [1, 2]) rmSync(join(testSet.paths[slot]!, BUCKET, 'key'), { recursive: true });
    for (const drive of testSet.drives) await drive.noteMissed([1, 2], name);
    await testSet.drives[0]!.noteMissed([3], name);
    const { context } = testSet;
    const healer = new Healer({
      context,
      quarantine: new DriveQuarantine(context),
      problems: new DriveProblems(silentLog),
      losses: new LossList(context, documentsOf(context)),
    });
    const missed = { set: context.deployment.pools[0]!.sets[0]!, ...name, slots: new Set([1, 2, 3]) };

    testSet.faulty[0]!.misbehave('readXlMeta', { fail: 'drive-timeout' });
    await healer.missed(missed, () => Promise.resolve());
    testSet.faulty[0]!.behave();
    expect(await healer.missed(missed, () => Promise.resolve())).toMatchObject([{ outcome: 'healed' }]);
    expect(await testSet.get('key')).toEqual(content(300_000));
  });

  it('is recovered after a crash between the response and the journal entry', async () => {
    await using testSet = await TestSet.begin(4);
    await populate(testSet);
    const before = await journalEntries(testSet, 1);
    testSet.faulty[1]!.pretend('offline');
    for (const drive of testSet.faulty)
      drive.misbehave('noteMissed', { fail: 'drive-faulty' }).misbehave('settle', { fail: 'drive-faulty' });
    await change(testSet);
    expect(await journalEntries(testSet, 1)).toBe(before);
    await testSet.restart();
    testSet.faulty[1]!.pretend('offline');
    await recover(testSet.context);
    expect(await journalEntries(testSet, 1)).toBeGreaterThanOrEqual(6);
    expect(leftovers(testSet)).toEqual([]);

    testSet.faulty[1]!.pretend(undefined);
    const healing = healingOf(testSet);
    healing.start();
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(existsSync(join(testSet.paths[1]!, BUCKET, 'gone'))).toBe(false);
  });

  it('makes a listing fail with a quorum error, instead of omitting the key, if too few drives with it are online', async () => {
    await using testSet = await TestSet.begin(4);
    testSet.faulty[3]!.pretend('offline');
    await testSet.put('key', content(5000));
    await testSet.idle();
    testSet.faulty[3]!.behave();
    // Simulate an emptied drive that was healed while drive 2 was offline.
    rmSync(join(testSet.paths[0]!, BUCKET, 'key'), { recursive: true });
    for (const slot of [0, 2]) await testSet.drives[slot]!.noteMissed([0], { volume: BUCKET, path: 'key' });
    testSet.faulty[1]!.pretend('offline');
    const healing = healingOf(testSet);
    healing.start();
    await until(() => testSet.faulty[2]!.counts.get('listMissed')! > 2);
    const page = { prefix: '', delimiter: '', after: '', limit: 1000, mayHoldDeleteMarkers: true };
    for (let i = 0; i < 8; i++)
      await expect(listObjects(testSet.context.deployment, BUCKET, page)).rejects.toMatchObject({
        code: 'read-quorum',
      });
    testSet.faulty[1]!.behave();
    await until(async () => (await journalEntries(testSet)) === 0);
    expect((await listObjects(testSet.context.deployment, BUCKET, page)).objects.map(({ key }) => key)).toEqual([
      'key',
    ]);
    await healing.close();
  });

  it('is healed if the cause was a corrupted xl.meta on that drive, even if the write was a deletion', async () => {
    await using testSet = await TestSet.begin(4);
    await populate(testSet);
    const rotten = ['gone', 'overwritten'].map((key) => join(testSet.paths[2]!, BUCKET, key, 'xl.meta'));
    for (const path of rotten) writeFileSync(path, 'rotten');
    await change(testSet);
    const healing = healingOf(testSet);
    healing.start();
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(rotten.map((path) => existsSync(path))).toEqual([false, true]);
  });

  it.each(['drive-timeout', 'drive-not-found'] as const)(
    'stays in the journal if the drive cannot be read during the heal: %s',
    async (code) => {
      await using testSet = await TestSet.begin(4);
      await populate(testSet);
      testSet.faulty[2]!.pretend('offline');
      await change(testSet);
      testSet.faulty[2]!.pretend(undefined);
      const journal = journalOf(testSet);
      const before = await journalEntries(testSet, 2);
      testSet.faulty[2]!.misbehave('readXlMeta', { fail: code });
      await journal.round(AbortSignal.timeout(60_000));
      expect(await journalEntries(testSet, 2)).toBe(before);
      testSet.faulty[2]!.behave();
      await until(async () => {
        await journal.round(AbortSignal.timeout(60_000));
        return (await journalEntries(testSet, 2)) === 0;
      });
      expect(readdirSync(join(testSet.paths[2]!, BUCKET)).sort()).toEqual(['new', 'overwritten', 'tagged', 'versions']);
    },
  );

  it('is still healed if the server restarts while the drive is offline', async () => {
    await using testSet = await TestSet.begin(4);
    await populate(testSet);
    testSet.faulty[3]!.pretend('offline');
    await change(testSet);
    await testSet.restart();
    await recover(testSet.context);
    const healing = healingOf(testSet);
    healing.start();
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });

  it('is healed if the cause was that the drive failed or was full', async () => {
    await using testSet = await TestSet.begin(4);
    const healing = healingOf(testSet);
    healing.start();
    testSet.faulty[0]!.misbehave('writePart', { fail: 'drive-full' });
    await testSet.put('striped', content(300_000));
    testSet.faulty[0]!.behave();
    testSet.faulty[3]!.misbehave('stage', { fail: 'drive-faulty' }, 1);
    await testSet.put('inline', content(5000));
    await testSet.idle();
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });

  it('is healed on both drives if two missed it, even if the write was a deletion', async () => {
    await using testSet = await TestSet.begin(6);
    await populate(testSet);
    for (const slot of [1, 4]) testSet.faulty[slot]!.pretend('offline');
    await change(testSet);
    const healing = healingOf(testSet);
    healing.start();
    testSet.faulty[1]!.pretend(undefined);
    await until(async () => (await journalEntries(testSet, 1)) === 0);
    testSet.faulty[4]!.pretend(undefined);
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    for (const slot of [1, 4]) expect(existsSync(join(testSet.paths[slot]!, BUCKET, 'gone'))).toBe(false);
  });

  it('is healed if it created or deleted a bucket', async () => {
    await using testSet = await TestSet.begin(4);
    const store = storeOver(testSet);
    await store.makeBucket('removed', {});
    testSet.faulty[2]!.pretend('offline');
    await store.makeBucket('made', {});
    await store.deleteBucket('removed', { force: false });
    await store.idle();
    expect(existsSync(join(testSet.paths[2]!, 'removed'))).toBe(true);
    store.healing.start();
    testSet.faulty[2]!.pretend(undefined);
    await until(async () => (await journalEntries(testSet)) === 0);
    await store.healing.close();
    expect(readdirSync(testSet.paths[2]!).sort()).toEqual(['.minio.sys', BUCKET, 'made'].sort());
    expect(existsSync(join(testSet.paths[2]!, '.minio.sys/buckets/made/.metadata.bin/xl.meta'))).toBe(true);
    expect(existsSync(join(testSet.paths[2]!, '.minio.sys/buckets/removed'))).toBe(false);
  });

  it('stays in the journal while too few drives are online to determine the correct state', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(300_000, 1));
    await testSet.idle();
    testSet.faulty[0]!.pretend('offline');
    await testSet.put('key', content(300_000, 2));
    await testSet.idle();
    for (const slot of [1, 2]) testSet.faulty[slot]!.pretend('offline');
    testSet.faulty[0]!.pretend(undefined);
    const healing = healingOf(testSet);
    healing.start();
    await until(() => testSet.faulty[3]!.counts.get('listMissed')! > 4);
    expect((await testSet.drives[3]!.listMissed(0)).map(({ slot }) => slot)).toContain(0);
    for (const slot of [1, 2]) testSet.faulty[slot]!.pretend(undefined);
    await until(async () => (await journalEntries(testSet)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });
});

describe('damage that a read detects', () => {
  it.each([5000, 300_000])('is healed soon after: a copy of %d bytes that is missing or corrupted', async (size) => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key', content(size));
    await testSet.idle();
    const healing = healingOf(testSet);
    const { ObjectFiles } = await import('../../../support/drives/damage.js');
    const files = new ObjectFiles(testSet, BUCKET, 'key');
    for (const damage of ['no folder', size > 100_000 ? 'flipped part' : 'flipped xl.meta', 'no xl.meta'] as const) {
      for (const slot of [0, 1, 2, 3]) {
        files.damage(slot, damage);
        // A read queries the parity drives only if the data drives do not suffice.
        await testSet.get('key');
        await healing.noticed.idle();
        if (files.changed().length > 0) files.restore();
        else expect(healing.background().itemsHealed).toBeGreaterThan(0);
      }
    }
    expect(healing.background().itemsHealed).toBeGreaterThanOrEqual(6);
    await healing.close();
  });
});
