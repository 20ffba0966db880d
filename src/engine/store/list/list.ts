/**
 * Pages of a bucket's listing (S3: ListObjects, ListObjectsV2, ListObjectVersions): the sets of all pools merged by
 * key, rolled up at the delimiter, cut at the limit.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { keyAfter, keyAfterPrefix } from '../../../shared/base/index.js';
import { allSets, setFor, type Deployment } from '../../cluster/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  hasMarkedNullVersion,
  isBrief,
  isHidden,
  readBrief,
  type Version,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { versionsInSets } from '../read/merge-versions.js';
import { mergedVersions } from '../same-version.js';
import type { ListOptions, ObjectInfo, ObjectListing, ObjectSinks, VersionInfo, VersionListing } from '../types.js';
import { orderedListing, type Listing } from './ordered-listing.js';
import { compareEntries, SetListing, type SetEntry } from './set-listing.js';

/**
 * The most entries to skip one by one under a common prefix. After that, the listing is reopened past the prefix, for
 * which each drive has to descend its directory tree again.
 */
const SKIP_MAX = 256;

/** Each set is expected to have at most this multiple of an even share of a large page's keys. */
const UNEVEN_SHARE = 1.2;

/** Bounds for the entries that are read at a time from the pools that objects are moving out of. */
const WINDOW_MIN = 64;
const WINDOW_MAX = 1001;

interface PoolOrder {
  /** Indexes of the pools that objects are moving out of. */
  readonly readFirst?: readonly number[];
}

/** All sets' listings merged by key. */
class DeploymentListing implements Listing {
  readonly #listings: { readonly listing: SetListing; entry: SetEntry | undefined; isFresh: boolean }[];

  constructor(
    deployment: Deployment,
    bucket: string,
    options: { prefix: string; from: string; recursive: boolean; isBrief: boolean; latestOnly: boolean },
    entriesMax: number,
  ) {
    // `rotation` selects the drives of each set that are listed. Deriving it from the bucket's name keeps a bucket on
    // the same drives, which cache its key names, and spreads different buckets over different drives.
    const rotation = Buffer.from(bucket).reduce((sum, byte) => sum + byte, 0);
    const sets = allSets(deployment);
    // Keys are spread over the sets by their hash.
    const expected = Math.ceil(sets.length === 1 ? entriesMax : (entriesMax / sets.length) * UNEVEN_SHARE);
    this.#listings = sets.map((set) => ({
      listing: new SetListing(set, bucket, { ...options, rotation, expected }),
      entry: undefined,
      isFresh: false,
    }));
  }

  /** Returns synchronously if no drive has to be queried. */
  next(): SetEntry | undefined | Promise<SetEntry | undefined> {
    const waits: Promise<void>[] = [];
    for (const one of this.#listings) {
      if (one.isFresh) continue;
      one.isFresh = true;
      const next = one.listing.next();
      if (next instanceof Promise) waits.push(next.then((entry) => void (one.entry = entry)));
      else one.entry = next;
    }
    return waits.length === 0 ? this.#takeSmallest() : Promise.all(waits).then(() => this.#takeSmallest());
  }

  #takeSmallest(): SetEntry | undefined {
    let smallest: SetEntry | undefined;
    for (const { entry } of this.#listings) {
      if (entry === undefined) continue;
      const order = smallest === undefined ? -1 : compareEntries(entry, smallest);
      if (order < 0) smallest = entry;
      else if (order === 0 && smallest !== undefined) smallest = mergeEntries(smallest, entry);
    }
    if (smallest === undefined) return undefined;
    for (const one of this.#listings) {
      if (one.entry?.key === smallest.key && one.entry.isPrefix === smallest.isPrefix) one.isFresh = false;
    }
    return smallest;
  }

  async close(): Promise<void> {
    await Promise.all(this.#listings.map(({ listing }) => listing.close()));
  }
}

function mergeEntries(a: SetEntry, b: SetEntry): SetEntry {
  return { ...a, versions: mergedVersions([a.versions, b.versions]) };
}

/** An item of a page: a key with its versions, or a common prefix. */
type ListStep =
  | { readonly kind: 'key'; readonly entry: SetEntry }
  | { readonly kind: 'prefix'; readonly prefix: string };

/**
 * Passes keys and common prefixes from `from` on (inclusive) to `accept`, in order. Returns true if `accept` rejects one,
 * which ends the walk. `isVisible` filters keys: a prefix is passed only once a visible key is found under it.
 */
async function walkPage(
  deployment: Deployment,
  bucket: string,
  options: Pick<ListOptions, 'prefix' | 'delimiter' | 'limit'> &
    PoolOrder & {
      readonly from: string;
      readonly mustDescend: boolean;
      readonly isBrief: boolean;
      readonly latestOnly?: boolean;
    },
  isVisible: (entry: SetEntry) => boolean,
  accept: (step: ListStep) => boolean,
): Promise<boolean> {
  const { prefix, delimiter, limit, isBrief, latestOnly = false } = options;
  // With the delimiter `/`, drives can report a directory as a common prefix without descending into it. They must
  // descend (`mustDescend`) if a directory may hold only delete markers, because such a prefix is not listed.
  const recursive = delimiter !== '/' || options.mustDescend;
  const { readFirst = [] } = options;
  const open = (pools: Deployment['pools'], from: string): Listing =>
    new DeploymentListing(
      { ...deployment, pools },
      bucket,
      { prefix, from, recursive, isBrief, latestOnly },
      limit + 1,
    );
  const poolsWhere = (isSource: boolean): Deployment['pools'] =>
    deployment.pools.filter(({ index }) => readFirst.includes(index) === isSource);
  const ordered = (from: string): Listing =>
    orderedListing({
      from,
      windowSize: Math.min(Math.max(limit + 1, WINDOW_MIN), WINDOW_MAX),
      openSources: (start) => open(poolsWhere(true), start),
      openOthers: (start) => open(poolsWhere(false), start),
      mergeEntries,
    });
  let from = skipRolledUp(options.from, prefix, delimiter);
  for (;;) {
    const listing = readFirst.length === 0 ? open(deployment.pools, from) : ordered(from);
    try {
      let rolledUp: string | undefined;
      let skipped = 0;
      for (;;) {
        const next = listing.next();
        let entry = next instanceof Promise ? await next : next;
        if (entry === undefined) return false;
        if (rolledUp !== undefined && entry.key.startsWith(rolledUp)) {
          if (++skipped > SKIP_MAX) break;
          continue;
        }
        if (deployment.pools.length > 1 && hasMarkedNullVersion(entry.versions)) {
          entry = await readAgain(deployment, bucket, entry);
          if (entry.versions.length === 0) continue;
        }
        if (!entry.isPrefix && !isVisible(entry)) continue;
        const end = delimiter === '' ? -1 : entry.key.indexOf(delimiter, prefix.length);
        if (end < 0 && !entry.isPrefix) {
          if (!accept({ kind: 'key', entry })) return true;
          continue;
        }
        rolledUp = entry.key.slice(0, end + delimiter.length);
        skipped = 0;
        if (!accept({ kind: 'prefix', prefix: rolledUp })) return true;
        from = keyAfterPrefix(rolledUp);
      }
    } finally {
      await listing.close();
    }
  }
}

/**
 * Reads a key again from all pools. This is needed if its null version is marked as superseded: an overwrite has gone
 * to another pool, and the old version is not removed yet.
 *
 * A concurrent deletion removes both versions. The listing may have read the old version's pool before that deletion
 * and the new version's pool after it, and would then show the overwritten version as the current one.
 */
async function readAgain({ pools }: Deployment, bucket: string, entry: SetEntry): Promise<SetEntry> {
  const sets = pools.map((pool) => setFor(pool, encodeObjectPath(entry.key)));
  return { ...entry, versions: await versionsInSets(sets, bucket, entry.key) };
}

/** If the marker `from` is a common prefix or lies inside one, returns the position after that whole prefix. */
function skipRolledUp(from: string, prefix: string, delimiter: string): string {
  if (delimiter === '' || !from.startsWith(prefix)) return from;
  const end = from.indexOf(delimiter, prefix.length);
  return end < 0 ? from : keyAfterPrefix(from.slice(0, end + delimiter.length));
}

/**
 * The key's latest version; free versions are skipped. A brief record has only the fields that ListObjects shows.
 * Drives return one only for a key whose single version is a visible object.
 */
function latestOf(entry: SetEntry): XlVersionEntry | undefined {
  const [first] = entry.versions;
  if (first !== undefined && isBrief(first.record)) return first;
  return entry.versions.find(({ header }) => !header.isFreeVersion);
}

export async function listObjects(
  deployment: Deployment,
  bucket: string,
  options: ListOptions & ObjectSinks & PoolOrder & { readonly mayHoldDeleteMarkers: boolean },
): Promise<ObjectListing> {
  const objects: ObjectInfo[] = [];
  const prefixes: string[] = [];
  const { limit, onBrief, onObject = (object: ObjectInfo) => void objects.push(object) } = options;
  if (limit <= 0) return { objects, prefixes, isTruncated: false };
  let next = undefined as string | undefined;
  let count = 0;
  const isVisible = (entry: SetEntry): boolean => {
    const latest = latestOf(entry);
    if (latest === undefined || isBrief(latest.record)) return latest !== undefined;
    return latest.header.type !== 'delete-marker' && !isHidden(latest);
  };
  const from = options.after === '' ? '' : keyAfter(options.after);
  const isTruncated = await walkPage(
    deployment,
    bucket,
    { ...options, from, mustDescend: options.mayHoldDeleteMarkers, isBrief: onBrief !== undefined, latestOnly: true },
    isVisible,
    (step) => {
      if (count === limit) return false;
      if (step.kind === 'prefix') {
        prefixes.push(step.prefix);
        next = step.prefix;
      } else {
        const { key } = step.entry;
        const latest = latestOf(step.entry);
        const brief = latest && readBrief(latest.record);
        if (brief !== undefined) onBrief?.(key, brief);
        else {
          const version = latest && decodeVersion(latest);
          if (version?.kind !== 'object') return true;
          onObject({ ...version, key, isLatest: true });
        }
        next = key;
      }
      count++;
      return true;
    },
  );
  return { objects, prefixes, isTruncated, ...(isTruncated && next !== undefined && { next }) };
}

export async function listObjectVersions(
  deployment: Deployment,
  bucket: string,
  options: ListOptions & PoolOrder & { readonly afterVersionId?: string },
): Promise<VersionListing> {
  const versions: VersionInfo[] = [];
  const prefixes: string[] = [];
  if (options.limit <= 0) return { versions, prefixes, isTruncated: false };
  let nextKey = undefined as string | undefined;
  let nextVersionId = undefined as string | undefined;
  const isFull = (): boolean => versions.length + prefixes.length === options.limit;

  // With a version marker the walk starts at the key itself, whose older versions are still to come.
  const from = options.after === '' ? '' : options.afterVersionId ? options.after : keyAfter(options.after);
  const isVisible = (entry: SetEntry): boolean => entry.versions.some((version) => !isHidden(version));
  const isTruncated = await walkPage(
    deployment,
    bucket,
    { ...options, from, mustDescend: false, isBrief: false },
    isVisible,
    (step) => {
      if (step.kind === 'prefix') {
        if (isFull()) return false;
        prefixes.push(step.prefix);
        nextKey = step.prefix;
        nextVersionId = undefined;
        return true;
      }
      for (const version of versionsOf(step.entry, options)) {
        if (isFull()) return false;
        versions.push(version);
        nextKey = version.key;
        nextVersionId = version.versionId;
      }
      return true;
    },
  );
  return {
    versions,
    prefixes,
    isTruncated,
    ...(isTruncated && nextKey !== undefined && { nextKey }),
    ...(isTruncated && nextVersionId !== undefined && { nextVersionId }),
  };
}

export interface KeyPage {
  /** Each key with all its versions, newest first, including the versions that clients do not see. */
  readonly keys: readonly Pick<SetEntry, 'key' | 'versions'>[];
  readonly isTruncated: boolean;
}

export async function listKeys(
  deployment: Deployment,
  bucket: string,
  { prefix, after, limit }: Omit<ListOptions, 'delimiter'>,
): Promise<KeyPage> {
  const keys: SetEntry[] = [];
  let versionCount = 0;
  const from = after === '' ? '' : keyAfter(after);
  const options = { prefix, limit, from, delimiter: '', mustDescend: false, isBrief: false };
  const accept = (step: ListStep): boolean => {
    if (versionCount >= limit) return false;
    if (step.kind === 'key') keys.push(step.entry);
    versionCount += step.kind === 'key' ? step.entry.versions.length : 0;
    return true;
  };
  return { keys, isTruncated: await walkPage(deployment, bucket, options, () => true, accept) };
}

/** The versions of a key after the marker, decoded lazily because a page may end long before the last. */
function* versionsOf(
  listed: SetEntry,
  options: { readonly after: string; readonly afterVersionId?: string },
): Generator<VersionInfo> {
  const { key, versions } = listed;
  const latest = latestOf(listed);
  const visible = versions.filter((entry) => !isHidden(entry));
  const marker =
    key === options.after ? visible.findIndex(({ header }) => header.versionId === options.afterVersionId) : -1;
  const versionCount = visible.length;
  for (const entry of visible.slice(marker + 1)) {
    const version: Version = decodeVersion(entry);
    yield { ...version, key, isLatest: entry === latest, versionCount };
  }
}
