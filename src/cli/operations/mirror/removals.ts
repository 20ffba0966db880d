/**
 * Removes target entries that the source lacks, but only after both listings are complete and a lookup by name confirms
 * that the entry is missing. An incomplete listing removes nothing.
 */
import type { Stats } from 'node:fs';
import { lstat, stat, unlink } from 'node:fs/promises';
import { ExactNames, join, resolve } from '../../../shared/platform/index.js';
import { forEachParallel, getOrInsert, isErrno, LIST_KEYS_MAX } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { NameFilter } from '../filter/name-filter.js';
import { NameList } from '../filter/name-list.js';
import { refusalOf } from '../transfer/copy-plan.js';
import type { DryRun } from '../transfer/dry-run.js';
import {
  childLocation,
  hasLinkSuffix,
  LINK_SUFFIX,
  locationName,
  pathOf,
  withoutLinkSuffix,
  type Location,
  type RemoteLocation,
} from '../transfer/location.js';
import { removeDirectory, setMetadataFile } from '../transfer/metadata-files.js';
import { walkHistories, walkPath } from '../transfer/walk.js';
import type { Backup } from './backup.js';
import { entryAt, isFolder, listFolder } from './listing.js';
import { sourceSettings, type CompleteListing, type MirrorOptions } from './plan.js';

const ASK_PARALLEL = 16;

interface RemovalOptions extends MirrorOptions {
  readonly dryRun: DryRun | undefined;
  readonly backup: Backup | undefined;
}

interface RemovalListener {
  onRemove(target: Location): void;
  onRemoveFailed(target: Location, error: unknown): void;
}

/** What `--watch` knows about the source. */
export interface RemovalScope {
  /** Set if only changed names were listed. These may have been created again since. */
  readonly names: readonly string[] | undefined;
  /** True if a copy has failed since the last complete comparison. A removed name may be the old name of its file. */
  readonly hasFailedCopies: boolean;
  /** True if the source is known to have been emptied, as opposed to being unavailable. */
  mayBeEmpty(): boolean;
  /** Throws if the source has been replaced. */
  confirmSource(): Promise<void>;
}

/**
 * Removes the extras from the target, or only reports them in a dry run. Stops and rejects if the source is
 * unreachable or contains one of the names.
 */
export async function removeExtras(
  { extras: names }: CompleteListing,
  source: Location,
  target: Location,
  options: RemovalOptions,
  listener: RemovalListener,
  scope?: RemovalScope,
): Promise<void> {
  const { signal, backup } = options;
  // In reverse order, so that directories come after their contents.
  for (let end = names.length; end > 0; end -= LIST_KEYS_MAX) {
    const batch = names.slice(Math.max(0, end - LIST_KEYS_MAX), end).reverse();
    const present = new Set<string>();
    await forEachParallel(batch, ASK_PARALLEL, async (name) => {
      signal.throwIfAborted();
      if (await hasTwin(source, target, name, options)) return void present.add(name);
      if (!(await isThere(source, name, options))) return;
      if (source.kind === 'local' && new ExactNames(source.text).conflictIn(name) !== undefined) return;
      if (scope?.names !== undefined) return void present.add(name);
      throw new Error(
        `\`${locationName(childLocation(source, name))}\` exists but was not listed, so the listing is incomplete. ` +
          'No more entries are removed.',
      );
    });
    await scope?.confirmSource();
    const missing = new Set(batch.filter((name) => !present.has(name)));
    if (backup !== undefined)
      await forEachParallel([...missing], ASK_PARALLEL, async (name) => {
        try {
          if (await backup.keep(name, 'move')) listener.onRemove(childLocation(target, name));
          // Only directories are removed without a backup.
          else if (name.endsWith('/')) return;
        } catch (error) {
          if (signal.aborted || error instanceof ConnectionError) throw error;
          listener.onRemoveFailed(childLocation(target, name), error);
        }
        missing.delete(name);
      });
    const locations = [...missing].map((name) => childLocation(target, name));
    await removeLocations(locations, options, listener);
  }
}

/** Returns the test for the extras that have a path which one of these names needs, as another type or in another case. */
export function blocking(names: readonly string[]): (extra: string) => boolean {
  const prefixesOf = (name: string): string[] =>
    [...name.matchAll(/\/|[^/]$/g)].map(({ index }) => name.slice(0, index + 1));
  const folded = (name: string): string => withoutLinkSuffix(name).replace(/\/$/, '').normalize().toLowerCase();
  const needed = new Map(names.flatMap(prefixesOf).map((prefix) => [folded(prefix), prefix]));
  return (extra) => prefixesOf(extra).some((prefix) => (needed.get(folded(prefix)) ?? prefix) !== prefix);
}

/** An unmounted source looks empty, even if it has directories or excluded files. */
export async function refuseEmpty(source: Location, target: Location, options: MirrorOptions): Promise<void> {
  // A list may name only files that were deleted.
  const counted = options.rules instanceof NameList ? { ...options, rules: undefined } : options;
  const filter = new NameFilter(counted);
  for await (const entry of listFolder(source, options.signal, await sourceSettings(source, target, counted)))
    if (entry.obstacle === undefined && !isFolder(entry) && filter.selects(entry.name, entry.sizeBytes)) return;
  if (options.rewindMs !== undefined)
    throw new Error(
      `\`${locationName(source)}\` had no matching objects at ${new Date(options.rewindMs).toISOString()}, or their ` +
        'versions have expired, so nothing is removed. Choose another time for --rewind.',
    );
  throw new Error(
    `\`${locationName(source)}\` is empty but the target is not, so nothing is removed. Directories and excluded files ` +
      'do not count. Check that the source is ' +
      `${source.kind === 'local' ? 'mounted' : 'the intended one'}. To empty the target, use \`mts rm\`.`,
  );
}

/** True if the source has the path of an extra under its other name, with or without the suffix of a link. */
async function hasTwin(source: Location, target: Location, name: string, options: MirrorOptions): Promise<boolean> {
  if (name.endsWith('/')) return false;
  const twin = hasLinkSuffix(name) ? withoutLinkSuffix(name) : name + LINK_SUFFIX;
  const look = (call: typeof lstat, folder: Location, each: string): Promise<Stats | undefined> =>
    call(join(folder.text, each)).catch(() => undefined);
  if (target.kind === 'local')
    return (
      (target.keepsLinks === true || (await look(lstat, target, name))?.isSymbolicLink() === true) &&
      isThere(source, twin, options)
    );
  // A run without --links skips a link that leads to no file, and must not remove its backup.
  if (source.kind !== 'local' || source.keepsLinks === true || options.followsLinks === true || !hasLinkSuffix(name))
    return false;
  return (
    (await look(lstat, source, twin))?.isSymbolicLink() === true && (await look(stat, source, twin))?.isFile() !== true
  );
}

/** Checks whether one name exists. A directory does not count for a file's name. Throws if that cannot be determined. */
async function isThere(folder: Location, name: string, { signal, rewindMs }: MirrorOptions): Promise<boolean> {
  if (folder.kind === 'local') {
    if (refusalOf(name, 0) !== undefined) return false;
    if (folder.keepsLinks === true)
      return (
        (await walkPath(resolve(folder.text), name, signal, { skipsDirectory: () => true, keepsLinks: true }).next())
          .done !== true
      );
    const path = join(resolve(folder.text), name);
    return lstat(path).then(
      async () => name.endsWith('/') || (await stat(path).catch(() => undefined))?.isDirectory() !== true,
      (error: NodeJS.ErrnoException) => {
        if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(error.code ?? '')) return false;
        throw error;
      },
    );
  }
  const { s3, bucket, key } = childLocation(folder, name) as RemoteLocation;
  if (key === '') return false;
  if (rewindMs !== undefined) {
    for await (const versions of walkHistories(s3, bucket, key, signal))
      return versions[0].key === key && entryAt(name, versions, rewindMs) !== undefined;
    return false;
  }
  try {
    await s3.head(bucket, key, { signal });
    return true;
  } catch (error) {
    // HEAD returns 405 for a delete marker.
    if (isS3Error(error) && (error.status === 404 || error.status === 405)) return false;
    throw error;
  }
}

/** Removes files, empty directories and objects. Missing entries are not an error. */
async function removeLocations(
  locations: readonly Location[],
  { dryRun, signal }: RemovalOptions,
  listener: RemovalListener,
): Promise<void> {
  const buckets = new Map<string, RemoteLocation[]>();
  for (const location of locations) {
    if (location.kind === 'local') await removeFile(location, dryRun, listener);
    else if (dryRun !== undefined) listener.onRemove(location);
    else getOrInsert(buckets, location.bucket, () => []).push(location);
  }
  for (const objects of buckets.values()) await removeObjects(objects, signal, listener);
}

async function removeFile(location: Location, dryRun: DryRun | undefined, listener: RemovalListener): Promise<void> {
  try {
    if (dryRun !== undefined) dryRun.remove(location);
    // A directory that still contains excluded entries is kept.
    else if (location.text.endsWith('/')) await removeDirectory(location.text);
    else {
      await unlink(pathOf(location));
      await setMetadataFile(pathOf(location), undefined);
    }
    listener.onRemove(location);
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'ENOTDIR', 'ENOTEMPTY', 'EEXIST')) listener.onRemoveFailed(location, error);
  }
}

async function removeObjects(
  locations: readonly RemoteLocation[],
  signal: AbortSignal,
  listener: RemovalListener,
): Promise<void> {
  const { s3, bucket } = locations[0] as RemoteLocation;
  const byKey = new Map(locations.map((location) => [location.key, location]));
  const items = locations.map(({ key }) => ({ key }));
  try {
    for (const { key, error } of await s3.deleteMany(bucket, items, { signal })) {
      const location = byKey.get(key);
      if (location === undefined) continue;
      if (error === undefined || error.code === 'NoSuchKey') listener.onRemove(location);
      else listener.onRemoveFailed(location, new Error(error.message || error.code));
    }
  } catch (error) {
    signal.throwIfAborted();
    for (const location of locations) listener.onRemoveFailed(location, error);
  }
}
