/**
 * The framed stream of S2 and Snappy: a series of chunks, each with a type byte, a u24 LE length and a body.
 *
 * | type (hex) | body                                                                        |
 * |------------|-----------------------------------------------------------------------------|
 * | ff         | the stream identifier, `S2sTwO` or `sNaPpY`                                 |
 * | 00         | u32 LE masked CRC-32C of the uncompressed data, then one compressed block   |
 * | 01         | the same CRC, then the uncompressed data                                    |
 * | 80-fe      | skipped by this reader, for example padding (fe) and the seek index (99)    |
 *
 * A masked CRC is the CRC rotated right by 15 bits, plus 0xa282ead8.
 */
import { type ByteFeed, freeMemory } from '../../../../shared/base/index.js';
import { crc } from '../../../../shared/hash/index.js';
import { BlockDecoder } from './block-decoder.js';
import { damaged } from './block.js';

/** The largest chunk that is accepted. MinIO writes chunks of 1 MiB, and mts smaller ones. */
const CHUNK_BYTES_MAX = 4 * 1024 * 1024;
const CRC_BYTES = 4;
const STREAM_NAMES = ['S2sTwO', 'sNaPpY'];

/** Decodes a stream; each chunk is yielded only after its CRC is verified. Throws content-corrupt. */
export async function* decodeFrames(feed: ByteFeed): AsyncGenerator<Uint8Array, void> {
  const header = new Uint8Array(4);
  const decoder = new BlockDecoder(CHUNK_BYTES_MAX);
  // The stream identifier is not required, because a range read can start at a chunk in the middle of the stream.
  for (;;) {
    const got = await feed.fill(header);
    if (got === 0) return;
    if (got < header.length) throw damaged('a chunk is truncated');
    const type = header[0] ?? 0;
    const size = (header[1] ?? 0) | ((header[2] ?? 0) << 8) | ((header[3] ?? 0) << 16);
    if (type >= 0x80 && type < 0xff) {
      if ((await feed.skip(size)) < size) throw damaged('a chunk is truncated');
      continue;
    }
    if (type > 1 && type < 0x80) throw damaged(`unknown chunk type ${type}`);
    if (size > CHUNK_BYTES_MAX + CRC_BYTES) throw damaged('a chunk exceeds the maximum size');
    const body = new Uint8Array(size);
    if ((await feed.fill(body)) < size) throw damaged('a chunk is truncated');
    if (type === 0xff) {
      if (!STREAM_NAMES.includes(Buffer.from(body).toString('latin1')))
        throw damaged('the stream is neither S2 nor Snappy');
      continue;
    }
    if (size < CRC_BYTES) throw damaged('a chunk has no checksum');
    const bytes = type === 0 ? await decoder.decode(body.subarray(CRC_BYTES)) : body.subarray(CRC_BYTES);
    if (maskedCrc(bytes) !== Buffer.from(body.buffer, 0, CRC_BYTES).readUInt32LE(0))
      throw damaged('a chunk does not match its checksum');
    if (bytes.length > 0) yield bytes;
    freeMemory(bytes);
    freeMemory(body);
  }
}

/** The masked CRC-32C stored in chunks. */
export function maskedCrc(bytes: Uint8Array): number {
  const value = Buffer.from(crc('crc32c', bytes)).readUInt32BE(0);
  return (((value >>> 15) | (value << 17)) + 0xa282ead8) >>> 0;
}
