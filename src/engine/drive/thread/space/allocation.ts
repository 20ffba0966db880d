/**
 * Measures files by their allocated blocks. A directory tree is measured by a generator (`Steps`), so that the caller
 * can pause after any file.
 */
import { lstatSync, readdirSync, statSync, type Stats } from 'node:fs';

import { addSpace, type SpaceKind, type SpaceTally } from '../../../../shared/space/index.js';
import { isErrno } from '../../failures.js';
import { entriesIn } from '../files/entries.js';
import type { DriveRoot } from '../files/root.js';
import { isLarge } from '../walk/large-directory.js';

export type Steps<Result = void> = Generator<void, Result>;

const STAT_BLOCK_BYTES = 512;
/** XFS allocates inodes from the data blocks, with this size by default. No file's block count includes them. */
const XFS_INODE_BYTES = 512;
const IF_THERE = { throwIfNoEntry: false } as const;

export class Allocation {
  #tally: SpaceTally = {};
  readonly #device: number;
  readonly #inodeBytes: number;

  /** Throws what the file system throws. */
  constructor(root: DriveRoot) {
    this.#device = statSync(root.path).dev;
    this.#inodeBytes = root.fileSystem.name === 'xfs' ? XFS_INODE_BYTES : 0;
  }

  /** Returns what was added since the last call. */
  take(): SpaceTally {
    const tally = this.#tally;
    this.#tally = {};
    return tally;
  }

  /** Adds a file's space to the tally. A file with N hard links counts 1/N for each link. */
  add(kind: SpaceKind, stats: Stats): void {
    const share = stats.nlink > 1 && !stats.isDirectory() ? 1 / stats.nlink : 1;
    addSpace(this.#tally, kind, ((stats.blocks || 0) * STAT_BLOCK_BYTES + this.#inodeBytes) * share, share);
  }

  isOnDrive(stats: Stats): boolean {
    return stats.dev === this.#device;
  }

  /** Follows no symbolic link. Undefined for a mount point, and for a path that is missing or unreadable. */
  stat(path: string): Stats | undefined {
    try {
      const stats = lstatSync(path, IF_THERE);
      return stats === undefined || (!this.isOnDrive(stats) && stats.isDirectory()) ? undefined : stats;
    } catch (error) {
      this.skip(error);
      return undefined;
    }
  }

  /** Yields the names in a directory. A large directory is read entry by entry instead of all at once. */
  *names(directory: string, stats: Stats): Generator<string, void> {
    try {
      if (isLarge(stats)) for (const { name } of entriesIn(directory)) yield name;
      else yield* readdirSync(directory);
    } catch (error) {
      this.skip(error);
    }
  }

  *tree(kind: SpaceKind, path: string, stats = this.stat(path)): Steps {
    if (stats === undefined) return;
    this.add(kind, stats);
    yield;
    if (stats.isDirectory()) for (const name of this.names(path, stats)) yield* this.tree(kind, `${path}/${name}`);
  }

  /**
   * Counts a failed file call as one `unreadable` file, unless the file has vanished. Rethrows any other kind of error.
   */
  skip(error: unknown): void {
    if (!(error instanceof Error && 'errno' in error)) throw error;
    if (!isErrno(error, 'ENOENT', 'ENOTDIR')) addSpace(this.#tally, 'unreadable', 0, 1);
  }
}

const SLICE_MS = 5;

/**
 * Runs steps for a few milliseconds, after the thread's other calls have had their turn. Returns true if the last step
 * has run.
 */
export async function runSlice(root: DriveRoot, steps: Steps<unknown>): Promise<boolean> {
  await new Promise((resolve) => setImmediate(resolve));
  root.check();
  const endMs = performance.now() + SLICE_MS;
  while (steps.next().done !== true) if (performance.now() > endMs) return false;
  return true;
}
