/** Detects whether a file system persists directory changes in the order in which they were made. */
import { readFileSync, readlinkSync, statfsSync, statSync } from 'node:fs';
import { basename } from 'node:path';

import { isErrno } from '../../failures.js';

const EXT4 = 0xef53;
const XFS = 0x58465342;

/**
 * True if an fsync of one directory also makes all earlier changes to other directories durable: the journals of XFS
 * and ext4 are sequential. ext4 can be created without a journal.
 */
export function keepsOrder(path: string): boolean {
  const { type } = statfsSync(path);
  if (type === XFS) return true;
  if (type !== EXT4) return false;
  try {
    // st_dev as Linux packs it: 12 bits of the major number above 8 bits of the minor, whose upper bits come on top.
    const { dev } = statSync(path, { bigint: true });
    const device = `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`;
    const name = basename(readlinkSync(`/sys/dev/block/${device}`));
    return /^\d/.test(readFileSync(`/sys/fs/ext4/${name}/journal_task`, 'utf8'));
  } catch (error) {
    // Unknown without /sys.
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'EACCES')) return false;
    throw error;
  }
}

/** True for ext4 without a journal. A journal defers the freeing of blocks to its next commit. */
export function freesSynchronously(path: string): boolean {
  return statfsSync(path).type === EXT4 && !keepsOrder(path);
}
