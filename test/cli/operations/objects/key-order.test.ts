/** Listings of servers that sort their keys in another order than S3. */
import { expect, it, vi } from 'vitest';

import { historiesInOrder, objectsInOrder } from '../../../../src/cli/operations/objects/key-order.js';
import type { S3 } from '../../../../src/shared/client/index.js';

const { signal } = new AbortController();
const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${10_000 + index}`);

type Options = Partial<Record<'prefix' | 'delimiter', string> & Record<'marker' | 'maxKeys', number>>;

/** Lists `keys` in the given order. */
function serverOf(keys: readonly string[], pageSize = 1000) {
  const list = vi.fn((_: string, { prefix = '', delimiter = '', marker = 0, maxKeys = pageSize }: Options) => {
    const cut = (key: string): string =>
      (delimiter && /^[^/]*\//.exec(key.slice(prefix.length))?.[0]) || key.slice(prefix.length);
    const all = [...new Set(keys.filter((key) => key.startsWith(prefix)).map((key) => prefix + cut(key)))];
    const page = all.slice(marker, marker + maxKeys);
    return Promise.resolve({
      entries: page.filter((key) => !key.endsWith('/')).map((key) => ({ key })),
      prefixes: page.filter((key) => key.endsWith('/')),
      next: marker + maxKeys < all.length ? marker + maxKeys : undefined,
    });
  });
  const s3 = { alias: { url: 'url' }, listObjects: list, listVersions: list } as unknown as S3;
  return { list, listing: { s3, bucket: 'b', prefix: '', signal } };
}

async function keysOf(items: AsyncIterable<{ key: string } | { key: string }[]>): Promise<string[]> {
  const keys: string[] = [];
  for await (const item of items) keys.push([item].flat()[0]!.key);
  return keys;
}

it.each<[string, string[], number?]>([
  ['a directory before its sibling', ['site/a', 'site.tar']],
  [
    'a directory of several pages before its sibling',
    [...numbered('a', 1500), ...numbered('d/site/', 2500), 'd/site-2/a', 'z'],
  ],
  ['keys in descending order, in short pages', ['c', 'b', 'a'], 1],
])("a listing from a server that uses another key order is sorted into S3's order: %s", async (_, keys, pageSize) => {
  const { listing } = serverOf(keys, pageSize);
  expect(await keysOf(objectsInOrder(listing))).toEqual(keys.toSorted());
  expect(await keysOf(historiesInOrder(listing))).toEqual(keys.toSorted());
});

it("a listing that is already sorted is streamed without being buffered, at the cost of one extra request for a directory's siblings", async () => {
  const keys = ['site.tar', ...numbered('site/', 5500)];
  const { listing, list } = serverOf(keys);
  const entries = objectsInOrder(listing);
  await entries.next();
  expect(list.mock.calls.filter(([, { prefix }]) => prefix === '')).toHaveLength(2);
  expect([await keysOf(entries), list.mock.calls.length]).toEqual([keys.slice(1), 8]);
});

it('sorting a listing refuses a key that sorts before keys that were already returned', async () => {
  await expect(keysOf(objectsInOrder(serverOf([...numbered('b', 1000), 'a']).listing))).rejects.toThrow('in key order');
});

it('sorting a listing returns a listing unchanged if a policy denies listing the siblings of its prefix', async () => {
  const keys = numbered('site/', 1500);
  const { listing, list } = serverOf(keys);
  const allowed = list.getMockImplementation()!;
  list.mockImplementation((bucket, options) =>
    options.prefix === 'site' ? Promise.reject(new Error('Access denied.')) : allowed(bucket, options),
  );
  expect(await keysOf(objectsInOrder(listing))).toEqual(keys);
});
