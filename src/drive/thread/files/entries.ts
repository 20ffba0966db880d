/** Directory entries one by one, for callers that stop early: `readdir` of a million names blocks for a second. */
import { opendirSync, type Dirent } from 'node:fs';

/** In the file system's order. Throws what the file system throws. */
export function* entriesIn(folder: string, bufferSize = 32): Generator<Dirent, void> {
  const directory = opendirSync(folder, { bufferSize });
  try {
    for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) yield entry;
  } finally {
    directory.closeSync();
  }
}

export function hasEntry(folder: string, isWanted: (entry: Dirent) => boolean = () => true): boolean {
  for (const entry of entriesIn(folder)) if (isWanted(entry)) return true;
  return false;
}
