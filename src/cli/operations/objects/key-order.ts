/**
 * Listings in the byte order that S3 documents, also from servers that sort differently. Commands such as `mirror`
 * compare two listings side by side, which works only if both have the same order.
 */
import { compareKeys, groupByKey, LIST_KEYS_MAX, UsageError } from '../../../shared/base/index.js';
import { isAscending, pages, type Marker, type ObjectEntry, type Page } from '../../../shared/client/index.js';
import type { S3, VersionEntry } from '../../../shared/client/index.js';
import { pagesAhead } from './pages-ahead.js';

interface Listing {
  readonly s3: S3;
  readonly bucket: string;
  readonly prefix: string;
  readonly signal: AbortSignal;
}

/**
 * The objects below a prefix. If a page ends inside a directory for which `skips` returns true, the rest of that
 * directory is skipped where the server allows it. The caller can therefore still receive objects of such a directory.
 */
export async function* objectsInOrder(
  listing: Listing,
  skips?: (directory: string) => boolean,
): AsyncGenerator<ObjectEntry> {
  const { s3, bucket, prefix, signal } = listing;
  let [lastKey, isSorted] = ['', true];
  const fetch = async (marker: Marker | undefined): Promise<Page<ObjectEntry>> => {
    const skipped = isSorted ? directoriesOf(lastKey, prefix).find((each) => skips?.(each)) : undefined;
    const startAfter = `${skipped}\u{10FFFF}`;
    if (skipped !== undefined && compareKeys(lastKey, startAfter) < 0) {
      // Not every server supports `start-after`. If the request fails or the server ignores it, continue from the
      // marker.
      const page = await s3.listObjects(bucket, { prefix, startAfter, signal }).catch(() => undefined);
      if (page?.entries.every(({ key }) => compareKeys(key, startAfter) > 0) === true) return page;
    }
    return s3.listObjects(bucket, { prefix, marker, signal });
  };
  async function* batches(): AsyncGenerator<readonly ObjectEntry[]> {
    const all = pagesAhead(async (marker) => {
      const page = await fetch(marker);
      isSorted &&= isAscending([lastKey, ...page.entries.map(({ key }) => key)]);
      lastKey = page.entries.at(-1)?.key ?? lastKey;
      return page;
    });
    for await (const { entries } of all) yield entries;
  }
  for await (const batch of inOrder(batches(), ({ key }) => key, listing, 'listObjects'))
    for (const entry of batch) yield entry;
}

type History = [VersionEntry, ...VersionEntry[]];

/** All versions and delete markers of each key below a prefix, newest first. */
export async function* historiesInOrder(listing: Listing): AsyncGenerator<History> {
  const { s3, bucket, prefix, signal } = listing;
  async function* versions(): AsyncGenerator<VersionEntry> {
    for await (const page of pagesAhead((marker) => s3.listVersions(bucket, { prefix, marker, signal })))
      yield* page.entries;
  }
  async function* batches(): AsyncGenerator<readonly History[]> {
    for await (const history of groupByKey(versions())) yield [history];
  }
  for await (const batch of inOrder(batches(), ([{ key }]) => key, listing, 'listVersions')) yield* batch;
}

/** The versions and delete markers of one key, newest first. */
export async function historyOf(
  { s3, bucket, key }: Pick<Listing, 's3' | 'bucket'> & { readonly key: string },
  signal: AbortSignal,
): Promise<VersionEntry[]> {
  const versions: VersionEntry[] = [];
  for await (const { entries } of pages((marker) => s3.listVersions(bucket, { prefix: key, marker, signal }))) {
    versions.push(...entries.filter((entry) => entry.key === key));
    if (entries.at(-1)?.key !== key) break;
  }
  return versions;
}

/** The directories above a key and below a prefix, each with its slash. */
const directoriesOf = (key: string, prefix: string): string[] =>
  [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1)).filter(({ length }) => length > prefix.length);

/**
 * Passes a sorted listing on, about a page at a time. Once it turns out to be unsorted, the rest is read and sorted in
 * memory. Throws UsageError if a key belongs before one that was already passed on, because the caller has by then
 * treated that key as missing.
 */
async function* inOrder<T>(
  batches: AsyncIterable<readonly T[]>,
  keyOf: (item: T) => string,
  listing: Listing,
  call: 'listObjects' | 'listVersions',
): AsyncGenerator<readonly T[]> {
  let held: T[] = [];
  /** The keys in `held`, to detect duplicates. Undefined until the listing is known to be unsorted. */
  let seen: Set<string> | undefined;
  let [passedKey, lastKey] = ['', ''];
  for await (const batch of batches) {
    for (const item of batch) {
      const key = keyOf(item);
      if (compareKeys(lastKey, key) >= 0) seen ??= new Set(held.map(keyOf));
      if (seen !== undefined && (seen.has(key) || compareKeys(passedKey, key) >= 0))
        throw new UsageError(
          `${listing.s3.alias.url} does not list \`${listing.bucket}\` in key order, so the bucket cannot be compared.`,
          'Use `mts cp --recursive` to copy the entire bucket.',
        );
      seen?.add(key);
      held.push(item);
      lastKey = key;
    }
    if (seen !== undefined || held.length < LIST_KEYS_MAX) continue;
    const entered = directoriesOf(lastKey, listing.prefix).filter((directory) => !passedKey.startsWith(directory));
    if ((await Promise.all(entered.map((directory) => isListedEarly(directory, listing, call)))).includes(true))
      seen = new Set(held.map(keyOf));
    else {
      yield held;
      [held, passedKey] = [[], lastKey];
    }
  }
  yield seen === undefined ? held : held.sort((a, b) => compareKeys(keyOf(a), keyOf(b)));
}

/**
 * True if the server lists the contents of `directory` too early. For example, `site.tar` precedes `site/a` in byte
 * order, but SeaweedFS sorts each directory by itself, and so lists everything in `site/` first.
 */
async function isListedEarly(
  directory: string,
  { s3, bucket, signal }: Listing,
  call: 'listObjects' | 'listVersions',
): Promise<boolean> {
  const prefix = directory.slice(0, -1);
  const precedes = (key: string): boolean => key !== prefix && compareKeys(key, directory) < 0;
  const list = async (delimiter: string): Promise<string[]> => {
    const { entries, prefixes } = await s3[call](bucket, { prefix, delimiter, maxKeys: 10, signal });
    return [...entries.map(({ key }) => key), ...prefixes];
  };
  try {
    if (!(await list('/')).some(precedes)) return false;
    return (await list('')).find((key) => key !== prefix)?.startsWith(directory) === true;
  } catch {
    // Assume the right order if this probe fails, as when a policy allows listing only one prefix. `inOrder` still
    // checks the order of the keys that it receives.
    signal.throwIfAborted();
    return false;
  }
}
