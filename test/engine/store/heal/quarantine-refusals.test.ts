/** A move to or from the quarantine that cannot be completed leaves every shard where it can be found. */
import { randomUUID } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { entryInfoDocument } from '../../../../src/engine/store/repair/quarantine-entry.js';
import {
  decodeVersion,
  encodeVersion,
  entryShardIndex,
  parseXlMetaIndex,
} from '../../../../src/shared/format/index.js';
import { change } from '../../../support/contracts/drive-samples.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { BUCKET, content, TestSet } from '../../../support/drives/test-set.js';
import { lossScene } from '../losses/scene.js';

it.each([false, true])(
  'a version is not quarantined if its data cannot be moved (the quarantine entry is unreadable: %s)',
  async (isUnreadable) => {
    await using scene = await lossScene();
    const { testSet } = scene;
    const data = await scene.put('key', content(300_000));
    scene.destroy('key');
    const heal = async (): Promise<unknown> => (await scene.heal({ remove: true })).at(-1);
    const failed = { outcome: 'failed' };
    testSet.faulty[0]!.misbehave('moveData', { fail: 'drive-timeout' }, 1);
    expect(await heal()).toMatchObject(failed);
    const entries = join(testSet.paths[0]!, '.minio.sys/mts/quarantine');
    if (isUnreadable) {
      writeFileSync(join(entries, readdirSync(entries)[0]!, 'about.json'), '{"version": 99}');
      expect(await heal()).toMatchObject(failed);
    }
    expect(readdirSync(join(testSet.paths[0]!, 'data/key')).sort()).toEqual([data.slice('key/'.length), 'xl.meta']);
    if (!isUnreadable) expect(await heal()).toMatchObject({ outcome: 'quarantined' });
  },
);

it('a quarantined version keeps its quarantine entry until enough drives can restore it', async () => {
  await using testSet = await TestSet.begin(4);
  const store = storeOver(testSet.context);
  const { quarantine } = store.healing;
  await testSet.put('key', content(300_000));
  await testSet.idle();
  await store.delete(BUCKET, 'key', { versionId: 'null', quarantineReason: 'a test' });
  await store.idle();
  const [{ id }] = (await quarantine.list()) as [Awaited<ReturnType<typeof quarantine.list>>[0]];
  for (const drive of testSet.faulty.slice(1)) drive.misbehave('listDir', { fail: 'drive-timeout' });
  await expect(quarantine.restore(id)).rejects.toMatchObject({ code: 'read-quorum' });
  for (const drive of testSet.faulty) drive.behave();
  await quarantine.restore(id);
  expect([await testSet.get('key'), await quarantine.list()]).toEqual([content(300_000), []]);
});

it('a version is not moved to the quarantine while another version shares its data', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(300_000));
  await testSet.idle();
  const versionId = randomUUID();
  for (const drive of testSet.drives) {
    const [entry] = parseXlMetaIndex(await drive.readXlMeta(BUCKET, 'key', { inline: false })).versions;
    const twin = encodeVersion({ ...decodeVersion(entry!), versionId }, { shardIndex: entryShardIndex(entry!) });
    await change(drive, BUCKET, 'key', { kind: 'put', entry: twin });
  }
  const dropping = storeOver(testSet.context).delete(BUCKET, 'key', { versionId: 'null', quarantineReason: 'a test' });
  await expect(dropping).rejects.toThrow('it shares its data with another version');
  for (const id of ['null', versionId]) expect(await testSet.get('key', { versionId: id })).toEqual(content(300_000));
});

it('the store lists a quarantine entry that has no record, so that it can be deleted by its ID', async () => {
  await using testSet = await TestSet.begin(1);
  const entry = join(testSet.paths[0]!, '.minio.sys/mts/quarantine/abc');
  mkdirSync(entry, { recursive: true });
  writeFileSync(join(entry, 'part.1'), 'data');
  const { quarantine } = storeOver(testSet.context).healing;
  expect(await quarantine.list()).toMatchObject([{ id: 'abc', reason: 'the entry has no record of its object' }]);
  expect([await quarantine.empty({ ids: new Set(['abc']) }), await quarantine.list()]).toEqual([1, []]);
});

it("a quarantined version in the pre-2020 format is not restored while another site may still send the key's null version", async () => {
  await using testSet = await TestSet.begin(1);
  const entry = join(testSet.paths[0]!, '.minio.sys/mts/quarantine/site-abc');
  mkdirSync(entry, { recursive: true });
  const record = new URL('../../../support/fixtures/single-files/legacy-slot-1.xl.meta', import.meta.url);
  copyFileSync(record, join(entry, 'xl.meta'));
  const about = { bucket: BUCKET, object: 'key', versionId: 'null', size: 1, quarantinedMs: 1, reason: 'a test' };
  writeFileSync(join(entry, 'about.json'), entryInfoDocument.encode(about));
  const { quarantine } = storeOver(testSet.context).healing;
  const restoring = quarantine.restore('site-abc', { isCatchingUp: () => Promise.resolve(true) });
  await expect(restoring).rejects.toThrow('another site may still send');
  expect(await quarantine.list()).toMatchObject([about]);
});
