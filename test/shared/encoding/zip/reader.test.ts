import { buffer } from 'node:stream/consumers';
import { crc32, deflateRawSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { extractFile, listZipFiles, rangeOf, ZipError, type ReadAt } from '../../../../src/shared/encoding/index.js';

const ELSEWHERE = 0xffffffff;

/** An archive of one file whose sizes and offsets are in Zip64 extra fields, as in archives above 4 GiB. */
function largeArchive(name: string, plain: Buffer): Buffer {
  const stored = deflateRawSync(plain);
  const local = Buffer.alloc(30 + name.length);
  local.write('PK\x03\x04');
  local.writeUInt16LE(name.length, 26);
  local.write(name, 30);
  const central = Buffer.alloc(46 + name.length + 28);
  central.write('PK\x01\x02');
  central.writeUInt16LE(8, 10);
  central.writeUInt32LE(crc32(plain), 16);
  for (const at of [20, 24, 42]) central.writeUInt32LE(ELSEWHERE, at);
  central.writeUInt16LE(name.length, 28);
  central.writeUInt16LE(28, 30);
  central.write(name, 46);
  const fields = 46 + name.length;
  central.writeUInt16LE(1, fields);
  central.writeUInt16LE(24, fields + 2);
  [plain.length, stored.length, 0].forEach((number, i) => central.writeBigUInt64LE(BigInt(number), fields + 4 + 8 * i));
  const directoryAt = local.length + stored.length;
  const end64 = Buffer.alloc(56);
  end64.write('PK\x06\x06');
  end64.writeBigUInt64LE(BigInt(central.length), 40);
  end64.writeBigUInt64LE(BigInt(directoryAt), 48);
  const locator = Buffer.alloc(20);
  locator.write('PK\x06\x07');
  locator.writeBigUInt64LE(BigInt(directoryAt + central.length), 8);
  const end = Buffer.alloc(22, 0xff);
  end.write('PK\x05\x06');
  return Buffer.concat([local, stored, central, end64, locator, end]);
}

const readAtOf =
  (archive: Buffer): ReadAt =>
  (start, length) =>
    Promise.resolve(archive.subarray(start, start + length));

/** Yields the bytes in pieces as the object store does: each piece overwrites the buffer of the previous one. */
async function* inPieces(bytes: Buffer): AsyncGenerator<Uint8Array> {
  const piece = Buffer.alloc(7);
  for (let at = 0; at < bytes.length; at += piece.length)
    yield await Promise.resolve(piece.subarray(0, bytes.copy(piece, 0, at, at + piece.length)));
}

it('the zip reader finds and unpacks a file in an archive of any size', async () => {
  const plain = Buffer.from('hello '.repeat(100));
  const archive = largeArchive('docs/a', plain);
  const [file] = await listZipFiles(readAtOf(archive), archive.length);
  expect(file).toMatchObject({ name: 'docs/a', size: 600, isReadable: true });
  const { start, length } = rangeOf(file!, archive.length);
  expect(await buffer(extractFile(inPieces(archive.subarray(start, start + length)), file!))).toEqual(plain);
});

it('the zip reader refuses a damaged archive, and never hangs', async () => {
  const archive = largeArchive('docs/a', Buffer.from('hello '.repeat(100)));
  let refused = 0;
  for (let at = 0; at < archive.length; at++) {
    const flipped = Buffer.from(archive);
    flipped[at]! ^= 0xff;
    try {
      for (const file of await listZipFiles(readAtOf(flipped), flipped.length)) {
        const { start, length } = rangeOf(file, flipped.length);
        const content = await buffer(extractFile(inPieces(flipped.subarray(start, start + length)), file));
        expect(content.toString()).toBe('hello '.repeat(100));
      }
    } catch (error) {
      refused++;
      expect(error).toBeInstanceOf(ZipError);
    }
  }
  expect(refused).toBeGreaterThan(50);
});
