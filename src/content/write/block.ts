/**
 * Memory for one block of a body and its encrypted packages. All but small blocks are slots in one shared buffer, which
 * threads can access and whose pages are faulted in once instead of for each body.
 */
import { PAYLOAD_BYTES, sealedSize } from '../dare.js';

export const BLOCK_BYTES = 8 * PAYLOAD_BYTES;

const MEMORY_BYTES = BLOCK_BYTES + sealedSize(BLOCK_BYTES);
const SHARED_BYTES_MIN = PAYLOAD_BYTES;
/** More than the concurrent bodies on a busy server hold. If no slot is free, a block allocates its own memory. */
const SHARED_MAX = 24;

let shared: SharedArrayBuffer | undefined;
const free: Uint8Array[] = [];

function takeShared(): Uint8Array {
  if (shared === undefined) {
    shared = new SharedArrayBuffer(SHARED_MAX * MEMORY_BYTES);
    for (let i = SHARED_MAX; i > 0; i--) free.push(new Uint8Array(shared, (i - 1) * MEMORY_BYTES, MEMORY_BYTES));
  }
  return free.pop() ?? new Uint8Array(new SharedArrayBuffer(MEMORY_BYTES));
}

export class Block {
  /** For the plaintext. */
  readonly plain: Uint8Array;
  /** For the encrypted packages. */
  readonly #sealed: Uint8Array;
  readonly #memory: Uint8Array;
  /** Resolves when no thread works on it. */
  #unused: Promise<unknown> = Promise.resolve();

  /** @param size of the plaintext */
  constructor(size: number) {
    this.#memory = size < SHARED_BYTES_MIN ? new Uint8Array(size + sealedSize(size)) : takeShared();
    this.plain = this.#memory.subarray(0, size);
    this.#sealed = this.#memory.subarray(size);
  }

  /** The buffer for the packages of `length` plaintext bytes. */
  packagesOf(length: number): Uint8Array {
    return this.#sealed.subarray(0, sealedSize(length));
  }

  /** Registers work on the block, which may be running in a thread. */
  use(work: Promise<unknown> | void): void {
    this.#unused = Promise.all([this.#unused, work]);
    // Callers that await the work still get the error.
    this.#unused.catch(() => undefined);
  }

  async whenUnused(): Promise<void> {
    await this.#unused;
  }

  /** Returns the slot to the pool once it is unused, unless a thread has failed. */
  release(): void {
    if (this.#memory.buffer === shared)
      this.#unused.then(
        () => free.push(this.#memory),
        () => undefined,
      );
  }
}
