/** The large buffers that all sockets of a thread share. A socket that finds none reads small pieces instead. */
import { assert, IdleRelease } from '../base/index.js';

const BUFFER_BYTES = 1024 * 1024;
/** Four for each of a download's eight ranges: the socket's next, a queued one, the reader's, and one being written. */
const BUFFERS_MAX = 32;

/** The most recently used comes last, and is most likely to be in the CPU's caches. */
const unused: Buffer[] = [];
let countedBuffers = 0;
const inUse = new WeakMap<ArrayBufferLike, ReadBuffer>();
const idle = new IdleRelease(
  () => countedBuffers > 0,
  () => (unused.length = 0),
);

export class ReadBuffer {
  #holderCount = 1;
  #isCounted = true;

  private constructor(readonly bytes: Buffer) {
    inUse.set(bytes.buffer, this);
  }

  static tryTake(): ReadBuffer | undefined {
    if (countedBuffers === BUFFERS_MAX) return undefined;
    countedBuffers++;
    idle.touch();
    // No view covers the whole allocation, so `freeMemory` cannot free it while a socket points to it.
    return new ReadBuffer(unused.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES + 1).subarray(0, BUFFER_BYTES));
  }

  static holds(chunk: Uint8Array): boolean {
    return inUse.has(chunk.buffer);
  }

  /** Keeps a valid chunk of the pool valid until the result is released. */
  static retain(chunk: Uint8Array): ReadBuffer {
    const buffer = inUse.get(chunk.buffer);
    assert(buffer, 'only a buffer that is in use is retained');
    buffer.#holderCount++;
    return buffer;
  }

  /** Lets the pool replace a buffer whose holder may never release it. */
  writeOff(): void {
    if (this.#isCounted) countedBuffers--;
    this.#isCounted = false;
  }

  /** Each holder calls this once. */
  release(): void {
    if (--this.#holderCount > 0) return;
    this.writeOff();
    inUse.delete(this.bytes.buffer);
    if (countedBuffers + unused.length < BUFFERS_MAX) unused.push(this.bytes);
    idle.touch();
  }
}
