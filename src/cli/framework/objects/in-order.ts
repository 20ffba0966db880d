/** Runs one request for each of many objects concurrently, and reports the results in the order of the listing. */
import { mapInOrder } from '../../../shared/base/index.js';

const CONCURRENT_OBJECTS = 16;

/** Prints the result of one object's request. */
export type Report = () => void;

/**
 * After a failure of the listing or of `work`, no further request starts. Those in progress are still reported,
 * because they may have changed their objects. Then the first failure is thrown.
 */
export async function reportInOrder<Item>(
  items: AsyncIterable<Item>,
  work: (item: Item) => Promise<Report>,
  outputReady: () => Promise<void> | undefined,
): Promise<void> {
  const failures: unknown[] = [];
  async function* untilFailure(): AsyncGenerator<Item, void> {
    try {
      for await (const item of items) {
        if (failures.length > 0) return;
        yield item;
      }
    } catch (error) {
      failures.push(error);
    }
  }
  const attempt = (item: Item): Promise<Report | undefined> =>
    work(item).catch((error: unknown) => void failures.push(error));
  for await (const report of mapInOrder(untilFailure(), CONCURRENT_OBJECTS, attempt)) {
    report?.();
    await outputReady();
  }
  if (failures.length > 0) throw failures[0];
}
