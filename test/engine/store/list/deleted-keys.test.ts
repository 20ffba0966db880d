/** Listings and reads ignore what is deleted but still on the drives. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { healObject } from '../../../../src/engine/store/repair/heal-object.js';
import { listObjects, listObjectVersions } from '../../../../src/engine/store/list/list.js';
import { openObject } from '../../../../src/engine/store/get.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import { updateMetadata } from '../../../../src/engine/store/write/update-metadata.js';
import { parseXlMeta, removeVersion, serializeXlMeta } from '../../../../src/shared/format/index.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';

const LEVEL = { delimiter: '/', after: '', limit: 1000 };

/** The common prefixes, which both kinds of listing must agree on. */
async function prefixesOf({ context: { deployment } }: TestSet, prefix = ''): Promise<readonly string[]> {
  const { prefixes } = await listObjects(deployment, BUCKET, { ...LEVEL, prefix, mayHoldDeleteMarkers: false });
  expect((await listObjectVersions(deployment, BUCKET, { ...LEVEL, prefix })).prefixes).toEqual(prefixes);
  return prefixes;
}

/** Writes a version as MinIO keeps it after a deletion that has not been replicated yet. */
async function putPurged(testSet: TestSet, key: string, storageClass = 'STANDARD'): Promise<string> {
  const { versionId } = await testSet.put(key, content(100), { versioning: 'enabled', storageClass });
  await updateMetadata(testSet.context, BUCKET, key, { versionId }, ({ metaUser, metaSys }) => ({
    metaUser,
    metaSys: new Map([...metaSys, ['x-minio-internal-purgestatus', Buffer.from('arn=PENDING;')]]),
  }));
  await testSet.idle();
  return versionId;
}

function dropVersion(testSet: TestSet, slot: number, key: string, versionId: string): void {
  const file = join(testSet.paths[slot]!, BUCKET, key, 'xl.meta');
  writeFileSync(file, serializeXlMeta(removeVersion(parseXlMeta(readFileSync(file)), versionId)));
}

describe('a directory on the drives', () => {
  it('is listed as a prefix only if a key lies below it, however many empty directories it contains', async () => {
    await using testSet = await TestSet.begin(4);
    for (const path of testSet.paths)
      for (const name of ['gone', 'kept', 'object'])
        for (let i = 0; i < 40; i++) mkdirSync(join(path, BUCKET, name, `empty-${i}`, 'deeper'), { recursive: true });
    for (const key of ['kept/last/key', 'object', 'with-marker/folder/']) await testSet.put(key, content(0));
    await testSet.idle();
    expect(await prefixesOf(testSet)).toEqual(['kept/', 'with-marker/']);
    expect(await prefixesOf(testSet, 'kept/')).toEqual(['kept/last/']);
    expect(await prefixesOf(testSet, 'gone/')).toEqual([]);
  });

  it('is not listed as a prefix once its last object is deleted, even while that object is still being read', async () => {
    await using testSet = await TestSet.begin(4);
    const bytes = content(3_000_000);
    await testSet.put('monday/rows', bytes);
    const opened = await openObject(testSet.context, BUCKET, 'monday/rows', {});
    await deleteObject(testSet.context, BUCKET, 'monday/rows', { versioning: 'unversioned' });
    await testSet.idle();
    expect(await prefixesOf(testSet)).toEqual([]);
    expect(await prefixesOf(testSet, 'monday/')).toEqual([]);
    const chunks: Buffer[] = [];
    for await (const chunk of opened.read()) chunks.push(Buffer.from(chunk));
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
  });

  it('is not a prefix if all versions below it are deleted and await replication', async () => {
    await using testSet = await TestSet.begin(4);
    await putPurged(testSet, 'folder/key');
    expect(await prefixesOf(testSet)).toEqual([]);
  });
});

describe('a deleted version that awaits replication and that MinIO did not heal', () => {
  it('does not block listings or reads while another drive is offline', async () => {
    await using testSet = await TestSet.begin(3);
    const kept = await testSet.put('key', content(10), { versioning: 'enabled' });
    const versionId = await putPurged(testSet, 'key');
    dropVersion(testSet, 0, 'key', versionId);
    testSet.faulty[1]!.pretend('offline');
    const { versions } = await listObjectVersions(testSet.context.deployment, BUCKET, { ...LEVEL, prefix: '' });
    expect(versions.map((version) => version.versionId)).toEqual([kept.versionId]);
    expect(await testSet.get('key')).toEqual(content(10));
    await expect(testSet.get('key', { versionId })).rejects.toMatchObject({ code: 'version-not-found' });
  });

  it('is healed from half of the drives, whatever its parity', async () => {
    await using testSet = await TestSet.begin(6);
    await testSet.put('key', content(10), { versioning: 'enabled' });
    const versionId = await putPurged(testSet, 'key', 'REDUCED_REDUNDANCY');
    for (const slot of [0, 1]) dropVersion(testSet, slot, 'key', versionId);
    const set = testSet.context.deployment.pools[0]!.sets[0]!;
    const subject = { context: testSet.context, set, volume: BUCKET, path: 'key' };
    const items = await healObject(subject, { isDryRun: false, scan: 'normal' });
    expect(items.map(({ outcome }) => outcome)).toEqual(['healed', 'ok']);
  });
});
