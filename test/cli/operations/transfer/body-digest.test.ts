import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { BodyDigest } from '../../../../src/cli/operations/transfer/body-digest.js';
import { planParts } from '../../../../src/cli/operations/transfer/parts.js';

const MIB = 1024 * 1024;

it.each([
  ['a small body', 100_000, 65_536, 100_000],
  ['a large one in the pieces of a socket', 9 * MIB + 5, 65_537, 10 * MIB],
  ['a large one in the pieces of a file', 8 * MIB, 3 * MIB, 8 * MIB],
  ['ranges that end inside a piece', 100_000, 65_536, 30_000],
  ['large ranges that end inside a block', 17 * MIB, 65_537, 8 * MIB + 3],
])(
  'the digest of a body is correct for %s, although its buffer is reused',
  async (_, sizeBytes, pieceBytes, rangeBytes) => {
    const body = Buffer.alloc(sizeBytes, 'some bytes of a body, ');
    const ranges = planParts(sizeBytes, rangeBytes);
    const md5 = new BodyDigest('md5', ranges);
    const piece = Buffer.alloc(pieceBytes);
    for (let at = 0; at < sizeBytes; at += pieceBytes) {
      const length = body.copy(piece, 0, at, at + pieceBytes);
      await md5.add(piece.subarray(0, length));
    }
    expect(await md5.finish()).toEqual(
      ranges.map(({ first, last }) => ({ first, last, name: 'md5', hex: hash('md5', body.subarray(first, last + 1)) })),
    );
  },
);

it('the digest of an empty body of unknown length is that of an empty range', async () => {
  const md5 = new BodyDigest('md5', [{ first: 0, last: Infinity }]);
  expect(await md5.finish()).toEqual([{ first: 0, last: -1, name: 'md5', hex: hash('md5', '') }]);
});
