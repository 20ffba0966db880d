/**
 * Objects from 2016 to 2020: `xl.json`, with `part.N` beside it. The first change that keeps such an object converts it
 * to a legacy version in an xl.meta and moves its part files to `legacy/`. Some releases did not move them, so both
 * places are checked.
 */
import { lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';

import { LEGACY_DATA_DIR } from '../../../format/index.js';
import { renameSync } from '../../../platform/index.js';
import { isErrno, unlessErrno } from '../../failures.js';
import { isThere, unlinkIfThere } from '../files/file-steps.js';
import { removeEmptyFolder } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';
import { readOldFolder } from './old-folders.js';

const PART_FILE = /^part\.[1-9]\d*$/;

/**
 * Reads an object's xl.meta or, on a drive that may hold old objects, its xl.json or synthetic xl.meta. Throws what the
 * file system throws.
 */
export function readObjectMeta(
  root: DriveRoot,
  folder: string,
  firstBytes: number,
  lengthWanted?: (bytes: Uint8Array) => number,
): Uint8Array {
  try {
    return root.read(`${folder}/xl.meta`, firstBytes, lengthWanted);
  } catch (error) {
    if (!root.holdsOldObjects || !isErrno(error, 'ENOENT')) throw error;
    try {
      return root.read(`${folder}/xl.json`, firstBytes, lengthWanted);
    } catch (inner) {
      const oldFolder = isErrno(inner, 'ENOENT') ? readOldFolder(root, folder) : undefined;
      if (oldFolder !== undefined) return oldFolder;
      throw isErrno(inner, 'ENOENT') ? error : inner;
    }
  }
}

/** True if the directory has object metadata. Throws ENOTDIR below a file, which `stat` hides since Node 22. */
export function hasObjectMeta(root: DriveRoot, folder: string): boolean {
  const isMeta = lstatSync(`${folder}/xl.meta`, { throwIfNoEntry: false }) !== undefined;
  return isMeta || (root.holdsOldObjects && isThere(`${folder}/xl.json`));
}

/** Where a part file of a data dir is. */
export function partFileOf(dataFolder: string, partNumber: number): string {
  const file = `${dataFolder}/part.${partNumber}`;
  if (!isLegacyFolder(dataFolder) || isThere(file)) return file;
  const beside = `${parentOf(dataFolder)}/part.${partNumber}`;
  return isThere(beside) ? beside : file;
}

/** Moves an old object's part files to its legacy version. Calling it again resumes an interrupted move. */
export function gatherLegacyParts(objectFolder: string): void {
  moveLegacyParts(objectFolder, `${objectFolder}/${LEGACY_DATA_DIR}`);
}

/** Moves part files one by one: `legacy/` may hold keys as well, so it is never moved or replaced as a whole. */
export function moveLegacyParts(from: string, to: string): void {
  const parts = partFilesIn(from);
  if (parts.length === 0) return;
  unlessErrno(() => mkdirSync(to), 'EEXIST');
  for (const name of parts) renameSync(`${from}/${name}`, `${to}/${name}`);
}

/** Removes an old object's part files from both places; anything else in `legacy/` belongs to a key. */
export function removeLegacyParts(objectFolder: string): void {
  const folder = `${objectFolder}/${LEGACY_DATA_DIR}`;
  for (const name of partFilesIn(folder)) unlinkIfThere(`${folder}/${name}`);
  removeBesideParts(objectFolder);
  removeEmptyFolder(folder);
}

/** Removes the part files beside the metadata. */
export function removeBesideParts(objectFolder: string): void {
  for (const name of partFilesIn(objectFolder)) unlinkIfThere(`${objectFolder}/${name}`);
}

/** True if there are part files beside the metadata. */
export function hasBesideParts(objectFolder: string): boolean {
  return partFilesIn(objectFolder).length > 0;
}

function partFilesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter(
      (name) => PART_FILE.test(name) && statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.isFile() === true,
    );
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return [];
    throw error;
  }
}

function isLegacyFolder(folder: string): boolean {
  return folder.endsWith(`/${LEGACY_DATA_DIR}`);
}

function parentOf(folder: string): string {
  return folder.slice(0, folder.lastIndexOf('/'));
}
