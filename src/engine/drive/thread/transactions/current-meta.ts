/**
 * Reads an object's metadata before a change, and finds the data dirs (directories of part files) that its versions
 * use.
 */
import { hash } from 'node:crypto';
import { rmdirSync } from 'node:fs';

import { StorageError, unlessStorageError } from '../../../../shared/base/index.js';
import { parseXlMeta, xlMetaIndexLength } from '../../../../shared/format/index.js';
import { addsVersion, type VersionChange } from '../../drive.js';
import { isErrno } from '../../failures.js';
import { pathExists } from '../files/file-steps.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from '../files/root.js';
import { hasObjectMeta, readObjectMeta } from '../old/old-objects.js';
import { dataDirsOf } from './version-change.js';

/**
 * The object's xl.meta, in a buffer that the next read overwrites; undefined if there is none. `action` describes the
 * change in error messages.
 */
export function readCurrent(
  root: DriveRoot,
  volume: string,
  objectDirectory: string,
  change: VersionChange,
  action: string,
): Uint8Array | undefined {
  try {
    // Most writes create a new object, and a stat is cheaper than a failed read. Removals skip the stat, because they
    // usually find their object.
    if (addsVersion(change) && !hasObjectMeta(root, objectDirectory) && pathExists(root.folderOf(volume)))
      return undefined;
    return readObjectMeta(root, objectDirectory, WHOLE_FILE_BYTES);
  } catch (error) {
    if (isErrno(error, 'EISDIR')) return removeEmptyDirectory(root, `${objectDirectory}/xl.meta`, action);
    if (isErrno(error, 'ENOTDIR') && addsVersion(change)) {
      throw new StorageError('file-access-denied', `cannot ${action} on drive ${root.path}: a parent path is a file`, {
        drive: root.path,
      });
    }
    if (isErrno(error, 'ENOENT', 'ENOTDIR') && pathExists(root.folderOf(volume))) return undefined;
    throw root.failureIn(volume, action, error);
  }
}

/** Removes a directory in the place of xl.meta, but only if it is empty: it may hold objects. */
function removeEmptyDirectory({ path }: DriveRoot, directory: string, action: string): undefined {
  try {
    rmdirSync(directory);
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return undefined;
    throw new StorageError(
      'file-access-denied',
      `cannot ${action} on drive ${path}: ${directory} is a non-empty directory; move its contents elsewhere`,
      { drive: path, cause: error },
    );
  }
}

/** Identifies the versions that an object has now; `undefined` stands for an object that does not exist. */
export function digestOfVersions(bytes: Uint8Array | undefined): string {
  const length = bytes && unlessStorageError(() => xlMetaIndexLength(bytes));
  return bytes === undefined ? 'absent' : hash('sha256', bytes.subarray(0, length), 'hex');
}

/** The data dirs an object uses now; undefined if that is unknown, so nothing may be removed. */
export function usedDataDirs(root: DriveRoot, objectDirectory: string): Set<string> | undefined {
  try {
    return dataDirsOf(parseXlMeta(readObjectMeta(root, objectDirectory, WHOLE_FILE_BYTES)));
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return new Set();
    if (error instanceof StorageError) return undefined;
    throw error;
  }
}
