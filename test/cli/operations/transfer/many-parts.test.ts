/** Downloads of many parts, between a model source and a model sink. The oracles are the data and node:crypto. */
import { hash, randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Slots } from '../../../../src/shared/base/index.js';
import type { TransferContext } from '../../../../src/cli/operations/transfer/context.js';
import { planParts, type ByteRange, type PartRange } from '../../../../src/cli/operations/transfer/parts.js';
import type { RangeReader } from '../../../../src/cli/operations/transfer/range-reader.js';
import type { Sink } from '../../../../src/cli/operations/transfer/sink/sink.js';
import type { Source } from '../../../../src/cli/operations/transfer/source/source.js';
import { transfer } from '../../../../src/cli/operations/transfer/transfer.js';
import { scaled } from '../../../support/soak.js';

const PART_BYTES = 40_000;
const DATA = randomBytes(90 * PART_BYTES);
const md5Of = ({ first, last }: ByteRange): string => hash('md5', DATA.subarray(first, last + 1));

const download = fc.record({
  sizeBytes: fc.integer({ min: 4 * PART_BYTES, max: DATA.length }),
  chunkBytes: fc.constantFrom(7001, PART_BYTES, 2.5 * PART_BYTES),
  partParallel: fc.constantFrom(1, 8, 12),
  resumed: fc.array(fc.integer({ min: 2, max: 90 }), { maxLength: 6 }),
  fault: fc.constantFrom('none', 'none', 'read twice', 'disk full', 'reset', 'too long'),
});

it('a download of many parts writes each missing part, closes every response, and commits only a complete copy', async () => {
  const property = fc.asyncProperty(download, async ({ sizeBytes, chunkBytes, partParallel, resumed, fault }) => {
    const parts = planParts(sizeBytes, PART_BYTES);
    const kept = parts.filter(({ number }) => resumed.includes(number));
    const copy = Buffer.alloc(sizeBytes);
    let [openCount, sentBytes, isCommitted] = [0, 0, false];
    for (const { first, last } of kept) sentBytes += DATA.copy(copy, first, first, last + 1);
    async function* open({ first, last }: ByteRange): AsyncGenerator<Uint8Array> {
      const chunk = Buffer.alloc(chunkBytes);
      openCount++;
      try {
        for (let at = first; at <= last; at += chunkBytes) {
          await nextTurn();
          if (fault === 'reset' && at + chunkBytes > last) throw new Error(fault);
          const count = DATA.copy(chunk, 0, at, last + 1);
          sentBytes += count;
          yield chunk.subarray(0, count);
        }
        if (fault === 'too long' && first === 0) throw new Error(fault);
      } finally {
        openCount--;
      }
    }
    const hex = hash('md5', Buffer.from(parts.map(md5Of).join(''), 'hex'));
    const source = {
      sizeBytes,
      isRemote: true,
      hasRanges: true,
      digests: [{ name: 'md5', hex, partCount: parts.length }],
      parts: () => parts,
      confirm: () => undefined,
      open,
    };
    const sink = {
      takesRanges: true,
      takesParts: () => true,
      begin: () => new Map(kept.map((part) => [part.number, { ...part, name: 'md5', hex: md5Of(part) }])),
      write: async ({ number }: PartRange, reader: RangeReader): Promise<void> => {
        if (fault === 'read twice' && number % 5 === 1) await reader.chunks().next();
        await reader.blocks((block, at) => Promise.resolve(copy.set(block, at)));
        if (fault === 'disk full' && number === 1) throw new Error(fault);
      },
      commit: () => (isCommitted = true),
    };
    const context = {
      partSizeBytes: PART_BYTES,
      partParallel,
      slots: new Slots(16),
      signal: new AbortController().signal,
    };
    const done = transfer(source as unknown as Source, sink as unknown as Sink, context as TransferContext);
    const succeeds = fault === 'none' || fault === 'read twice';
    expect(await done.then(() => copy.equals(DATA.subarray(0, sizeBytes)), String)).toBe(succeeds || `Error: ${fault}`);
    expect(isCommitted).toBe(succeeds);
    if (fault !== 'read twice') expect(openCount).toBe(0);
    if (fault === 'none') expect(sentBytes).toBe(sizeBytes);
  });
  await fc.assert(property, { numRuns: scaled(40, 1000), unbiased: true });
});
