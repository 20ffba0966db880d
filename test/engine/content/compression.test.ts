import { createHash, randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findInIndex } from '../../../src/engine/content/read/s2/seek.js';
import { encodeIndex, ENTRY_DISTANCE } from '../../../src/engine/content/write/s2/seek.js';
import {
  clientSize,
  Content,
  isCompressible,
  NewContent,
  parseKmsKeys,
  transformations,
  type CompressionRules,
  type Encryption,
} from '../../../src/engine/content/index.js';
import { streamOf } from './sealing.js';

const MIB = 1024 * 1024;
const NAME = { bucket: 'bucket', key: 'text' };
const kms = parseKmsKeys({ secret: `a-key:${randomBytes(32).toString('base64')}` });
const finalize = (digests: ReadonlyMap<string, Uint8Array>) => ({
  etag: Buffer.from(digests.get('md5')!).toString('hex'),
  metaSys: new Map<string, Uint8Array>(),
});

/** Returns compressible text with stretches of random, incompressible bytes. */
function mixed(size: number, seed: number): Buffer {
  const bytes = Buffer.alloc(size, `${seed} is what this line is about, and the next one as well\n`);
  for (let at = seed % 300_000; at < size; at += 700_000) randomBytes(Math.min(300_000, size - at)).copy(bytes, at);
  return bytes;
}

/** Returns the content as the store would keep it. */
async function store(
  content: NewContent,
  bytes: Buffer,
  { size }: { readonly size: number | undefined } = { size: bytes.length },
) {
  const kept = content.keep({ size, stream: streamOf(bytes, 100_000), digests: ['md5'] }, finalize);
  expect(kept.body).toMatchObject({ size: undefined, clientSize: size, digests: [] });
  const chunks: Buffer[] = [];
  for await (const chunk of kept.body.stream) chunks.push(Buffer.from(chunk));
  const stored = Buffer.concat(chunks);
  const { clientSize: actualSize = -1, index, metaSys, etag } = kept.finalize(new Map(), stored.length);
  const part = { number: 1, size: stored.length, actualSize, ...(index && { index }) };
  return {
    stored,
    object: { size: stored.length, parts: [part], metaSys, metaUser: new Map([['etag', etag]]) },
  };
}

/** Returns the bytes that were read, and the number of stored bytes that this needed. */
async function read(content: Content, stored: Buffer, range?: { start: number; length: number }) {
  let asked = 0;
  const chunks: Buffer[] = [];
  const readStored = ({ start, length }: { start: number; length: number }) => {
    asked += length;
    return streamOf(stored.subarray(start, start + length));
  };
  for await (const chunk of content.read(readStored, range)) chunks.push(Buffer.from(chunk));
  return { bytes: Buffer.concat(chunks), asked };
}

const ENCRYPTIONS: readonly (Encryption | undefined)[] = [undefined, { kind: 'SSE-S3' }];

describe.each(ENCRYPTIONS)('a compressed object, encrypted by %o,', (encryption) => {
  it('is read back completely and in ranges, at any size', async () => {
    const sizes = fc.oneof(fc.constantFrom(0, 1, 262_143, 262_144, 262_145, 524_288), fc.nat(1_500_000));
    await fc.assert(
      fc.asyncProperty(sizes, fc.nat(), fc.nat(), fc.boolean(), async (size, a, b, isSizeKnown) => {
        const bytes = mixed(size, a);
        const content = await NewContent.ofObject({ encryption, isCompressed: true }, NAME, kms);
        const { stored, object } = await store(content, bytes, { size: isSizeKnown ? size : undefined });
        expect(clientSize(object)).toBe(size);
        expect(transformations(object)).toContain('compressed');
        if (encryption === undefined)
          expect(object.metaUser.get('etag')).toBe(createHash('md5').update(bytes).digest('hex'));
        const kept = await Content.open(object, NAME, { kms });
        expect((await read(kept, stored)).bytes.equals(bytes)).toBe(true);
        const [from, to] = [a % (size + 1), b % (size + 1)].sort((x, y) => x - y) as [number, number];
        const range = { start: from, length: to - from };
        expect((await read(kept, stored, range)).bytes.equals(bytes.subarray(from, to))).toBe(true);
      }),
      { numRuns: 25 },
    );
  });

  it('above 8 MiB has an index, so that a range read seeks to its offset', async () => {
    const bytes = mixed(9 * MIB + 5, 1);
    const { stored, object } = await store(
      await NewContent.ofObject({ encryption, isCompressed: true }, NAME, kms),
      bytes,
    );
    const kept = await Content.open(object, NAME, { kms });
    for (const start of [0, MIB - 1, MIB, 5 * MIB + 7, 9 * MIB, 9 * MIB + 4]) {
      const { bytes: got, asked } = await read(kept, stored, { start, length: 1 });
      expect(got.equals(bytes.subarray(start, start + 1)), String(start)).toBe(true);
      // The index skips most stored bytes, but the encrypted package may begin before the index entry.
      expect(asked).toBeLessThan(stored.length * (1 - start / bytes.length) + MIB + 70_000);
    }
  });
});

it('compression stores incompressible data uncompressed, and text in less than half its size', async () => {
  const noise = randomBytes(MIB);
  const content = await NewContent.ofObject({ isCompressed: true }, NAME, undefined);
  expect((await store(content, noise)).stored.length).toBe(noise.length + 10 + 4 * 8);
  expect((await store(content, mixed(250_000, 299_999))).stored.length).toBeLessThan(125_000);
});

it('an encrypted, compressed object is padded, so that its stored length does not reveal its exact compressed size', async () => {
  const content = await NewContent.ofObject({ encryption: { kind: 'SSE-S3' }, isCompressed: true }, NAME, kms);
  for (const size of [5000, 5001, 5127])
    expect(((await store(content, randomBytes(size))).stored.length - 32) % 256).toBe(0);
});

it('a body that differs from its declared length is refused', async () => {
  const content = await NewContent.ofObject({ isCompressed: true }, NAME, undefined);
  for (const size of [4999, 5001, 600_000])
    await expect(store(content, Buffer.alloc(5000), { size })).rejects.toMatchObject({ code: 'size-mismatch' });
});

it('an index entry points to its chunk, however well the preceding data compressed', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 2 * MIB }), { minLength: 1, maxLength: 200 }), (lengths) => {
      let at = 10;
      const offsets = lengths.map((length) => (at += length) - length);
      const size = lengths.length * ENTRY_DISTANCE;
      const index = encodeIndex(offsets, size, at);
      for (const [i, compressed] of offsets.entries()) {
        const entry = { compressed, uncompressed: i * ENTRY_DISTANCE };
        expect(findInIndex(index, entry.uncompressed)).toEqual(entry);
        expect(findInIndex(index, entry.uncompressed + ENTRY_DISTANCE - 1)).toEqual(entry);
      }
    }),
    { numRuns: 50 },
  );
});

it.each<[string, Partial<CompressionRules>, Partial<Parameters<typeof isCompressible>[1]>, boolean]>([
  ['the end of its name in any case', { extensions: ['.Txt'] }, { key: 'folder/A.tXT' }, true],
  ['its type', { types: ['text/*'] }, { contentType: 'text/plain; charset=utf-8' }, true],
  ['neither', { extensions: ['.txt'], types: ['text/*'] }, { key: 'txt', contentType: 'application/pdf' }, false],
  ['everything where nothing is listed', {}, {}, true],
  ['everything where an asterisk is', { extensions: ['*'], types: ['text/*'] }, {}, true],
  ['what is compressed already by its name', {}, { key: 'a.JPG' }, false],
  ['what is compressed already by its type', { types: ['*'] }, { contentType: 'video/mp4' }, false],
  ['4 KiB', {}, { size: 4096 }, false],
  ['a byte more', {}, { size: 4097 }, true],
  ['an encrypted one', {}, { isEncrypted: true }, false],
  ['an encrypted one where that is wanted', { includesEncrypted: true }, { isEncrypted: true }, true],
])(
  'an object is compressed only if the settings select it, it exceeds 4 KiB, and its format is not already compressed: %s',
  (_, rules, object, expected) => {
    expect(
      isCompressible(
        { extensions: [], types: [], includesEncrypted: false, ...rules },
        { key: 'a', contentType: 'application/x-thing', size: undefined, isEncrypted: false, ...object },
      ),
    ).toBe(expected);
  },
);
