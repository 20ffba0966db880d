import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { OBJECT_SIZE_MAX } from '../../../../src/shared/base/index.js';
import { PART_SIZE_DEFAULT } from '../../../../src/cli/operations/transfer/parts.js';
import { bufferedParts, bufferedPartSize } from '../../../../src/cli/operations/transfer/sink/buffered-parts.js';

async function cut(chunks: readonly string[], size: number): Promise<string[]> {
  const texts: string[] = [];
  for await (const { bytes, release } of bufferedParts(
    Readable.from(chunks.map((text) => Buffer.from(text))),
    () => size,
  )) {
    texts.push(String(bytes));
    release();
  }
  return texts;
}

it('an upload of a stream cuts it into full parts and a remainder', async () => {
  expect(await cut(['ab', 'cdefgh', 'i', 'j'], 3)).toEqual(['abc', 'def', 'ghi', 'j']);
  expect(await cut(['abc', 'def'], 3)).toEqual(['abc', 'def']);
  expect(await cut([], 3)).toEqual(['']);
});

it('an upload of a stream accepts 10,000 parts and refuses more', async () => {
  expect(await cut(['x'.repeat(10_000)], 1)).toHaveLength(10_000);
  await expect(cut(['x'.repeat(10_001)], 1)).rejects.toThrow('limit of 10,000 parts');
});

it('an upload of a stream uses the default part size for 78 GiB, and then larger parts so that the maximum object size fits', () => {
  const sizes = Array.from({ length: 10_000 }, (_, index) => bufferedPartSize(index + 1, PART_SIZE_DEFAULT, true));
  expect(new Set(sizes.slice(0, 5_000))).toEqual(new Set([PART_SIZE_DEFAULT]));
  expect(Math.max(...sizes)).toBe(5 * 1024 ** 3);
  expect(sizes.reduce((sum, size) => sum + size)).toBeGreaterThan(OBJECT_SIZE_MAX);
  expect(bufferedPartSize(10_000, PART_SIZE_DEFAULT, false)).toBe(PART_SIZE_DEFAULT);
});
