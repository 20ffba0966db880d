// @module-tag long
/** One version that the drives of a set store in different, equally valid forms. */
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  INLINE_DATA_KEY,
  decodeVersion,
  encodeVersion,
  entryShardIndex,
  parseXlMeta,
  serializeXlMeta,
  type ObjectVersion,
} from '../../../src/shared/format/index.js';
import { healObject } from '../../../src/engine/store/repair/heal-object.js';
import { readSalvaged, salvagedKey, type HealScan } from '../../../src/engine/store/index.js';
import { updateMetadata } from '../../../src/engine/store/write/update-metadata.js';
import { ObjectFiles, choices } from '../../support/drives/damage.js';
import { BUCKET, TestSet, content } from '../../support/drives/test-set.js';

const SLOTS = [0, 1, 2, 3];
/** Keys whose first shards are on different drives. */
const KEYS = ['key-1', 'key-2', 'key-3', 'key-4', 'key-5'];
const OTHER_DATA_DIR = '00000000-0000-4000-8000-00000000000d';

interface DriveRecord {
  readonly version: ObjectVersion;
  readonly shardIndex: number;
  readonly inline: Uint8Array | undefined;
}

function rewrite(
  testSet: TestSet,
  key: string,
  slots: readonly number[],
  change: (record: DriveRecord, folder: string, slot: number) => Partial<DriveRecord>,
): void {
  for (const slot of slots) {
    const folder = join(testSet.paths[slot]!, BUCKET, key);
    const meta = parseXlMeta(readFileSync(join(folder, 'xl.meta')));
    const entry = meta.versions[0]!;
    const before = {
      version: decodeVersion(entry) as ObjectVersion,
      shardIndex: entryShardIndex(entry),
      inline: meta.inline.get('null'),
    };
    const { version, shardIndex, inline } = { ...before, ...change(before, folder, slot) };
    const versions = [encodeVersion(version, { shardIndex })];
    writeFileSync(
      join(folder, 'xl.meta'),
      serializeXlMeta({ versions, inline: new Map(inline && [['null', inline]]) }),
    );
  }
}

const numberBySlot = (testSet: TestSet, key: string, slots: readonly number[]): void =>
  rewrite(testSet, key, slots, (_, __, slot) => ({ shardIndex: slot + 1 }));

/** MinIO's copy of a small object has the inline flag and part files; its heal then stores the shard inline. */
function healInline(testSet: TestSet, key: string, slots: readonly number[]): void {
  rewrite(testSet, key, SLOTS, ({ version }) => ({
    version: { ...version, metaSys: new Map([...version.metaSys, [INLINE_DATA_KEY, Buffer.from('true')]]) },
  }));
  rewrite(testSet, key, slots, ({ version }, folder) => {
    const inline = readFileSync(join(folder, version.dataDir, 'part.1'));
    rmSync(join(folder, version.dataDir), { recursive: true });
    return { inline };
  });
}

async function put(testSet: TestSet, key: string, bytes: Uint8Array, storageClass = 'STANDARD'): Promise<ObjectFiles> {
  await testSet.put(key, bytes, { storageClass });
  await testSet.idle();
  return new ObjectFiles(testSet, BUCKET, key);
}

async function heal(testSet: TestSet, key: string, scan: HealScan = 'normal'): Promise<string | undefined> {
  const set = testSet.context.deployment.pools[0]!.sets[0]!;
  const [item] = await healObject(
    { context: testSet.context, set, volume: BUCKET, path: key },
    { isDryRun: false, scan },
  );
  return item?.outcome;
}

/** Checks that both a normal read and the salvage code, which reads the drives directly, return `bytes`. */
async function expectReadable(testSet: TestSet, key: string, bytes: Buffer, label: string): Promise<void> {
  expect((await testSet.get(key)).equals(bytes), label).toBe(true);
  const sources = testSet.drives.map((drive, homeSlot) => ({ drive, homeSlot, isComplete: true }));
  const [salvaged] = (await salvagedKey({ sources, size: 4 }, BUCKET, key, 'deep')).versions;
  expect(salvaged?.verdict, label).toMatch(/whole|degraded/);
  const version = salvaged!.version as ObjectVersion;
  const chunks: Buffer[] = [];
  for await (const chunk of readSalvaged({ ...salvaged!, version, volume: BUCKET, path: key }))
    chunks.push(Buffer.from(chunk));
  expect(Buffer.concat(chunks).equals(bytes), label).toBe(true);
}

async function changeMetadata(testSet: TestSet, key: string): Promise<void> {
  await updateMetadata(testSet.context, BUCKET, key, {}, ({ metaUser, metaSys }) => ({
    metaUser: new Map([...metaUser, ['x-amz-meta-changed', 'yes']]),
    metaSys,
  }));
  await testSet.idle();
}

describe('a version that is inline on some drives and in part files on others', () => {
  const bytes = content(420_000);

  it.each([
    ['STANDARD', 2],
    ['REDUCED_REDUNDANCY', 1],
  ])(
    'is read, updated and healed after any loss of drives that the storage class %s tolerates',
    { tags: ['soak'] },
    async (storageClass, parity) => {
      await using testSet = await TestSet.begin(4);
      const files = await put(testSet, 'key', bytes, storageClass);
      for (const inline of [[0], [2], [1, 3], [0, 1, 2]]) {
        for (const lost of choices(4, parity)) {
          const label = `inline on ${inline.join()}, lost on ${lost.join()}`;
          files.restore();
          healInline(testSet, 'key', inline);
          expect(await heal(testSet, 'key', 'parity'), label).toBe('ok');
          await changeMetadata(testSet, 'key');
          for (const slot of lost) files.damage(slot, 'no folder');
          await expectReadable(testSet, 'key', bytes, label);
          expect(await heal(testSet, 'key'), label).toBe('healed');
          expect(await heal(testSet, 'key', 'parity'), label).toBe('ok');
        }
      }
    },
  );

  it('falls back to the inline shard where a part file turns out to be corrupt', async () => {
    await using testSet = await TestSet.begin(4);
    const large = content(2_500_000);
    const files = await put(testSet, 'key', large);
    for (const inline of choices(4, 2)) {
      files.restore();
      healInline(testSet, 'key', inline);
      for (const slot of SLOTS) if (!inline.includes(slot)) files.damage(slot, 'short part');
      expect((await testSet.get('key')).equals(large), inline.join()).toBe(true);
    }
  });
});

describe.each([
  ['inline', 1000],
  ['in part files', 420_000],
])("metadata that holds the drive's slot number on some drives and the shard number on others, %s,", (_, size) => {
  const bytes = content(size);

  it('is read, and corrected by a heal, even if only as many drives remain as there are data shards', async () => {
    await using testSet = await TestSet.begin(4);
    for (const key of KEYS) {
      const files = await put(testSet, key, bytes);
      for (const [bySlot, healed] of choices(4, 2) as [number, number][]) {
        numberBySlot(testSet, key, [bySlot]);
        for (const slot of SLOTS) if (slot !== bySlot && slot !== healed) files.damage(slot, 'no folder');
        await expectReadable(testSet, key, bytes, `${key} ${bySlot} ${healed}`);
        expect(await heal(testSet, key)).toBe('healed');
        expect(await heal(testSet, key, 'parity')).toBe('ok');
        files.restore();
      }
    }
  });

  it(
    'is distinguished from swapped drives even if the parity check passes for any order of shards',
    { tags: ['soak'] },
    async () => {
      await using testSet = await TestSet.begin(4);
      for (const key of KEYS) {
        const files = await put(testSet, key, bytes, 'REDUCED_REDUNDANCY');
        for (const [a, b] of choices(4, 2) as [number, number][]) {
          for (const mishap of [() => numberBySlot(testSet, key, [a, b]), () => files.swap(a, b)]) {
            const label = `${key} ${a} ${b} ${mishap.toString()}`;
            mishap();
            await expectReadable(testSet, key, bytes, label);
            expect(await heal(testSet, key), label).toMatch(/^(healed|ok)$/);
            expect((await testSet.get(key)).equals(bytes), label).toBe(true);
            files.restore();
          }
        }
      }
    },
  );

  it("never lets a copy of another drive's shard pass as valid", async () => {
    await using testSet = await TestSet.begin(4);
    for (const key of KEYS) {
      const files = await put(testSet, key, bytes);
      for (const to of [1, 2, 3]) {
        for (const slot of [1, 2, 3]) files.damage(slot, 'no folder');
        cpSync(files.folders[0]!, files.folders[to]!, { recursive: true });
        await expect(testSet.get(key), `${key} ${to}`).rejects.toMatchObject({ code: 'read-quorum' });
        expect(await heal(testSet, key)).not.toBe('healed');
        files.restore();
      }
    }
  });
});

it("a metadata change keeps each drive's own data directory name if the drives have different ones", async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(420_000);
  const files = await put(testSet, 'key', bytes);
  rewrite(testSet, 'key', [3], ({ version }, folder) => {
    renameSync(join(folder, version.dataDir), join(folder, OTHER_DATA_DIR));
    return { version: { ...version, dataDir: OTHER_DATA_DIR } };
  });
  await changeMetadata(testSet, 'key');
  expect(existsSync(join(files.folders[3]!, OTHER_DATA_DIR, 'part.1'))).toBe(true);
  for (const slot of [1, 2]) files.damage(slot, 'no folder');
  await expectReadable(testSet, 'key', bytes, 'two data directories');
  expect(await heal(testSet, 'key')).toBe('healed');
  expect(await heal(testSet, 'key', 'parity')).toBe('ok');
});

it('the store heals shards that are all corrupt, each in another stripe', async () => {
  await using testSet = await TestSet.begin(4);
  const files = await put(testSet, 'key', content(4 * 1024 * 1024));
  rewrite(testSet, 'key', SLOTS, ({ version }, folder, slot) => {
    const file = join(folder, version.dataDir, 'part.1');
    const part = readFileSync(file);
    part[(slot * part.length) / 4 + 100]! ^= 1;
    writeFileSync(file, part);
    return {};
  });
  expect(await heal(testSet, 'key', 'deep')).toBe('healed');
  expect(files.changed()).toEqual([]);
});

it('a heal does not treat a version as dangling if its remaining drives have enough shards but different modification times, as after a copy onto itself', async () => {
  await using testSet = await TestSet.begin(4);
  const files = await put(testSet, 'key', content(1000));
  rewrite(testSet, 'key', [0], ({ version }) => ({ version: { ...version, modTimeNs: version.modTimeNs + 1n } }));
  for (const slot of [2, 3]) files.damage(slot, 'no folder');
  expect(await heal(testSet, 'key')).toBe('failed');
  files.damage(1, 'no folder');
  expect(await heal(testSet, 'key')).toBe('dangling');
});
