/**
 * Pulls from `items` ahead of the reader, at most `limit` items, so that producing the items and processing them
 * overlap. `onItem` is called as soon as each item is pulled, with `isFull` true if that item reaches the limit.
 * `onEnd` is called when pulling ends, even if `items` has thrown or the reader has stopped.
 */
export async function* readAhead<T>(
  items: AsyncIterable<T>,
  limit: number,
  onItem: (item: T, isFull: boolean) => void,
  onEnd?: () => void,
): AsyncGenerator<T> {
  const ready: T[] = [];
  let isOpen = true;
  let failure: { readonly error: unknown } | undefined;
  let wakeReader = (): void => {};
  let wakePlanner = (): void => {};
  const planning = (async () => {
    try {
      for await (const item of items) {
        if (!isOpen) break;
        onItem(item, ready.length + 1 >= limit);
        ready.push(item);
        wakeReader();
        if (ready.length >= limit) await new Promise<void>((resume) => (wakePlanner = resume));
      }
    } catch (error) {
      failure = { error };
    }
    isOpen = false;
    onEnd?.();
    wakeReader();
  })();
  const mayCome = (): boolean => isOpen;
  try {
    while (ready.length > 0 || mayCome()) {
      const item = ready.shift();
      if (item === undefined) await new Promise<void>((resume) => (wakeReader = resume));
      else {
        wakePlanner();
        yield item;
      }
    }
  } finally {
    isOpen = false;
    wakePlanner();
    await planning;
  }
  if (failure) throw failure.error;
}
