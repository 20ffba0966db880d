/**
 * Objects that MinIO wrote from 2016 to 2020: `xl.json`, with `part.N` beside it. The first change that neither
 * replaces nor deletes such an object converts it to a legacy version in an xl.meta and moves its part files to the
 * subdirectory `legacy/`. Some MinIO releases did not move them, so both places are checked.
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
 * Reads an object's xl.meta or, on a drive that may hold old objects, its xl.json. For a key `dir/` that such a drive
 * stores as an empty directory, returns a generated xl.meta. Throws what the file system throws.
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

/**
 * True if the directory has object metadata. Throws ENOTDIR if a component of the path is a file. It uses `lstat`,
 * because `stat` hides that error since Node 22.
 */
export function hasObjectMeta(root: DriveRoot, directory: string): boolean {
  const isMeta = lstatSync(`${directory}/xl.meta`, { throwIfNoEntry: false }) !== undefined;
  return isMeta || (root.holdsOldObjects && pathExists(`${directory}/xl.json`));
}

/**
 * The path of a part file in a version's data directory. For `legacy/`, the file may instead be beside the metadata.
 */
export function partFileOf(dataDirectory: string, partNumber: number): string {
  const file = `${dataDirectory}/part.${partNumber}`;
  if (!isLegacyDirectory(dataDirectory) || pathExists(file)) return file;
  const beside = `${parentOf(dataDirectory)}/part.${partNumber}`;
  return pathExists(beside) ? beside : file;
}

/** Moves an old object's part files into its `legacy/` directory. Calling it again resumes an interrupted move. */
export function gatherLegacyParts(objectDirectory: string): void {
  moveLegacyParts(objectDirectory, `${objectDirectory}/${LEGACY_DATA_DIR}`);
}

/**
 * Moves part files one by one. `legacy/` is never moved or replaced as a whole, because it may also hold other objects,
 * such as `<key>/legacy/a`.
 */
export function moveLegacyParts(from: string, to: string): void {
  const parts = partFilesIn(from);
  if (parts.length === 0) return;
  unlessErrno(() => mkdirSync(to, DRIVE_DIRECTORY_MODE), 'EEXIST');
  for (const name of parts) renameSync(`${from}/${name}`, `${to}/${name}`);
}

/**
 * Removes an old object's part files from `legacy/` and from beside the metadata. Anything else in `legacy/` belongs to
 * another object and stays.
 */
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
