/**
 * Chunks that a thread works on where they lie. Sending shared memory along with each message costs more than all the rest of it: the thread is
 * sent a large one once, and keeps it.
 */

import { assert } from './errors.js';

/** Bytes of a memory that the thread keeps. */
export interface SharedPlace {
  readonly memory: number;
  readonly offset: number;
  readonly length: number;
}

/** What a thread is told to keep. */
export interface RetainedMemory {
  readonly kind: 'memory';
  readonly memory: number;
  readonly buffer: SharedArrayBuffer;
}

/** Shared memory from this size on is one that many chunks will lie in. */
const KEPT_BYTES_MIN = 8 * 1024 * 1024;
/** The newest two: those of single requests come and go. */
const KEPT_MAX = 2;

/** The side that has the chunks. */
export class PlaceSender {
  readonly #kept: SharedArrayBuffer[] = [];
  #next = 0;

  constructor(private readonly thread: { postMessage(message: RetainedMemory): void }) {}

  /** What stands for a chunk in the next message to the thread. */
  placeOf(chunk: Uint8Array): Uint8Array | SharedPlace {
    const { buffer, byteOffset: offset, length } = chunk;
    if (!(buffer instanceof SharedArrayBuffer) || buffer.byteLength < KEPT_BYTES_MIN) return chunk;
    let memory = this.#kept.indexOf(buffer);
    if (memory < 0) {
      memory = this.#next++ % KEPT_MAX;
      this.#kept[memory] = buffer;
      this.thread.postMessage({ kind: 'memory', memory, buffer });
    }
    return { memory, offset, length };
  }
}

/** The thread's side. */
export class PlaceReceiver {
  readonly #kept: SharedArrayBuffer[] = [];

  keep({ memory, buffer }: RetainedMemory): void {
    this.#kept[memory] = buffer;
  }

  bytesOf(chunk: Uint8Array | SharedPlace): Uint8Array {
    if (chunk instanceof Uint8Array) return chunk;
    const buffer = this.#kept[chunk.memory];
    assert(buffer, 'a thread receives a shared buffer before any reference into it');
    return new Uint8Array(buffer, chunk.offset, chunk.length);
  }
}
