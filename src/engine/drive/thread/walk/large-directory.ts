/** The names of a large directory: read in short steps, then kept up to date for as long as the directory is watched. */
import { lstatSync, statSync, type BigIntStats, type Dirent, type Stats } from 'node:fs';

import { toError } from '../../../../shared/base/index.js';
import { entriesIn } from '../files/entries.js';
import type { DriveRoot } from '../files/root.js';
import { DirectoryWatch } from './directory-watch.js';
import { keyPartOf, type DirectoryNames, type NamePage } from './key-parts.js';
import { NameSet } from './name-set.js';

/**
 * A directory is large if its link count or its size exceeds these limits. Reading and sorting a large directory in one
 * call would delay the drive's other requests by milliseconds.
 */
const SMALL_LINKS_MAX = 2048;
const SMALL_BYTES_MAX = 128 * 1024;
const ENTRIES_PER_STEP = 512;

/**
 * Estimates from `stat` whether a directory has many entries: on most file systems, its link count or its size grows
 * with them. A wrong estimate affects only speed.
 */
export function isLarge({ nlink, size }: Stats | BigIntStats): boolean {
  return nlink > SMALL_LINKS_MAX || size > SMALL_BYTES_MAX;
}

export function identityOf({ dev, ino, birthtimeNs }: BigIntStats): string {
  return `${dev}:${ino}:${birthtimeNs}`;
}

interface LargeDirectoryOptions {
  readonly root: DriveRoot;
  readonly directory: string;
  readonly identity: string;
  /**
   * The first name that the walk needs. If the directory's names do not fit in `bytesMax`, only a range of them is
   * kept, and that range must include this name.
   */
  readonly from: string;
  /** The file system reports every change through inotify. */
  readonly isWatchable: boolean;
  readonly bytesMax: number;
  /** A walk has used the names, and their size may have changed. */
  readonly onUse: () => void;
  /** The names can no longer be kept up to date. Walks that are already open may go on using them. */
  readonly onStale: () => void;
}

export class LargeDirectory implements DirectoryNames {
  readonly #names: NameSet;
  /** Undefined once all entries are read. */
  #entries: Generator<Dirent, void> | undefined;
  #failure: Error | undefined;
  #watch: DirectoryWatch | undefined;
  #users = 1;

  constructor(private readonly options: LargeDirectoryOptions) {
    this.#names = new NameSet(options.bytesMax, options.from);
    // Start watching before reading, because the read may miss entries that change while it runs.
    if (options.isWatchable)
      this.#watch = DirectoryWatch.start(options.directory, {
        onEntry: (name) => this.#update(name),
        onLost: () => {
          this.#watch = undefined;
          options.onStale();
        },
      });
    this.#entries = entriesIn(options.directory, 128);
  }

  get bytes(): number {
    return this.#names.bytes;
  }

  get isWatched(): boolean {
    return this.#watch !== undefined;
  }

  covers(from: string): boolean {
    return this.#names.covers(from);
  }

  /** Registers another user, who calls `release`. */
  retain(): this {
    this.#users++;
    return this;
  }

  release(): void {
    if (--this.#users > 0) return;
    this.unwatch();
    this.#entries?.return();
  }

  unwatch(): void {
    this.#watch?.close();
    this.#watch = undefined;
  }

  pageAt(from: string): NamePage | 'reading' | 'outside' {
    if (this.#failure !== undefined) throw this.#failure;
    const entries = this.#entries;
    if (entries !== undefined) this.#readMore(entries);
    this.options.onUse();
    return entries === undefined ? (this.#names.pageAt(from) ?? 'outside') : 'reading';
  }

  mayHave(keyPart: string): boolean {
    return this.#names.mayHave(keyPart);
  }

  #readMore(entries: Generator<Dirent, void>): void {
    try {
      for (let count = 0; count < ENTRIES_PER_STEP; count++) {
        const entry = entries.next();
        if (entry.done === true) {
          this.#entries = undefined;
          return;
        }
        this.#names.add(keyPartOf(entry.value.name));
      }
    } catch (error) {
      this.#failure = toError(error);
      this.options.onStale();
      throw error;
    }
  }

  /** Looks the name up, because an inotify event does not say whether the entry was created or removed. */
  #update(name: string): void {
    const exists = this.#exists(name);
    if (exists === undefined) return this.#watch?.lose();
    const keyPart = keyPartOf(name);
    if (!exists) this.#names.delete(keyPart);
    else if (!this.#names.mayHave(keyPart)) this.#names.add(keyPart);
  }

  /** Whether the directory has an entry of this name; undefined if that cannot be determined. */
  #exists(name: string): boolean | undefined {
    const { root, directory, identity } = this.options;
    const path = `${directory}/${name}`;
    try {
      if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return root.isAmbiguous(path) ? undefined : true;
      // The name counts as removed only if the path still leads to the watched directory, and not to a replacement.
      return identityOf(statSync(directory, { bigint: true })) === identity ? false : undefined;
    } catch {
      return undefined;
    }
  }
}
