/**
 * Preallocated files that let a drive without free space or inodes still delete, and update the server's own state. An
 * object's next xl.meta is written into one of these spare files, and removing the old xl.meta frees the space for a
 * new spare file.
 */
import { closeSync, constants, ftruncateSync, openSync, statSync, writeSync } from 'node:fs';

import { StorageError } from '../../../../shared/base/index.js';
import { SYSTEM_VOLUME, decodeVersion, hasSupersededMark, mayBeSuperseded } from '../../../../shared/format/index.js';
import { renameSync } from '../../../../shared/platform/index.js';
import type { VersionChange } from '../../drive.js';
import { driveFailure, isErrno, isFull } from '../../failures.js';
import { createFile, unlinkIfThere } from './file-steps.js';
import { makeFolder } from './object-folder.js';
import type { DriveRoot } from './root.js';

const COUNT = 32;
/** The content is not zeros, because some file systems allocate no space for those. */
const CONTENT = Buffer.alloc(16 * 1024, 'spare ');

/**
 * How many spare files each kind of change must leave for more important kinds. Delete markers and new system objects
 * occupy their space permanently, so they must never take the last files, without which no removal could free space.
 */
const KEPT_FILES = { removal: 0, 'system-update': 6, 'delete-marker': 12, 'system-creation': 20 } as const;

export type SpareUse = keyof typeof KEPT_FILES;

/**
 * System objects that may be created on a full drive: the state of a decommission, a rebalance or another job, and the
 * records that site replication writes before it deletes something.
 */
const SYSTEM_STATE = /^(pool\.bin$|rebalance\.bin$|mts\/|config\/site-replication\/)/;

/**
 * The kind of a change, for `KEPT_FILES`. Undefined if the change may not use a spare file, and fails on a full drive.
 */
export function spareUseOf(volume: string, path: string, change: VersionChange, isNew: boolean): SpareUse | undefined {
  if (change.kind === 'several') {
    const uses = new Set(change.changes.map((one) => spareUseOf(volume, path, one, isNew)));
    const [leastImportant] = [...uses].filter((use) => use !== undefined).sort((a, b) => KEPT_FILES[b] - KEPT_FILES[a]);
    return uses.has(undefined) ? undefined : leastImportant;
  }
  if (change.kind === 'remove') return 'removal';
  if (change.entry.header.type === 'delete-marker') return isNew ? undefined : 'delete-marker';
  // A "superseded" mark says that another pool may have a newer version. An overwrite can go to a pool that has space
  // only after this mark is written to the old version on the full pool. Treat the mark like a delete marker, because
  // both make the xl.meta only a little longer.
  if (!isNew && hasSupersededMark(change.entry) && mayBeSuperseded(decodeVersion(change.entry))) return 'delete-marker';
  if (volume !== SYSTEM_VOLUME || change.inline === undefined) return undefined;
  if (!isNew) return 'system-update';
  return SYSTEM_STATE.test(path) ? 'system-creation' : undefined;
}

export class SpareFiles {
  /** `unknown` until the drive is first written to. */
  #supply: 'unknown' | 'short' | 'complete' = 'unknown';

  constructor(private readonly root: DriveRoot) {}

  /** Forgets which spare files exist. Call it when another disk may have been mounted. */
  reset(): void {
    this.#supply = 'unknown';
  }

  /** Creates the missing spare files as space allows. Call it before a write can take that space. */
  fill(): void {
    if (this.#supply === 'complete') return;
    this.#supply = 'complete';
    try {
      makeFolder(this.#directory, this.root.folderOf(SYSTEM_VOLUME));
      for (const file of this.#filesFor('removal').reverse()) {
        const size = statSync(file, { throwIfNoEntry: false })?.size;
        if (size === undefined) closeSync(createFile(file, CONTENT));
        else if (size < CONTENT.length) closeSync(overwrite(file, CONTENT));
      }
    } catch (error) {
      if (isFull(error)) this.#supply = 'short';
      if (!(driveFailure(error, 'preallocate spare files', this.root.path) instanceof StorageError)) throw error;
    }
  }

  /** Creates the spare files again that were used up, as space allows. */
  refill(): void {
    if (this.#supply === 'short') this.fill();
  }

  /** Renames a spare file to `path` and writes `bytes`; returns it open, for a sync, or undefined if none is left. */
  acquire(use: SpareUse, path: string, bytes: Uint8Array): number | undefined {
    if (!this.#filesFor(use).some((file) => renameIfExists(file, path))) return undefined;
    this.#supply = 'short';
    return this.withSpace(use, () => overwrite(path, bytes));
  }

  /** Runs file calls, which must be repeatable. While they fail for lack of space, spare files are removed for them. */
  withSpace<T>(use: SpareUse | undefined, calls: () => T): T {
    for (;;) {
      try {
        return calls();
      } catch (error) {
        if (use === undefined || !isFull(error) || !this.#filesFor(use).some(unlinkIfThere)) throw error;
        this.#supply = 'short';
      }
    }
  }

  get #directory(): string {
    return `${this.root.path}/${SYSTEM_VOLUME}/mts/spare`;
  }

  /** The paths of the spare files that this kind of change may take, in the order in which it takes them. */
  #filesFor(use: SpareUse): string[] {
    return Array.from({ length: COUNT - KEPT_FILES[use] }, (_, index) => `${this.#directory}/${COUNT - 1 - index}`);
  }
}

/** Writes over a file's blocks instead of freeing them first. Returns the open descriptor. */
function overwrite(path: string, bytes: Uint8Array): number {
  const fd = openSync(path, constants.O_WRONLY);
  try {
    for (let offset = 0; offset < bytes.length;) offset += writeSync(fd, bytes, offset, bytes.length - offset, offset);
    ftruncateSync(fd, bytes.length);
    return fd;
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

function renameIfExists(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return false;
    throw error;
  }
}
