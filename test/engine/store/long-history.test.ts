/** A key with many versions on real drives: what its reads and heals cost, and the limit of its history. */
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';

import { checkHistoryLimit } from '../../../src/engine/drive/thread/transactions/history-limit.js';
import { DriveQuarantine } from '../../../src/engine/store/heal/quarantine.js';
import { removeStale } from '../../../src/engine/store/heal/remove-stale.js';
import { listObjects, listObjectVersions } from '../../../src/engine/store/list/list.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { toS3Error } from '../../../src/server/s3/errors.js';
import { StorageError } from '../../../src/shared/base/index.js';
import {
  decodeVersion,
  encodeVersion,
  entryDataDir,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
  versionCountOf,
} from '../../../src/shared/format/index.js';
import { markerEntry, objectEntry, xlMetaOf } from '../../support/doubles/scripted-drive.js';
import { BUCKET, content, leftovers, TestSet } from '../../support/drives/test-set.js';

const VERSIONED = { versioning: 'enabled' } as const;
const folderOn = ({ paths }: TestSet, slot: number): string => join(paths[slot]!, BUCKET, 'key');
const metaOn = (testSet: TestSet, slot: number): Buffer => readFileSync(join(folderOn(testSet, slot), 'xl.meta'));
const bodyOf = (number: number): Buffer => content(number % 5 === 2 ? 40_000 : 20_000, number);

/** Writes `count` versions and returns their IDs, oldest first. Every fifth has part files; the rest are inline. */
async function writeHistory(testSet: TestSet, count: number): Promise<string[]> {
  const ids: string[] = [];
  while (ids.length < count) ids.push((await testSet.put('key', bodyOf(ids.length), VERSIONED)).versionId);
  await testSet.idle();
  return ids;
}

/** Appends delete markers. Encoding each would take seconds, so they are copies of one with other IDs. */
function addOlderVersions(testSet: TestSet, count: number): void {
  const model = markerEntry(0, { modTimeNs: 10n ** 18n });
  const id = Buffer.from(model.header.versionId.replaceAll('-', ''), 'hex');
  const numbered = (bytes: Uint8Array, number: number): Buffer => {
    const copy = Buffer.from(bytes);
    copy.writeUInt32BE(number, copy.indexOf(id));
    return copy;
  };
  const markers = Array.from({ length: count }, (_, at) => ({
    header: model.header,
    headerBytes: numbered(model.headerBytes, count - at),
    record: numbered(model.record, count - at),
  }));
  for (const slot of testSet.paths.keys()) {
    const { versions, inline } = parseXlMeta(metaOn(testSet, slot));
    const longer = serializeXlMeta({ versions: [...versions, ...markers], inline });
    writeFileSync(join(folderOn(testSet, slot), 'xl.meta'), longer);
  }
}

async function heal({ context }: TestSet, onDangling = removeStale): Promise<string[]> {
  const subject = { context, set: context.deployment.pools[0]!.sets[0]!, volume: BUCKET, path: 'key' };
  const items = await healObject(subject, { isDryRun: false, scan: 'normal', onDangling });
  return items.map(({ outcome }) => outcome);
}

it('a read of a key with 20 versions gets little more than the requested version from each drive, not the whole xl.meta', async () => {
  await using testSet = await TestSet.begin(4);
  const ids = await writeHistory(testSet, 20);
  const spies = testSet.drives.map((drive) => vi.spyOn(drive, 'readXlMeta'));
  expect((await testSet.get('key')).equals(bodyOf(19))).toBe(true);
  for (const [number, versionId] of ids.entries())
    expect((await testSet.get('key', { versionId })).equals(bodyOf(number))).toBe(true);
  const responses = spies.flatMap(({ mock }) => mock.settledResults.map(({ value }) => value as Uint8Array));
  expect(Math.max(...responses.map(({ length }) => length))).toBeLessThan(25_000);
});

it.each([
  { drive: 'a drive', takesSeveral: true, transactions: 1 },
  { drive: 'a drive of release 0.6', takesSeveral: false, transactions: 12 },
])(
  'a heal restores 12 missing versions of a key to $drive in $transactions transactions',
  async ({ takesSeveral, transactions }) => {
    await using testSet = await TestSet.begin(4);
    await writeHistory(testSet, 12);
    const before = parseXlMeta(metaOn(testSet, 1));
    rmSync(folderOn(testSet, 1), { recursive: true });
    const drive = testSet.drives[1]!;
    const { takesSeveral: _, ...oldInfo } = await drive.info();
    if (!takesSeveral) vi.spyOn(drive, 'info').mockResolvedValue(oldInfo);
    const stage = vi.spyOn(drive, 'stage');
    expect(await heal(testSet)).toEqual(Array(12).fill('healed'));
    expect(stage).toHaveBeenCalledTimes(transactions);
    expect(parseXlMeta(metaOn(testSet, 1)).versions).toEqual(before.versions);
    expect([await heal(testSet), leftovers(testSet)]).toEqual([Array(12).fill('ok'), []]);
  },
);

it('a version that cannot be rebuilt leaves no files, and the others of its transaction are healed', async () => {
  await using testSet = await TestSet.begin(4);
  await writeHistory(testSet, 9);
  rmSync(folderOn(testSet, 1), { recursive: true });
  const opened: string[] = [];
  for (const drive of testSet.drives) {
    const openData = drive.openData.bind(drive);
    const fail = (): Promise<void> => Promise.reject(new StorageError('drive-faulty', 'I/O error'));
    vi.spyOn(drive, 'openData').mockImplementation((...args) => {
      opened.push(args[2]);
      return args[2] === opened[0] ? { read: fail, readFrames: fail, close: () => undefined } : openData(...args);
    });
  }
  expect(await heal(testSet)).toEqual(['healed', 'failed', ...Array<string>(7).fill('healed')]);
  expect(await testSet.drives[1]!.listDir(BUCKET, 'key')).not.toContain(`${opened[0]}/`);
  expect([versionCountOf(metaOn(testSet, 1)), leftovers(testSet)]).toEqual([8, []]);
});

/** A key with 10 versions that only the drive in slot 3 still has, and a heal that quarantines them. */
async function strandedHistory(
  testSet: TestSet,
): Promise<{ quarantine: DriveQuarantine; run: () => Promise<string[]> }> {
  await writeHistory(testSet, 10);
  for (const slot of [0, 1, 2]) rmSync(folderOn(testSet, slot), { recursive: true });
  const quarantine = new DriveQuarantine(testSet.context);
  return { quarantine, run: () => heal(testSet, (dangling) => quarantine.put(dangling)) };
}

it('the dangling versions of a key move to the quarantine in one transaction, and each can be restored', async () => {
  await using testSet = await TestSet.begin(4);
  const { quarantine, run } = await strandedHistory(testSet);
  const [before, files] = [parseXlMeta(metaOn(testSet, 3)), readdirSync(folderOn(testSet, 3), { recursive: true })];
  const [stage, read] = [vi.spyOn(testSet.drives[3]!, 'stage'), vi.spyOn(testSet.drives[3]!, 'readXlMeta')];
  expect(await run()).toEqual(Array(10).fill('quarantined'));
  expect(stage).toHaveBeenCalledOnce();
  expect(read.mock.calls.length).toBeLessThan(10);
  for (const { id } of await quarantine.list()) await quarantine.restore(id);
  expect(parseXlMeta(metaOn(testSet, 3))).toEqual(before);
  expect(readdirSync(folderOn(testSet, 3), { recursive: true }).sort()).toEqual(files.sort());
});

it('a dangling version whose quarantine entry cannot be written stays in its bucket, while the others of its key move', async () => {
  await using testSet = await TestSet.begin(4);
  const { run } = await strandedHistory(testSet);
  const [newest] = parseXlMeta(metaOn(testSet, 3)).versions;
  vi.spyOn(testSet.drives[3]!, 'writeFile').mockRejectedValueOnce(new StorageError('drive-faulty', 'I/O error'));
  expect(await run()).toEqual(['failed', ...Array<string>(9).fill('quarantined')]);
  expect(parseXlMeta(metaOn(testSet, 3)).versions).toEqual([newest]);
});

it('part files that two dangling versions share move to the quarantine with them', async () => {
  await using testSet = await TestSet.begin(4);
  const { run } = await strandedHistory(testSet);
  const { versions, inline } = parseXlMeta(metaOn(testSet, 3));
  const model = versions.find(({ header }) => !inline.has(header.versionId))!;
  const copy = { ...decodeVersion(model), versionId: randomUUID(), modTimeNs: 10n ** 18n };
  const sharing = encodeVersion(copy, { shardIndex: entryShardIndex(model) });
  writeFileSync(join(folderOn(testSet, 3), 'xl.meta'), serializeXlMeta({ versions: [...versions, sharing], inline }));
  expect(await run()).toEqual(Array(11).fill('quarantined'));
  const kept = readdirSync(join(testSet.paths[3]!, '.minio.sys/mts/quarantine'), { recursive: true, encoding: 'utf8' });
  expect(kept.filter((path) => path.endsWith(`${entryDataDir(model)}/part.1`))).toHaveLength(1);
});

it('the deletions that a drive missed are applied in one transaction', async () => {
  await using testSet = await TestSet.begin(4);
  const ids = await writeHistory(testSet, 10);
  const missed = metaOn(testSet, 2);
  for (const versionId of ids.slice(3, 7))
    await deleteObject(testSet.context, BUCKET, 'key', { ...VERSIONED, versionId });
  await testSet.idle();
  const current = metaOn(testSet, 2);
  writeFileSync(join(folderOn(testSet, 2), 'xl.meta'), missed);
  const stage = vi.spyOn(testSet.drives[2]!, 'stage');
  expect((await heal(testSet)).join(' ')).toBe('ok ok ok healed healed healed healed ok ok ok');
  expect([stage.mock.calls.length, metaOn(testSet, 2).equals(current)]).toEqual([1, true]);
});

it('a listing of objects gets only the newest versions, and a listing of versions all of them', async () => {
  await using testSet = await TestSet.begin(4);
  const [versionId] = await writeHistory(testSet, 1);
  addOlderVersions(testSet, 200);
  const sizes: number[] = [];
  for (const drive of testSet.drives) {
    const walk = drive.walk.bind(drive);
    vi.spyOn(drive, 'walk').mockImplementation(async function* (...args) {
      for await (const batch of walk(...args)) {
        sizes.push(...batch.map(({ meta }) => meta?.length ?? 0));
        yield batch;
      }
    });
  }
  const { deployment } = testSet.context;
  const page = { prefix: '', delimiter: '', after: '', limit: 1000 };
  const { objects } = await listObjects(deployment, BUCKET, { ...page, mayHoldDeleteMarkers: true });
  expect([objects, sizes.map((size) => size < 1000)]).toMatchObject([[{ versionId }], [true, true]]);
  expect(testSet.faulty.map(({ counts }) => counts.get('readXlMeta') ?? 0)).toEqual([0, 0, 0, 0]);
  expect((await listObjectVersions(deployment, BUCKET, page)).versions).toHaveLength(201);
});

it('a key with 100,000 versions takes no further one, but can be read and deleted', { tags: ['long'] }, async () => {
  await using testSet = await TestSet.begin(2);
  await writeHistory(testSet, 1);
  addOlderVersions(testSet, 99_998);
  const put = (): Promise<unknown> => testSet.put('key', bodyOf(2), VERSIONED);
  await put();
  expect(toS3Error(await put().catch((error: unknown) => error))).toMatchObject({
    code: 'MaxVersionsExceeded',
    status: 400,
    message: expect.stringContaining('limit of 100,000 versions; delete old versions') as string,
  });
  expect((await testSet.get('key')).equals(bodyOf(2))).toBe(true);
  expect(await deleteObject(testSet.context, BUCKET, 'key', VERSIONED)).toMatchObject({ isDeleteMarker: true });
  await testSet.idle();
  expect([versionCountOf(metaOn(testSet, 0)), leftovers(testSet)]).toEqual([100_001, []]);
});

it('a key whose xl.meta has reached 256 MiB refuses a new version from a client, but accepts an overwrite or a heal', () => {
  const file = new Uint8Array(256 * 2 ** 20);
  file.set(xlMetaOf([objectEntry(1)]));
  const added = { kind: 'put', entry: objectEntry(2), isLimited: true } as const;
  expect(() => checkHistoryLimit(file, added)).toThrow('limit of 256 MiB');
  checkHistoryLimit(file.subarray(0, -1), added);
  checkHistoryLimit(file, { ...added, entry: objectEntry(1) });
  checkHistoryLimit(file, { kind: 'put', entry: added.entry });
});
