/** Copies a request body, or stored data being rewritten, into the store's buffers and enforces its declared length. */
import { allocateBytes, copyBytes, StorageError } from '../../../shared/base/index.js';
import type { Named } from '../quorum.js';
import type { Body } from '../types.js';

/** Memory for a small body whose length is not known. */
const PIECE_BYTES = 64 * 1024;
const NO_BYTES = new Uint8Array();

export class BodyReader {
  readonly #body: Body;
  readonly #iterator: AsyncIterator<Uint8Array>;
  readonly #named: Named;
  readonly #signal: AbortSignal | undefined;
  #rest: Uint8Array = NO_BYTES;
  #target: Uint8Array = NO_BYTES;
  /**
   * The bytes that the latest `fill` has copied. It stays set after `fill` ends, because `moveTo` can be called before
   * the caller of `fill` resumes.
   */
  #copiedBytes = 0;
  #receivedBytes = 0;
  #size = 0;
  #isDone = false;

  constructor(body: Body, named: Named, signal: AbortSignal | undefined) {
    this.#body = body;
    this.#iterator = body.stream[Symbol.asyncIterator]();
    this.#named = named;
    this.#signal = signal;
  }

  /** Bytes returned so far. */
  get size(): number {
    return this.#size;
  }

  /** Bytes taken from the client so far. Encryption and compression read ahead of `fill`. */
  get receivedBytes(): number {
    return this.#body.input?.()?.receivedBytes ?? this.#receivedBytes;
  }

  /** True while the body waits for encryption or compression, and not for its client. */
  get isEncoding(): boolean {
    return this.#body.input?.()?.isWaiting === false;
  }

  /**
   * Copies the bytes received so far to `target`, and continues the current `fill` there. The lengths must be equal.
   */
  moveTo(target: Uint8Array): void {
    copyBytes(this.#target, target.subarray(0, this.#copiedBytes));
    this.#target = target;
  }

  /**
   * Fills `target` and returns the number of bytes, which is short only at the end of the body.
   * Throws size-mismatch, aborted, or what the body's stream throws.
   */
  async fill(target: Uint8Array): Promise<number> {
    this.#target = target;
    let filled = 0;
    for (;;) {
      if (this.#rest.length > 0) {
        const taken = Math.min(this.#rest.length, target.length - filled);
        if (taken > 0) copyBytes(this.#rest, this.#target.subarray(filled, filled + taken));
        this.#rest = this.#rest.subarray(taken);
        filled += taken;
      }
      this.#copiedBytes = filled;
      this.#receivedBytes = this.#size + filled;
      // Read past the last byte: a trailer or an excess byte can still invalidate the body.
      const isComplete = this.#size + filled === this.#body.size;
      if (this.#isDone || (filled === target.length && !isComplete)) break;
      await this.#next(filled);
    }
    this.#size += filled;
    return filled;
  }

  /** All of a small body. Throws what `fill` does. */
  async readAll(): Promise<Uint8Array> {
    const pieceSize = this.#body.size ?? PIECE_BYTES;
    const pieces: Uint8Array[] = [];
    do {
      const piece = allocateBytes(pieceSize);
      pieces.push(piece.subarray(0, await this.fill(piece)));
    } while (this.#body.size === undefined && pieces.at(-1)?.length === pieceSize);
    const [first] = pieces;
    return first !== undefined && pieces.length === 1 ? first : Buffer.concat(pieces);
  }

  /** Stops reading and discards the rest of the body. */
  async close(): Promise<void> {
    if (this.#isDone) return;
    this.#isDone = true;
    await this.#iterator.return?.();
  }

  async #next(filled: number): Promise<void> {
    if (this.#signal?.aborted === true)
      throw new StorageError('aborted', `The client disconnected while uploading ${this.#named.key}`, this.#named);
    const step = await this.#iterator.next();
    const { size } = this.#body;
    if (step.done === true) {
      this.#isDone = true;
      if (size !== undefined && this.#size + filled < size) {
        throw new StorageError(
          'size-mismatch',
          `The body ended after ${this.#size + filled} of ${size} bytes`,
          this.#named,
        );
      }
      return;
    }
    this.#rest = step.value;
    if (size !== undefined && this.#size + filled + this.#rest.length > size) {
      throw new StorageError('size-mismatch', `The body is longer than the declared ${size} bytes`, this.#named);
    }
  }
}
