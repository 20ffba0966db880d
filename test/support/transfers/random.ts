/** Choices and content that derive from a seed. */
import { createCipheriv, hash } from 'node:crypto';

/** All content is a view of this key stream, which saves allocating and filling memory for each file. */
let noise = Buffer.alloc(0);
const OFFSET_MAX = 16_000_000;

export class Random {
  #count = 0;

  constructor(private readonly seed: string) {}

  /** An integer from `min` to `max`, both included. */
  between(min: number, max: number): number {
    return min + (this.#next().readUInt32BE() % (max - min + 1));
  }

  chance(probability: number): boolean {
    return this.between(0, 999) < probability * 1000;
  }

  pick<const T>(items: readonly T[]): T {
    return items[this.between(0, items.length - 1)]!;
  }

  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.flatMap(() => rest.splice(this.between(0, rest.length - 1), 1));
  }

  /** Bytes without a period, so that a shifted or repeated range shows. They never start like a gzip file. */
  bytes(size: number): Buffer {
    if (noise.length < size + OFFSET_MAX) {
      const zeros = Buffer.alloc(Math.max(2 * size, 20_000_000) + OFFSET_MAX);
      noise = createCipheriv('aes-128-ctr', zeros.subarray(0, 16), zeros.subarray(0, 16)).update(zeros);
    }
    const offset = this.between(0, OFFSET_MAX);
    return noise[offset] === 0x1f ? this.bytes(size) : noise.subarray(offset, offset + size);
  }

  /** A generator whose values do not depend on the order in which concurrent events use this one. */
  fork(name: string): Random {
    return new Random(`${this.seed}/${name}`);
  }

  #next(): Buffer {
    return hash('sha256', `${this.seed} ${this.#count++}`, 'buffer');
  }
}
