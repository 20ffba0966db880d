/**
 * Keeps ("pins") files open while they are removed. The kernel frees a file's blocks when its last reference ends,
 * normally inside `unlink` or `rmdir`. On ext4 without a journal, that waits for the device and would block all
 * requests of the drive's thread. For an open file the wait happens in `close`, which runs on libuv's pool.
 */
import { openSync } from 'node:fs';

import type { DriveRoot } from './root.js';
import type { Syncs } from './syncs.js';

/** The most files that are pinned at once. The blocks of further files are freed in the drive's thread. */
const PINNED_MAX = 32;

export class PinnedFiles {
  #count = 0;

  constructor(
    private readonly root: DriveRoot,
    private readonly syncs: Syncs,
  ) {}

  /**
   * Keeps `paths` open while `remove` runs. Each path is a file or an empty directory, and `remove` must delete them
   * before its first `await`. Resolves when `remove` has ended and their space is free.
   */
  during(paths: readonly string[], remove: () => Promise<void>): Promise<void> {
    return this.root.fileSystem.freesSynchronously === true ? this.#pinning(paths, remove) : remove();
  }

  async #pinning(paths: readonly string[], remove: () => Promise<void>): Promise<void> {
    const fds = paths.flatMap((path) => this.#pin(path) ?? []);
    const removed = (async () => remove())();
    await Promise.all([removed, ...fds.map((fd) => this.syncs.close(fd).finally(() => this.#unpin()))]);
  }

  #unpin(): void {
    this.#count--;
    this.syncs.descriptors.give();
  }

  #pin(path: string): number | undefined {
    if (this.#count === PINNED_MAX || !this.syncs.descriptors.tryTake()) return undefined;
    this.#count++;
    try {
      return openSync(path, 'r');
    } catch {
      this.#unpin();
      // The file is gone, or descriptors are scarce. The removal works without the pin, and reports a failing drive
      // itself.
      return undefined;
    }
  }
}
