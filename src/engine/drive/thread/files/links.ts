/**
 * Stores a short text as the target of a symbolic link, which is never followed. Write transactions and the heal
 * journal (the list of writes that other drives missed) use this. Windows lets only privileged users create symbolic
 * links, and file systems such as exFAT have none, so there the text is stored in a small file. Every platform reads
 * both kinds.
 */
import { lstatSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';

import { IS_WINDOWS } from '../../../../shared/platform/index.js';
import { isErrno, isFull, unlessErrno } from '../../failures.js';
import { unlinkIfThere } from './file-steps.js';

/** The final NUL shows that a crash has not truncated the file. */
const RECORD = /^mts-link\0([^\0]+)\0$/;
const RECORD_BYTES_MAX = 4096;

/** Throws EEXIST if `path` exists. */
export function createLink(content: string, path: string): void {
  try {
    if (!IS_WINDOWS) return symlinkSync(content, path);
  } catch (error) {
    if (!isErrno(error, 'EPERM', 'EACCES', 'ENOTSUP', 'ENOSYS')) throw error;
  }
  try {
    writeFileSync(path, `mts-link\0${content}\0`, { flag: 'wx' });
  } catch (error) {
    // Remove the incomplete file, so that the caller can retry after freeing some space.
    if (isFull(error)) unlinkIfThere(path);
    throw error;
  }
}

/** The stored text; undefined if `path` is missing, or is neither a symbolic link nor a file from `createLink`. */
export function readLink(path: string): string | undefined {
  const read = (): string | undefined => {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink() === true) return readlinkSync(path);
    if (stats?.isFile() !== true || stats.size > RECORD_BYTES_MAX) return undefined;
    return RECORD.exec(readFileSync(path, 'utf8'))?.[1];
  };
  return unlessErrno(read, 'ENOENT', 'ENOTDIR');
}
