/**
 * Bounded concurrency: runs tasks from a lazy source a fixed number at a time, and shares slots between tasks.
 */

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

/** Yields the result of `task` for each item, in input order, with at most `limit` tasks running. */
export async function* mapInOrder<T, R>(
  items: AsyncIterable<T>,
  limit: number,
  task: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  const running: Promise<R>[] = [];
  for await (const item of items) {
    const run = task(item);
    // A rejection is thrown later, in input order.
    run.catch(() => undefined);
    running.push(run);
    if (running.length >= limit) yield await (running.shift() as Promise<R>);
  }
  for (const run of running) yield await run;
}

/**
 * Pulls from `items` ahead of the reader, at most `limit` items, so that slow planning and slow work overlap.
 * `onItem` is called as soon as each item is pulled.
 */
export async function* readAhead<T>(
  items: AsyncIterable<T>,
  limit: number,
  onItem: (item: T) => void,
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
        onItem(item);
        ready.push(item);
        wakeReader();
        if (ready.length >= limit) await new Promise<void>((resume) => (wakePlanner = resume));
      }
    } catch (error) {
      failure = { error };
    }
    isOpen = false;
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
