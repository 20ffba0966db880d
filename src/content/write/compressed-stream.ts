/** A client's bytes on their way to the store: digested as they come, handed on in chunks of S2. */
import { freeMemory, StorageError } from '../../base/index.js';
import { createDigest, type DigestValues } from '../../hash/index.js';
import { ByteFeed } from '../byte-feed.js';
import { encodeChunk, padding, STREAM_BEGIN } from './s2/chunk.js';
import { encodeIndex, ENTRY_DISTANCE } from './s2/seek.js';
import type { ClientBytes } from './sealed-stream.js';

/**
 * What is digested and compressed in one go. Two of these are held: one is filled while the other is worked on. Snappy looks back 64 KiB at
 * most, so that larger ones would not save more.
 */
const CHUNK_BYTES = 256 * 1024;
/** Encryption shows how long a stream is, and so what is in it: it then is a multiple of this. */
const PADDED_BYTES = 256;
/** Larger ones have an index. */
const INDEXED_BYTES_MIN = 8 * 1024 * 1024;

/** To be read once; each buffer is valid until the next is asked for. */
export class CompressedStream implements AsyncIterable<Uint8Array> {
  /** Of the client's bytes; complete when the stream has ended. */
  digests: DigestValues = new Map();
  /** The client's bytes so far. */
  size = 0;
  #compressedSize = 0;
  readonly #entries: number[] = [];

  constructor(
    private readonly bytes: ClientBytes,
    private readonly options: { readonly isPadded: boolean },
  ) {}

  /** With which a reader can enter the stream in its middle, once it has ended; undefined where that gains nothing. */
  get index(): Uint8Array | undefined {
    return this.size > INDEXED_BYTES_MIN ? encodeIndex(this.#entries, this.size, this.#compressedSize) : undefined;
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void> {
    const feed = new ByteFeed(this.bytes.stream);
    const chunks = this.#chunks(feed);
    return {
      next: () => chunks.next(),
      return: async () => {
        // A generator that was never asked for anything would not close what it reads from.
        await feed.close();
        return chunks.return();
      },
    };
  }

  async *#chunks(feed: ByteFeed): AsyncGenerator<Uint8Array, void> {
    // One byte more than is to come: that it is not filled tells the end.
    const chunkSize = Math.min((this.bytes.size ?? Infinity) + 1, CHUNK_BYTES);
    const isLarge = chunkSize === CHUNK_BYTES;
    const digest = createDigest(this.bytes.digests, { threaded: isLarge });
    const read = async (memory: Uint8Array): Promise<Chunk> => {
      const bytes = memory.subarray(0, await feed.fill(memory));
      const digested = bytes.length === 0 ? undefined : digest.update(bytes);
      // After a failure elsewhere nothing awaits it, and an unhandled rejection would end the process.
      if (digested instanceof Promise) digested.catch(() => undefined);
      return { memory, bytes, digested };
    };
    const memory = (): Uint8Array =>
      new Uint8Array(isLarge ? new SharedArrayBuffer(chunkSize) : new ArrayBuffer(chunkSize));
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

  /** The store only sees how many bytes are left of them. */
  #checkSize(): void {
    const { size } = this.bytes;
    if (size !== undefined && size !== this.size)
      throw new StorageError('size-mismatch', `The body has ${this.size} bytes instead of the declared ${size}`);
  }
}

interface Chunk {
  readonly memory: Uint8Array;
  /** As far as it was filled. */
  readonly bytes: Uint8Array;
  /** Resolves when the memory can be used again. */
  readonly digested: Promise<void> | void;
}
