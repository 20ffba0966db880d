/** Prevents output from being written to the source drives. */
import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { expandPlaces } from './format/sighting.js';

/**
 * Returns the drive that is or contains a directory, following symlinks. The directory need not exist; ranges are
 * expanded.
 */
export async function driveAround(folder: string, drives: readonly string[]): Promise<string | undefined> {
  const path = await realPathOf(resolve(folder));
  for (const drive of expandPlaces(drives)) {
    const root = await realPathOf(resolve(drive));
    if (path === root || path.startsWith(root.endsWith(sep) ? root : `${root}${sep}`)) return drive;
  }
  return undefined;
}

async function realPathOf(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : join(await realPathOf(parent), basename(path));
  }
}
