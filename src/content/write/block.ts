/**
 * Memory for one block of a body and its encrypted packages. Large blocks are slots in one shared buffer, which threads
 * can access and whose pages are faulted in once instead of for each body.
 */
import { sharedMemory } from '../../base/index.js';
import { PAYLOAD_BYTES, sealedSize } from '../dare.js';

const LARGE_BYTES = 8 * PAYLOAD_BYTES;
/** With the packages' overhead, it fits 256 KiB of the general pool. */
const SMALL_BYTES = 3 * PAYLOAD_BYTES;
const SLOT_BYTES = LARGE_BYTES + sealedSize(LARGE_BYTES);
const SLOT_COUNT = 16;

let freeSlots: Uint8Array[] | undefined;

function createSlots(): Uint8Array[] {
  const shared = new SharedArrayBuffer(SLOT_COUNT * SLOT_BYTES);
  return Array.from({ length: SLOT_COUNT }, (_, i) => new Uint8Array(shared, i * SLOT_BYTES, SLOT_BYTES));
}

export class Block {
  /** Resolves when no thread works on it. */
  #unused: Promise<unknown> = Promise.resolve();

  private constructor(
    readonly plain: Uint8Array,
    private readonly sealed: Uint8Array,
    private readonly free: () => void,
    /** The packages overwrite the plaintext. */
    readonly isInPlace = false,
  ) {}

  /** Undefined if a small block holds the whole body, or all slots are in use. */
  static tryLarge(bodySize: number): Block | undefined {
    const slot = bodySize > SMALL_BYTES ? (freeSlots ??= createSlots()).pop() : undefined;
    return slot && new Block(slot.subarray(0, LARGE_BYTES), slot.subarray(LARGE_BYTES), () => freeSlots?.push(slot));
  }

  static small(bodySize: number): Block {
    const size = Math.min(bodySize, SMALL_BYTES);
    const sealed = sharedMemory.take(sealedSize(size));
    return new Block(sealed.subarray(sealed.length - size), sealed, () => sharedMemory.give(sealed), true);
  }

  /** The buffer for the packages of `length` plaintext bytes. */
  packagesOf(length: number): Uint8Array {
    return this.sealed.subarray(0, sealedSize(length));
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

  /** Returns the memory to its pool once it is unused, unless a thread has failed. */
  release(): void {
    this.#unused.then(this.free, () => undefined);
  }
}
