// @module-tag long
/** Many encrypted uploads that pause, fail or are abandoned. The oracle is a DARE decoder on `node:crypto`. */
import { createDecipheriv, createHash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { ByteFeed, SharedMemory } from '../../../src/shared/base/index.js';
import { SealedStream } from '../../../src/engine/content/write/sealed-stream.js';
import { scribbleOnFreeMemory } from '../../support/doubles/scribbler.js';
import { watchSlabs } from '../../support/doubles/slab-watch.js';
import { withBudget } from '../../support/drives/slabs.js';
import { scaled } from '../../support/soak.js';
import { streamOf } from './sealing.js';

const MIB = 1024 * 1024;
const key = randomBytes(32);
const source = randomBytes(5 * MIB);

function decrypt(stored: Buffer): Buffer {
  const payloads: Buffer[] = [];
  for (let at = 0; at < stored.length; at += 65_568) {
    const one = stored.subarray(at, at + 65_568);
    const nonce = Buffer.from(one.subarray(4, 16));
    expect(nonce[0]! >= 0x80, 'only the last package is final').toBe(at + one.length === stored.length);
    nonce.writeInt32LE(nonce.readInt32LE(8) ^ payloads.length, 8);
    const decipher = createDecipheriv('aes-256-gcm', key, nonce);
    decipher.setAAD(one.subarray(0, 4)).setAuthTag(one.subarray(-16));
    payloads.push(decipher.update(one.subarray(16, -16)));
    decipher.final();
  }
  return Buffer.concat(payloads);
}

const upload = fc.record({
  // The ciphertext of MIB - 512 bytes fills one erasure block.
  size: fc.constantFrom(0, 1, 196_608, 196_609, MIB - 513, MIB - 512, MIB - 511, MIB, MIB + 1, 3 * MIB + 7, 4 * MIB),
  isDeclared: fc.boolean(),
  pieceSize: fc.constantFrom(9000, 65_536, MIB),
  pauseMs: fc.nat(20),
  ending: fc.constantFrom('complete', 'complete', 'complete', 'fails', 'abandoned'),
});

/** More uploads than there are large encryption buffers, so that some uploads use small buffers throughout. */
const LONG_UPLOADS = Array.from({ length: 20 }, (_, i) => ({
  size: 4 * MIB + i * 20_000,
  isDeclared: i % 2 === 0,
  pieceSize: 65_536,
  pauseMs: 0,
  ending: 'complete',
}));

it.each([
  { name: 'few', count: 8, long: [], runs: 8 },
  { name: 'many', count: 30, long: LONG_UPLOADS, runs: 2 },
])(
  '$name paused encrypted uploads hold at most 16 buffers (slabs) and no pooled memory, and store the right bytes',
  async ({ count, long, runs }) => {
    using _scribbler = scribbleOnFreeMemory();
    using _budget = withBudget(130);
    using slabs = watchSlabs();
    using take = vi.spyOn(SharedMemory.prototype, 'take');
    const give = vi.spyOn(SharedMemory.prototype, 'give');
    const pooledCount = (): number => take.mock.calls.length - give.mock.calls.length;
    await fc.assert(
      fc.asyncProperty(fc.array(upload, { minLength: count, maxLength: count }), async (plans) => {
        slabs.peak = 0;
        const uploads = [...plans, ...long].map(({ size, isDeclared, pieceSize, pauseMs, ending }, id) => {
          const bytes = source.subarray(id, id + size);
          async function* stream(): AsyncGenerator<Uint8Array> {
            yield* streamOf(bytes.subarray(0, size >> 1), pieceSize);
            await sleep(pauseMs);
            if (ending === 'fails') throw new Error('broken off');
            yield* streamOf(bytes.subarray(size >> 1), pieceSize);
          }
          const sealed = new SealedStream(
            { size: isDeclared ? size : undefined, stream: stream(), digests: ['md5'] },
            key,
          );
          return { bytes, ending, sealed, feed: new ByteFeed(sealed), blocks: [] as Buffer[], error: '' };
        });
        // Like the store, take one erasure block of each upload in turn.
        for (let round = 0; round < 5; round++) {
          await Promise.all(
            uploads.map(async (one) => {
              const block = Buffer.allocUnsafe(MIB);
              await one.feed.fill(block).then(
                (size) => one.blocks.push(block.subarray(0, size)),
                (error: unknown) => (one.error = String(error)),
              );
              if (one.ending === 'abandoned') await one.feed.close();
            }),
          );
          const aheadCount = uploads.filter(({ sealed }) => sealed.size > (round + 1) * MIB).length;
          if (round > 0) expect(aheadCount, 'only holders of large blocks read ahead').toBeLessThanOrEqual(16);
          await expect.poll(pooledCount, { timeout: 10_000 }).toBe(0);
        }
        // A slab that cannot be pinned is released at once.
        expect(slabs.peak).toBeLessThanOrEqual(16 + 1);
        expect(slabs.peak).toBeGreaterThanOrEqual(Math.min(long.length, 16));
        await expect.poll(() => slabs.held, { timeout: 10_000 }).toBe(0);
        for (const { bytes, ending, sealed, blocks, error } of uploads) {
          expect(error).toBe(ending === 'fails' ? 'Error: broken off' : '');
          if (ending !== 'complete') continue;
          expect(decrypt(Buffer.concat(blocks)).equals(bytes)).toBe(true);
          expect(Buffer.from(sealed.digests.get('md5')!)).toEqual(createHash('md5').update(bytes).digest());
        }
      }),
      { numRuns: scaled(runs, 30), endOnFailure: true, unbiased: true },
    );
  },
);
