import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { BodyDigest } from '../../../src/operations/transfer/body-digest.js';

const MIB = 1024 * 1024;

it.each([
  ['a small body', 100_000, 65_536],
  ['a large one in the pieces of a socket', 9 * MIB + 5, 65_537],
  ['a large one in the pieces of a file', 8 * MIB, 3 * MIB],
  ['nothing', 0, 1],
])('is correct for %s, although its buffer is reused', async (_, sizeBytes, pieceBytes) => {
  const body = Buffer.alloc(sizeBytes, 'some bytes of a body, ');
  const md5 = new BodyDigest('md5', sizeBytes);
  const piece = Buffer.alloc(pieceBytes);
  for (let at = 0; at < sizeBytes; at += pieceBytes) {
    const length = body.copy(piece, 0, at, at + pieceBytes);
    await md5.update(piece.subarray(0, length));
  }
  expect(await md5.finish()).toBe(createHash('md5').update(body).digest('hex'));
  md5.close();
});
