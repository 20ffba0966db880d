/** A summary of the objects or versions that a deletion affects. Unlike their keys, it fits in memory for any folder. */
import type { StoredObject } from './s3.js';

export interface Tally {
  readonly count: number;
  readonly bytes: number;
  /** The checksum of each page. */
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

/** FNV-1a, because browsers offer no digest to a page without TLS. */
export function checksumOf(items: readonly StoredObject[]): number {
  let sum = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(JSON.stringify(items, ['key', 'id', 'size', 'modifiedMs', 'etag'])))
    sum = Math.imul(sum ^ byte, 0x01000193);
  return sum;
}
