/**
 * Keys sort by their UTF-8 bytes (S3: ListObjectsV2). JavaScript compares UTF-16 units, which differs only where
 * surrogate pairs (above U+FFFF) meet units from U+E000 to U+FFFF.
 */

/** Negative, 0 or positive as `a` sorts before, with or after `b`. */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return codePointRank(x) - codePointRank(y);
  }
  return a.length - b.length;
}

/** Surrogates stand for code points above every other unit. */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

/** The smallest key greater than `key`. */
export function keyAfter(key: string): string {
  return `${key}\0`;
}

/** A bound that sorts after every key with this prefix and before all greater keys that lack it. */
export function keyAfterPrefix(prefix: string): string {
  return prefix + '\u{10FFFF}'.repeat(2);
}

/**
 * A listing whose keys must ascend. `name` is the subject of the error if they do not, such as `The source's listing`.
 * `explain` replaces an error of the listing itself, so that the caller can tell which listing has failed.
 */
type NamedListing<T> = readonly [
  name: string,
  entries: AsyncIterable<T> | Iterable<T>,
  explain?: (cause: unknown) => Error,
];

class Cursor<T> {
  /** The current entry and its key. Both are undefined at the end of the listing. */
  entry: T | undefined;
  key: string | undefined;
  readonly #entries: AsyncIterator<T> | Iterator<T>;

  constructor(
    private readonly listing: NamedListing<T>,
    private readonly keyOf: (entry: T) => string,
  ) {
    const [, entries] = listing;
    this.#entries = Symbol.asyncIterator in entries ? entries[Symbol.asyncIterator]() : entries[Symbol.iterator]();
  }

  async advance(): Promise<void> {
    const [name, , explain] = this.listing;
    const last = this.key;
    try {
      const next = await this.#entries.next();
      this.entry = next.done === true ? undefined : next.value;
    } catch (error) {
      throw explain?.(error) ?? error;
    }
    this.key = this.entry === undefined ? undefined : this.keyOf(this.entry);
    if (last !== undefined && this.key !== undefined && compareKeys(last, this.key) >= 0)
      throw new Error(
        `${name} is not sorted by key (\`${this.key}\` came after \`${last}\`), so missing keys cannot be determined.`,
      );
  }

  async close(): Promise<void> {
    await this.#entries.return?.(undefined);
  }
}

/**
 * A key with its entry in each listing. If one listing lacks the key, `nextKey` is the first greater key of that
 * listing, if there is one.
 */
type MergedKey<A, B> = readonly [key: string, left: A | undefined, right: B | undefined, nextKey: string | undefined];

/** Pairs two listings by key. Throws at a key that is out of order, because existing keys would appear to be missing. */
export async function* mergeByKey<A, B>(
  left: NamedListing<A>,
  right: NamedListing<B>,
  keyOf: (entry: A | B) => string,
): AsyncGenerator<MergedKey<A, B>, void> {
  const [a, b] = [new Cursor<A>(left, keyOf), new Cursor<B>(right, keyOf)];
  try {
    await Promise.all([a.advance(), b.advance()]);
    for (let first = a.key ?? b.key; first !== undefined; first = a.key ?? b.key) {
      const key = b.key !== undefined && compareKeys(b.key, first) < 0 ? b.key : first;
      const [isLeft, isRight] = [a.key === key, b.key === key];
      const nextKey = isLeft && isRight ? undefined : isLeft ? b.key : a.key;
      yield [key, isLeft ? a.entry : undefined, isRight ? b.entry : undefined, nextKey];
      if (isLeft) await a.advance();
      if (isRight) await b.advance();
    }
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
}
