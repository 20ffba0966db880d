/**
 * Transactions and the heal journal record short texts as symbolic links, which are never followed. Windows lets only
 * privileged users create those, and file systems such as exFAT have none, so there a record is a small file. Every
 * platform reads both kinds.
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

/** Undefined if `path` is missing or something else. */
export function readLink(path: string): string | undefined {
  const read = (): string | undefined => {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink() === true) return readlinkSync(path);
    if (stats?.isFile() !== true || stats.size > RECORD_BYTES_MAX) return undefined;
    return RECORD.exec(readFileSync(path, 'utf8'))?.[1];
  };
  return unlessErrno(read, 'ENOENT', 'ENOTDIR');
}
