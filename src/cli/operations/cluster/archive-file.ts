/** Saves archives that contain secrets, in files that only their owner can read. */
import { access, constants, lstat, realpath, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { rename } from '../../../shared/platform/index.js';

/** Links to a file that a process has open. Replacing that file would leave the process with the old one. */
const OPEN_FILE = /^\/(?:dev\/std|dev\/fd\/|proc\/)/;

/** Throws if `saveArchive` would fail for the path, so that a command can refuse it before it does slow work. */
export async function checkArchivePath(file: string): Promise<void> {
  const target = await stat(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT' || file === '') throw error;
  });
  if (target?.isDirectory() === true || file.endsWith('/')) throw new Error('It is a directory; specify a file name');
  const path = await followLink(file);
  const isReplaced = target === undefined || (await lstat(path)).isFile();
  await access(isReplaced ? dirname(path) : path, constants.W_OK);
}

/**
 * Writes atomically. An existing regular file is kept, also behind a symbolic link: it is renamed with a timestamp
 * suffix. Anything else at the path, such as a pipe, a device or a dangling link, is written to directly.
 */
export async function saveArchive(file: string, bytes: Uint8Array): Promise<void> {
  const path = await followLink(file);
  const there = await lstat(path).catch(() => undefined);
  if (there !== undefined && !there.isFile()) return writeFile(path, bytes, { mode: 0o600 });
  const fresh = `${path}.${process.pid}`;
  await writeFile(fresh, bytes, { mode: 0o600, flag: 'wx' });
  if (there !== undefined) await rename(path, `${path}.${new Date().toISOString().replaceAll(':', '-')}`);
  await rename(fresh, path);
}

/** The real path if `file` leads to a regular file, and otherwise `file` itself. */
async function followLink(file: string): Promise<string> {
  if (OPEN_FILE.test(file)) return file;
  try {
    const path = await realpath(file);
    // Unlike `stat`, `realpath` resolves even a link that the kernel refuses to follow, such as another user's in /tmp.
    const [followed, real] = await Promise.all([stat(file), lstat(path)]);
    return real.isFile() && real.dev === followed.dev && real.ino === followed.ino ? path : file;
  } catch {
    return file;
  }
}
