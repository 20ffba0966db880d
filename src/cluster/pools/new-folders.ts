/** Folders of drives that have none yet. */
import { mkdir, rmdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

import type { DriveEndpoint } from '../layout/endpoints.js';

/** Those of new drives, with the ones above them: a start that comes to nothing leaves none. */
export class NewDirectories {
  /** Drive's folder -> the uppermost that was made for it. */
  readonly #uppermost = new Map<string, string>();

  async make({ path }: DriveEndpoint): Promise<void> {
    const uppermost = await mkdir(path, { recursive: true });
    if (uppermost !== undefined) this.#uppermost.set(path, uppermost);
  }

  /** Rejects where something was put in, which stays. */
  async remove({ path }: DriveEndpoint): Promise<void> {
    const uppermost = this.#uppermost.get(path) ?? path;
    for (let folder = path; folder.length >= uppermost.length; folder = dirname(folder)) await rmdir(folder);
  }
}

/** Makes the folder of a lost drive again; see PoolContext. */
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
