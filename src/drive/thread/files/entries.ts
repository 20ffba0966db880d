/** Directory entries one by one, for callers that stop early: `readdir` of a million names blocks for a second. */
import { opendirSync, type Dirent } from 'node:fs';

/** In the file system's order. Throws what the file system throws. */
export function* entriesIn(directory: string, bufferSize = 32): Generator<Dirent, void> {
  const dir = opendirSync(directory, { bufferSize });
  try {
    for (let entry = dir.readSync(); entry !== null; entry = dir.readSync()) yield entry;
  } finally {
    dir.closeSync();
  }
}

export function hasEntry(directory: string, isWanted: (entry: Dirent) => boolean = () => true): boolean {
  for (const entry of entriesIn(directory)) if (isWanted(entry)) return true;
  return false;
}
