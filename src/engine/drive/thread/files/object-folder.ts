/** Object directories in the drive's thread: created when a rename needs them, pruned when a removal empties them. */
import { mkdirSync, rmdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

import { shortageOf, toError } from '../../../../shared/base/index.js';
import { DRIVE_DIRECTORY_MODE, renameSync } from '../../../../shared/platform/index.js';
import { isErrno, unlessErrno } from '../../failures.js';
import { pathExists } from './file-steps.js';
import type { DriveRoot } from './root.js';

/**
 * Creates a directory and its parents below a volume, never the volume itself (throws ENOENT if that is missing). It is
 * durable after `Syncs.withParents` or `Syncs.renames`.
 */
export function makeFolder(directory: string, volumeDirectory: string): void {
  try {
    mkdirSync(directory, DRIVE_DIRECTORY_MODE);
  } catch (error) {
    if (isErrno(error, 'EEXIST')) return;
    const parent = dirname(directory);
    if (!isErrno(error, 'ENOENT')) throw error;
    if (parent.length > volumeDirectory.length) makeFolder(parent, volumeDirectory);
    makeInParent(directory);
  }
}

/**
 * Creates a directory whose parent exists. Some file systems, such as exFAT through FUSE, report a forbidden character
 * in its name as ENOENT instead of EINVAL.
 */
function makeInParent(directory: string): void {
  try {
    mkdirSync(directory, DRIVE_DIRECTORY_MODE);
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || !pathExists(dirname(directory))) throw error;
    throw Object.assign(toError(error), { code: 'EINVAL' });
  }
}

/** Renames into a directory, creating it if missing. The directory needs an fsync afterwards. */
export function renameInto(from: string, directory: string, name: string, volumeDirectory: string): void {
  const to = `${directory}/${name}`;
  try {
    renameSync(from, to);
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || directory === volumeDirectory) throw error;
    makeFolder(directory, volumeDirectory);
    renameSync(from, to);
  }
}

export function removeEmptyFolder(directory: string): void {
  unlessErrno(() => rmdirSync(directory), 'ENOENT', 'ENOTEMPTY', 'EEXIST', 'ENOTDIR');
}

/** Removes a directory and emptied parents, up to but excluding the volume's; returns the first that remains. */
export function pruneDirectories(root: DriveRoot, directory: string, volumeDirectory: string): string {
  let path = directory;
  for (; path.length > volumeDirectory.length; path = dirname(path)) {
    // Check before trying to remove a parent: most parents hold other objects, and a failed rmdir costs more than a
    // stat.
    if (path !== directory && hasSubdirectories(root, path)) break;
    try {
      rmdirSync(path);
    } catch (error) {
      if (isErrno(error, 'ENOENT')) continue;
      if (isErrno(error, 'ENOTEMPTY', 'EEXIST', 'ENOTDIR', 'EBUSY')) break;
      throw error;
    }
  }
  return path;
}

/** True if a directory certainly has subdirectories. */
function hasSubdirectories(root: DriveRoot, path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && (root.subdirectoryCount(stats) ?? 0) > 0;
}

/** The content of a link in `.minio.sys/tmp` that points to `volume/path`. */
export function linkTo(volume: string, path: string): string {
  return `../../${volume}/${path}`;
}

/** Volume and path of a link made by `linkTo`; undefined for any other link. */
export function linkTarget(
  root: DriveRoot,
  link: string,
): { readonly volume: string; readonly path: string } | undefined {
  const [up1, up2, volume, ...rest] = link.split('/');
  if (up1 !== '..' || up2 !== '..' || volume === undefined) return undefined;
  const path = rest.join('/');
  try {
    root.resolve(volume, path);
    return { volume, path };
  } catch (error) {
    if (shortageOf(error) !== undefined) throw error;
    return undefined;
  }
}
