// @module-tag long
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { silentLog } from '../../../src/base/index.js';
import { createStore, type Store } from '../../../src/store/index.js';
import { deleteObject } from '../../../src/store/write/delete.js';
import { healObject } from '../../../src/store/heal/heal-object.js';
import { DriveProblems } from '../../../src/store/heal/drive-problems.js';
import { HealQueue } from '../../../src/store/heal/heal-queue.js';
import { Healer } from '../../../src/store/heal/healer.js';
import { Journal } from '../../../src/store/heal/journal.js';
import { DriveQuarantine } from '../../../src/store/heal/quarantine.js';
import { removeStale } from '../../../src/store/heal/remove-stale.js';
import type { HealItem } from '../../../src/store/heal/types.js';
import { UnreadableObjects } from '../../../src/store/heal/unreadable-objects.js';
import { listObjects } from '../../../src/store/list/list.js';
import { recover } from '../../../src/store/write/recovery.js';
import { updateMetadata } from '../../../src/store/write/update-metadata.js';
import { BUCKET, Life, content, litter } from '../life.js';
import { healingOf, hurry, notes, until, wanting } from './healing-life.js';

/** Objects of every kind, as they are before some drive goes away. */
async function populate(life: Life): Promise<void> {
  await life.put('gone', content(300_000, 1));
  await life.put('overwritten', content(300_000, 2));
  await life.put('tagged', content(300_000, 3));
  await life.put('versions', content(300_000, 4), { versioning: 'enabled' });
  await life.idle();
}

async function change(life: Life): Promise<void> {
  await deleteObject(life.context, BUCKET, 'gone', { versioning: 'unversioned' });
  await life.put('overwritten', content(280_000, 12));
  await updateMetadata(life.context, BUCKET, 'tagged', {}, ({ metaSys }) => ({
    metaUser: new Map([
      ['etag', 'x'],
      ['tag', 'new'],
    ]),
    metaSys,
  }));
  await deleteObject(life.context, BUCKET, 'versions', { versioning: 'enabled' });
  await life.put('new/inline', content(5000, 15));
  await life.put('new/striped', content(300_000, 16));
  await life.idle();
}

function storeOver(life: Life): Store {
  const { deployment, locker, clock, random } = life.context;
  return createStore({ deployment, locker, clock, random, log: silentLog, schedule: hurry });
}

describe('a missed write', () => {
  it('is cleared for a deleted object while three of five drives are online', async () => {
    await using life = await Life.begin(5);
    life.naughty[4]!.pretend('offline');
    await life.put('gone', content(5000));
    await deleteObject(life.context, BUCKET, 'gone', { versioning: 'unversioned' });
    await life.idle();
    expect(await notes(life, 4)).toBe(4);
    life.naughty[4]!.pretend(undefined);
    for (const slot of [0, 1]) life.naughty[slot]!.pretend('offline');
    const healing = healingOf(life);
    healing.start();
    // The offline drives keep their entries.
    await until(async () => (await notes(life, 4)) === 2);
    await healing.close();
  });

  it('is healed when the drive returns, without a read: overwrites, deletions, markers, metadata', async () => {
    await using life = await Life.begin(4);
    await populate(life);
    life.naughty[2]!.pretend('offline');
    await change(life);
    expect(await notes(life, 2)).toBe(6 * 3);
    const healing = healingOf(life);
    healing.start();
    await until(async () => (await healing.journal())[0]?.drives.find(({ slot }) => slot === 2)?.missed === 6);
    expect(existsSync(join(life.paths[2]!, BUCKET, 'gone'))).toBe(true);

    life.naughty[2]!.pretend(undefined);
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(readdirSync(join(life.paths[2]!, BUCKET)).sort()).toEqual(['new', 'overwritten', 'tagged', 'versions']);
    expect(litter(life)).toEqual([]);
    for (const slot of [0, 1]) life.naughty[slot]!.pretend('offline');
    expect(await life.get('overwritten')).toEqual(content(280_000, 12));
    expect(await life.get('new/inline')).toEqual(content(5000, 15));
  });

  it('is healed by a manual heal, including deletions', async () => {
    await using life = await Life.begin(4);
    await populate(life);
    life.naughty[2]!.pretend('offline');
    await change(life);
    life.naughty[2]!.pretend(undefined);
    const healing = healingOf(life);
    const heal = async (isDryRun: boolean) => {
      const items: HealItem[] = [];
      const options = { recursive: true, isDryRun, scan: 'normal', remove: false } as const;
      for await (const item of healing.heal({ bucket: BUCKET }, options)) items.push(item);
      return Object.fromEntries(items.map(({ object, outcome }) => [object, outcome]));
    };
    expect(await heal(true)).toMatchObject({ gone: 'healable', overwritten: 'healable' });
    expect(await heal(false)).toMatchObject({ gone: 'healed', overwritten: 'healed' });
    expect(existsSync(join(life.paths[2]!, BUCKET, 'gone'))).toBe(false);
    await healing.close();
  });

  it('is not a deletion if another drive that lacks the object has missed writes too, or is unavailable', async () => {
    await using life = await Life.begin(4);
    await life.put('key', content(5000));
    await life.idle();
    for (const slot of [0, 1, 2]) rmSync(join(life.paths[slot]!, BUCKET, 'key'), { recursive: true });
    const healing = healingOf(life);
    const outcome = async () => {
      const options = { recursive: true, isDryRun: false, scan: 'normal', remove: false } as const;
      for await (const item of healing.heal({ bucket: BUCKET }, options))
        if (item.object === 'key') return item.outcome;
      return undefined;
    };
    await life.drives[1]!.noteMissed([0, 3], { volume: BUCKET, path: 'key' });
    expect(await outcome()).toBe('dangling');
    await life.drives[1]!.forgetMissed(0, [{ volume: BUCKET, path: 'key' }]);
    life.naughty[0]!.pretend('offline');
    expect(await outcome()).toBe('failed');
    expect(existsSync(join(life.paths[3]!, BUCKET, 'key/xl.meta'))).toBe(true);
    await healing.close();
  });

  it('is not a deletion if rebuilt drives may have lost the version and another drive cannot be read', async () => {
    await using life = await Life.begin(4);
    await life.put('key', content(300_000));
    await life.idle();
    // Drives 1 and 2 were replaced and their rebuild failed for this object. Drive 3 missed an earlier change.
    const name = { volume: BUCKET, path: 'key' };
    for (const slot of [1, 2]) rmSync(join(life.paths[slot]!, BUCKET, 'key'), { recursive: true });
    for (const drive of life.drives) await drive.noteMissed([1, 2], name);
    await life.drives[0]!.noteMissed([3], name);
    const { context } = life;
    const healer = new Healer({
      context,
      quarantine: new DriveQuarantine(context),
      troubles: new DriveProblems(silentLog),
      unreadable: new UnreadableObjects(context),
    });
    const missed = { set: context.deployment.pools[0]!.sets[0]!, ...name, slots: new Set([1, 2, 3]) };

    life.naughty[0]!.misbehave('readXlMeta', { fail: 'drive-timeout' });
    await healer.missed(missed, () => Promise.resolve());
    life.naughty[0]!.behave();
    expect(await healer.missed(missed, () => Promise.resolve())).toMatchObject([{ outcome: 'healed' }]);
    expect(await life.get('key')).toEqual(content(300_000));
  });

  it('is recovered after a crash between the response and the journal entry', async () => {
    await using life = await Life.begin(4);
    await populate(life);
    const before = await notes(life, 1);
    life.naughty[1]!.pretend('offline');
    for (const drive of life.naughty)
      drive.misbehave('noteMissed', { fail: 'drive-faulty' }).misbehave('settle', { fail: 'drive-faulty' });
    await change(life);
    expect(await notes(life, 1)).toBe(before);
    await life.restart();
    life.naughty[1]!.pretend('offline');
    await recover(life.context);
    expect(await notes(life, 1)).toBeGreaterThanOrEqual(6);
    expect(litter(life)).toEqual([]);

    life.naughty[1]!.pretend(undefined);
    const healing = healingOf(life);
    healing.start();
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(existsSync(join(life.paths[1]!, BUCKET, 'gone'))).toBe(false);
  });

  it('fails a listing instead of being omitted if other drives of the set are offline', async () => {
    await using life = await Life.begin(4);
    life.naughty[3]!.pretend('offline');
    await life.put('key', content(5000));
    await life.idle();
    life.naughty[3]!.behave();
    // As after the heal of an emptied drive while drive 2 was away.
    rmSync(join(life.paths[0]!, BUCKET, 'key'), { recursive: true });
    for (const slot of [0, 2]) await life.drives[slot]!.noteMissed([0], { volume: BUCKET, path: 'key' });
    life.naughty[1]!.pretend('offline');
    const healing = healingOf(life);
    healing.start();
    await until(() => life.naughty[2]!.counts.get('listMissed')! > 2);
    const page = { prefix: '', delimiter: '', after: '', limit: 1000, mayHoldDeleteMarkers: true };
    for (let i = 0; i < 8; i++)
      await expect(listObjects(life.context.deployment, BUCKET, page)).rejects.toMatchObject({ code: 'read-quorum' });
    life.naughty[1]!.behave();
    await until(async () => (await notes(life)) === 0);
    expect((await listObjects(life.context.deployment, BUCKET, page)).objects.map(({ key }) => key)).toEqual(['key']);
    await healing.close();
  });

  it('that corrupted metadata caused is healed, including a deletion', async () => {
    await using life = await Life.begin(4);
    await populate(life);
    const rotten = ['gone', 'overwritten'].map((key) => join(life.paths[2]!, BUCKET, key, 'xl.meta'));
    for (const path of rotten) writeFileSync(path, 'rotten');
    await change(life);
    const healing = healingOf(life);
    healing.start();
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    expect(rotten.map((path) => existsSync(path))).toEqual([false, true]);
  });

  it.each(['drive-timeout', 'drive-not-found'] as const)(
    'stays in the journal if the drive cannot be read during the heal: %s',
    async (code) => {
      await using life = await Life.begin(4);
      await populate(life);
      life.naughty[2]!.pretend('offline');
      await change(life);
      life.naughty[2]!.pretend(undefined);
      const { deployment, locker } = life.context;
      const journal = new Journal({
        troubles: new DriveProblems(silentLog),
        deployment,
        locker,
        log: silentLog,
        queue: new HealQueue(4),
        heal: async ({ set, volume, path, slots }, confirm) => {
          await healObject(
            { context: life.context, set, volume, path },
            { isDryRun: false, scan: 'normal', missedBy: slots, onDangling: removeStale, confirm },
          );
        },
        healWholeDrive: () => Promise.reject(new Error('not asked for')),
      });
      const before = await notes(life, 2);
      life.naughty[2]!.misbehave('readXlMeta', { fail: code });
      await journal.round(AbortSignal.timeout(60_000));
      expect(await notes(life, 2)).toBe(before);
      life.naughty[2]!.behave();
      await until(async () => {
        await journal.round(AbortSignal.timeout(60_000));
        return (await notes(life, 2)) === 0;
      });
      expect(readdirSync(join(life.paths[2]!, BUCKET)).sort()).toEqual(['new', 'overwritten', 'tagged', 'versions']);
    },
  );

  it('survives a restart while the drive is offline', async () => {
    await using life = await Life.begin(4);
    await populate(life);
    life.naughty[3]!.pretend('offline');
    await change(life);
    await life.restart();
    await recover(life.context);
    const healing = healingOf(life);
    healing.start();
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });

  it('of a drive that failed or was full is healed too', async () => {
    await using life = await Life.begin(4);
    const healing = healingOf(life);
    healing.start();
    life.naughty[0]!.misbehave('writePart', { fail: 'drive-full' });
    await life.put('striped', content(300_000));
    life.naughty[0]!.behave();
    life.naughty[3]!.misbehave('stage', { fail: 'drive-faulty' }, 1);
    await life.put('inline', content(5000));
    await life.idle();
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });

  it('of two drives is healed on both, including a deletion', async () => {
    await using life = await Life.begin(6);
    await populate(life);
    for (const slot of [1, 4]) life.naughty[slot]!.pretend('offline');
    await change(life);
    const healing = healingOf(life);
    healing.start();
    life.naughty[1]!.pretend(undefined);
    await until(async () => (await notes(life, 1)) === 0);
    life.naughty[4]!.pretend(undefined);
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
    for (const slot of [1, 4]) expect(existsSync(join(life.paths[slot]!, BUCKET, 'gone'))).toBe(false);
  });

  it('of a bucket is healed: creations and deletions', async () => {
    await using life = await Life.begin(4);
    const store = storeOver(life);
    await store.makeBucket('removed', {});
    life.naughty[2]!.pretend('offline');
    await store.makeBucket('made', {});
    await store.deleteBucket('removed', { force: false });
    await store.idle();
    expect(existsSync(join(life.paths[2]!, 'removed'))).toBe(true);
    store.healing.start();
    life.naughty[2]!.pretend(undefined);
    await until(async () => (await notes(life)) === 0);
    await store.healing.close();
    expect(readdirSync(life.paths[2]!).sort()).toEqual(['.minio.sys', BUCKET, 'made'].sort());
    expect(existsSync(join(life.paths[2]!, '.minio.sys/buckets/made/.metadata.bin/xl.meta'))).toBe(true);
    expect(existsSync(join(life.paths[2]!, '.minio.sys/buckets/removed'))).toBe(false);
  });

  it('stays in the journal while too few drives are online to determine the correct state', async () => {
    await using life = await Life.begin(4);
    await life.put('key', content(300_000, 1));
    await life.idle();
    life.naughty[0]!.pretend('offline');
    await life.put('key', content(300_000, 2));
    await life.idle();
    for (const slot of [1, 2]) life.naughty[slot]!.pretend('offline');
    life.naughty[0]!.pretend(undefined);
    const healing = healingOf(life);
    healing.start();
    await until(() => life.naughty[3]!.counts.get('listMissed')! > 4);
    expect((await life.drives[3]!.listMissed(0)).map(({ slot }) => slot)).toContain(0);
    for (const slot of [1, 2]) life.naughty[slot]!.pretend(undefined);
    await until(async () => (await notes(life)) === 0);
    await healing.close();
    expect(await wanting(healing)).toEqual([]);
  });
});

describe('damage that a read detects', () => {
  it.each([5000, 300_000])('is healed soon after: a copy of %d bytes that is missing or corrupted', async (size) => {
    await using life = await Life.begin(4);
    await life.put('key', content(size));
    await life.idle();
    const healing = healingOf(life);
    const { ObjectFiles } = await import('./damage.js');
    const files = new ObjectFiles(life, BUCKET, 'key');
    for (const damage of ['no folder', size > 100_000 ? 'flipped part' : 'flipped xl.meta', 'no xl.meta'] as const) {
      for (const slot of [0, 1, 2, 3]) {
        files.damage(slot, damage);
        // Not every read looks at every drive: those that hold parity are looked at where others cannot say.
        await life.get('key');
        await healing.noticed.idle();
        if (files.changed().length > 0) files.restore();
        else expect(healing.background().itemsHealed).toBeGreaterThan(0);
      }
    }
    expect(healing.background().itemsHealed).toBeGreaterThanOrEqual(6);
    await healing.close();
  });
});
