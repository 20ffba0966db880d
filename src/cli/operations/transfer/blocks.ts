/**
 * Coalesces small chunks into large blocks: sockets deliver tens of kilobytes at a time, and each write and each
 * message to a digest thread (a worker thread that hashes the data) has a fixed cost.
 */
import { copyBytes, freeMemory } from '../../../shared/base/index.js';

const BLOCK_BYTES = 1024 * 1024;
/**
 * Blocks are cut from shared buffers of this size. A digest thread gets such a buffer once, and then only offsets into
 * it.
 */
const MEMORY_BYTES = 16 * BLOCK_BYTES;
/**
 * The maximum number of blocks whose `handle` call is pending. `handle` may both hash a block and write it to disk.
 * With only one block at a time, whichever of the two finishes first would sit idle until the other is done.
 */
const HANDLING_MAX = 3;
const WASM_PAGE_BYTES = 64 * 1024;

/** Unused blocks. */
const spare: Uint8Array[] = [];

function takeBlock(): Uint8Array {
  if (spare.length === 0) {
    // Allocate and free one large buffer. This raises glibc's mmap threshold, so that it reuses smaller buffers instead
    // of returning them to the kernel. Otherwise each chunk from the HTTP parser would cost a page fault per 4 KiB.
    freeMemory(Buffer.allocUnsafeSlow(MEMORY_BYTES / 2));
    // WebAssembly memory is page-aligned, as direct I/O requires.
    const pages = MEMORY_BYTES / WASM_PAGE_BYTES;
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true }).buffer;
    for (let at = 0; at < MEMORY_BYTES; at += BLOCK_BYTES) spare.push(new Uint8Array(memory, at, BLOCK_BYTES));
  }
  return spare.pop() as Uint8Array;
}

export class Blocks {
  #filling: Uint8Array | undefined;
  #filledBytes = 0;
  /** Oldest first. */
  readonly #handling: Promise<unknown>[] = [];

  /** @param handle receives the blocks in order, a few at a time, while the next one is filled */
  constructor(private readonly handle: (block: Uint8Array) => Promise<unknown>) {}

  /** The chunk's memory can be reused once this resolves. Throws if `handle` has failed for an earlier block. */
  async add(chunk: Uint8Array): Promise<void> {
    for (let taken = 0; taken < chunk.length;) {
      this.#filling ??= takeBlock();
      const part = chunk.subarray(taken, taken + BLOCK_BYTES - this.#filledBytes);
      copyBytes(part, this.#filling.subarray(this.#filledBytes, this.#filledBytes + part.length));
      taken += part.length;
      this.#filledBytes += part.length;
      if (this.#filledBytes === BLOCK_BYTES) await this.#handOn();
    }
  }

  /** Resolves when all that was added has been handled. */
  async finish(): Promise<void> {
    await this.#handOn();
    while (this.#handling.length > 0) await this.#handling.shift();
  }

  /** Discards buffered data. Resolves when all pending `handle` calls have settled. */
  async drop(): Promise<void> {
    if (this.#filling !== undefined) spare.push(this.#filling);
    this.#filling = undefined;
    await Promise.allSettled(this.#handling);
  }

  async #handOn(): Promise<void> {
    if (this.#handling.length >= HANDLING_MAX) await this.#handling.shift();
    const block = this.#filling;
    if (block === undefined) return;
    const filled = block.subarray(0, this.#filledBytes);
    this.#filling = undefined;
    this.#filledBytes = 0;
    const handled = this.handle(filled).finally(() => spare.push(block));
    // Prevent an unhandled rejection. The error is thrown by the later `add` or `finish` that awaits this promise.
    handled.catch(() => undefined);
    this.#handling.push(handled);
  }
}
