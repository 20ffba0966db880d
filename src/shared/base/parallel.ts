/**
 * Runs a task for each item of a list or stream, a limited number at a time. For a limit that several independent
 * callers share, use `Slots` (slots.ts) instead.
 */
import { assert } from './errors.js';

/**
 * Runs `task` over `items`, at most `limit` at a time, pulling the next item only when a slot is free. The first
 * failure stops the iteration and is thrown after the running tasks have finished.
 */
export async function forEachParallel<T>(
  items: AsyncIterable<T> | Iterable<T>,
  limit: number | (() => number),
  task: (item: T) => Promise<void>,
): Promise<void> {
  const limitNow = typeof limit === 'number' ? () => limit : limit;
  const state: { running: number; failure?: { readonly error: unknown } } = { running: 0 };
  const hasFailed = (): boolean => state.failure !== undefined;
  let wake = (): void => {};
  const nextEnd = (): Promise<void> => new Promise((resume) => (wake = resume));
  const run = async (item: T): Promise<void> => {
    state.running += 1;
    try {
      await task(item);
    } catch (error) {
      state.failure ??= { error };
    }
    state.running -= 1;
    wake();
  };
  try {
    for await (const item of items) {
      if (hasFailed()) break;
      void run(item);
      while (state.running >= limitNow() && !hasFailed()) await nextEnd();
      if (hasFailed()) break;
    }
  } catch (error) {
    state.failure ??= { error };
  }
  while (state.running > 0) await nextEnd();
  if (state.failure) throw state.failure.error;
}

/** Like `forEachParallel`, with the results in input order. */
export async function mapParallel<T, R>(
  items: readonly T[],
  limit: number,
  task: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  await forEachParallel(items.entries(), limit, async ([index, item]) => {
    results[index] = await task(item);
  });
  return results;
}

/**
 * Runs `work` on several items at once, and yields the results in input order. Takes the next item only while the total
 * weight (`weightOf`) of the items that are started but not yet yielded is below `limit`. The first failure in input
 * order is thrown after all started work has ended.
 */
export async function* mapInOrder<T, R>(
  items: AsyncIterable<T> | Iterable<T>,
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
      // `result` is awaited later. Until then, its rejection must not count as unhandled.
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

/** Runs `work` once the lock is acquired, and releases the lock afterwards. */
export async function whileHeld<Lock extends { release(): void }, T>(
  acquiring: Promise<Lock>,
  work: (lock: Lock) => Promise<T>,
): Promise<T> {
  const lock = await acquiring;
  try {
    return await work(lock);
  } finally {
    lock.release();
  }
}
