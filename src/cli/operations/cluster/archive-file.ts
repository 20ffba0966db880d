/** Saves archives that contain secrets, in files that only their owner can read. */
import { access, constants, lstat, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { rename } from '../../../shared/platform/index.js';

/** Throws if `saveArchive` would fail for the path, so that a command can refuse it before it does slow work. */
export async function checkArchivePath(file: string): Promise<void> {
  const target = await stat(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT' || file === '') throw error;
  });
  if (target?.isDirectory() === true || file.endsWith('/')) throw new Error('It is a directory; specify a file name');
  const isReplaced = target === undefined || (await lstat(file)).isFile();
  await access(isReplaced ? dirname(file) : file, constants.W_OK);
}

/**
 * Writes atomically. An existing regular file is kept: it is renamed with a timestamp suffix. Anything else at the
 * path, such as a pipe, a device or a symbolic link, is written to directly.
 */
export async function saveArchive(file: string, bytes: Uint8Array): Promise<void> {
  const there = await lstat(file).catch(() => undefined);
  if (there !== undefined && !there.isFile()) return writeFile(file, bytes);
  const fresh = `${file}.${process.pid}`;
  await writeFile(fresh, bytes, { mode: 0o600, flag: 'wx' });
  if (there !== undefined) await rename(file, `${file}.${new Date().toISOString().replaceAll(':', '-')}`);
  await rename(fresh, file);
}
