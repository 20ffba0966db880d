import { setImmediate } from 'node:timers/promises';
import type { Marker, Page } from '../../../shared/client/index.js';

/**
 * Yields all pages of a listing, and requests the next page while the caller processes the current one. A caller that
 * stops early wastes one request, so this suits callers that usually read all pages.
 */
export async function* pagesAhead<T>(fetch: (marker: Marker | undefined) => Promise<Page<T>>): AsyncGenerator<Page<T>> {
  let next: Promise<Page<T>> | undefined = fetch(undefined);
  let settled: Promise<unknown> | undefined;
  try {
    while (next !== undefined) {
      const page: Page<T> = await next;
      next = page.next && fetch(page.next);
      settled = next?.catch(() => undefined);
      // Let the event loop send the next request now. The reader may keep the loop busy while it processes this page.
      if (next !== undefined) await setImmediate();
      yield page;
    }
  } finally {
    await settled;
  }
}
