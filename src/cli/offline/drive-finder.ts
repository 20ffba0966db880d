/** Finds the drive that contains a directory, so that commands can refuse to write their output to a source drive. */
import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { expandLocations } from './format/observation.js';

/**
 * Returns a function that finds the drive that is or contains a directory, following symlinks. The directory need not
 * exist. Ranges in `drives`, such as `/data{1...4}`, are expanded.
 */
export function driveFinder(drives: readonly string[]): (folder: string) => Promise<string | undefined> {
  const roots = Promise.all(
    expandLocations(drives).map(async (drive) => ({ drive, root: await realPathOf(resolve(drive)) })),
  );
  return async (folder) => {
    const path = await realPathOf(resolve(folder));
    const contains = (root: string): boolean =>
      path === root || path.startsWith(root.endsWith(sep) ? root : `${root}${sep}`);
    return (await roots).find(({ root }) => contains(root))?.drive;
  };
}

async function realPathOf(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : join(await realPathOf(parent), basename(path));
  }
}
