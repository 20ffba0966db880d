/**
 * MinIO releases from 2018 to 2020 stored a key that ends in a slash as an empty directory. Such a key is read as a
 * synthetic xl.meta (format/xl-meta/old-folder.ts), which is written to the drive on the key's first change.
 */
import { statSync } from 'node:fs';

import { isErrno } from '../../failures.js';
import { hasEntry } from '../files/entries.js';
import { removeEmptyFolder } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';
import { DIRECTORY_SUFFIX } from '../walk/key-parts.js';

/**
 * An empty directory counts as a key only if it has been unmodified for this long, because writes, removals and crashes
 * also leave empty directories for a short time.
 */
const SETTLED_MS = 60 * 60_000;

/**
 * The synthetic xl.meta of the key `dir/`, if its object directory `dir__XLDIR__` is missing and an empty directory
 * `dir` exists instead; otherwise undefined.
 */
export function readOldDirectory(root: DriveRoot, objectDirectory: string): Uint8Array | undefined {
  if (root.oldDirectory === undefined || !objectDirectory.endsWith(DIRECTORY_SUFFIX)) return undefined;
  const directory = plainDirectoryOf(objectDirectory);
  try {
    const stat = statSync(directory, { throwIfNoEntry: false });
    if (stat?.isDirectory() !== true || Date.now() - stat.mtimeMs < SETTLED_MS) return undefined;
    return !hasEntry(directory) && statSync(objectDirectory, { throwIfNoEntry: false }) === undefined
      ? root.oldDirectory
      : undefined;
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'ENAMETOOLONG')) return undefined;
    throw error;
  }
}

/**
 * Converts a key that is stored as an empty directory, before the key is changed: writes its synthetic xl.meta, then
 * removes the empty directory. A crash at any point leaves the old or the new form. Returns undefined if the key is not
 * stored that way.
 */
export function adoptOldDirectory(
  root: DriveRoot,
  volumes: { writeFile(volume: string, path: string, bytes: Uint8Array): Promise<void> },
  volume: string,
  path: string,
): Promise<void> | undefined {
  if (root.oldDirectory === undefined || !path.endsWith(DIRECTORY_SUFFIX)) return undefined;
  const objectDirectory = root.resolveForWriting(volume, path);
  const meta = readOldDirectory(root, objectDirectory);
  return meta === undefined
    ? undefined
    : volumes
        .writeFile(volume, `${path}/xl.meta`, meta)
        .then(() => removeEmptyFolder(plainDirectoryOf(objectDirectory)));
}

function plainDirectoryOf(objectDirectory: string): string {
  return objectDirectory.slice(0, -DIRECTORY_SUFFIX.length);
}
