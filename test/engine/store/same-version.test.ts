import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  SpliceableMeta,
  encodeVersion,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
  withShardIndex,
} from '../../../src/shared/format/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { ObjectFiles } from '../../support/drives/damage.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';

const indexOf = (testSet: TestSet, key: string, slot: number): number =>
  entryShardIndex(parseXlMeta(readFileSync(join(testSet.paths[slot]!, BUCKET, key, 'xl.meta'))).versions[0]!);

/**
 * Simulates a copy onto itself by MinIO, after which each drive's record holds its slot number instead of its shard
 * number.
 */
function numberBySlot(testSet: TestSet, key: string, slots: readonly number[]): void {
  for (const slot of slots) {
    const path = join(testSet.paths[slot]!, BUCKET, key, 'xl.meta');
    const { versions, inline } = parseXlMeta(readFileSync(path));
    writeFileSync(path, serializeXlMeta({ versions: versions.map((one) => withShardIndex(one, slot + 1)), inline }));
  }
}

const healed = async (testSet: TestSet, key: string) => {
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  const [item] = await healObject(
    { context: testSet.context, set, volume: BUCKET, path: key },
    { isDryRun: false, scan: 'deep' },
  );
  return item;
};

describe.each([
  ['inline', 1000],
  ['in part files', 900_000],
])('an object whose records hold slot numbers instead of shard numbers, %s', (_, size) => {
  const bytes = content(size);

  it('is read, healed on a drive that lost it, and corrected by the next metadata change', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key-2', bytes);
    await testSet.idle();
    expect(indexOf(testSet, 'key-2', 0), 'shards are not in the order of the slots').not.toBe(1);
    numberBySlot(testSet, 'key-2', [0, 1, 2, 3]);
    expect((await testSet.get('key-2')).equals(bytes)).toBe(true);
    expect((await healed(testSet, 'key-2'))?.outcome).toBe('ok');

    const files = new ObjectFiles(testSet, BUCKET, 'key-2');
    files.damage(1, 'no folder');
    files.damage(2, 'no folder');
    expect((await testSet.get('key-2')).equals(bytes)).toBe(true);
    expect((await healed(testSet, 'key-2'))?.outcome).toBe('healed');
    for (const slot of [0, 3]) files.damage(slot, 'no folder');
    expect((await testSet.get('key-2')).equals(bytes)).toBe(true);
    expect((await healed(testSet, 'key-2'))?.outcome).toBe('healed');

    numberBySlot(testSet, 'key-2', [0, 1, 2, 3]);
    await updateMetadata(testSet.context, BUCKET, 'key-2', {}, ({ metaUser, metaSys }) => ({ metaUser, metaSys }));
    await testSet.idle();
    expect(indexOf(testSet, 'key-2', 0)).not.toBe(1);
    expect((await testSet.get('key-2')).equals(bytes)).toBe(true);
  });

  it('is repaired if a heal had corrected the numbers on half of the drives', async () => {
    await using testSet = await TestSet.begin(4);
    await testSet.put('key-2', bytes);
    await testSet.idle();
    const files = new ObjectFiles(testSet, BUCKET, 'key-2');
    numberBySlot(testSet, 'key-2', [1, 3]);
    expect((await testSet.get('key-2')).equals(bytes)).toBe(true);
    expect((await healed(testSet, 'key-2'))?.outcome).toBe('healed');
    expect(files.changed()).toEqual([]);
  });
});

it('a reduced-redundancy object whose metadata holds slot numbers instead of shard numbers stays readable while each drive in turn is emptied and healed', async () => {
  const bytes = content(900_000);
  await using testSet = await TestSet.begin(4);
  // The first shards of these keys are on different drives.
  for (const key of ['key-1', 'key-2', 'key-3', 'key-4']) {
    await testSet.put(key, bytes, { storageClass: 'REDUCED_REDUNDANCY' });
    await testSet.idle();
    numberBySlot(testSet, key, [0, 1, 2, 3]);
    for (const slot of [3, 2, 1, 0]) {
      new ObjectFiles(testSet, BUCKET, key).damage(slot, 'no folder');
      expect((await healed(testSet, key))?.outcome).toBe('healed');
      expect((await testSet.get(key)).equals(bytes)).toBe(true);
    }
  }
});

/** The time of RELEASE.2025-10-15. If it wrote any version, the whole xl.meta has the current format. */
const OF_TODAY = 1_760_547_955;

/**
 * Simulates MinIO rewriting the xl.meta of an object from an older release or from mts: the version's header has no
 * shard counts.
 */
function takeOver(testSet: TestSet, key: string): void {
  for (const path of testSet.paths) {
    const file = join(path, BUCKET, key, 'xl.meta');
    const { versions, inline } = parseXlMeta(readFileSync(file));
    const bare = versions.map((one) => ({
      ...one,
      headerBytes: Uint8Array.from([...one.headerBytes.subarray(0, -2), 0, 0]),
    }));
    const versionId = '00000000-0000-4000-8000-000000000001';
    const marker = encodeVersion(
      {
        kind: 'delete-marker',
        versionId,
        modTimeNs: 1_700_000_000_000_000_000n,
        isFree: false,
        metaSys: new Map(),
        writtenBy: OF_TODAY,
      },
      { shardIndex: 1 },
    );
    const changed = SpliceableMeta.open(serializeXlMeta({ versions: [...bare, marker], inline }));
    writeFileSync(file, changed!.replace(versionId));
  }
}

it.each([
  ['inline', 1000],
  ['in part files', 900_000],
])('an object that a newer MinIO migrated survives the loss of one drive after the other, %s', async (_, size) => {
  const bytes = content(size);
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', bytes);
  await testSet.idle();
  takeOver(testSet, 'key');
  for (const slot of [0, 1, 2, 3]) {
    new ObjectFiles(testSet, BUCKET, 'key').damage(slot, 'no folder');
    expect((await healed(testSet, 'key'))?.outcome).toBe('healed');
    expect((await healed(testSet, 'key'))?.outcome).toBe('ok');
    expect((await testSet.get('key')).equals(bytes)).toBe(true);
  }
});
