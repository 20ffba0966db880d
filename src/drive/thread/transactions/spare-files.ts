/**
 * Small preallocated files that let a drive delete versions when it has no space or inodes left: the object's smaller
 * xl.meta is written into one of them, and removing the old one frees the space again.
 */
import { closeSync, constants, ftruncateSync, openSync, renameSync, statSync, writeSync } from 'node:fs';

import { StorageError } from '../../../base/index.js';
import { SYSTEM_VOLUME } from '../../../format/index.js';
import { driveFailure, isErrno } from '../../failures.js';
import { createFile } from '../files/file-steps.js';
import { makeFolder } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';

/** The number of concurrent removals possible on a full drive. */
const COUNT = 8;
/** Not empty, and not zeros, so that the file system allocates the space. */
const CONTENT = Buffer.alloc(4096, 'spare ');

export class SpareFiles {
  #isTried = false;

  constructor(private readonly root: DriveRoot) {}

  /** Creates the missing spare files as space allows. Further calls do nothing until one is taken. */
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

  /** Renames a spare file to `path` and writes `bytes`; returns it open, for a sync, or undefined if none is left. */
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
