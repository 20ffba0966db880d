/**
 * A pool of shared memory, which other threads read and write in place, so that data need not be copied to them. The
 * buffers are reused because allocating a new one costs as much as that copy would. Also, a shared buffer is freed only
 * after every thread that received it has collected its garbage.
 */
import { IdleRelease } from './free-memory.js';
import { workingMemory } from './memory-budget.js';

const SMALLEST_BYTES = 4096;

export class SharedMemory {
  /** The free buffers by size. The size that was most recently returned comes last. */
  readonly #free = new Map<number, SharedArrayBuffer[]>();
  #freeBytes = 0;
  readonly #idle = new IdleRelease(
    () => false,
    () => this.#trim(0),
  );

  /** Memory of exactly this length, with arbitrary contents. */
  take(lengthBytes: number): Uint8Array {
    const size = Math.max(SMALLEST_BYTES, 2 ** Math.ceil(Math.log2(lengthBytes)));
    const buffer = this.#free.get(size)?.pop();
    if (buffer !== undefined) this.#freeBytes -= size;
    return new Uint8Array(buffer ?? new SharedArrayBuffer(size), 0, lengthBytes);
  }

  /** Returns memory from `take` to the pool. It must no longer be in use. */
  give({ buffer }: Uint8Array): void {
    if (!(buffer instanceof SharedArrayBuffer)) return;
    const size = buffer.byteLength;
    const free = this.#free.get(size) ?? [];
    free.push(buffer);
    this.#free.delete(size);
    this.#free.set(size, free);
    this.#freeBytes += size;
    const keptBytes = workingMemory() / 2;
    if (this.#freeBytes > keptBytes) this.#trim(keptBytes);
    this.#idle.touch();
  }

  /**
   * Frees pooled buffers, starting with the least recently used sizes, so that they do not crowd out the sizes in use.
   */
  #trim(keptBytes: number): void {
    for (const [size, free] of this.#free)
      while (this.#freeBytes > keptBytes && free.pop() !== undefined) this.#freeBytes -= size;
  }
}

export const sharedMemory = new SharedMemory();
