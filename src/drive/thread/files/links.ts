/**
 * Transactions and the heal journal record short texts as symbolic links, which are never followed. Windows lets only
 * privileged users create those, so there a record is a small file. Every platform reads both kinds.
 */
import { lstatSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';

import { IS_WINDOWS } from '../../../platform/index.js';
import { unlessErrno } from '../../failures.js';

/** The final NUL shows that a crash has not truncated the file. */
const RECORD = /^mts-link\0([^\0]+)\0$/;
const RECORD_BYTES_MAX = 4096;

/** Throws EEXIST if `path` exists. */
export function createLink(content: string, path: string): void {
  if (IS_WINDOWS) writeFileSync(path, `mts-link\0${content}\0`, { flag: 'wx' });
  else symlinkSync(content, path);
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
