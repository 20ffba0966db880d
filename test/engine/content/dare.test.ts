import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { openedSize, openSealed, packagesOf, PACKAGE_BYTES } from '../../../src/engine/content/dare.js';
import { openPackages } from '../../../src/engine/content/read/packages.js';
import { seal, streamOf } from './sealing.js';

const key = Buffer.from('0123456789abcdef0123456789abcdef');

async function openRange(sealed: Uint8Array, from: number, to: number, piece = 10_000): Promise<Buffer> {
  const range = packagesOf(sealed.length, from, to);
  const chunks: Uint8Array[] = [];
  for await (const chunk of openPackages(
    streamOf(sealed.subarray(range.start, range.end), piece),
    key,
    sealed.length,
    range,
  ))
    chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks).subarray(range.skip, range.skip + to - from);
}

/** Yields the bytes in shared memory, as the store does. */
async function* inSharedMemory(bytes: Uint8Array, piece: number): AsyncGenerator<Uint8Array, void> {
  const memory = new Uint8Array(new SharedArrayBuffer(piece));
  for (let at = 0; at < bytes.length; at += piece) {
    await Promise.resolve();
    const part = bytes.subarray(at, at + piece);
    memory.set(part);
    yield memory.subarray(0, part.length);
  }
}

describe('encrypted packages', () => {
  it.each([0, 1, 100, 65_535, 65_536, 65_537, 131_072, 200_000])(
    '%i bytes round-trip with either cipher',
    async (size) => {
      const plain = randomBytes(size);
      for (const cipher of [0, 1] as const) {
        const sealed = seal(plain, key, { cipher });
        expect(openedSize(sealed.length)).toBe(size);
        expect((await openRange(sealed, 0, size)).equals(plain)).toBe(true);
        expect(Buffer.from(openSealed(sealed, key)).equals(plain)).toBe(true);
      }
    },
  );

  it('decrypt any byte range, reading only the necessary packages', async () => {
    const plain = randomBytes(300_000);
    const sealed = seal(plain, key);
    await fc.assert(
      fc.asyncProperty(
        fc.integer({ min: 0, max: plain.length }),
        fc.integer({ min: 0, max: plain.length }),
        fc.integer({ min: 1, max: 100_000 }),
        async (a, b, piece) => {
          const [from, to] = [Math.min(a, b), Math.max(a, b)];
          if (from === to) return;
          expect((await openRange(sealed, from, to, piece)).equals(plain.subarray(from, to))).toBe(true);
          const { start, end } = packagesOf(sealed.length, from, to);
          expect(end - start).toBeLessThanOrEqual((Math.ceil((to - from) / 65_536) + 1) * PACKAGE_BYTES);
        },
      ),
      { numRuns: 50 },
    );
  });

  it('also decrypt in format version 1 (early 2018), unless they are out of order', async () => {
    const plain = randomBytes(150_000);
    const sealed = seal(plain, key, { version: 1 });
    expect((await openRange(sealed, 70_000, 140_000)).equals(plain.subarray(70_000, 140_000))).toBe(true);
    const swapped = Buffer.concat([
      sealed.subarray(PACKAGE_BYTES, 2 * PACKAGE_BYTES),
      sealed.subarray(0, PACKAGE_BYTES),
      sealed.subarray(2 * PACKAGE_BYTES),
    ]);
    await expect(openRange(swapped, 0, 150_000)).rejects.toMatchObject({ code: 'content-corrupt' });
  });

  it('fail to decrypt if corrupted, truncated, reordered or mixed from two streams', async () => {
    const plain = randomBytes(140_000);
    const sealed = seal(plain, key);
    const corrupt = { code: 'content-corrupt' };
    for (let bit = 0; bit < 8 * 20; bit += 3) {
      const flipped = Buffer.from(sealed);
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      await expect(openRange(flipped, 0, 140_000), `bit ${bit}`).rejects.toMatchObject(corrupt);
    }
    for (const at of [20_000, 65_560, 65_567, 65_568, sealed.length - 1]) {
      const flipped = Buffer.from(sealed);
      flipped[at]! ^= 1;
      await expect(openRange(flipped, 0, 140_000), `byte ${at}`).rejects.toMatchObject(corrupt);
    }
    await expect(openRange(sealed.subarray(0, 2 * PACKAGE_BYTES), 0, 131_072)).rejects.toMatchObject(corrupt);
    const swapped = Buffer.concat([
      sealed.subarray(PACKAGE_BYTES, 2 * PACKAGE_BYTES),
      sealed.subarray(0, PACKAGE_BYTES),
      sealed.subarray(2 * PACKAGE_BYTES),
    ]);
    await expect(openRange(swapped, 0, 140_000)).rejects.toMatchObject(corrupt);
    const mixed = Buffer.concat([sealed.subarray(0, PACKAGE_BYTES), seal(plain, key).subarray(PACKAGE_BYTES)]);
    await expect(openRange(mixed, 0, 140_000)).rejects.toMatchObject(corrupt);
    expect(() => openSealed(sealed, Buffer.alloc(32))).toThrow(/failed authentication/);
  });

  it('in shared memory, which a thread decrypts in bulk, yield the right bytes up to a corrupted package and then fail', async () => {
    const plain = randomBytes(1_500_000);
    for (const options of [{ cipher: 0 }, { cipher: 1 }, { version: 1 }] as const) {
      const sealed = seal(plain, key, options);
      await fc.assert(
        fc.asyncProperty(
          fc.nat(plain.length - 1),
          fc.integer({ min: 200_000, max: 900_000 }),
          fc.option(fc.nat(sealed.length - 1)),
          async (from, piece, flipped) => {
            const kept = Buffer.from(sealed);
            if (flipped !== null) kept[flipped]! ^= 1;
            const range = packagesOf(kept.length, from, plain.length);
            const good: Uint8Array[] = [];
            const read = async (): Promise<void> => {
              const stored = inSharedMemory(kept.subarray(range.start), piece);
              for await (const chunk of openPackages(stored, key, kept.length, range)) good.push(Buffer.from(chunk));
            };
            const isDamaged = flipped !== null && flipped >= range.start;
            if (isDamaged) await expect(read()).rejects.toMatchObject({ code: 'content-corrupt' });
            else await read();
            const start = range.firstPackage * 65_536;
            const end = isDamaged ? Math.floor(flipped / PACKAGE_BYTES) * 65_536 : plain.length;
            expect(Buffer.concat(good).equals(plain.subarray(start, end))).toBe(true);
          },
        ),
        { numRuns: 25 },
      );
    }
  });

  it('of an impossible size are refused', () => {
    for (const size of [1, 32, PACKAGE_BYTES + 32]) expect(() => openedSize(size)).toThrow(/size/);
  });
});
