/** The large buffers that all sockets of a thread share. A socket that finds none reads small pieces instead. */
import { IdleRelease } from '../base/index.js';

const BUFFER_BYTES = 1024 * 1024;
/** Between given buffers, which are read in step: equal offsets in them would evict each other from the CPU's caches. */
const GAP_BYTES = 4096 + 320;
/** A body has one, and one more for each chunk that is queued, read ahead or still being written. */
let buffersMax = 12;
/** Left to sockets that would otherwise read small pieces. */
const RESERVED_COUNT = 6;
/** A holder that keeps a buffer this long after the end of its body is probably gone. */
const ABANDONED_MS = 60_000;

/** The most recently used comes last, and is most likely to be in the CPU's caches. */
const unused: Buffer[] = [];
/** See `useMemory`. */
let given: { readonly memory: ArrayBufferLike; readonly unused: Buffer[] } | undefined;
/** The latest use of each buffer in the given memory. */
const takenByOffset = new Map<number, ReadBuffer>();
let countedBuffers = 0;
const idle = new IdleRelease(
  () => countedBuffers > 0,
  () => (unused.length = 0),
);

export class ReadBuffer {
  #isCounted = true;
  #holderCount = 1;
  #writeOffTimer: NodeJS.Timeout | undefined;

  private constructor(readonly bytes: Buffer) {
    if (bytes.buffer === given?.memory) takenByOffset.set(bytes.byteOffset, this);
  }

  /** From now on this memory belongs to the pool, which uses it first and grows to its size. Only the first call counts. */
  static useMemory(memory: Buffer): void {
    if (given !== undefined) return;
    given = { memory: memory.buffer, unused: [] };
    for (let end = memory.length; end >= BUFFER_BYTES; end -= BUFFER_BYTES + GAP_BYTES)
      given.unused.push(memory.subarray(end - BUFFER_BYTES, end));
    buffersMax = Math.max(buffersMax, given.unused.length);
  }

  static tryTake(): ReadBuffer | undefined {
    if (countedBuffers === buffersMax) return undefined;
    countedBuffers++;
    idle.touch();
    const reused = given?.unused.pop() ?? unused.pop();
    // No view covers the whole allocation, so `freeMemory` cannot free it while a socket points to it.
    return new ReadBuffer(reused ?? Buffer.allocUnsafeSlow(BUFFER_BYTES + 1).subarray(0, BUFFER_BYTES));
  }

  /** For reading ahead, which pays only on a thread that hashes in the memory of `useMemory`. */
  static tryTakeSpare(): ReadBuffer | undefined {
    return given !== undefined && given.unused.length > RESERVED_COUNT ? ReadBuffer.tryTake() : undefined;
  }

  /** Makes the caller another holder of the buffer that a valid chunk starts, if that is in the memory of `useMemory`. */
  static retain(chunk: Uint8Array): ReadBuffer | undefined {
    const buffer = chunk.buffer === given?.memory ? takenByOffset.get(chunk.byteOffset) : undefined;
    if (buffer !== undefined) buffer.#holderCount++;
    return buffer;
  }

  /** Lets the pool replace a buffer whose holder may never release it. */
  writeOff(): void {
    if (this.#isCounted) countedBuffers--;
    this.#isCounted = false;
    clearTimeout(this.#writeOffTimer);
  }

  writeOffIfAbandoned(): void {
    if (this.#isCounted) this.#writeOffTimer ??= setTimeout(() => this.writeOff(), ABANDONED_MS).unref();
  }

  /** Each holder calls this once. */
  release(): void {
    if (--this.#holderCount > 0) return;
    this.writeOff();
    if (this.bytes.buffer === given?.memory) given.unused.push(this.bytes);
    else if (countedBuffers + unused.length < buffersMax) unused.push(this.bytes);
    idle.touch();
  }
}
