/**
 * Lists the keys of a bucket on a drive without erasure coding, in byte order. Every regular file below the bucket's
 * directory is a key, and so is every empty directory, as `folder/`.
 */
import { readdir } from 'node:fs/promises';
import { compareKeys, rethrowShortage } from '../../../shared/base/index.js';

interface FsKeyQuery {
  readonly prefix: string;
  /** Exclusive. */
  readonly after: string;
  /** If true, directories below the prefix are returned as prefixes ending in `/` and are not traversed. */
  readonly rollUp: boolean;
}

/** Yields keys, and rolled-up prefixes ending in `/`. Entries that disappear during the walk are skipped. */
export async function* fsKeys(directory: string, query: FsKeyQuery, keyPrefix = ''): AsyncGenerator<string, void> {
  const { prefix, after, rollUp } = query;
  const names = await namesIn(directory);
  if (names.length === 0 && keyPrefix !== '' && keyPrefix.startsWith(prefix) && compareKeys(keyPrefix, after) > 0)
    yield keyPrefix;
  for (const name of names) {
    const key = keyPrefix + name;
    if (!name.endsWith('/')) {
      if (key.startsWith(prefix) && compareKeys(key, after) > 0) yield key;
      continue;
    }
    if (!key.startsWith(prefix) && !prefix.startsWith(key)) continue;
    const isBehind = compareKeys(key, after) <= 0;
    if (rollUp && key.startsWith(prefix) && key.length > prefix.length) {
      if (!isBehind && !after.startsWith(key) && (await containsKey(`${directory}/${name.slice(0, -1)}`, key)))
        yield key;
    } else if (!isBehind || after.startsWith(key)) yield* fsKeys(`${directory}/${name.slice(0, -1)}`, query, key);
  }
}

async function containsKey(directory: string, keyPrefix: string): Promise<boolean> {
  for await (const _ of fsKeys(directory, { prefix: '', after: '', rollUp: false }, keyPrefix)) return true;
  return false;
}

/** File names, and directory names with a trailing `/`, in key order. */
async function namesIn(directory: string): Promise<string[]> {
  const entries = (await readdir(directory, { withFileTypes: true }).catch(rethrowShortage)) ?? [];
  return entries
    .flatMap((entry) => (entry.isDirectory() ? [`${entry.name}/`] : entry.isFile() ? [entry.name] : []))
    .sort(compareKeys);
}
