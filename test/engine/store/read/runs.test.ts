// @module-tag long
/** Objects of many blocks, which are read and written several blocks at a time while spare buffers (slabs) are free. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import { BlockMemory } from '../../../../src/engine/store/read/block-memory.js';
import { HungCallError } from '../../../../src/engine/drive/index.js';
import { transferMemory } from '../../../../src/shared/erasure/index.js';
import { openObject } from '../../../../src/engine/store/get.js';
import { watchSlabs } from '../../../support/doubles/slab-watch.js';
import { sampled, scaled } from '../../../support/soak.js';
import { fillArena, memoryUsage, NO_USAGE, pinAll, withBudget } from '../../../support/drives/slabs.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';

const MIB = 1024 * 1024;

function corrupt(drive: string, key: string, offset: number): void {
  const directory = join(drive, BUCKET, key);
  const dataDir = readdirSync(directory).find((name) => name !== 'xl.meta')!;
  const bytes = readFileSync(join(directory, dataDir, 'part.1'));
  bytes[offset]! ^= 1;
  writeFileSync(join(directory, dataDir, 'part.1'), bytes);
}

const cases = fc.record({
  size: fc.integer({ min: MIB, max: 14 * MIB }),
  budget: fc.constantFrom(16, 24, 1024),
  isPinned: fc.boolean(),
  isArenaFull: fc.constantFrom(false, false, true),
  /** For each block, the drives on which it is corrupted. */
  damage: fc.array(fc.subarray([0, 1, 2, 3], { maxLength: 2 }), { maxLength: 14 }),
  bounds: fc.option(fc.tuple(fc.nat(), fc.nat()), { freq: 2 }),
  readsAll: fc.boolean(),
});

it.each(sampled([5], [4]))(
  'a large read returns the bytes that were written while each block has enough shards (%i drives)',
  async (count) => {
    await using testSet = await TestSet.begin(count);
    const frameSize = 32 + Math.ceil(MIB / (count - 2));
    await fc.assert(
      fc.asyncProperty(cases, async ({ size, budget, isPinned, isArenaFull, damage, bounds, readsAll }) => {
        using _budget = withBudget(budget);
        using _pins = isPinned ? pinAll() : undefined;
        using _all = isArenaFull ? fillArena() : undefined;
        const bytes = content(size, size);
        await testSet.put('key', bytes);
        await testSet.idle();
        for (const [block, drives] of damage.slice(0, Math.ceil(size / MIB)).entries())
          for (const drive of drives) corrupt(testSet.paths[drive]!, 'key', block * frameSize + 32);
        const [start = 0, end = size] = (bounds ?? []).map((bound) => bound % size).sort((a, b) => a - b);
        const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll });
        const chunks: Buffer[] = [];
        for await (const chunk of opened.read({ start, length: end - start })) chunks.push(Buffer.from(chunk));
        expect(Buffer.concat(chunks).equals(bytes.subarray(start, end))).toBe(true);
      }),
      { numRuns: scaled(5, 300) },
    );
    await expect.poll(memoryUsage).toEqual(NO_USAGE);
  },
);

it('the store frees the spare buffers (slabs) of a failed upload and of an abandoned download', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(14 * MIB));
  const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll: true });
  for await (const _ of opened.read(undefined)) break;
  for (const drive of testSet.faulty) drive.misbehave('writePart', { fail: 'drive-faulty' }, 2);
  await expect(testSet.put('other', content(24 * MIB))).rejects.toThrow('only 0 of 4');
  await expect.poll(memoryUsage).toEqual(NO_USAGE);
});

it('the buffers of a drive read that hangs stay reserved until that read ends, whereas those of a read that merely timed out are freed at once', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(5 * MIB);
  await testSet.put('key', bytes);
  await testSet.idle();
  using slabs = watchSlabs();
  const open = (): Promise<unknown> => openObject(testSet.context, BUCKET, 'key', { readsAll: true });
  let end = (): void => undefined;
  const hung = new HungCallError('hung', 'drive', new Promise((resolve) => (end = resolve)));
  for (const drive of testSet.faulty.slice(1)) drive.misbehave('readData', { fail: 'drive-timeout' });
  await expect(open()).rejects.toMatchObject({ code: 'read-quorum' });
  await expect.poll(() => slabs.held).toBe(0);
  for (const drive of testSet.faulty) drive.behave();
  const fail = (): Promise<never> => Promise.reject(hung);
  const spies = testSet.faulty
    .slice(1)
    .map((drive) => vi.spyOn(drive, 'openData').mockReturnValue({ read: fail, readFrames: fail, close: () => {} }));
  await expect(open()).rejects.toMatchObject({ code: 'read-quorum' });
  for (const spy of spies) spy.mockRestore();
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  expect(slabs.held).toBeGreaterThan(0);
  expect(memoryUsage(), 'the budget is free for other drives').toEqual(NO_USAGE);
  end();
  await expect.poll(() => slabs.held).toBe(0);
});

it('a large read returns ranges that end at the edge of a shard, whichever drives fail', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(2 * MIB);
  await testSet.put('key', bytes);
  await testSet.idle();
  for (const failing of testSet.faulty) {
    failing.misbehave('readData', { fail: 'drive-faulty' });
    for (const edge of [MIB / 2, MIB, 1.5 * MIB])
      for (const [start, length] of [
        [edge - 1, 1],
        [edge - 1, 2],
        [edge, 1],
      ] as const)
        expect(await testSet.get('key', { range: { start, length } })).toEqual(bytes.subarray(start, start + length));
    failing.behave();
  }
});

const blockMemory = (): BlockMemory =>
  new BlockMemory(transferMemory.take('test', 200), { share: 'test', dataShards: [0, 1], shardSize: 100 });

it('a shard is reconstructed into a separate buffer, so that a slow drive read of the same shard cannot overwrite it by finishing later', () => {
  const block = blockMemory();
  const [late, second, parity] = [0, 1, 2].map((shard) => block.lend(shard));
  const rebuilt = block.rebuilt(0, [undefined, second, parity]).fill(1);
  late!.fill(2);
  expect(rebuilt).toEqual(new Uint8Array(100).fill(1));
  for (let count = 0; count < 3; count++) block.readEnded(undefined);
  block.release();
});

it('the buffers of a block are freed only when all its reads have ended, including hedged (duplicate) ones', () => {
  using slabs = watchSlabs();
  const block = blockMemory();
  for (const shard of [0, 1, 2]) block.lend(shard);
  block.release();
  for (let count = 0; count < 3; count++) {
    expect(slabs.held).toBe(2);
    block.readEnded(undefined);
  }
  expect(slabs.held).toBe(0);
});
