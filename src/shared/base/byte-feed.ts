/**
 * Lets a caller read a stream in pieces of any size. The stream may reuse its buffers: each one needs to stay valid
 * only until the next is requested.
 */
import { copyBytes } from './copy-bytes.js';

export interface FeedProgress {
  /** True while the stream has yet to deliver a requested buffer. */
  readonly isWaiting: boolean;
  readonly receivedBytes: number;
}

export class ByteFeed implements FeedProgress {
  readonly #buffers: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array();
  #isWaiting = false;
  #receivedBytes = 0;

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#buffers = stream[Symbol.asyncIterator]();
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Fills `target` until it is full or the stream ends. Returns the number of bytes copied. */
  async fill(target: Uint8Array): Promise<number> {
    let filled = 0;
    for (;;) {
      const taken = this.#rest.subarray(0, target.length - filled);
      copyBytes(taken, target.subarray(filled, filled + taken.length));
      this.#rest = this.#rest.subarray(taken.length);
      filled += taken.length;
      if (filled === target.length) return filled;
      const step = await this.#next();
      if (step.done === true) return filled;
      this.#rest = step.value;
    }
  }

  /** Waits for the next byte, or the end. */
  async hasEnded(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const step = await this.#next();
      if (step.done === true) return true;
      this.#rest = step.value;
    }
    return false;
  }

  /** Skips up to `count` bytes. Returns the number skipped. */
  async skip(count: number): Promise<number> {
    const scratch = new Uint8Array(Math.min(count, 64 * 1024));
    let skipped = 0;
    while (skipped < count) {
      const got = await this.fill(scratch.subarray(0, count - skipped));
      if (got === 0) break;
      skipped += got;
    }
    return skipped;
  }

  /** The next `count` bytes as a separate stream, which must be consumed before this one is read again. */
  async *take(count: number): AsyncGenerator<Uint8Array, void> {
    for (let left = count; left > 0;) {
      if (this.#rest.length === 0 && (await this.hasEnded())) return;
      const taken = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(taken.length);
      left -= taken.length;
      yield taken;
    }
  }

  /** Discards the rest of the stream. */
  async close(): Promise<void> {
    this.#rest = new Uint8Array();
    await this.#buffers.return?.();
  }

  async #next(): Promise<IteratorResult<Uint8Array>> {
    this.#isWaiting = true;
    const step = await this.#buffers.next();
    this.#isWaiting = false;
    if (step.done !== true) this.#receivedBytes += step.value.length;
    return step;
  }
}
