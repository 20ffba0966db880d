/**
 * Memory for one block of an upload's plaintext and for its encrypted form, a series of 64 KiB packages. A large block
 * is a buffer (a "slab") borrowed from `transferMemory`, the pool that all transfers share, so that other transfers can
 * reuse the memory afterwards.
 */
import { sharedMemory } from '../../../shared/base/index.js';
import { transferMemory } from '../../../shared/erasure/index.js';
import { PAYLOAD_BYTES, sealedSize } from '../dare.js';

const LARGE_BYTES = 8 * PAYLOAD_BYTES;
/** With the packages' overhead, a small block fits a 256 KiB buffer of `sharedMemory`. */
const SMALL_BYTES = 3 * PAYLOAD_BYTES;
const SLAB_BYTES = LARGE_BYTES + sealedSize(LARGE_BYTES);

export class Block {
  /** Resolves when no thread works on the block. */
  #unused: Promise<unknown> = Promise.resolve();

  private constructor(
    readonly plain: Uint8Array,
    private readonly sealed: Uint8Array,
    private readonly free: () => void,
    /** The packages overwrite the plaintext. */
    readonly isInPlace = false,
  ) {}

  /**
   * Undefined if a small block holds the whole body, or if `transferMemory` has no slab to spare or refuses to pin it.
   * Pinning is the permission to keep the slab for as long as the client takes to send its data.
   */
  static tryLarge(bodySize = Infinity): Block | undefined {
    const slab = bodySize > SMALL_BYTES ? transferMemory.trySpare('encryption', SLAB_BYTES, 1) : undefined;
    if (slab?.tryPin() !== true) return void slab?.release();
    return new Block(slab.bytes.subarray(0, LARGE_BYTES), slab.bytes.subarray(LARGE_BYTES), () => slab.release());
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

  /**
   * Returns the memory to its pool once all registered work is done. If any of that work fails, the memory is never
   * returned, because a thread may still be using it.
   */
  release(): void {
    this.#unused.then(this.free, () => undefined);
  }
}
