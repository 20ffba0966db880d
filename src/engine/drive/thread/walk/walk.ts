/**
 * A walk over the keys of a volume, in order, in the drive's thread. It advances only on demand, and it opens nothing
 * for keys that come before `from` or outside `prefix`.
 *
 * A data dir is the directory that holds a version's part files.
 */
import { readdirSync, statSync, type Stats } from 'node:fs';

import {
  compareKeys,
  keyAfter,
  keyAfterPrefix,
  shortageOf,
  StorageError,
  unlessStorageError,
} from '../../../../shared/base/index.js';
import {
  briefOf,
  isHidden,
  isUuid,
  LEGACY_DATA_DIR,
  parseXlMetaIndex,
  versionCountOf,
  versionHeadersOf,
  withNewestVersions,
  xlMetaIndexLength,
} from '../../../../shared/format/index.js';
import type { WalkRequest } from '../../drive.js';
import { driveFailure, isErrno, unlessErrno } from '../../failures.js';
import { hasEntry } from '../files/entries.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from '../files/root.js';
import { readOldDirectory } from '../old/old-directories.js';
import { hasObjectMeta, readObjectMeta } from '../old/old-objects.js';
import { dataDirsOf } from '../transactions/version-change.js';
import { FirstKeys } from './first-key.js';
import type { DirectoryCache } from './directory-cache.js';
import { DIRECTORY_SUFFIX, firstFrom, nameOf, precedes, SmallDirectory, type DirectoryNames } from './key-parts.js';
import { isLarge } from './large-directory.js';
import type { ObjectCache } from './object-cache.js';

/** Enough for the index (the xl.meta without inline data) of nearly every object. A longer index takes more reads. */
export const INDEX_PIECE_BYTES = 4096;
const UNREADABLE = new Uint8Array(0);
/** Sorting this many names takes no longer than an ordinary step. */
const SHORT_PAGE_MAX = 64;
/** No file system has longer names. */
const NAME_LENGTH_MAX = 255;

/**
 * With `latestOnly`, an object that has more versions than this is returned with only its newest versions. That
 * shortened metadata is not put into the object cache, which is shared with walks that need all versions.
 */
const LISTED_VERSIONS_MAX = 32;

interface WalkStep {
  readonly key: string;
  /** undefined: a prefix. Otherwise a view of scratch memory, valid until the next step; empty if unreadable. */
  readonly meta: Uint8Array | undefined;
}

/** A file or directory that a recursive walk reports to its observer. Entries are reported in key order. */
export interface PassedEntry {
  readonly key: string;
  readonly path: string;
  readonly stats: Stats;
  /** The object's data dirs. Set only if its directory has no other subdirectories than those its xl.meta names. */
  readonly dataDirs?: readonly string[];
  /** Set for objects without `dataDirs`. Returns true for the directory entries that the walk will visit. */
  readonly isChild?: ((name: string) => boolean) | undefined;
}

interface WalkObserver {
  /**
   * Offers an object to the observer before the walk reads the object's directory. Returns true if the observer has
   * handled the object and found that no keys are below it. `pass` is then not called for this entry.
   */
  passQuickly(entry: PassedEntry, meta: Uint8Array): boolean;
  pass(entry: PassedEntry): void;
}

interface Subdirectory {
  readonly name: string;
  /** Its subdirectories, if they were already read. */
  readonly names?: readonly string[];
}

/** A directory being traversed. */
interface Frame {
  readonly directory: string;
  readonly keyPrefix: string;
  /** What the wanted names begin with. */
  readonly namePrefix: string;
  /** Undefined until the first page is needed. */
  names: DirectoryNames | undefined;
  /** Set with the first page: false for entries that belong to an object stored in this directory. */
  isChild: ((name: string) => boolean) | undefined;
  /** The cached metadata of the objects in this directory, if the walk may use the cache. */
  objectCache: ObjectCache | undefined;
  /** Key parts of the current page, of which those from `next` to `end` are still to come. */
  page: readonly string[];
  next: number;
  end: number;
  /** Where the next page starts; undefined after the last wanted one. */
  nextPage: string | undefined;
  /**
   * Subdirectories whose keys come later: `a/` must wait for `a-b`, which sorts before it. The next to enter is last.
   */
  readonly below: Subdirectory[];
}

/** The result of a step that found no entry: `slow` if the step read or sorted many names, otherwise `nothing`. */
type Pause = 'nothing' | 'slow';

export class Walk {
  readonly #frames: Frame[] = [];
  readonly #isBeforeFrom: (key: string) => boolean;
  readonly #firstKeys = new FirstKeys((directory) => this.#isListedKey(directory));
  #first: WalkStep | undefined;
  /**
   * In a non-recursive walk, the running search for a key below a subdirectory. The subdirectory is returned as a
   * prefix only if the search finds a key.
   */
  #search: { readonly prefix: string; readonly walk: Walk } | undefined;

  constructor(
    private readonly root: DriveRoot,
    private readonly directories: DirectoryCache,
    private readonly volume: string,
    private readonly options: WalkRequest,
    private readonly observer?: WalkObserver,
  ) {
    this.#isBeforeFrom = precedes(options.from);
    root.check();
    const directory = root.folderOf(volume);
    if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw root.missing(volume, `volume ${volume}`);
    const keyPrefix = options.prefix.slice(0, options.prefix.lastIndexOf('/') + 1);
    if (keyPrefix === '') {
      this.#enter(directory, '');
      return;
    }
    const path = keyPrefix.slice(0, -1);
    const start = this.#resolve(path);
    if (start === undefined) return;
    // The key `dir/` matches the prefix `dir/`, but is stored beside that directory, as `dir__XLDIR__`. Read it here.
    if (options.prefix === keyPrefix && compareKeys(keyPrefix, options.from) >= 0) {
      const meta = this.#readMeta(`${start}${DIRECTORY_SUFFIX}`);
      if (meta instanceof Uint8Array) this.#first = { key: keyPrefix, meta: Uint8Array.from(this.#detail(meta)) };
    }
    this.#enter(start, keyPrefix);
  }

  /** The next key or prefix, a pause that lets the caller check its clock, or undefined at the end. */
  step(): WalkStep | Pause | undefined {
    if (this.#first !== undefined) {
      const first = this.#first;
      this.#first = undefined;
      return first;
    }
    if (this.#search !== undefined) return this.#continueSearch(this.#search.prefix, this.#search.walk);
    const frame = this.#frames.at(-1);
    if (frame === undefined) return undefined;
    if (frame.next >= frame.end && frame.nextPage !== undefined) return this.#loadPage(frame, frame.nextPage);
    const keyPart = frame.next < frame.end ? frame.page[frame.next] : undefined;
    const below = frame.below.at(-1);
    if (below !== undefined && (keyPart === undefined || compareKeys(`${below.name}/`, keyPart) < 0)) {
      frame.below.pop();
      return this.#descend(frame, below);
    }
    if (keyPart === undefined) {
      this.#frames.pop()?.names?.release();
      return 'nothing';
    }
    frame.next++;
    return this.#visit(frame, keyPart);
  }

  /** Ends a walk that has not reached its end. */
  close(): void {
    this.#search?.walk.close();
    this.#search = undefined;
    for (const frame of this.#frames.splice(0)) frame.names?.release();
  }

  #visit(frame: Frame, keyPart: string): WalkStep | 'nothing' {
    const { from, prefix } = this.options;
    const name = nameOf(keyPart);
    if (frame.isChild?.(name) === false) return 'nothing';
    const key = frame.keyPrefix + keyPart;
    const belowPrefix = `${frame.keyPrefix}${name}/`;
    const isWanted = !this.#isBeforeFrom(key) && key.startsWith(prefix);
    const isBelowWanted =
      (!this.#isBeforeFrom(belowPrefix) || (this.options.recursive && from.startsWith(belowPrefix))) &&
      (belowPrefix.startsWith(prefix) || prefix.startsWith(belowPrefix));
    const directory = `${frame.directory}/${name}`;
    let meta: Uint8Array | undefined;
    let names: readonly string[] | undefined;
    if (isWanted) {
      const checkedMs = Date.now();
      const stats = isBelowWanted ? statSync(directory, { throwIfNoEntry: false }) : undefined;
      const cache = stats !== undefined && this.root.fileSystemOf(stats).isKnown ? frame.objectCache : undefined;
      const noted = stats && cache?.get(name, stats);
      if (noted !== undefined) return { key, meta: noted };
      const bytes =
        stats !== undefined && this.#isPlainFolder(directory, stats) ? undefined : this.#readMeta(directory);
      if (bytes === 'no directory') {
        if (stats !== undefined) this.observer?.pass({ key, path: directory, stats });
        return 'nothing';
      }
      if (bytes !== undefined && isBelowWanted && !(stats !== undefined && isLarge(stats))) {
        if (stats !== undefined && this.observer?.passQuickly({ key, path: directory, stats }, bytes) === true)
          return { key, meta: this.#detail(bytes) };
        // Without subdirectories, it has neither a data dir nor keys below.
        const isLeaf = stats !== undefined && this.root.subdirectoryCount(stats) === 0;
        const entries = isLeaf ? [] : this.#entriesBesideMeta(directory);
        const directories = withoutDataDirs(entries, bytes);
        if (stats !== undefined && directories.length === 0 && bytes.length > 0) {
          const detail = this.#detail(bytes);
          if (detail.length > 0 && !this.#isShortened(bytes)) cache?.set(name, stats, checkedMs, detail);
          this.observer?.pass({ key, path: directory, stats, dataDirs: entries });
          return { key, meta: detail };
        }
        names = directories.filter((child) => !isOrphanedData(this.root, directory, child, bytes));
      }
      meta = bytes;
      if (stats !== undefined)
        this.observer?.pass({ key, path: directory, stats, isChild: bytes && this.#childTest(directory, bytes) });
    }
    if (isBelowWanted && (names === undefined || names.length > 0))
      pushInOrder(frame, { name, ...(names && { names }) });
    return meta === undefined ? 'nothing' : { key, meta: this.#detail(meta) };
  }

  /** Enters a directory, or (in a non-recursive walk) returns it as a prefix if it has a key below it. */
  #descend(frame: Frame, below: Subdirectory): WalkStep | 'nothing' {
    const directory = `${frame.directory}/${below.name}`;
    const keyPrefix = `${frame.keyPrefix}${below.name}/`;
    if (!this.options.recursive) {
      const prefix = { key: keyPrefix, meta: undefined };
      if (below.names === undefined && !this.#hasSubdirectories(directory))
        return readOldDirectory(this.root, directory + DIRECTORY_SUFFIX) === undefined ? 'nothing' : prefix;
      if (this.#firstKeys.findsKeyBelow(directory)) return prefix;
      // The quick search found no key. The directory may hold only empty directories or deleted data, or a key further
      // on, so start a full walk to find out.
      const options = { prefix: keyPrefix, from: keyAfter(keyPrefix), recursive: true, detail: 'records' } as const;
      this.#search = { prefix: keyPrefix, walk: new Walk(this.root, this.directories, this.volume, options) };
      return 'nothing';
    }
    const old = this.#oldDirectory(directory, keyPrefix);
    if (old === 'nothing') this.#enter(directory, keyPrefix, below.names && new SmallDirectory(below.names));
    return old;
  }

  #continueSearch(prefix: string, walk: Walk): WalkStep | Pause {
    const step = walk.step();
    const isFound = typeof step === 'object' && step.meta !== undefined && isListed(step.meta);
    if (!isFound && step !== undefined) return step === 'slow' ? step : 'nothing';
    walk.close();
    this.#search = undefined;
    return isFound ? { key: prefix, meta: undefined } : 'nothing';
  }

  /** True for a directory with subdirectories and no xl.meta. A failed open of xl.meta costs ten times this check. */
  #isPlainFolder(directory: string, stats: Stats): boolean {
    if ((this.root.subdirectoryCount(stats) ?? 0) === 0) return false;
    try {
      return !hasObjectMeta(this.root, directory);
    } catch {
      // The read that follows classifies the error.
      return false;
    }
  }

  #isListedKey(directory: string): boolean {
    const meta = this.#readMeta(directory);
    return meta instanceof Uint8Array && isListed(meta);
  }

  /**
   * Returns the directory as a key if it is empty and on a drive that MinIO wrote from 2018 to 2020. Those releases
   * stored a key that ends in `/` as an empty directory.
   */
  #oldDirectory(directory: string, key: string): WalkStep | 'nothing' {
    const isWanted = key.startsWith(this.options.prefix) && !this.#isBeforeFrom(key);
    const meta = isWanted ? readOldDirectory(this.root, directory + DIRECTORY_SUFFIX) : undefined;
    return meta === undefined ? 'nothing' : { key, meta: this.#detail(meta) };
  }

  #enter(directory: string, keyPrefix: string, names?: DirectoryNames): void {
    const { from, prefix } = this.options;
    const namePrefix = prefix.slice(keyPrefix.length);
    const bound = from.startsWith(keyPrefix) ? from.slice(keyPrefix.length) : '';
    this.#frames.push({
      directory,
      keyPrefix,
      namePrefix,
      names,
      isChild: undefined,
      objectCache: undefined,
      page: [],
      next: 0,
      end: 0,
      nextPage: compareKeys(bound, namePrefix) > 0 ? bound : namePrefix,
      below: [],
    });
  }

  /** Loads the page that starts at `from`, or reads more of a large directory. */
  #loadPage(frame: Frame, from: string): Pause {
    const { directory, namePrefix } = frame;
    const page = this.#reading(directory, undefined, () =>
      (frame.names ??= this.directories.open(directory, from, this.options.expected !== undefined)).pageAt(from),
    );
    if (page === 'outside') {
      frame.names?.release();
      frame.names = undefined;
    }
    if (typeof page === 'string') return 'slow';
    frame.nextPage = page?.next;
    if (page === undefined || frame.names === undefined) return 'nothing';
    frame.page = page.keyParts;
    frame.next = firstFrom(frame.page, from);
    frame.end = namePrefix === '' ? frame.page.length : firstFrom(frame.page, keyAfterPrefix(namePrefix));
    if (page.next?.startsWith(namePrefix) !== true) frame.nextPage = undefined;
    if (frame.isChild === undefined) this.#begin(frame, frame.names, from);
    return frame.page.length > SHORT_PAGE_MAX ? 'slow' : 'nothing';
  }

  /** Runs once a directory's names are known. */
  #begin(frame: Frame, names: DirectoryNames, from: string): void {
    const { directory, keyPrefix, namePrefix } = frame;
    const { detail } = this.options;
    if (detail === 'brief' || detail === 'headers') frame.objectCache = this.directories.objectCache(directory, detail);
    // An entry named xl.meta may itself be a directory, as for the key `a/xl.meta`. `#readMeta` then returns undefined,
    // and the directory of this frame is not treated as an object.
    const meta = names.mayHave('xl.meta') || names.mayHave('xl.json') ? this.#readMeta(directory) : undefined;
    frame.isChild = meta instanceof Uint8Array ? this.#childTest(directory, meta) : () => true;
    // A name that sorts before `from` can hold later keys only if it is a prefix of `from`: with `from` = `ab/c`, the
    // directory `ab` can. Visit those names.
    const partEnd = from.includes('/') ? from.indexOf('/') : from.length;
    const isBefore = precedes(from);
    for (let length = 0; length <= Math.min(partEnd, NAME_LENGTH_MAX); length++) {
      for (const keyPart of [from.slice(0, length), `${from.slice(0, length)}/`]) {
        if (keyPart === '' || !keyPart.startsWith(namePrefix) || !isBefore(keyPart)) continue;
        if (names.mayHave(keyPart) && this.#resolve(keyPrefix + nameOf(keyPart)) !== undefined)
          this.#visit(frame, keyPart);
      }
    }
  }

  /** Returns a test for the entries of an object's directory that may be or hold keys: not its xl.meta or data dirs. */
  #childTest(directory: string, meta: Uint8Array): (name: string) => boolean {
    const kept = Uint8Array.from(meta);
    const dataDirs = namedDataDirs(kept);
    return (name) =>
      !this.#isMeta(name) && !(isUuid(name) && dataDirs.has(name)) && !isOrphanedData(this.root, directory, name, kept);
  }

  #entriesBesideMeta(directory: string): string[] {
    return this.#reading(directory, [], () => readdirSync(directory)).filter((name) => !this.#isMeta(name));
  }

  #isMeta(name: string): boolean {
    return name === 'xl.meta' || (name === 'xl.json' && this.root.holdsOldObjects);
  }

  #hasSubdirectories(directory: string): boolean {
    const stats = statSync(directory, { throwIfNoEntry: false });
    if (stats === undefined) return false;
    const count = this.root.subdirectoryCount(stats);
    if (count === 0) return false;
    const meta = hasObjectMeta(this.root, directory) && !isLarge(stats) ? this.#readMeta(directory) : undefined;
    if (meta instanceof Uint8Array)
      return withoutDataDirs(this.#entriesBesideMeta(directory), meta).some(
        (name) => !isOrphanedData(this.root, directory, name, meta),
      );
    return (
      count !== undefined || this.#reading(directory, false, () => hasEntry(directory, (entry) => entry.isDirectory()))
    );
  }

  /** Reads a directory. One that has vanished counts as empty, unless the whole volume or drive is gone. */
  #reading<T>(directory: string, nothing: T, read: () => T): T {
    try {
      return read();
    } catch (error) {
      // No directory can have a name that is too long.
      if (isErrno(error, 'ENAMETOOLONG')) return nothing;
      if (!isErrno(error, 'ENOENT', 'ENOTDIR')) throw driveFailure(error, `list ${directory}`, this.root.path);
      const missing = this.root.missing(this.volume, directory);
      if (missing.code === 'file-not-found') return nothing;
      throw missing;
    }
  }

  /** The needed part of a directory's xl.meta: empty if it is unreadable, undefined if there is none. */
  #readMeta(directory: string): Uint8Array | 'no directory' | undefined {
    try {
      return this.options.detail === 'whole'
        ? readObjectMeta(this.root, directory, WHOLE_FILE_BYTES)
        : readObjectMeta(this.root, directory, INDEX_PIECE_BYTES, indexLength);
    } catch (error) {
      if (shortageOf(error) !== undefined) throw error;
      if (isErrno(error, 'ENOTDIR')) return 'no directory';
      return isErrno(error, 'ENOENT', 'EISDIR', 'ENAMETOOLONG') ? undefined : UNREADABLE;
    }
  }

  #isShortened(meta: Uint8Array): boolean {
    return this.options.latestOnly === true && (versionCountOf(meta) ?? 0) > LISTED_VERSIONS_MAX;
  }

  #detail(whole: Uint8Array): Uint8Array {
    if (this.options.detail === 'whole') return whole;
    try {
      const meta = this.#isShortened(whole) ? withNewestVersions(whole) : whole;
      if (this.options.detail === 'headers') return versionHeadersOf(meta);
      return (this.options.detail === 'brief' && briefOf(meta)) || meta.subarray(0, xlMetaIndexLength(meta));
    } catch (error) {
      if (error instanceof StorageError) return UNREADABLE;
      throw error;
    }
  }

  #resolve(path: string): string | undefined {
    try {
      return this.root.resolve(this.volume, path);
    } catch (error) {
      if (shortageOf(error) !== undefined) throw error;
      return undefined;
    }
  }
}

/** Length of an xl.meta up to its inline data; the length read so far if it is corrupted. */
export function indexLength(bytes: Uint8Array): number {
  return unlessStorageError(() => xlMetaIndexLength(bytes)) ?? bytes.length;
}

/**
 * False for a key that has only versions that clients never see. True for an unreadable xl.meta, because other drives
 * may have a readable copy.
 */
function isListed(meta: Uint8Array): boolean {
  return unlessStorageError(() => !parseXlMetaIndex(meta).versions.every(isHidden)) ?? true;
}

/** The entries of an object's directory other than the data dirs that `meta` names. */
function withoutDataDirs(entries: string[], meta: Uint8Array): string[] {
  if (!entries.some(isUuid)) return entries;
  const dataDirs = namedDataDirs(meta);
  return entries.filter((name) => !isUuid(name) || !dataDirs.has(name));
}

function namedDataDirs(meta: Uint8Array): Set<string> {
  return unlessStorageError(() => dataDirsOf(parseXlMetaIndex(meta))) ?? new Set();
}

/**
 * True for a data dir that holds part files or a backup of an xl.meta, but no keys. Either no metadata refers to it, or
 * it belongs to versions converted from xl.json. The contents are checked because a component of a key can look like a
 * data dir's name.
 */
function isOrphanedData(root: DriveRoot, objectDirectory: string, name: string, meta: Uint8Array): boolean {
  if (!isUuid(name) && !(name === LEGACY_DATA_DIR && namedDataDirs(meta).has(name))) return false;
  const directory = `${objectDirectory}/${name}`;
  if (statSync(`${directory}/xl.meta`, { throwIfNoEntry: false }) !== undefined) return false;
  const stats = statSync(directory, { throwIfNoEntry: false });
  if (stats === undefined) return true;
  const count = root.subdirectoryCount(stats);
  if (count !== undefined) return count === 0;
  return unlessErrno(() => !hasEntry(directory, (entry) => entry.isDirectory()), 'ENOENT', 'ENOTDIR') ?? true;
}

/** Inserts a subdirectory into `frame.below`, which is in descending key order. The place is nearly always the end. */
function pushInOrder(frame: Frame, below: Subdirectory): void {
  let index = frame.below.length;
  while (index > 0 && compareKeys(`${frame.below[index - 1]?.name ?? ''}/`, `${below.name}/`) < 0) index--;
  frame.below.splice(index, 0, below);
}
