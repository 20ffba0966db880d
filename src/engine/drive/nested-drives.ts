/**
 * Finds drives inside a directory. They occur if a resize reuses a disk: the old drive is the mount point itself, and
 * the new drive is a subdirectory of it.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { rethrowShortage } from '../../shared/base/index.js';
import { decodeFormatJson, SYSTEM_VOLUME } from '../../shared/format/index.js';

export interface NestedDrive {
  readonly path: string;
  /** Undefined if its format.json is unreadable. */
  readonly deploymentId: string | undefined;
}

const formatFile = (directory: string): string => join(directory, SYSTEM_VOLUME, 'format.json');

/**
 * True if the directory has a format.json that is a file. If a bucket holds the backup of a drive, its format.json is
 * an object, which is stored as a directory.
 */
export const isDriveDirectory = (directory: string): boolean =>
  existsSync(formatFile(directory)) && !existsSync(`${formatFile(directory)}/`);

/** Looks one level deep. Throws what the file system throws for the directory itself. */
export function nestedDrives(directory: string): NestedDrive[] {
  return readdirSync(directory)
    .map((name) => join(directory, name))
    .filter(isDriveDirectory)
    .map((path) => ({ path, deploymentId: deploymentOf(path) }));
}

function deploymentOf(directory: string): string | undefined {
  try {
    return decodeFormatJson(readFileSync(formatFile(directory))).deploymentId;
  } catch (error) {
    return rethrowShortage(error);
  }
}
