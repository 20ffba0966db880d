/** Concurrent deletions of the versions of one key, which share a transaction. */
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import { together } from '../../../../src/engine/drive/index.js';
import { recover } from '../../../../src/engine/store/commit/recovery.js';
import { deleteObject } from '../../../../src/engine/store/write/delete.js';
import type { StorageError } from '../../../../src/shared/base/index.js';
import { parseXlMeta } from '../../../../src/shared/format/index.js';
import { BUCKET, content, leftovers, TestSet } from '../../../support/drives/test-set.js';
import { scaled } from '../../../support/soak.js';

const KINDS = ['inline', 'parts', 'held', 'marker'] as const;
type Kind = (typeof KINDS)[number];
const bytesOf = (kind: Kind, index: number): Buffer => content(kind === 'parts' ? 70_000 : 50, index + 1);

/**
 * Writes the versions and returns their IDs. Each has an explicit time, because a delete marker directly above another
 * one would otherwise not be written.
 */
async function writeHistory(set: TestSet, key: string, kinds: readonly Kind[]): Promise<string[]> {
  const ids = kinds.map(() => randomUUID());
  for (const [index, kind] of kinds.entries()) {
    const origin = { versionId: ids[index]!, modTimeNs: BigInt(index + 1) };
    const metaUser = new Map(kind === 'held' ? [['x-amz-object-lock-legal-hold', 'ON']] : []);
    await (kind === 'marker'
      ? deleteObject(set.context, BUCKET, key, { versioning: 'enabled', marker: origin })
      : set.put(key, bytesOf(kind, index), { versioning: 'enabled', origin, metaUser }));
  }
  await set.idle();
  return ids;
}

const remove = (set: TestSet, key: string, versionId: string): Promise<string> =>
  deleteObject(set.context, BUCKET, key, { versioning: 'enabled', versionId }).then(
    ({ isDeleteMarker, wasMissing }) => (wasMissing ? 'missing' : isDeleteMarker ? 'marker' : 'object'),
    (error: StorageError) => error.code,
  );

const metaPath = (set: TestSet, slot: number, key: string): string => join(set.paths[slot]!, BUCKET, key, 'xl.meta');
const idsOn = (set: TestSet, slot: number, key: string): string[] =>
  parseXlMeta(readFileSync(metaPath(set, slot, key)))
    .versions.map(({ header }) => header.versionId)
    .reverse();

it(
  "concurrent deletions of a key's versions give the same results as deleting one by one, and free the data",
  { timeout: scaled(120_000, 900_000) },
  async () => {
    await using set = await TestSet.begin(4);
    const histories = fc.array(fc.constantFrom(...KINDS), { minLength: 1, maxLength: 7 });
    const property = fc.asyncProperty(
      histories,
      fc.array(fc.nat(7), { minLength: 2 }),
      fc.boolean(),
      async (kinds, picks, isDegraded) => {
        const key = randomUUID();
        const ids = await writeHistory(set, key, kinds);
        const left = new Map(kinds.entries());
        const expected = picks.map((index) => {
          const kind = left.get(index);
          if (kind === 'held') return 'object-locked';
          return left.delete(index) ? (kind === 'marker' ? kind : 'object') : 'missing';
        });
        set.faulty[3]!.pretend(isDegraded ? 'offline' : undefined);
        const results = await Promise.all(picks.map((index) => remove(set, key, ids[index] ?? randomUUID())));
        await set.idle();
        set.faulty[3]!.pretend(undefined);
        expect(results).toEqual(expected);
        for (const [index, kind] of left)
          if (kind !== 'marker') expect(await set.get(key, { versionId: ids[index]! })).toEqual(bytesOf(kind, index));
        if (left.size === 0) return void expect(readdirSync(join(set.paths[0]!, BUCKET))).not.toContain(key);
        expect(idsOn(set, 0, key)).toEqual([...left.keys()].map((index) => ids[index]));
        const dataDirs = [...left.values()].filter((kind) => kind === 'parts');
        expect(readdirSync(join(set.paths[0]!, BUCKET, key))).toHaveLength(dataDirs.length + 1);
      },
    );
    await fc.assert(property, { numRuns: scaled(25, 1500) });
    expect(leftovers(set)).toEqual([]);
  },
);

it.each([
  { takesSeveral: true, transactions: 1 },
  { takesSeveral: false, transactions: 30 },
])(
  'a bulk deletion deletes 30 versions in $transactions transactions (all nodes upgraded: $takesSeveral)',
  async (expected) => {
    await using set = await TestSet.begin(4);
    const ids = await writeHistory(set, 'key', Array<Kind>(31).fill('inline'));
    const { takesSeveral: _, ...ofOldNode } = await set.drives[1]!.info();
    if (!expected.takesSeveral) vi.spyOn(set.faulty[1]!, 'info').mockResolvedValue(ofOldNode);
    set.faulty[0]!.counts.clear();
    await Promise.all(ids.slice(1).map((id) => remove(set, 'key', id)));
    expect([set.faulty[0]!.counts.get('stage'), idsOn(set, 1, 'key')]).toEqual([expected.transactions, [ids[0]]]);
  },
);

it('a bulk deletion fails every deletion of a transaction that has no quorum', async () => {
  await using set = await TestSet.begin(4);
  const ids = await writeHistory(set, 'key', ['parts', 'inline']);
  for (const slot of [0, 1]) set.faulty[slot]!.misbehave('stage', { fail: 'drive-faulty' });
  expect(await Promise.all(ids.map((id) => remove(set, 'key', id)))).toEqual(['write-quorum', 'write-quorum']);
  await set.idle();
  expect([idsOn(set, 3, 'key'), leftovers(set)]).toEqual([ids, []]);
});

it('recovery completes an interrupted transaction, except on a drive whose object has changed since', async () => {
  await using set = await TestSet.begin(4);
  const ids = await writeHistory(set, 'key', ['parts', 'parts', 'inline']);
  const otherIds = await writeHistory(set, 'other', ['inline']);
  const id = randomUUID();
  const change = together(ids.slice(0, 2).map((versionId) => ({ kind: 'remove', versionId })));
  for (const drive of set.drives) await drive.stage(id, BUCKET, 'key', change);
  await set.drives[0]!.commit(id);
  writeFileSync(metaPath(set, 3, 'key'), readFileSync(metaPath(set, 3, 'other')));
  // The file's modification time must not be needed to detect the change: it can equal that of the staged file, or be
  // earlier if the clock was set back.
  utimesSync(metaPath(set, 3, 'key'), 1, 1);
  await set.restart();
  await recover(set.context);
  expect([0, 1, 2, 3].map((slot) => idsOn(set, slot, 'key'))).toEqual([[ids[2]], [ids[2]], [ids[2]], otherIds]);
  expect(readdirSync(join(set.paths[1]!, BUCKET, 'key'))).toEqual(['xl.meta']);
  await expect.poll(() => leftovers(set)).toEqual([]);
});
