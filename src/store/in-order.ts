/** Concurrent work on the items of a stream, with the results in order. */
import { assert } from '../base/index.js';

/**
 * Takes the next item only while the items in progress weigh less than `limit`. The first failure ends it, after the
 * work in progress has ended.
 */
export async function* inOrder<T, R>(
  items: AsyncIterable<T>,
  limit: number,
  work: (item: T) => Promise<R>,
  weightOf: (item: T) => number = () => 1,
): AsyncGenerator<R, void> {
  const underWay: { readonly result: Promise<R>; readonly weight: number }[] = [];
  let total = 0;
  const takeFirst = (): Promise<R> => {
    const first = underWay.shift();
    assert(first !== undefined, 'an item is in progress');
    total -= first.weight;
    return first.result;
  };
  try {
    for await (const item of items) {
      const weight = weightOf(item);
      const result = work(item);
      // It is awaited later; until then a rejection must not count as unhandled.
      result.catch(() => undefined);
      underWay.push({ result, weight });
      total += weight;
      while (total >= limit && underWay.length > 0) yield await takeFirst();
    }
    while (underWay.length > 0) yield await takeFirst();
  } finally {
    await Promise.allSettled(underWay.map(({ result }) => result));
  }
}
