import { createHash, randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import {
  clientEtag,
  clientSize,
  Content,
  etagOpener,
  NewContent,
  parseKmsKeys,
  type Encryption,
  type ContentEncoding,
} from '../../../src/engine/content/index.js';
import { CHECKSUM_RECORD_KEY } from '../../../src/shared/format/index.js';
import { scribbleOnFreeMemory } from '../../support/doubles/scribbler.js';
import { streamOf } from './sealing.js';

const NAME = { bucket: 'bucket', key: 'folder/ключ <&>' };
const kms = parseKmsKeys({ secret: `a-key:${randomBytes(32).toString('base64')}` });
const customer = randomBytes(32);
const keys = { kms, customer: undefined };
const md5 = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');
const finalize = (digests: ReadonlyMap<string, Uint8Array>, size: number) => ({
  etag: Buffer.from(digests.get('md5')!).toString('hex'),
  reported: size,
  metaSys: new Map([[CHECKSUM_RECORD_KEY, Buffer.from('record')]]),
});

/** Returns a body as the store would keep it. */
async function store(
  content: NewContent,
  bytes: Buffer,
  { piece = 7000, isSizeKnown = true, partNumber }: { piece?: number; isSizeKnown?: boolean; partNumber?: number } = {},
) {
  const size = isSizeKnown ? bytes.length : undefined;
  const kept = content.keep({ size, stream: streamOf(bytes, piece), digests: ['md5'] }, finalize, partNumber);
  const chunks: Buffer[] = [];
  for await (const chunk of kept.body.stream) chunks.push(Buffer.from(chunk));
  const stored = Buffer.concat(chunks);
  expect(kept.body.size).toBe(isSizeKnown ? stored.length : undefined);
  expect(kept.body.clientSize).toBe(size);
  const bodyMetadata = kept.finalize(new Map(), stored.length);
  expect(bodyMetadata).toMatchObject({ reported: bytes.length, clientSize: bytes.length });
  return { stored, bodyMetadata, chunks };
}

async function readAll(content: Content, stored: Buffer, range?: { start: number; length: number }): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of content.read(
    ({ start, length }) => streamOf(stored.subarray(start, start + length)),
    range,
  ))
    chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

const KINDS: readonly Encryption[] = [
  { kind: 'SSE-S3' },
  { kind: 'SSE-KMS', keyName: 'a-key', context: { b: 'x<y>', a: '"' } },
  { kind: 'SSE-C', key: customer },
];
/** Sizes near the boundaries of encrypted packages, and of the batches of four packages. */
const SIZES = fc.oneof(
  fc.constantFrom(0, 1, 65_535, 65_536, 65_537, 262_143, 262_144, 262_145, 524_288),
  fc.nat(700_000),
);

it.each(KINDS)('content written with $kind is read back, at any size and in any range', async (encryption) => {
  const given = { kms, customer: encryption.kind === 'SSE-C' ? customer : undefined };
  await fc.assert(
    fc.asyncProperty(
      SIZES,
      fc.nat(),
      fc.nat(),
      fc.integer({ min: 1000, max: 300_000 }),
      fc.boolean(),
      async (size, a, b, piece, isSizeKnown) => {
        const bytes = randomBytes(size);
        const content = await NewContent.ofObject({ encryption }, NAME, kms);
        const { stored, bodyMetadata } = await store(content, bytes, { piece, isSizeKnown });
        const object = {
          size: stored.length,
          parts: [{ number: 1, size: stored.length, actualSize: size }],
          metaSys: bodyMetadata.metaSys,
          metaUser: new Map([['etag', bodyMetadata.etag]]),
        };
        expect(clientSize(object)).toBe(size);
        const read = await Content.open(object, NAME, given);
        expect(read.encryption).toBe(encryption.kind);
        expect(Buffer.from(read.checksumRecord()!).toString()).toBe('record');
        expect((await readAll(read, stored)).equals(bytes)).toBe(true);
        const [from, to] = [a % (size + 1), b % (size + 1)].sort((x, y) => x - y) as [number, number];
        const range = { start: from, length: to - from };
        expect((await readAll(read, stored, range)).equals(bytes.subarray(from, to))).toBe(true);
        const etag = await clientEtag(object, NAME, given);
        if (encryption.kind === 'SSE-S3') expect(etag).toBe(md5(bytes));
        else expect(etag).toBe(bodyMetadata.etag.slice(-32));
      },
    ),
    { numRuns: 25 },
  );
});

it('parts of an upload, each encrypted with its own key, are read back as one object', async () => {
  const { metaSys } = await NewContent.ofUpload({ encryption: { kind: 'SSE-S3' } }, NAME, kms);
  const parts = [
    { number: 2, bytes: randomBytes(262_144) },
    { number: 3, bytes: randomBytes(65_537) },
    { number: 7, bytes: randomBytes(10) },
  ];
  const kept = [];
  for (const { number, bytes } of parts) {
    // Like a separate request, use only the stored metadata of the upload.
    const { stored, bodyMetadata } = await store(await NewContent.resumeUpload(metaSys, NAME, keys), bytes, {
      partNumber: number,
    });
    expect((await etagOpener(metaSys, NAME, keys))(bodyMetadata.etag)).toBe(md5(bytes));
    kept.push({ number, stored, size: stored.length, actualSize: bytes.length });
  }
  const stored = Buffer.concat(kept.map((part) => part.stored));
  const read = await Content.open({ size: stored.length, parts: kept, metaSys, metaUser: new Map() }, NAME, keys);
  const whole = Buffer.concat(parts.map(({ bytes }) => bytes));
  expect((await readAll(read, stored)).equals(whole)).toBe(true);
  expect(
    (await readAll(read, stored, { start: 262_140, length: 65_545 })).equals(whole.subarray(262_140, 327_685)),
  ).toBe(true);
});

it('content is stored unchanged if no encryption is requested', async () => {
  const content = await NewContent.ofObject({}, NAME, undefined);
  const body = { size: 1, stream: streamOf(Buffer.alloc(1)), digests: [] };
  expect(content.keep(body, finalize)).toEqual({ body, finalize });
  expect(content.metaSys.size).toBe(0);
});

it('the content layer refuses a write before it starts if the requested KMS key is missing', async () => {
  for (const [encryption, key, code] of [
    [{ kind: 'SSE-S3' }, undefined, 'kms-key-missing'],
    [{ kind: 'SSE-KMS' }, undefined, 'kms-key-missing'],
    [{ kind: 'SSE-KMS', keyName: 'other' }, kms, 'kms-key-unknown'],
  ] as const)
    await expect(NewContent.ofObject({ encryption }, NAME, key)).rejects.toMatchObject({ code });
});

const sealed = { encryption: { kind: 'SSE-S3' } } as const;

it.each<ContentEncoding>([sealed, { isCompressed: true }, { ...sealed, isCompressed: true }])(
  'an encrypting or compressing stream closes its source when it is abandoned, even before its first byte: %o',
  async (keeping) => {
    let closed = 0;
    const stream = {
      [Symbol.asyncIterator]: () => ({
        next: () => Promise.resolve({ done: false as const, value: Buffer.alloc(70_000) }),
        return: () => (closed++, Promise.resolve({ done: true as const, value: undefined })),
      }),
    };
    for (const reads of [0, 2]) {
      const { body } = (await NewContent.ofObject(keeping, NAME, kms)).keep(
        { size: undefined, stream, digests: ['md5'] },
        finalize,
      );
      const iterator = body.stream[Symbol.asyncIterator]();
      for (let i = 0; i < reads; i++) await iterator.next();
      await iterator.return?.();
    }
    expect(closed).toBeGreaterThanOrEqual(2);
  },
);

it.each<ContentEncoding>([{ isCompressed: true }, { ...sealed, isCompressed: true }])(
  'the content layer reads an object that MinIO restored from a tier, whose part has the stored size as its actual size: %o',
  async (keeping) => {
    const bytes = Buffer.alloc(300_000, 'compressible ');
    const created = await NewContent.ofObject(keeping, NAME, kms);
    const { stored } = await store(created, bytes, { isSizeKnown: false });
    const restored = {
      size: stored.length,
      parts: [{ number: 1, size: stored.length, actualSize: stored.length }],
      metaUser: new Map<string, string>(),
      metaSys: new Map([...created.metaSys, ['X-Minio-Internal-actual-size', Buffer.from(String(bytes.length))]]),
    };
    expect(clientSize(restored)).toBe(bytes.length);
    const content = await Content.open(restored, NAME, keys);
    expect(await readAll(content, stored)).toEqual(bytes);
    expect(await readAll(content, stored, { start: 290_000, length: 100 })).toEqual(bytes.subarray(290_000, 290_100));
  },
);

it('concurrent uploads fall back to small encryption buffers when the large ones run out, and are read back correctly', async () => {
  using _scribbler = scribbleOnFreeMemory();
  const source = randomBytes(2_000_000);
  const pieceSizes = new Set<number>();
  const roundTrip = async (_: unknown, index: number): Promise<void> => {
    const bytes = source.subarray(index, index + (index + 1) * 49_152);
    const content = await NewContent.ofObject({ encryption: { kind: 'SSE-S3' } }, NAME, kms);
    const { stored, bodyMetadata, chunks } = await store(content, bytes, { piece: 70_000, isSizeKnown: index % 3 > 0 });
    for (const { length } of chunks.slice(0, -1)) pieceSizes.add(length);
    const object = {
      size: stored.length,
      parts: [{ number: 1, size: stored.length, actualSize: bytes.length }],
      metaSys: bodyMetadata.metaSys,
      metaUser: new Map([['etag', bodyMetadata.etag]]),
    };
    expect(await readAll(await Content.open(object, NAME, keys), stored)).toEqual(bytes);
    expect(await clientEtag(object, NAME, keys)).toBe(md5(bytes));
  };
  await Promise.all(Array.from({ length: 40 }, roundTrip));
  // With a small buffer, the 16th encrypted package is split before the last byte of the first erasure block.
  expect(pieceSizes).toEqual(new Set([3 * 65_568, 8 * 65_568, 65_568 - 513, 513]));
});

it.each([
  { isCompressed: true, earlyBytes: 100 },
  { isCompressed: false, earlyBytes: 100 },
  // The client pauses between two blocks.
  { isCompressed: false, earlyBytes: 512 * 1024 },
])(
  'an encrypting stream reports how many bytes it has received, and whether it is waiting for the client: %o',
  async ({ isCompressed, earlyBytes }) => {
    const content = await NewContent.ofObject({ encryption: { kind: 'SSE-S3' }, isCompressed }, NAME, kms);
    const paused = vi.fn<(resume: () => void) => void>();
    async function* stream(): AsyncGenerator<Uint8Array> {
      yield randomBytes(earlyBytes);
      await new Promise<void>(paused);
      yield randomBytes(2_000_000 - earlyBytes);
    }
    const { body } = content.keep({ size: 2_000_000, stream: stream(), digests: ['md5'] }, finalize);
    const pieces = body.stream[Symbol.asyncIterator]();
    const first = pieces.next();
    await expect.poll(() => paused).toHaveBeenCalled();
    expect(body.input?.()).toMatchObject({ isWaiting: true, receivedBytes: earlyBytes });
    paused.mock.calls[0]![0]();
    await first;
    expect(body.input?.()).toMatchObject({ isWaiting: false, receivedBytes: 2_000_000 });
    await pieces.return?.();
  },
);
