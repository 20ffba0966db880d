// @module-tag long
/** Objects of many blocks, which are read and written in runs as far as there are spare slabs. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';

import { sharedMemory } from '../../../../src/shared/base/index.js';
import { HungCallError } from '../../../../src/engine/drive/index.js';
import { tryAcquireSlab, tryLeaseSlab, trySpareSlab } from '../../../../src/shared/erasure/index.js';
import { BUFFER_COUNT, FULL_COPIES_MAX } from '../../../../src/engine/store/read/block-copier.js';
import { openObject } from '../../../../src/engine/store/read/get.js';
import { ReadMemory } from '../../../../src/engine/store/read/read-memory.js';
import { scaled } from '../../../support/soak.js';
import { countSlabs, takeSlabs } from '../../../support/drives/slabs.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';

const MIB = 1024 * 1024;

const AS_ENCRYPTED = {
  finalize: () => ({
    etag: 'sealed',
    metaSys: new Map([['X-Minio-Internal-Server-Side-Encryption-Iv', Buffer.from('iv')]]),
  }),
};

const spareCount = (): number => countSlabs(trySpareSlab);
const leaseCount = (): number => countSlabs(tryLeaseSlab);

function corrupt(drive: string, key: string, offset: number): void {
  const directory = join(drive, BUCKET, key);
  const dataDir = readdirSync(directory).find((name) => name !== 'xl.meta')!;
  const bytes = readFileSync(join(directory, dataDir, 'part.1'));
  bytes[offset]! ^= 1;
  writeFileSync(join(directory, dataDir, 'part.1'), bytes);
}

const cases = fc.record({
  size: fc.integer({ min: MIB, max: 14 * MIB }),
  spares: fc.constantFrom(0, 1, 2, 4, Infinity),
  leases: fc.constantFrom(0, Infinity, Infinity),
  isArenaFull: fc.constantFrom(false, false, true),
  /** For each block, the drives on which it is corrupted. */
  damage: fc.array(fc.subarray([0, 1, 2, 3], { maxLength: 2 }), { maxLength: 14 }),
  bounds: fc.option(fc.tuple(fc.nat(), fc.nat()), { freq: 2 }),
  readsAll: fc.boolean(),
});

it.each([4, 5])('returns the bytes that were written while each block has enough shards (%i drives)', async (count) => {
  await using testSet = await TestSet.begin(count);
  const frameSize = 32 + Math.ceil(MIB / (count - 2));
  const sparesBefore = spareCount();
  await fc.assert(
    fc.asyncProperty(cases, async ({ size, spares, leases, isArenaFull, damage, bounds, readsAll }) => {
      using _spares = takeSlabs(trySpareSlab, spares);
      using _leases = takeSlabs(tryLeaseSlab, leases);
      using _all = takeSlabs(tryAcquireSlab, isArenaFull ? 0 : Infinity);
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
  await expect.poll(spareCount).toBeGreaterThanOrEqual(sparesBefore);
});

it('frees its spare slabs after a failed upload and an abandoned download', async () => {
  await using testSet = await TestSet.begin(4);
  const sparesBefore = spareCount();
  await testSet.put('key', content(14 * MIB));
  const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll: true });
  for await (const _ of opened.read(undefined)) break;
  for (const drive of testSet.faulty) drive.misbehave('writePart', { fail: 'drive-faulty' }, 2);
  await expect(testSet.put('other', content(24 * MIB))).rejects.toThrow('only 0 of 4');
  await expect.poll(spareCount).toBeGreaterThanOrEqual(sparesBefore);
});

it('keeps the slabs of a hung read until it ends, and frees those of other timeouts at once', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(5 * MIB);
  await testSet.put('key', bytes);
  await testSet.idle();
  const leasesBefore = leaseCount();
  const open = (): Promise<unknown> => openObject(testSet.context, BUCKET, 'key', { readsAll: true });
  let end = (): void => undefined;
  const hung = new HungCallError('hung', 'drive', new Promise((resolve) => (end = resolve)));
  for (const drive of testSet.faulty.slice(1)) drive.misbehave('readData', { fail: 'drive-timeout' });
  await expect(open()).rejects.toMatchObject({ code: 'read-quorum' });
  await expect.poll(leaseCount).toBe(leasesBefore);
  for (const drive of testSet.faulty) drive.behave();
  const fail = (): Promise<never> => Promise.reject(hung);
  const spies = testSet.faulty
    .slice(1)
    .map((drive) => vi.spyOn(drive, 'openData').mockReturnValue({ read: fail, readFrames: fail, close: () => {} }));
  await expect(open()).rejects.toMatchObject({ code: 'read-quorum' });
  for (const spy of spies) spy.mockRestore();
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  expect(leaseCount()).toBeLessThan(leasesBefore);
  end();
  await expect.poll(leaseCount).toBe(leasesBefore);
});

it('bounds the memory of stalled readers, serves others meanwhile, and lets them continue', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(2 * MIB + 12_345);
  await testSet.put('key', bytes);
  await testSet.idle();
  const leasesBefore = leaseCount();
  const slabsBefore = countSlabs(tryAcquireSlab);
  const begin = async (start: number): Promise<{ readonly held: number; readonly finish: () => Promise<void> }> => {
    const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll: start === 0 });
    const chunks = opened.read({ start, length: bytes.length - start })[Symbol.asyncIterator]();
    let step = await chunks.next();
    const finish = async (): Promise<void> => {
      let at = start;
      for (let count = 1; step.done !== true; step = await chunks.next()) {
        if (count++ % 7 === 0) await sleep(15);
        expect(bytes.subarray(at, (at += step.value.length)).equals(step.value)).toBe(true);
      }
      expect(at).toBe(bytes.length);
    };
    return { held: (step.value as Uint8Array).length, finish };
  };
  const starts = Array.from({ length: leasesBefore + 3 * BUFFER_COUNT }, (_, index) => (index % 2) * index * 1001);
  const readers = await Promise.all(starts.map(begin));
  expect(readers.filter(({ held }) => held > 128 * 1024).length).toBeLessThanOrEqual(leasesBefore);
  await (await begin(0)).finish();
  // The count is of small slabs, seven to a slot.
  expect(slabsBefore - countSlabs(tryAcquireSlab)).toBeLessThanOrEqual(7 * (leasesBefore + BUFFER_COUNT));
  await Promise.all(readers.map(({ finish }) => finish()));
  await expect.poll(leaseCount).toBeGreaterThanOrEqual(leasesBefore);
});

it('makes smaller copies only while there are very many readers', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(2 * MIB));
  await testSet.put('encrypted', content(MIB), AS_ENCRYPTED);
  using _leases = takeSlabs(tryLeaseSlab);
  await testSet.get('encrypted');
  const begin = async (): Promise<{ readonly kib: number; readonly end: () => unknown }> => {
    const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll: true });
    const chunks = opened.read(undefined)[Symbol.asyncIterator]();
    return { kib: ((await chunks.next()).value as Uint8Array).length / 1024, end: () => chunks.return?.() };
  };
  for (let round = 0; round < 2; round++) {
    const readers = await Promise.all(Array.from({ length: FULL_COPIES_MAX + 2 }, begin));
    expect([96, 32].map((size) => readers.filter(({ kib }) => kib === size).length)).toEqual([FULL_COPIES_MAX, 2]);
    await Promise.all(readers.map(({ end }) => end()));
  }
});

it('reads an encrypted object into slabs of one block, or else in copies of 16 KiB', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(9 * MIB + 5);
  await testSet.put('key', bytes, AS_ENCRYPTED);
  const largestChunk = async (): Promise<number> => {
    const opened = await openObject(testSet.context, BUCKET, 'key', { readsAll: true });
    const chunks: Buffer[] = [];
    for await (const chunk of opened.read(undefined)) chunks.push(Buffer.from(chunk));
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
    return Math.max(...chunks.map(({ length }) => length));
  };
  expect(await largestChunk()).toBe(MIB);
  using _leases = takeSlabs(tryLeaseSlab);
  expect(await largestChunk()).toBe(16 * 1024);
});

it('gives the buffer of a stalled reader to the first reader that finds none', async () => {
  await using testSet = await TestSet.begin(4);
  const bytes = content(2 * MIB);
  await testSet.put('key', bytes);
  using _leases = takeSlabs(tryLeaseSlab);
  const stalled = [];
  while (stalled.length < BUFFER_COUNT)
    stalled.push(await openObject(testSet.context, BUCKET, 'key', { readsAll: true }));
  await sleep(50);
  expect((await testSet.get('key')).equals(bytes)).toBe(true);
  for (const opened of stalled) for await (const _ of opened.read(undefined)) break;
});

it('returns ranges that end at the edge of a shard, whichever drives fail', async () => {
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

it('frees the shared buffer of a read that fails', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(2 * MIB));
  await testSet.idle();
  using _leases = takeSlabs(tryLeaseSlab);
  const before = countSlabs(tryAcquireSlab);
  for (const drive of testSet.faulty) drive.misbehave('readData', { fail: 'drive-faulty' });
  await expect(openObject(testSet.context, BUCKET, 'key', { readsAll: true })).rejects.toThrow('Fewer than 2 drives');
  await expect.poll(() => countSlabs(tryAcquireSlab)).toBeGreaterThanOrEqual(before);
});

it('reuses the buffer of a block only after its late read has ended', async () => {
  const memory = await ReadMemory.open([0, 1], 100, 1);
  const block = memory.block(100);
  block.lend(0);
  block.release();
  expect(memory.block(100).buffer).toBeUndefined();
  block.readEnded(undefined);
  expect(memory.block(100).buffer).toBe(block.buffer);
  memory.release();
});

it('does not reconstruct a shard in memory that a late read still has', async () => {
  const memory = await ReadMemory.open([0, 1], 100, 1);
  const block = memory.block(100);
  const [late, second, parity] = [0, 1, 2].map((shard) => block.lend(shard));
  const rebuilt = block.rebuilt(0, [undefined, second, parity]).fill(1);
  late!.fill(2);
  expect(rebuilt).toEqual(new Uint8Array(100).fill(1));
  for (let count = 0; count < 3; count++) block.readEnded(undefined);
  memory.release();
});

it.each(['block', 'reader'])(
  'pools the memory of a hedged read when its %s and all reads have ended',
  async (ended) => {
    const memory = await ReadMemory.open([0, 1], 100, 1);
    const block = memory.block(100);
    const [, , extra] = [0, 1, 2].map((shard) => block.lend(shard));
    (ended === 'block' ? block : memory).release();
    for (let count = 0; count < 3; count++) {
      expect(sharedMemory.take(100).buffer).not.toBe(extra!.buffer);
      block.readEnded(undefined);
    }
    expect(sharedMemory.take(100).buffer).toBe(extra!.buffer);
    memory.release();
    expect(sharedMemory.take(100).buffer).not.toBe(extra!.buffer);
  },
);
