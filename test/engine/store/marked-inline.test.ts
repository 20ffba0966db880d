import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  INLINE_DATA_KEY,
  decodeVersion,
  encodeVersion,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
} from '../../../src/shared/format/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { deleteObject } from '../../../src/engine/store/write/delete.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { ObjectFiles } from '../../support/drives/damage.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';

const bytes = content(400_000);

/**
 * Writes an object as MinIO does when it copies one from before versioning was enabled: the copy inherits the inline
 * flag, but has its data in part files, because the inline limit is lower in a versioned bucket.
 */
async function putMarked(testSet: TestSet, key: string): Promise<void> {
  await testSet.put(key, bytes);
  await testSet.idle();
  for (const path of testSet.paths) {
    const file = join(path, BUCKET, key, 'xl.meta');
    const [entry] = parseXlMeta(readFileSync(file)).versions;
    const version = decodeVersion(entry!);
    const metaSys = new Map([...version.metaSys, [INLINE_DATA_KEY, Buffer.from('true')]]);
    const marked = encodeVersion({ ...version, metaSys }, { shardIndex: entryShardIndex(entry!) });
    expect(marked.header.isInline).toBe(true);
    writeFileSync(file, serializeXlMeta({ versions: [marked], inline: new Map() }));
  }
}

async function healed(testSet: TestSet, key: string): Promise<string | undefined> {
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  const subject = { context: testSet.context, set, volume: BUCKET, path: key };
  return (await healObject(subject, { isDryRun: false, scan: 'deep' }))[0]?.outcome;
}

it('an object that is marked as inline and has part files is read, healed and given other metadata', async () => {
  await using testSet = await TestSet.begin(4);
  await putMarked(testSet, 'key');
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  expect(await healed(testSet, 'key')).toBe('ok');
  const files = new ObjectFiles(testSet, BUCKET, 'key');
  for (const slot of [0, 1]) files.damage(slot, 'no folder');
  expect(await healed(testSet, 'key')).toBe('healed');
  for (const slot of [2, 3]) files.damage(slot, 'no folder');
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  expect(await healed(testSet, 'key')).toBe('healed');
  await updateMetadata(testSet.context, BUCKET, 'key', {}, ({ metaUser, metaSys }) => ({ metaUser, metaSys }));
  await testSet.restart();
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
});

it('an object that is marked as inline and has part files leaves none when it is replaced or removed', async () => {
  await using testSet = await TestSet.begin(4);
  await putMarked(testSet, 'replaced');
  await testSet.put('replaced', content(50));
  await putMarked(testSet, 'removed');
  await deleteObject(testSet.context, BUCKET, 'removed', { versioning: 'unversioned' });
  await testSet.idle();
  for (const path of testSet.paths) {
    expect(readdirSync(join(path, BUCKET))).toEqual(['replaced']);
    expect(readdirSync(join(path, BUCKET, 'replaced'))).toEqual(['xl.meta']);
  }
});
