import { realpath } from 'node:fs/promises';
import { isErrno } from '../../../shared/base/index.js';
import { basename, dirname, join, resolve } from '../../../shared/platform/index.js';

/** The path of a directory without symbolic links, and with a trailing slash. The directory need not exist yet. */
export async function realDirectory(text: string): Promise<string> {
  const path = resolve(text);
  try {
    return join(await realpath(path), '/');
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || dirname(path) === path) throw error;
    return join(await realDirectory(dirname(path)), basename(path), '/');
  }
}
