/** Hashes an upload as it arrives and compresses it into S2 chunks. */
import { ByteFeed, freeMemory, sharedMemory, StorageError } from '../../../shared/base/index.js';
import { createDigest, type DigestValues } from '../../../shared/hash/index.js';
import { encodeChunk, padding, STREAM_BEGIN } from './s2/chunk.js';
import { encodeIndex, ENTRY_DISTANCE } from './s2/seek.js';
import type { ClientBytes } from './sealed-stream.js';

/**
 * Bytes hashed and compressed at a time. Two buffers are held: one is filled while the other is processed. Snappy's
 * window is 64 KiB, so larger chunks would not compress better.
 */
const CHUNK_BYTES = 256 * 1024;
/** Encrypted streams are padded to a multiple of this, because their length leaks information about the content. */
const PADDED_BYTES = 256;
/** A stream with more uncompressed bytes than this gets a seek index, which speeds up range reads. */
const INDEXED_BYTES_MIN = 8 * 1024 * 1024;

/** Can be read once; each buffer is valid until the next is requested. */
export class CompressedStream implements AsyncIterable<Uint8Array> {
  /** Digests of the uncompressed bytes; complete when the stream has ended. */
  digests: DigestValues = new Map();
  /** Uncompressed bytes read so far. */
  size = 0;
  /** The input, once the stream is being read. */
  feed: ByteFeed | undefined;
  #compressedSize = 0;
  readonly #entries: number[] = [];

  constructor(
    private readonly bytes: ClientBytes,
    private readonly options: { readonly isPadded: boolean },
  ) {}

  /** The seek index, available once the stream has ended; undefined if the stream is too small to benefit. */
  get index(): Uint8Array | undefined {
    return this.size > INDEXED_BYTES_MIN ? encodeIndex(this.#entries, this.size, this.#compressedSize) : undefined;
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void> {
    const feed = (this.feed = new ByteFeed(this.bytes.stream));
    const chunks = this.#chunks(feed);
    return {
      next: () => chunks.next(),
      return: async () => {
        // Close the source here: `return` on a generator that was never started does not run its cleanup.
        await feed.close();
        return chunks.return();
      },
    };
  }

  async *#chunks(feed: ByteFeed): AsyncGenerator<Uint8Array, void> {
    // One byte more than the declared size, so that a short read signals the end.
    const chunkSize = Math.min((this.bytes.size ?? Infinity) + 1, CHUNK_BYTES);
    const isLarge = chunkSize === CHUNK_BYTES;
    const digest = createDigest(this.bytes.digests, { threaded: isLarge, ranges: this.bytes.ranges });
    const read = async (memory: Uint8Array): Promise<Chunk> => {
      const bytes = memory.subarray(0, await feed.fill(memory));
      const digested = bytes.length === 0 ? undefined : digest.update(bytes);
      // If the upload fails for another reason, nothing awaits `digested`, and an unhandled rejection would end the
      // process.
      if (digested instanceof Promise) digested.catch(() => undefined);
      return { memory, bytes, digested };
    };
    const memory = (): Uint8Array => (isLarge ? sharedMemory.take(chunkSize) : new Uint8Array(chunkSize));
    try {
      let chunk: Chunk = await read(memory());
      let spare: Uint8Array | undefined;
      while (chunk.bytes.length > 0) {
        const { bytes } = chunk;
        const [[start, rest], next] = await Promise.all([
          encodeChunk(bytes, isLarge),
          bytes.length < chunkSize ? undefined : read(spare ?? memory()),
        ]);
        if (this.size === 0) yield this.#counted(STREAM_BEGIN);
        if (this.size % ENTRY_DISTANCE === 0) this.#entries.push(this.#compressedSize);
        this.size += bytes.length;
        yield this.#counted(start);
        yield this.#counted(rest);
        if (rest !== bytes) freeMemory(rest);
        await chunk.digested;
        if (next === undefined) break;
        spare = chunk.memory;
        chunk = next;
      }
      // The memory is returned only on success: after a failure, a thread may still be using it.
      for (const used of [chunk.memory, spare]) if (used !== undefined) sharedMemory.give(used);
      this.#checkSize();
      if (this.options.isPadded) yield this.#counted(padding(this.#compressedSize, PADDED_BYTES));
      this.digests = await digest.finish();
    } finally {
      digest.close();
      await feed.close();
    }
  }

  #counted(bytes: Uint8Array): Uint8Array {
    this.#compressedSize += bytes.length;
    return bytes;
  }

  /**
   * Compares the body's size with the declared size. The object store cannot, because it sees only compressed bytes.
   */
  #checkSize(): void {
    const { size } = this.bytes;
    if (size !== undefined && size !== this.size)
      throw new StorageError('size-mismatch', `The body has ${this.size} bytes instead of the declared ${size}`);
  }
}

interface Chunk {
  readonly memory: Uint8Array;
  /** The filled part of `memory`. */
  readonly bytes: Uint8Array;
  /** Resolves when the memory can be used again. */
  readonly digested: Promise<void> | void;
}
