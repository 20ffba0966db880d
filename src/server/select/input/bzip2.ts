/**
 * A streaming bzip2 decoder. The packages on npm either need the whole input in memory or cannot pause their output,
 * and one block of 900 kB can expand to 45 MB.
 */
import { invalidData } from '../errors.js';

const BLOCK_SIZE_MAX = 900_000;
/**
 * The largest compressed block: symbols of up to 20 bits, plus the tables. This much is buffered before a block is
 * decoded.
 */
const BLOCK_INPUT_MAX = (BLOCK_SIZE_MAX * 20) / 8 + 64 * 1024;
const CODE_LENGTH_MAX = 20;
const SYMBOLS_PER_SELECTOR = 50;
const OUTPUT_BYTES = 256 * 1024;
const [STREAM_MAGIC, BLOCK_MAGIC, END_MAGIC] = [0x425a68, 0x314159265359, 0x177245385090];

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 24;
  for (let bit = 0; bit < 8; bit++) crc = crc < 0 ? (crc << 1) ^ 0x04c11db7 : crc << 1;
  return crc;
});

const corrupt = (reason: string): never => invalidData(`The object is not valid BZIP2 data: ${reason}`);

class BitReader {
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;
  #pending = 0;
  #pendingCount = 0;

  constructor(private readonly input: AsyncIterator<Uint8Array>) {}

  /** Buffers a whole block, or all that is left. Returns false if nothing is left. */
  async fill(): Promise<boolean> {
    const chunks = [this.#bytes.subarray(this.#at)];
    let length = this.#bytes.length - this.#at;
    if (length >= BLOCK_INPUT_MAX) return true;
    while (length < 2 * BLOCK_INPUT_MAX) {
      const step = await this.input.next();
      if (step.done === true) break;
      chunks.push(step.value);
      length += step.value.length;
    }
    if (chunks.length > 1) [this.#bytes, this.#at] = [Buffer.concat(chunks), 0];
    return length > 0;
  }

  /** @param count at most 24 */
  bits(count: number): number {
    while (this.#pendingCount < count) {
      this.#pending = (this.#pending << 8) | (this.#bytes[this.#at++] ?? corrupt('it is truncated'));
      this.#pendingCount += 8;
    }
    this.#pendingCount -= count;
    return (this.#pending >>> this.#pendingCount) & ((1 << count) - 1);
  }

  int32(): number {
    return (this.bits(16) << 16) | this.bits(16);
  }

  alignToByte(): void {
    this.#pendingCount = 0;
  }
}

/** Decodes concatenated streams too, as written by pbzip2. */
export async function* bunzip2(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const input = chunks[Symbol.asyncIterator]();
  const reader = new BitReader(input);
  const block = new Uint32Array(BLOCK_SIZE_MAX);
  try {
    while (await reader.fill()) {
      if (reader.bits(24) !== STREAM_MAGIC) corrupt('the signature is missing');
      const level = reader.bits(8) - 0x30;
      if (level < 1 || level > 9) corrupt('the block size is invalid');
      for (let streamCrc = 0; ; await reader.fill()) {
        const magic = reader.bits(24) * 2 ** 24 + reader.bits(24);
        const crc = reader.int32();
        if (magic === END_MAGIC && crc === streamCrc) break;
        if (magic !== BLOCK_MAGIC) corrupt(magic === END_MAGIC ? 'checksum mismatch' : 'a block header is invalid');
        if (reader.bits(1) === 1) corrupt('randomized blocks (bzip2 before 0.9.5) are not supported');
        const origin = reader.bits(24);
        const length = readBlock(reader, block.subarray(0, level * 100_000));
        if (origin >= length) corrupt('a block header is invalid');
        const bytes = undoBurrowsWheeler(block.subarray(0, length), origin);
        if (checksum(expandRuns(bytes)) !== crc) corrupt('checksum mismatch');
        yield* expandRuns(bytes);
        streamCrc = ((streamCrc << 1) | (streamCrc >>> 31)) ^ crc;
      }
      reader.alignToByte();
    }
  } finally {
    await input.return?.();
  }
}

/** A canonical Huffman code: the number of codes of each length, and the symbols in the order of their codes. */
interface Code {
  readonly counts: Uint16Array;
  readonly symbols: Uint16Array;
}

function readCode(reader: BitReader, symbolCount: number): Code {
  const counts = new Uint16Array(CODE_LENGTH_MAX + 1);
  let length = reader.bits(5);
  const lengths = Uint8Array.from({ length: symbolCount }, () => {
    while (reader.bits(1) === 1) length += reader.bits(1) === 0 ? 1 : -1;
    if (length < 1 || length > CODE_LENGTH_MAX) corrupt('a code length is invalid');
    counts[length] = (counts[length] as number) + 1;
    return length;
  });
  const symbols = Uint16Array.from(lengths.keys()).sort(
    (a, b) => (lengths[a] as number) - (lengths[b] as number) || a - b,
  );
  return { counts, symbols };
}

function readSymbol(reader: BitReader, { counts, symbols }: Code): number {
  for (let length = 1, rank = 0, first = 0; length <= CODE_LENGTH_MAX; length++) {
    rank = rank * 2 + reader.bits(1);
    const count = counts[length] as number;
    if (rank < count) return symbols[first + rank] as number;
    rank -= count;
    first += count;
  }
  return corrupt('a code is invalid');
}

function moveToFront(list: Uint8Array, index: number): number {
  const item = list[index] as number;
  for (let at = index; at > 0; at--) list[at] = list[at - 1] as number;
  return (list[0] = item);
}

/** Undoes the Huffman, zero-run and move-to-front stages. Returns the number of bytes written to `block`. */
function readBlock(reader: BitReader, block: Uint32Array): number {
  const used: number[] = [];
  const ranges = reader.bits(16);
  for (let range = 0; range < 16; range++) {
    const flags = ranges & (0x8000 >> range) ? reader.bits(16) : 0;
    for (let bit = 0; bit < 16; bit++) if (flags & (0x8000 >> bit)) used.push(range * 16 + bit);
  }
  const codeCount = reader.bits(3);
  if (used.length === 0 || codeCount < 2 || codeCount > 6) corrupt('a block header is invalid');
  const recentCodes = Uint8Array.of(0, 1, 2, 3, 4, 5);
  const selectors = Uint8Array.from({ length: reader.bits(15) }, () => {
    let index = 0;
    while (reader.bits(1) === 1) if (++index >= codeCount) corrupt('a selector is invalid');
    return moveToFront(recentCodes, index);
  });
  const codes = Array.from({ length: codeCount }, () => readCode(reader, used.length + 2));
  const recentBytes = Uint8Array.from(used);
  let [length, weight] = [0, 1];
  for (const selector of selectors) {
    const code = codes[selector] as Code;
    for (let i = 0; i < SYMBOLS_PER_SELECTOR; i++) {
      const symbol = readSymbol(reader, code);
      if (symbol > used.length) return length;
      // Symbols 0 and 1 are the digits of a repeat count, least significant first.
      const end = length + (symbol < 2 ? weight * (symbol + 1) : 1);
      if (end > block.length) corrupt('a block is too long');
      const byte = moveToFront(recentBytes, symbol < 2 ? 0 : symbol - 1);
      while (length < end) block[length++] = byte;
      weight = symbol < 2 ? weight * 2 : 1;
    }
  }
  return corrupt('a block has no end');
}

/**
 * Each entry of `block` has a data byte in its low 8 bits. This function stores in the upper 24 bits the index of the
 * entry that comes next in the original order, and then follows those links.
 */
function undoBurrowsWheeler(block: Uint32Array, origin: number): Uint8Array {
  const starts = new Uint32Array(257);
  for (const byte of block) starts[byte + 1] = (starts[byte + 1] as number) + 1;
  for (let byte = 1; byte < 256; byte++) starts[byte] = (starts[byte] as number) + (starts[byte - 1] as number);
  for (let i = 0; i < block.length; i++) {
    const byte = (block[i] as number) & 0xff;
    const target = starts[byte] as number;
    starts[byte] = target + 1;
    block[target] = (block[target] as number) | (i << 8);
  }
  const bytes = new Uint8Array(block.length);
  for (let i = 0, entry = block[origin] as number; i < bytes.length; i++) {
    entry = block[entry >>> 8] as number;
    bytes[i] = entry;
  }
  return bytes;
}

/** Undoes bzip2's run-length encoding, in which four equal bytes are followed by the number of further repeats. */
function* expandRuns(bytes: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0, previous = -1, run = 0; at < bytes.length;) {
    const output = new Uint8Array(Math.min(OUTPUT_BYTES, 4 * bytes.length) + 255);
    let length = 0;
    while (at < bytes.length && length < output.length - 255) {
      const byte = bytes[at++] as number;
      if (run === 4) {
        output.fill(previous, length, (length += byte));
        run = 0;
      } else {
        run = byte === previous ? run + 1 : 1;
        output[length++] = previous = byte;
      }
    }
    yield output.subarray(0, length);
  }
}

function checksum(chunks: Iterable<Uint8Array>): number {
  let crc = -1;
  for (const chunk of chunks)
    for (let i = 0; i < chunk.length; i++)
      crc = (crc << 8) ^ (CRC_TABLE[(crc >>> 24) ^ (chunk[i] as number)] as number);
  return ~crc;
}
