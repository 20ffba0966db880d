/** Directory entries one by one, for callers that stop early: `readdir` of a million names blocks for a second. */
import { opendirSync, type Dirent } from 'node:fs';

import { isErrno } from '../../failures.js';

/**
 * Yields a directory's entries in the file system's order. Throws what the file system throws.
 * @param bufferSize above 1, reading is faster, but entries can repeat if the directory changes meanwhile
 */
export function* entriesIn(directory: string, bufferSize = 1): Generator<Dirent, void> {
  const dir = opendirSync(directory, { bufferSize });
  try {
    for (;;) {
      try {
        const entry = dir.readSync();
        if (entry === null) return;
        yield entry;
      } catch (error) {
        // If the file system reports no entry types (d_type), Node.js calls lstat for each entry. If an entry was
        // removed meanwhile, Node.js throws and discards the other entries in its buffer. So start again with a buffer
        // of one entry, where such an error loses only the removed entry.
        if (!isErrno(error, 'ENOENT') || (error as NodeJS.ErrnoException).syscall !== 'lstat') throw error;
        if (bufferSize > 1) return yield* entriesIn(directory);
      }
    }
  } finally {
    dir.closeSync();
  }
}

export function hasEntry(directory: string, isWanted: (entry: Dirent) => boolean = () => true): boolean {
  for (const entry of entriesIn(directory)) if (isWanted(entry)) return true;
  return false;
}
