/** A quick search for one key below a directory, without reading a directory of a hundred thousand names. */
import { isErrno } from '../../failures.js';
import { entriesIn } from '../files/entries.js';

const DEPTH_MAX = 16;

/**
 * Follows the first subdirectory of each level, in the file system's order. True if that leads to a key; false proves
 * nothing. Throws what the file system throws.
 */
export function leadsToKey(directory: string, isKey: (directory: string) => boolean): boolean {
  let path = directory;
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const name = firstSubdirectory(path);
    if (name === undefined) return false;
    path = `${path}/${name}`;
    if (isKey(path)) return true;
  }
  return false;
}

/** Looks at two entries only: an object's directory has one file, its xl.meta. */
function firstSubdirectory(directory: string): string | undefined {
  try {
    const [first, second] = entriesIn(directory, 2);
    return [first, second].find((entry) => entry?.isDirectory() === true)?.name;
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'ENAMETOOLONG', 'EACCES')) return undefined;
    throw error;
  }
}
