/**
 * A hash set of uniformly distributed 64-bit numbers, such as digests. It needs 16 to 32 bytes per member. A `Set`
 * needs about 80, which is too much for the digests of millions of files. Zero marks an empty slot, so it cannot be a
 * member.
 */
export class DigestSet {
  size = 0;
  #slots = new BigUint64Array(1024);

  has(digest: bigint): boolean {
    return this.#slots[this.#offsetOf(digest)] === digest;
  }

  add(digest: bigint): void {
    const location = this.#offsetOf(digest);
    if (this.#slots[location] === digest) return;
    this.#slots[location] = digest;
    this.size += 1;
    if (this.size * 2 <= this.#slots.length) return;
    const old = this.#slots;
    this.#slots = new BigUint64Array(old.length * 2);
    for (const each of old) if (each !== 0n) this.#slots[this.#offsetOf(each)] = each;
  }

  *values(): Generator<bigint> {
    for (const digest of this.#slots) if (digest !== 0n) yield digest;
  }

  #offsetOf(digest: bigint): number {
    const mask = this.#slots.length - 1;
    let location = Number(digest & 0xffff_ffffn) & mask;
    while (this.#slots[location] !== 0n && this.#slots[location] !== digest) location = (location + 1) & mask;
    return location;
  }
}
