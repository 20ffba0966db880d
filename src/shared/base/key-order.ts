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

type Keyed = { readonly key: string };

/** A listing whose keys must ascend. Its name is the subject of the error: `The listing of the source`. */
type NamedListing<T> = readonly [name: string, entries: AsyncIterable<T> | Iterable<T>];

async function* ascending<T extends Keyed>([name, entries]: NamedListing<T>): AsyncGenerator<T, undefined> {
  let last: string | undefined;
  for await (const entry of entries) {
    if (last !== undefined && compareKeys(last, entry.key) >= 0)
      throw new Error(
        `${name} is not sorted by key (\`${entry.key}\` came after \`${last}\`), so missing keys cannot be determined.`,
      );
    last = entry.key;
    yield entry;
  }
}

/** Pairs two listings by key. Throws at a key that is out of order, because existing keys would appear to be missing. */
export async function* mergeByKey<A extends Keyed, B extends Keyed>(
  left: NamedListing<A>,
  right: NamedListing<B>,
): AsyncGenerator<readonly [key: string, left: A | undefined, right: B | undefined], void> {
  const [lefts, rights] = [ascending(left), ascending(right)];
  try {
    let [a, b] = [(await lefts.next()).value, (await rights.next()).value];
    for (let first = a ?? b; first !== undefined; first = a ?? b) {
      const { key } = b !== undefined && compareKeys(b.key, first.key) < 0 ? b : first;
      yield [key, a?.key === key ? a : undefined, b?.key === key ? b : undefined];
      if (a?.key === key) a = (await lefts.next()).value;
      if (b?.key === key) b = (await rights.next()).value;
    }
  } finally {
    await Promise.all([lefts.return(undefined), rights.return(undefined)]);
  }
}
