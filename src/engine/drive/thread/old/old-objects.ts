/**
 * Objects from 2016 to 2020: `xl.json`, with `part.N` beside it. The first change that keeps such an object converts it
 * to a legacy version in an xl.meta and moves its part files to `legacy/`. Some releases did not move them, so both
 * places are checked.
 */
import { lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';

import { LEGACY_DATA_DIR } from '../../../../shared/format/index.js';
import { DRIVE_DIRECTORY_MODE, renameSync } from '../../../../shared/platform/index.js';
import { isErrno, unlessErrno } from '../../failures.js';
import { pathExists, unlinkIfThere } from '../files/file-steps.js';
import { removeEmptyFolder } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';
import { readOldDirectory } from './old-directories.js';

const PART_FILE = /^part\.[1-9]\d*$/;

/**
 * Reads an object's xl.meta or, on a drive that may hold old objects, its xl.json or synthetic xl.meta. Throws what the
 * file system throws.
 */
export function readObjectMeta(
  root: DriveRoot,
  directory: string,
  firstBytes: number,
  lengthWanted?: (bytes: Uint8Array) => number,
): Uint8Array {
  try {
    return root.read(`${directory}/xl.meta`, firstBytes, lengthWanted);
  } catch (error) {
    if (!root.holdsOldObjects || !isErrno(error, 'ENOENT')) throw error;
    try {
      return root.read(`${directory}/xl.json`, firstBytes, lengthWanted);
    } catch (inner) {
      const oldDirectory = isErrno(inner, 'ENOENT') ? readOldDirectory(root, directory) : undefined;
      if (oldDirectory !== undefined) return oldDirectory;
      throw isErrno(inner, 'ENOENT') ? error : inner;
    }
  }
}

/** True if the directory has object metadata. Throws ENOTDIR below a file, which `stat` hides since Node 22. */
export function hasObjectMeta(root: DriveRoot, directory: string): boolean {
  const isMeta = lstatSync(`${directory}/xl.meta`, { throwIfNoEntry: false }) !== undefined;
  return isMeta || (root.holdsOldObjects && pathExists(`${directory}/xl.json`));
}

/** Where a part file of a data dir is. */
export function partFileOf(dataDirectory: string, partNumber: number): string {
  const file = `${dataDirectory}/part.${partNumber}`;
  if (!isLegacyDirectory(dataDirectory) || pathExists(file)) return file;
  const beside = `${parentOf(dataDirectory)}/part.${partNumber}`;
  return pathExists(beside) ? beside : file;
}

/** Moves an old object's part files to its legacy version. Calling it again resumes an interrupted move. */
export function gatherLegacyParts(objectDirectory: string): void {
  moveLegacyParts(objectDirectory, `${objectDirectory}/${LEGACY_DATA_DIR}`);
}

/** Moves part files one by one: `legacy/` may hold keys as well, so it is never moved or replaced as a whole. */
export function moveLegacyParts(from: string, to: string): void {
  const parts = partFilesIn(from);
  if (parts.length === 0) return;
  unlessErrno(() => mkdirSync(to, DRIVE_DIRECTORY_MODE), 'EEXIST');
  for (const name of parts) renameSync(`${from}/${name}`, `${to}/${name}`);
}

/** Removes an old object's part files from both places; anything else in `legacy/` belongs to a key. */
export function removeLegacyParts(objectDirectory: string): void {
  const directory = `${objectDirectory}/${LEGACY_DATA_DIR}`;
  for (const name of partFilesIn(directory)) unlinkIfThere(`${directory}/${name}`);
  removeBesideParts(objectDirectory);
  removeEmptyFolder(directory);
}

/** Removes the part files beside the metadata. */
export function removeBesideParts(objectDirectory: string): void {
  for (const name of partFilesIn(objectDirectory)) unlinkIfThere(`${objectDirectory}/${name}`);
}

/** True if there are part files beside the metadata. */
export function hasBesideParts(objectDirectory: string): boolean {
  return partFilesIn(objectDirectory).length > 0;
}

function partFilesIn(directory: string): string[] {
  try {
    return readdirSync(directory).filter(
      (name) => PART_FILE.test(name) && statSync(`${directory}/${name}`, { throwIfNoEntry: false })?.isFile() === true,
    );
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return [];
    throw error;
  }
}

function isLegacyDirectory(directory: string): boolean {
  return directory.endsWith(`/${LEGACY_DATA_DIR}`);
}

function parentOf(directory: string): string {
  return directory.slice(0, directory.lastIndexOf('/'));
}
