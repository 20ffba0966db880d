/** Keeps a long computation from blocking the event loop. */

const ITEMS_PER_TURN = 250;

/** Yields the items of a long computation, and lets other requests run in between. */
export async function* inSlices<T>(items: Iterable<T>, perTurn = ITEMS_PER_TURN): AsyncGenerator<T, void> {
  let count = 0;
  for (const item of items) {
    if (++count % perTurn === 0) await new Promise((resume) => setImmediate(resume));
    yield item;
  }
}
