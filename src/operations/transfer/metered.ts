/** Counts and rate-limits the bytes moving between a file and a socket. */
import type { RateLimit } from './rate-limit.js';
import { ShortBody } from './short-body.js';

interface MeterOptions {
  readonly sizeBytes: number;
  readonly limits: readonly RateLimit[];
  /** Called for every chunk, and with a negative count to roll back a failed attempt. */
  readonly onBytes: (count: number) => void;
  readonly signal: AbortSignal;
}

/** Under a rate limit, larger chunks would move in bursts. */
const LIMITED_CHUNK_BYTES = 64 * 1024;

async function* inPieces(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    // The consumer may free a chunk that it gets whole.
    const { length } = chunk;
    for (let at = 0; at < length; at += LIMITED_CHUNK_BYTES) yield chunk.subarray(at, at + LIMITED_CHUNK_BYTES);
  }
}

/** One attempt to move `sizeBytes` bytes. */
export class Meter {
  #count = 0;
  #isUndone = false;

  constructor(private readonly options: MeterOptions) {}

  /** Yields the chunks of `source` unchanged, until the attempt is undone. Fails with ShortBody unless exactly `sizeBytes` come. */
  async *chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const { sizeBytes, limits, onBytes, signal } = this.options;
    for await (const chunk of limits.length === 0 ? source : inPieces(source)) {
      signal.throwIfAborted();
      for (const limit of limits) await limit.take(chunk.length, signal);
      if (this.#isUndone) return;
      this.#count += chunk.length;
      if (this.#count > sizeBytes)
        throw new ShortBody(`The source returned more than the expected ${sizeBytes} bytes.`);
      onBytes(chunk.length);
      yield chunk;
    }
    if (this.#count !== sizeBytes) {
      throw new ShortBody(`The source ended after ${this.#count} of ${sizeBytes} bytes.`);
    }
  }

  /**
   * Rolls back the byte count of a failed attempt. A chunk that a socket is still waiting for is not counted either.
   */
  undo(): void {
    this.#isUndone = true;
    if (this.#count > 0) this.options.onBytes(-this.#count);
    this.#count = 0;
  }
}
