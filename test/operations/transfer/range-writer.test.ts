import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';

import { expect, it } from 'vitest';

import { openDigest } from '../../../src/operations/transfer/body-digest.js';
import { RangeWriter } from '../../../src/operations/transfer/range-writer.js';

/** A file that takes at most `most` bytes at a time, and no more than `room` in all. */
function fileOf(most: number, room = Infinity): { readonly file: FileHandle; readonly bytes: Buffer } {
  const bytes = Buffer.alloc(16 * 1024 * 1024);
  let taken = 0;
  const write = (
    chunk: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ bytesWritten: number }> => {
    const part = chunk.subarray(offset, offset + Math.min(length, most, room - taken));
    if (part.length === 0) return Promise.reject(new Error('no space'));
    taken += part.length;
    bytes.set(part, position);
    return Promise.resolve({ bytesWritten: part.length });
  };
  return { file: { write } as unknown as FileHandle, bytes };
}

/** The writer takes chunks over, so each has some of its own. */
const chunks = (count: number): Buffer[] => Array.from({ length: count }, (_, i) => Buffer.alloc(65_000 + i, i + 1));
const sizeOf = (count: number): number => chunks(count).reduce((sum, { length }) => sum + length, 0);

it.each([
  ['a small range', 40],
  ['a large one, hashed in a thread', 150],
])('writes all chunks of %s at their offsets, despite short writes', async (_, count) => {
  const { file, bytes } = fileOf(100_001);
  const writer = new RangeWriter(file, 7, openDigest('md5', sizeOf(count)));
  for (const chunk of chunks(count)) await writer.write(chunk);
  const all = Buffer.concat(chunks(count));
  expect(await writer.finish()).toBe(createHash('md5').update(all).digest('hex'));
  expect(bytes.subarray(7, 7 + all.length).equals(all)).toBe(true);
  expect(bytes.subarray(7 + all.length).every((byte) => byte === 0)).toBe(true);
});

it('falls back to buffered writes if direct I/O is rejected', async () => {
  const { file, bytes } = fileOf(Infinity);
  const direct = { write: () => Promise.reject(Object.assign(new Error('invalid'), { code: 'EINVAL' })) };
  const writer = new RangeWriter(file, 0, openDigest('crc32', 0), direct as unknown as FileHandle);
  for (const chunk of chunks(40)) await writer.write(chunk);
  await writer.finish();
  expect(bytes.subarray(0, sizeOf(40)).equals(Buffer.concat(chunks(40)))).toBe(true);
});

it('reports a failed write, even the last one', async () => {
  for (const room of [500_000, 2_590_000]) {
    const writer = new RangeWriter(fileOf(Infinity, room).file, 0, openDigest('md5', sizeOf(40)));
    const write = async (): Promise<void> => {
      for (const chunk of chunks(40)) await writer.write(chunk);
      await writer.finish();
    };
    await expect(write()).rejects.toThrow('no space');
    await writer.drop();
  }
});
