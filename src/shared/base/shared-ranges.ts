/**
 * Passes chunks of shared memory to a thread by reference. Attaching the shared buffer to each message costs more than
 * the rest of the message, so a large buffer is sent once and the thread retains it.
 */

import { assert } from './errors.js';

/** A range of a buffer that the thread retains. */
export interface SharedRange {
  readonly memory: number;
  readonly offset: number;
  readonly length: number;
}

/** The message that makes a thread retain a buffer. */
export interface RetainedMemory {
  readonly kind: 'memory';
  readonly memory: number;
  readonly buffer: SharedArrayBuffer;
}

/** A shared buffer of at least this size is expected to hold many chunks. */
const KEPT_BYTES_MIN = 8 * 1024 * 1024;
/** The thread retains only this many buffers, the newest ones, so that those of finished requests can be freed. */
const KEPT_MAX = 2;

/** The side that sends chunks to the thread. */
export class RangeSender {
  readonly #kept: SharedArrayBuffer[] = [];
  #next = 0;

  constructor(private readonly thread: { postMessage(message: RetainedMemory): void }) {}

  /** The representation of a chunk in the next message to the thread. */
  rangeOf(chunk: Uint8Array): Uint8Array | SharedRange {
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
export class RangeReceiver {
  readonly #kept: SharedArrayBuffer[] = [];

  keep({ memory, buffer }: RetainedMemory): void {
    this.#kept[memory] = buffer;
  }

  bytesOf(chunk: Uint8Array | SharedRange): Uint8Array {
    if (chunk instanceof Uint8Array) return chunk;
    const buffer = this.#kept[chunk.memory];
    assert(buffer, 'a thread receives a shared buffer before any reference into it');
    return new Uint8Array(buffer, chunk.offset, chunk.length);
  }
}
