/**
 * Some small files that a drive keeps in reserve, so that versions can still be removed where it has neither bytes nor inodes left: the
 * object's smaller xl.meta is written into one of them, and the old one gives back the room.
 */
import { closeSync, constants, ftruncateSync, openSync, renameSync, statSync, writeSync } from 'node:fs';

import { StorageError } from '../../../base/index.js';
import { SYSTEM_VOLUME } from '../../../format/index.js';
import { driveFailure, isErrno } from '../../failures.js';
import { createFile } from '../files/file-steps.js';
import { makeFolder } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';

/** As many removals can be under way at once on a full drive. */
const COUNT = 8;
/** Not empty, and not zeros, so that the file system sets the room aside. */
const CONTENT = Buffer.alloc(4096, 'spare ');

export class SpareFiles {
  #isTried = false;

  constructor(private readonly root: DriveRoot) {}

  /** Makes those that are missing, as far as there is room. Costs nothing when repeated, until one was taken. */
  fill(): void {
    if (this.#isTried) return;
    this.#isTried = true;
    try {
      makeFolder(this.#folder, this.root.folderOf(SYSTEM_VOLUME));
      for (const file of this.#files())
        if (statSync(file, { throwIfNoEntry: false }) === undefined) closeSync(createFile(file, CONTENT));
    } catch (error) {
      if (!(driveFailure(error, 'preallocate spare files', this.root.path) instanceof StorageError)) throw error;
    }
  }

  /** Makes one of them the file `path` with these bytes; gives it open, for a sync, or undefined where none is left. */
  take(path: string, bytes: Uint8Array): number | undefined {
    const isTaken = this.#files().some((file) => renameIfThere(file, path));
    if (!isTaken) return undefined;
    this.#isTried = false;
    const fd = openSync(path, constants.O_WRONLY);
    try {
      for (let offset = 0; offset < bytes.length;)
        offset += writeSync(fd, bytes, offset, bytes.length - offset, offset);
      ftruncateSync(fd, bytes.length);
      return fd;
    } catch (error) {
      closeSync(fd);
      throw error;
    }
  }

  get #folder(): string {
    return `${this.root.path}/${SYSTEM_VOLUME}/mts/spare`;
  }

  #files(): string[] {
    return Array.from({ length: COUNT }, (_, index) => `${this.#folder}/${index}`);
  }
}

function renameIfThere(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return false;
    throw error;
  }
}
