/** Creates missing drive directories. */
import { mkdir, rmdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import type { DriveEndpoint } from '../layout/endpoints.js';
import { DRIVE_DIRECTORY_MODE } from '../../../shared/platform/index.js';

/** Tracks the directories created for new drives, including parents, so that a failed start leaves none behind. */
export class NewDirectories {
  /** Drive directory -> the topmost directory created for it. */
  readonly #uppermost = new Map<string, string>();

  async make({ path }: DriveEndpoint): Promise<void> {
    const uppermost = await createDriveDirectory(path);
    if (uppermost !== undefined) this.#uppermost.set(path, uppermost);
  }

  /** Rejects if a directory is no longer empty; its contents are kept. */
  async remove({ path }: DriveEndpoint): Promise<void> {
    const uppermost = this.#uppermost.get(path) ?? path;
    for (let folder = path; folder.length >= uppermost.length; folder = dirname(folder)) await rmdir(folder);
  }
}

/**
 * Creates a drive's directory and returns the topmost directory that was created. Parents get the default permissions,
 * because other users' drives may be below them too.
 */
export async function createDriveDirectory(path: string): Promise<string | undefined> {
  const parent = await mkdir(dirname(path), { recursive: true });
  const own = await mkdir(path, { recursive: true, mode: DRIVE_DIRECTORY_MODE });
  return parent ?? own;
}

/**
 * Recreates the missing directory of a drive and returns true. Returns false instead if the disk may merely be
 * unmounted, which is the case if the parent directory is not on the device that the drive was last seen on
 * (`deviceId`), or if it is on the root device and `allowRootDrive` is false.
 */
export async function recreateDirectory(
  path: string,
  deviceId: number | undefined,
  allowRootDrive: boolean,
): Promise<boolean> {
  const [parent, root] = await Promise.all([stat(dirname(path)), stat('/')]);
  if ((deviceId !== undefined && parent.dev !== deviceId) || (parent.dev === root.dev && !allowRootDrive)) return false;
  await mkdir(path, DRIVE_DIRECTORY_MODE);
  return true;
}
