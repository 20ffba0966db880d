/** Writes S2 chunks (layout in `../../read/s2/frames.ts`). They contain Snappy blocks, which are valid S2. */
import { maskedCrc } from '../../read/s2/frames.js';
import { loadSnappy } from '../../snappy.js';

/** The stream identifier. */
export const STREAM_BEGIN = Buffer.from('\xff\x06\0\0S2sTwO', 'latin1');

const HEADER_BYTES = 4;
/** If compression saves less than this fraction, the chunk is stored uncompressed, which is faster to read. */
const SAVED_SHARE_MIN = 1 / 32;

/** Returns the chunk's header and its body, which may be `bytes` itself. If `isLarge`, compresses in a thread. */
export async function encodeChunk(bytes: Uint8Array, isLarge: boolean): Promise<readonly [Uint8Array, Uint8Array]> {
  const block = await compressed(bytes, isLarge);
  const isWorthIt = block !== undefined && block.length <= bytes.length * (1 - SAVED_SHARE_MIN);
  const rest = isWorthIt ? block : bytes;
  const start = Buffer.alloc(HEADER_BYTES + 4);
  start[0] = isWorthIt ? 0 : 1;
  start.writeUIntLE(rest.length + 4, 1, 3);
  start.writeUInt32LE(maskedCrc(bytes), HEADER_BYTES);
  return [start, rest];
}

/** Undefined without the native compressor: the chunk is then stored as it is, which is valid S2. */
async function compressed(bytes: Uint8Array, isLarge: boolean): Promise<Uint8Array | undefined> {
  const snappy = await loadSnappy();
  // `copyOutputData` returns a buffer that owns its memory, so it can be freed without a garbage collection.
  const options = { copyOutputData: true };
  return isLarge ? snappy?.compress(bytes, options) : snappy?.compressSync(bytes, options);
}

/** Returns a skippable chunk that pads a stream of `size` bytes to a multiple of `unit`. */
export function padding(size: number, unit: number): Uint8Array {
  const missing = (unit - (size % unit)) % unit;
  if (missing === 0) return new Uint8Array();
  const chunk = Buffer.alloc(missing < HEADER_BYTES ? missing + unit : missing);
  chunk[0] = 0xfe;
  chunk.writeUIntLE(chunk.length - HEADER_BYTES, 1, 3);
  return chunk;
}
