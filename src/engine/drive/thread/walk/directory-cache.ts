/**
 * A drive's cache of the sorted names in directories, and of the metadata of the objects there, so that each page of a
 * listing does not read and sort its directory again. A walk is one traversal of a bucket's keys on the drive.
 *
 * Cached names are valid while their directory is watched with inotify or its timestamps are unchanged. Neither is
 * trusted unless the file system is known to report every change in both ways (`isKnown`), as ext4 and XFS do.
 */
import { readdirSync, statSync } from 'node:fs';

import type { WalkOptions } from '../../drive.js';
import type { DriveRoot } from '../files/root.js';
import { SmallDirectory, type DirectoryNames } from './key-parts.js';
import { identityOf, isLarge, LargeDirectory } from './large-directory.js';
import { ObjectCache, type CacheBudget } from './object-cache.js';
import { hasSettled } from './settled.js';

/** With fewer names than this, reading a directory again costs less than caching it. */
const CACHED_NAMES_MIN = 16;
/** Enough for a million names of 80 bytes. A drive without large directories uses none of it. */
const CACHED_BYTES_MAX = 96 * 1024 * 1024;
/** What a name in a small directory costs beside its characters. */
const NAME_OVERHEAD_BYTES = 32;
/** Limits the cached metadata of objects, which takes about 150 bytes per object. */
const OBJECT_CACHE_BYTES_MAX = 16 * 1024 * 1024;
/** Each cached large directory takes one of the user's inotify watches. */
const LARGE_DIRECTORIES_MAX = 64;
/** A large directory that no walk has used for this long is dropped, which ends the cost of following its changes. */
const IDLE_MS = 10 * 60_000;

interface Cached {
  readonly names: SmallDirectory | LargeDirectory;
  readonly identity: string;
  /** Undefined if the directory's timestamps may not reveal the next change. */
  readonly stamp: string | undefined;
  readonly objectCache: Map<WalkOptions['detail'], ObjectCache>;
  readonly idleTimer?: NodeJS.Timeout;
  /** The size of `names`, as it was last added to the cache's total (`#bytes`). */
  bytes: number;
}

export class DirectoryCache {
  /** The most recently used is last. */
  readonly #cached = new Map<string, Cached>();
  readonly #large = new Map<string, LargeDirectory>();
  readonly #budget: CacheBudget = { left: OBJECT_CACHE_BYTES_MAX };
  #bytes = 0;

  constructor(
    private readonly root: DriveRoot,
    private readonly bytesMax = CACHED_BYTES_MAX,
  ) {}

  /**
   * True if directories may be watched. A walk must then wait for pending inotify events (`drainEvents` in
   * directory-watch.ts) before it opens a directory, or the cached names could lack a recent change.
   */
  get isWatching(): boolean {
    return this.#large.size > 0;
  }

  /**
   * The names in a directory; the caller releases them. Throws what the file system throws.
   * @param from the first name, in sort order, that the caller needs
   * @param isPage false if the names are unlikely to be needed again soon: then only large directories are cached
   */
  open(directory: string, from: string, isPage: boolean): DirectoryNames {
    const known = this.#cached.get(directory);
    const checkedMs = Date.now();
    const stat = statSync(directory, { bigint: true });
    const identity = identityOf(stat);
    const times = `${stat.mtimeNs}:${stat.ctimeNs}`;
    if (known?.identity === identity) {
      const { names } = known;
      const isSmall = names instanceof SmallDirectory;
      if (isSmall ? known.stamp === times : (names.isWatched || known.stamp === times) && names.covers(from)) {
        this.#touch(directory, known);
        return isSmall ? names : names.retain();
      }
    }
    const { isKnown } = this.root.fileSystemOf(stat);
    const stamp = isKnown && hasSettled(Number(stat.ctimeNs) / 1e6, checkedMs) ? times : undefined;
    if (isLarge(stat))
      return this.#openLarge(
        directory,
        from,
        { identity, stamp, objectCache: this.#detachObjectCache(directory) },
        isKnown,
      );
    const names = new SmallDirectory(readdirSync(directory));
    if (!isPage || !isKnown) return names;
    if (names.keyParts.length < CACHED_NAMES_MIN) this.#drop(directory);
    else {
      const entry = { names, identity, stamp, objectCache: this.#detachObjectCache(directory), bytes: 0 };
      const bytes = names.keyParts.reduce((sum, name) => sum + NAME_OVERHEAD_BYTES + name.length, 0);
      this.#touch(directory, entry, bytes);
    }
    return names;
  }

  /** The cached metadata of the objects in a directory; undefined unless the directory's names are cached. */
  objectCache(directory: string, detail: WalkOptions['detail']): ObjectCache | undefined {
    const objectCache = this.#cached.get(directory)?.objectCache;
    if (objectCache === undefined) return undefined;
    let found = objectCache.get(detail);
    if (found === undefined) objectCache.set(detail, (found = new ObjectCache(this.#budget)));
    for (const [other, entry] of this.#cached) {
      if (this.#budget.left > OBJECT_CACHE_BYTES_MAX / 4) break;
      if (other !== directory) closeObjectCache(entry);
    }
    return found;
  }

  clear(): void {
    for (const directory of this.#cached.keys()) this.#drop(directory);
  }

  #openLarge(
    directory: string,
    from: string,
    state: Pick<Cached, 'identity' | 'stamp' | 'objectCache'>,
    isWatchable: boolean,
  ): LargeDirectory {
    const isCached = (): boolean => this.#cached.get(directory) === entry;
    const names: LargeDirectory = new LargeDirectory({
      root: this.root,
      directory,
      identity: state.identity,
      from,
      isWatchable,
      bytesMax: this.bytesMax,
      onUse: () => isCached() && this.#touch(directory, entry, names.bytes),
      onStale: () => isCached() && this.#drop(directory),
    });
    const idleTimer = setTimeout(() => this.#drop(directory), IDLE_MS).unref();
    const entry: Cached = { ...state, names, idleTimer, bytes: 0 };
    this.#touch(directory, entry);
    const [oldest = directory] = this.#large.keys();
    if (this.#large.size > LARGE_DIRECTORIES_MAX) this.#drop(oldest);
    return names.retain();
  }

  /** Makes an entry the most recently used one, and drops the least recently used ones that exceed the limit. */
  #touch(directory: string, entry: Cached, bytes = entry.bytes): void {
    this.#cached.delete(directory);
    this.#cached.set(directory, entry);
    if (entry.names instanceof LargeDirectory) {
      this.#large.delete(directory);
      this.#large.set(directory, entry.names);
    }
    entry.idleTimer?.refresh();
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    for (const oldest of this.#cached.keys()) {
      if (this.#bytes <= this.bytesMax) break;
      this.#drop(oldest);
    }
  }

  /** Drops a directory's names but keeps its object cache, whose entries are validated one by one. */
  #detachObjectCache(directory: string): Cached['objectCache'] {
    const entry = this.#cached.get(directory);
    const objectCache = new Map(entry?.objectCache);
    entry?.objectCache.clear();
    this.#drop(directory);
    return objectCache;
  }

  #drop(directory: string): void {
    const entry = this.#cached.get(directory);
    if (entry === undefined) return;
    this.#cached.delete(directory);
    this.#large.delete(directory);
    this.#bytes -= entry.bytes;
    clearTimeout(entry.idleTimer);
    closeObjectCache(entry);
    if (entry.names instanceof LargeDirectory) entry.names.unwatch();
    entry.names.release();
  }
}

function closeObjectCache({ objectCache }: Cached): void {
  for (const one of objectCache.values()) one.close();
  objectCache.clear();
}
