/** Follows the markers of a listing. */
import type { S3 } from './s3.js';
import type { Marker, Page, VersionEntry } from './s3-types.js';

export async function* pages<T>(fetch: (marker: Marker | undefined) => Promise<Page<T>>): AsyncGenerator<Page<T>> {
  for (let page = await fetch(undefined); ; page = await fetch(page.next)) {
    yield page;
    if (page.next === undefined) return;
  }
}

export async function* entriesOf<T>(fetch: (marker: Marker | undefined) => Promise<Page<T>>): AsyncGenerator<T> {
  for await (const page of pages(fetch)) yield* page.entries;
}

/**
 * Yields the versions of one key, newest first. The first request asks for a small page, because most keys have few
 * versions, and the rest of a full page would list other keys that merely begin with `key`.
 */
export async function* versionsOfKey(
  s3: S3,
  bucket: string,
  key: string,
  signal?: AbortSignal,
): AsyncGenerator<VersionEntry> {
  const range = (marker: Marker | undefined) => (marker === undefined ? { maxKeys: 10 } : { marker });
  for await (const page of pages((marker) => s3.listVersions(bucket, { prefix: key, ...range(marker), signal }))) {
    yield* page.entries.filter((entry) => entry.key === key);
    if (page.entries.some((entry) => entry.key !== key)) return;
  }
}
