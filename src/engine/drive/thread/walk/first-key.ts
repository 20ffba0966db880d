/** A quick search for one key below a directory, without reading a directory of a hundred thousand names. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { posix } from 'node:path';

import { isErrno } from '../../failures.js';
import { entriesIn } from '../files/entries.js';

const DEPTH_MAX = 16;
/** Up to these sizes, reading a whole directory costs less than opening it for two entries. */
const FEW_LINKS_MAX = 32;
const FEW_BYTES_MAX = 4096;

export class FirstKeys {
  /** The path of the last key that was found, relative to the directory that was searched. */
  #lastPath: string | undefined;

  /** @param isKey true if the directory holds the metadata of a key that clients see */
  constructor(private readonly isKey: (directory: string) => boolean) {}

  /**
   * True if there is a key below the directory; false proves nothing. Sibling directories often have the same layout,
   * as in `ID/chunks/000001`, so the relative path of the last key found is tried first. Throws what the file system
   * throws.
   */
  findsKeyBelow(directory: string): boolean {
    const lastPath = this.#lastPath;
    if (lastPath !== undefined) {
      if (existsSync(`${directory}/${lastPath}/xl.meta`) && this.isKey(`${directory}/${lastPath}`)) return true;
      if (lastPath.includes('/') && this.#descend(directory, `${directory}/${posix.dirname(lastPath)}`)) return true;
    }
    return this.#descend(directory, directory);
  }

  /** Searches for a key along a single path: from `start`, it enters only one entry of each directory. */
  #descend(directory: string, start: string): boolean {
    let path = start;
    for (let depth = 0; depth <= DEPTH_MAX; depth++) {
      const names = someNames(path);
      if (path !== directory && names.some(isMetaName) && this.isKey(path)) {
        this.#lastPath = path.slice(directory.length + 1);
        return true;
      }
      const next = names.find((name) => !isMetaName(name));
      if (next === undefined) return false;
      path = `${path}/${next}`;
    }
    return false;
  }
}

function isMetaName(name: string): boolean {
  return name === 'xl.meta' || name === 'xl.json';
}

/** All names of a directory that has few, or else two. */
function someNames(directory: string): string[] {
  try {
    const stats = statSync(directory, { throwIfNoEntry: false });
    if (stats?.isDirectory() !== true) return [];
    if (stats.nlink >= 2 && stats.nlink <= FEW_LINKS_MAX && stats.size <= FEW_BYTES_MAX) return readdirSync(directory);
    const [first, second] = entriesIn(directory, 2);
    return [first, second].flatMap((entry) => entry?.name ?? []);
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'ENAMETOOLONG', 'EACCES')) return [];
    throw error;
  }
}
