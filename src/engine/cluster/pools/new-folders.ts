/** Creates missing drive directories. */
import { mkdir, rmdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import type { DriveEndpoint } from '../layout/endpoints.js';

/** Tracks the directories created for new drives, including parents, so that a failed start leaves none behind. */
export class NewDirectories {
  /** Drive directory -> the topmost directory created for it. */
  readonly #uppermost = new Map<string, string>();

  async make({ path }: DriveEndpoint): Promise<void> {
    const uppermost = await mkdir(path, { recursive: true });
    if (uppermost !== undefined) this.#uppermost.set(path, uppermost);
  }

  /** Rejects if a directory is no longer empty; its contents are kept. */
  async remove({ path }: DriveEndpoint): Promise<void> {
    const uppermost = this.#uppermost.get(path) ?? path;
    for (let folder = path; folder.length >= uppermost.length; folder = dirname(folder)) await rmdir(folder);
  }
}

/** Recreates the directory of a lost drive; see PoolContext. */
export async function recreateDirectory(
  path: string,
  deviceId: number | undefined,
  allowRootDrive: boolean,
): Promise<boolean> {
  const [parent, root] = await Promise.all([stat(dirname(path)), stat('/')]);
  if ((deviceId !== undefined && parent.dev !== deviceId) || (parent.dev === root.dev && !allowRootDrive)) return false;
  await mkdir(path);
  return true;
}
