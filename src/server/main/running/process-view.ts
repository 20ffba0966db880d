/**
 * Compares the paths of another process with those of this one. In a container, the same path can be another directory.
 */
import { realpath } from 'node:fs/promises';
import { posix } from 'node:path';

import { identityOf } from '../../../shared/platform/index.js';
import { readOfProcess } from './processes.js';

interface Mount {
  readonly id: string;
  readonly parent: string;
  readonly device: string;
  /** The directory within the file system that appears at the mount point: `/`, except for a bind mount. */
  readonly root: string;
  readonly point: string;
}

/**
 * Returns a function that takes a path as the process `pid` sees it, and finds the path in `own` that is the same
 * directory. `own` holds paths as this process sees them.
 */
export async function directoryFinder(
  pid: string,
  own: readonly string[],
): Promise<(path: string) => Promise<string | undefined>> {
  const identities: (string | undefined)[] = [];
  for (const path of own) identities.push(await identityOf(path));
  const byIdentity = async (path: string): Promise<string | undefined> =>
    own[identities.indexOf((await identityOf(path)) ?? '')];
  if ((await identityOf(`/proc/${pid}/root/`)) !== undefined)
    return (path) => byIdentity(`/proc/${pid}/${posix.isAbsolute(path) ? 'root' : 'cwd'}/${path}`);

  // The process belongs to another user, so its root directory cannot be read. Compare the mount tables instead.
  const [ownMounts, itsMounts] = await Promise.all([mountsOf('self'), mountsOf(pid)]);
  const real = await Promise.all(own.map((path) => realpath(path).catch(() => '')));
  const locations = real.map((path) => locationOf(path, ownMounts));
  return async (path) => {
    const location = locationOf(path, itsMounts);
    if (location === undefined) return undefined;
    return location === locationOf(path, ownMounts) ? byIdentity(path) : own[locations.indexOf(location)];
  };
}

async function mountsOf(pid: string): Promise<Mount[]> {
  const unescaped = (text: string): string =>
    text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(parseInt(digits, 8)));
  return (await readOfProcess(pid, 'mountinfo')).split('\n').flatMap((line) => {
    const [id = '', parent = '', device = '', root = '', point] = line.split(' ').map(unescaped);
    return point === undefined ? [] : { id, parent, device, root, point };
  });
}

/** The file system of an absolute path and the path within it, without following links. */
function locationOf(path: string, mounts: readonly Mount[]): string | undefined {
  if (!posix.isAbsolute(path)) return undefined;
  const whole = posix.join(path, '/');
  const above = mounts.filter(({ point }) => whole.startsWith(posix.join(point, '/')));
  // If two of these mounts have the same parent mount, the one with the shorter mount point hides the other.
  above.sort((one, other) => one.point.length - other.point.length);
  let found = above.find(({ id, parent }) => id === parent || !above.some((other) => other.id === parent));
  for (
    let next = found;
    next !== undefined;
    next = above.find(({ id, parent }) => parent === found?.id && id !== parent)
  )
    found = next;
  return found && `${found.device} ${posix.join(found.root, whole.slice(found.point.length), '/')}`;
}
