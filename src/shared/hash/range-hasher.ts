/** The SHA-256 of each of several ranges of a body that comes in chunks. */
import { createHash, hash, type Hash } from 'node:crypto';
import { assert } from '../base/index.js';
import type { HashedRange } from './digest-types.js';

export class RangeHasher {
  /** The ranges that have not ended yet. */
  readonly #ranges: HashedRange[] = [];
  #position = 0;
  /**
   * The running hash of a range that spans chunks. Other ranges use the one-shot `hash`, because creating a `Hash` is
   * slow.
   */
  #hash: Hash | undefined;

  /** Takes the next chunk, and the ranges that became known with it. Returns the hashes of those that end in it. */
  update(chunk: Uint8Array, added: readonly HashedRange[]): string[] {
    assert((added[0]?.start ?? Infinity) >= this.#position, 'a range is known before its first byte');
    this.#ranges.push(...added);
    const offset = this.#position;
    this.#position += chunk.length;
    const hashes: string[] = [];
    for (const { start, length } of this.#ranges) {
      if (start >= this.#position) break;
      const piece = chunk.subarray(Math.max(start - offset, 0), start + length - offset);
      if (start + length > this.#position) {
        (this.#hash ??= createHash('sha256')).update(piece);
        break;
      }
      hashes.push(this.#hash?.update(piece).digest('hex') ?? hash('sha256', piece));
      this.#hash = undefined;
    }
    this.#ranges.splice(0, hashes.length);
    return hashes;
  }
}
