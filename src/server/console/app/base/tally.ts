/**
 * A summary of the objects or versions that a deletion affects. The summary fits in memory for a folder of any size,
 * which a list of all keys would not.
 */
import type { StoredObject } from './s3.js';

export interface Tally {
  readonly count: number;
  readonly bytes: number;
  /** A checksum of each page of the listing. The deletion lists again, and stops at a page that has changed. */
  readonly pages: readonly number[];
}

export async function tally(
  listing: AsyncIterable<readonly StoredObject[]>,
  onProgress?: (count: number) => void,
): Promise<Tally> {
  let [count, bytes] = [0, 0];
  const pages: number[] = [];
  for await (const page of listing) {
    count += page.length;
    bytes += page.reduce((sum, item) => sum + item.size, 0);
    pages.push(checksumOf(page));
    onProgress?.(count);
  }
  return { count, bytes, pages };
}

/** Uses FNV-1a, because browsers offer their hash functions only to web pages served over TLS. */
export function checksumOf(items: readonly StoredObject[]): number {
  let sum = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(JSON.stringify(items, ['key', 'id', 'size', 'modifiedMs', 'etag'])))
    sum = Math.imul(sum ^ byte, 0x01000193);
  return sum;
}
