/** A folder listing, fetched page by page as the user scrolls: a million objects are a thousand pages. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { toError } from '../../../../shared/base/error-text.js';
import { Cell, useCell } from '../base/cell.js';
import { namedFolders } from '../base/permissions.js';
import { listObjects, listVersions, type Page, type StoredObject, type Version } from '../base/s3.js';

export interface Entry {
  /** Ends with a slash for a folder. */
  readonly key: string;
  /** The key, relative to the folder that is shown. */
  readonly name: string;
  readonly isFolder: boolean;
  readonly size: number;
  readonly modifiedMs: number;
  /** The latest version is a delete marker; older versions can be restored. */
  readonly isDeleted: boolean;
}

/**
 * Drops each entry that lies inside a folder that is also in `entries`. For example, search results can contain both
 * `a/` and `a/b.txt`, and only `a/` is kept.
 */
export function outermost(entries: readonly Entry[]): readonly Entry[] {
  const folders = new Set(entries.flatMap(({ key, isFolder }) => (isFolder ? [key] : [])));
  const parentsOf = (key: string): string[] =>
    [...key.matchAll(/\/(?!$)/g)].map(({ index }) => key.slice(0, index + 1));
  return entries.filter(({ key }) => !parentsOf(key).some((parent) => folders.has(parent)));
}

export interface ListingQuery {
  readonly bucket: string;
  readonly prefix: string;
  /** The search text. With `isDeep` a name must contain it; otherwise a name must start with it. */
  readonly wanted: string;
  /** Searches all subfolders. */
  readonly isDeep: boolean;
  readonly withDeleted: boolean;
}

export type Order = 'name' | 'size' | 'time';

export interface Ordering {
  readonly by: Order;
  readonly isReversed: boolean;
}

type Next = Readonly<Record<string, string>> | undefined;

const FOUND_MAX = 10_000;
/**
 * The size of the first page: enough to fill any screen. Later pages have a thousand entries and load before the user
 * scrolls to them.
 */
const FIRST_PAGE = '200';

export class Listing {
  /** Mutated in place, because copying a million entries is slow. */
  entries: Entry[] = [];
  isComplete = false;
  error: Error | undefined;
  /** How many objects a search has examined. */
  looked = 0;
  /** Incremented on each change. */
  readonly revision = new Cell(0);
  readonly #closed = new AbortController();
  /** Resolves when the first page has loaded or failed. */
  readonly opened: Promise<void>;
  #next: Next = { 'max-keys': FIRST_PAGE };
  #isLoading = false;
  /**
   * The folders that the user's IAM policies name, which are shown even if they hold no objects. They are all added
   * with the first page, so later pages skip them.
   */
  #named: ReadonlySet<string> | undefined;

  #order: Ordering | undefined;

  /**
   * @param previous the listing that is being refreshed. The new listing keeps its sort order, and loads at least as
   *   many entries as it had.
   */
  constructor(
    readonly query: ListingQuery,
    previous?: Listing,
  ) {
    this.#order = previous && previous.#order;
    this.opened = this.more(previous?.entries.length);
  }

  close(): void {
    this.#closed.abort();
  }

  /**
   * Fetches pages until there is a new entry to show and at least `atLeast` entries in total, or the listing ends. A
   * search of subfolders continues until it has `FOUND_MAX` more matches. A sorted listing is fetched to its end.
   */
  async more(atLeast = 0): Promise<void> {
    if (this.#isLoading || this.isComplete) return;
    this.#isLoading = true;
    this.error = undefined;
    const { signal } = this.#closed;
    try {
      const step = this.query.isDeep ? FOUND_MAX : 1;
      const enough = this.#order === undefined ? Math.max(atLeast, this.entries.length + step) : Infinity;
      do await this.#page(signal);
      while (!this.isComplete && !signal.aborted && this.entries.length < enough);
      if (this.order !== undefined) this.sort(this.order);
    } catch (error) {
      if (signal.aborted) return;
      this.error = toError(error);
    }
    this.#isLoading = false;
    this.#changed();
  }

  /** The sort order that the user chose. It is undefined until the listing is complete, and only then sorted. */
  get order(): Ordering | undefined {
    return this.isComplete ? this.#order : undefined;
  }

  /** Sorts the loaded entries, folders first. S3 lists only in key order, so the listing has to be complete. */
  sort(ordering: Ordering): void {
    this.#order = ordering;
    const { by: order, isReversed } = ordering;
    const sign = isReversed ? -1 : 1;
    const names = new Intl.Collator(undefined, { numeric: true }).compare;
    const by = (a: Entry, b: Entry): number =>
      order === 'size' ? a.size - b.size : order === 'time' ? a.modifiedMs - b.modifiedMs : 0;
    this.entries = this.entries.toSorted(
      (a, b) => Number(b.isFolder) - Number(a.isFolder) || sign * (by(a, b) || names(a.name, b.name)),
    );
    this.#changed();
  }

  async #page(signal: AbortSignal): Promise<void> {
    const { bucket, prefix, wanted, isDeep, withDeleted } = this.query;
    const query = {
      prefix: isDeep ? prefix : prefix + wanted,
      ...(!isDeep && { delimiter: '/' }),
      ...this.#next,
    };
    // If the call for the folders that policies name fails, the listing still shows the stored objects.
    const naming =
      this.#named || isDeep ? undefined : namedFolders(bucket, query.prefix, signal).catch(() => undefined);
    const page: Page<StoredObject | Version> = withDeleted
      ? await listVersions(bucket, query, signal)
      : await listObjects(bucket, query, signal);
    const added = (await naming)?.prefixes ?? [];
    const named = (this.#named ??= new Set(added));
    const folders = [...added, ...page.folders.filter((key) => !named.has(key))].sort();
    const words = wanted.toLowerCase();
    const isWanted = (key: string): boolean => !isDeep || key.slice(prefix.length).toLowerCase().includes(words);
    this.looked += page.items.length;
    const add = (key: string, facts: Omit<Entry, 'key' | 'name'>): void =>
      void this.entries.push({ key, name: key.slice(prefix.length), ...facts });
    for (const key of folders) add(key, { isFolder: true, size: 0, modifiedMs: 0, isDeleted: false });
    for (const item of page.items) {
      const isOld = 'isLatest' in item && !item.isLatest;
      // `item.key === prefix` is the empty object that represents the listed folder itself.
      if (isOld || item.key === prefix || !isWanted(item.key)) continue;
      const { key, size, modifiedMs } = item;
      const isDeleted = 'isDeleteMarker' in item && item.isDeleteMarker;
      add(key, { isFolder: key.endsWith('/'), size, modifiedMs, isDeleted });
    }
    this.#next = page.next;
    this.isComplete = page.next === undefined;
    this.#changed();
  }

  #changed(): void {
    this.revision.set(this.revision.value + 1);
  }
}

/** After the query has changed, the previous listing stays visible at most this long while the next one loads. */
const PATIENCE_MS = 200;

/** @param round changing it reloads the listing */
export function useListing(question: ListingQuery, round: number): Listing {
  const [listing, setListing] = useState(() => new Listing(question));
  const isFirst = useRef(true);
  useEffect(() => {
    const isRefresh = JSON.stringify(listing.query) === JSON.stringify(question);
    const next = isFirst.current ? listing : new Listing(question, isRefresh ? listing : undefined);
    isFirst.current = false;
    let isGone = false;
    const show = (): void => {
      if (!isGone) setListing(next);
    };
    void next.opened.then(show);
    // A refresh replaces the listing only when it has loaded, so that the rows and the selection stay meanwhile.
    const timer = isRefresh ? undefined : setTimeout(show, PATIENCE_MS);
    return () => {
      isGone = true;
      clearTimeout(timer);
      next.close();
    };
  }, [JSON.stringify([question, round])]);
  useCell(listing.revision);
  return listing;
}
