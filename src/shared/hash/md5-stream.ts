/**
 * The MD5 (RFC 1321) state of one stream. The caller hashes the whole 64-byte blocks in `bytes`, together with those of
 * other streams. This class itself hashes the blocks that span chunks, and the final padding.
 */
import { assert } from '../base/index.js';
import { MD5_BLOCK_SIZE, type Md5Kernel, type Md5Lane } from './md5-kernel.js';

/** The offset in the last block at which MD5's padding stores the length of the message. */
const LENGTH_OFFSET = MD5_BLOCK_SIZE - 8;

export class Md5Stream implements Md5Lane {
  readonly state = Uint32Array.of(0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476);
  /** The whole blocks of the chunk that remain to be hashed. */
  bytes: Uint8Array = new Uint8Array(0);
  readonly #kernel: Md5Kernel;
  /** The trailing bytes, less than a block. */
  readonly #rest = new Uint8Array(MD5_BLOCK_SIZE);
  #restLength = 0;
  #length = 0;

  constructor(kernel: Md5Kernel) {
    this.#kernel = kernel;
  }

  /**
   * Takes the next chunk, once all of the previous one is hashed. The chunk must stay unchanged until `bytes` is empty.
   */
  begin(chunk: Uint8Array): void {
    assert(this.bytes.length === 0, 'a chunk begins when the one before is hashed');
    this.#length += chunk.length;
    let start = 0;
    if (this.#restLength > 0) {
      start = Math.min(MD5_BLOCK_SIZE - this.#restLength, chunk.length);
      this.#rest.set(chunk.subarray(0, start), this.#restLength);
      this.#restLength += start;
      if (this.#restLength < MD5_BLOCK_SIZE) return;
      this.#hashRest();
    }
    const end = chunk.length - ((chunk.length - start) % MD5_BLOCK_SIZE);
    this.bytes = chunk.subarray(start, end);
    this.#rest.set(chunk.subarray(end));
    this.#restLength = chunk.length - end;
  }

  /** Marks the first `byteCount` bytes of `bytes` as hashed. */
  advance(byteCount: number): void {
    this.bytes = this.bytes.subarray(byteCount);
  }

  /** The MD5 of all chunks, 16 bytes. Called once, when all are hashed. */
  finish(): Uint8Array {
    assert(this.bytes.length === 0, 'a digest ends when all chunks are hashed');
    this.#rest.fill(0, this.#restLength);
    this.#rest[this.#restLength] = 0x80;
    if (this.#restLength >= LENGTH_OFFSET) {
      this.#hashRest();
      this.#rest.fill(0);
    }
    const view = new DataView(this.#rest.buffer);
    view.setBigUint64(LENGTH_OFFSET, BigInt(this.#length) * 8n, true);
    this.#hashRest();
    const value = new DataView(new ArrayBuffer(16));
    this.state.forEach((word, index) => value.setUint32(index * 4, word, true));
    return new Uint8Array(value.buffer);
  }

  #hashRest(): void {
    this.#kernel.hash([{ state: this.state, bytes: this.#rest }], MD5_BLOCK_SIZE);
    this.#restLength = 0;
  }
}
