/**
 * Page-aligned memory for direct I/O, in reusable chunks. Each part file being written collects its bytes in a chunk.
 * The memory is returned to the system when it is idle.
 */
import { IdleRelease, ResizableBuffer } from '../../../../shared/base/index.js';

/**
 * Large enough that writes of this size reach a drive's full speed, and small enough to give many uploads a chunk each.
 */
const CHUNK_BYTES = 512 * 1024;
/** This many chunks hold about as much data as clients send to a busy disk at once. */
const CHUNKS_MAX = 24;
/** With this many chunks in use, a file that has a chunk gets no second one. */
const SPARE_BELOW = 20;
/**
 * Idle memory is released after this time. The time is short, because only uploads use this memory: while it is kept,
 * it is not available for downloads.
 */
const IDLE_MS = 3000;
/**
 * If all chunks are in use, a file that has waited this long for more bytes from its client loses its chunk to a new
 * file. The rest of the waiting file is written through the page cache.
 */
const PAUSED_MS = 250;

export class AlignedMemory {
  readonly #free: Uint8Array[] = [];
  #memory: ResizableBuffer | undefined;
  #count = 0;
  /**
   * For each file that waits for its client: the function that returns its chunk, and when the wait began. Oldest
   * first.
   */
  readonly #waiting = new Map<() => void, number>();
  readonly #idle = new IdleRelease(
    () => this.#free.length < this.#count,
    () => {
      this.#free.length = this.#count = 0;
      this.#memory?.resize(0);
    },
    IDLE_MS,
  );

  /** @param chunkSize a multiple of 64 KiB */
  constructor(private readonly chunkSize = CHUNK_BYTES) {}

  /** A chunk with arbitrary contents; undefined if too many are in use. */
  take(): Uint8Array | undefined {
    this.#idle.touch();
    if (this.#free.length === 0 && this.#count === CHUNKS_MAX) this.#reclaim();
    const free = this.#free.pop();
    if (free !== undefined || this.#count === CHUNKS_MAX) return free;
    this.#memory ??= new ResizableBuffer(0, { maxByteLength: this.chunkSize * CHUNKS_MAX });
    this.#memory.resize(this.chunkSize * (this.#count + 1));
    return new Uint8Array(this.#memory, this.chunkSize * this.#count++, this.chunkSize);
  }

  /** A further chunk for a file that has one. */
  takeSpare(): Uint8Array | undefined {
    return this.#count - this.#free.length < SPARE_BELOW ? this.take() : undefined;
  }

  give(chunk: Uint8Array): void {
    this.#free.push(chunk);
  }

  /**
   * Offers the chunk of a file that waits for more bytes. Until `withdraw`, this class may call `giveBack`, which must
   * return the chunk with `give`.
   */
  offer(giveBack: () => void): void {
    this.#waiting.set(giveBack, performance.now());
  }

  withdraw(giveBack: () => void): void {
    this.#waiting.delete(giveBack);
  }

  #reclaim(): void {
    const [[giveBack, sinceMs] = [undefined, 0]] = this.#waiting;
    if (performance.now() - sinceMs >= PAUSED_MS) giveBack?.();
  }
}
