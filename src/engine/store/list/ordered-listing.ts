/**
 * A listing that misses no key while objects move between pools. A version is copied before it is removed, so a key
 * that is gone from its source is in its destination by then. Each window of keys is therefore read from the source
 * pools first, and from the other pools with walks that are opened afterwards.
 */
import { keyAfter, keyAfterPrefix } from '../../../shared/base/index.js';
import { compareEntries, type SetEntry } from './set-listing.js';

export interface Listing {
  next(): SetEntry | undefined | Promise<SetEntry | undefined>;
  close(): Promise<void>;
}

interface OrderedListingOptions {
  readonly from: string;
  /** Entries that are read from the source pools at a time. */
  readonly windowSize: number;
  readonly openSources: (from: string) => Listing;
  readonly openOthers: (from: string) => Listing;
  /** Combines the entries of a key that is both in a source pool and in another pool. */
  readonly mergeEntries: (a: SetEntry, b: SetEntry) => SetEntry;
}

export function orderedListing(options: OrderedListingOptions): Listing {
  const entries = merge(options);
  return {
    next: async () => (await entries.next()).value ?? undefined,
    close: async () => void (await entries.return()),
  };
}

async function* merge(options: OrderedListingOptions): AsyncGenerator<SetEntry, void> {
  const { windowSize, openSources, openOthers, mergeEntries: unite } = options;
  for (let { from } = options; ;) {
    const window = await take(openSources(from), windowSize);
    const others = openOthers(from);
    try {
      let other = await others.next();
      for (const entry of window) {
        for (; other !== undefined && compareEntries(other, entry) < 0; other = await others.next()) yield other;
        if (other === undefined || compareEntries(other, entry) > 0) yield entry;
        else {
          yield unite(other, entry);
          other = await others.next();
        }
      }
      const last = window[windowSize - 1];
      if (last === undefined) {
        for (; other !== undefined; other = await others.next()) yield other;
        return;
      }
      from = last.isPrefix ? keyAfterPrefix(last.key) : keyAfter(last.key);
    } finally {
      await others.close();
    }
  }
}

async function take(listing: Listing, count: number): Promise<SetEntry[]> {
  const entries: SetEntry[] = [];
  try {
    while (entries.length < count) {
      const entry = await listing.next();
      if (entry === undefined) break;
      entries.push(entry);
    }
    return entries;
  } finally {
    await listing.close();
  }
}
