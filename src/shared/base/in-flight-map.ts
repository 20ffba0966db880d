/**
 * A map for short-lived entries, such as the calls in progress, that lets deleted values be garbage-collected early.
 * When V8 resizes a plain `Map`, the discarded hash table still references its values and the new table. Once a
 * discarded table is in V8's old generation, it keeps all later tables and their values alive until the next full
 * collection. This map therefore wraps each value in an object, and `delete` clears the wrapper's reference.
 */
export class InFlightMap<K, V extends object> {
  readonly #entries = new Map<K, { value: V | undefined }>();

  get size(): number {
    return this.#entries.size;
  }

  has(key: K): boolean {
    return this.#entries.has(key);
  }

  get(key: K): V | undefined {
    return this.#entries.get(key)?.value;
  }

  set(key: K, value: V): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) this.#entries.set(key, { value });
    else entry.value = value;
  }

  delete(key: K): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    entry.value = undefined;
    this.#entries.delete(key);
  }

  clear(): void {
    for (const key of this.#entries.keys()) this.delete(key);
  }

  keys(): Iterable<K> {
    return this.#entries.keys();
  }

  *values(): Generator<V, void> {
    for (const [, value] of this) yield value;
  }

  /** In insertion order. As with a `Map`, entries may be deleted meanwhile. */
  *[Symbol.iterator](): Generator<[K, V], void> {
    for (const [key, { value }] of this.#entries) if (value !== undefined) yield [key, value];
  }
}
