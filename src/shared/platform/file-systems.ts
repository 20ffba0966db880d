/** What each file system is known to support. Drives take no shortcut on one that is not in this table. */
import * as fs from 'node:fs';
import { basename } from 'node:path';
import { isErrno } from '../base/index.js';

export interface FileSystem {
  /** The type as `mount` prints it. */
  readonly name: string;
  /**
   * True for a local file system of the table, all of which guarantee the following:
   * - An inode number identifies a file, under all of its hard links.
   * - Every change of a directory shows in its timestamps and is reported by inotify.
   * - A directory cannot be renamed onto one that has entries.
   * - An fsync of a new directory also makes its new parents durable.
   */
  readonly isKnown: boolean;
  /** A directory has two links and one for each subdirectory, or one link if the count has overflowed. */
  readonly countsSubdirectories?: boolean;
  /** The journal is sequential, so an fsync of one directory makes all earlier changes to other directories durable. */
  readonly keepsOrder?: boolean;
  /** Removing a file waits for the device, because no journal defers the freeing of its blocks. */
  readonly freesSynchronously?: boolean;
}

/** ext2 and ext3 have the same number. */
const EXT4 = 0xef53;

/** The keys are the values of `f_type` on Linux. */
const KNOWN = new Map<number, Omit<FileSystem, 'isKnown'>>([
  [EXT4, { name: 'ext4', countsSubdirectories: true, keepsOrder: true }],
  [0x58465342, { name: 'xfs', countsSubdirectories: true, keepsOrder: true }],
  [0x01021994, { name: 'tmpfs', countsSubdirectories: true }],
  [0x9123683e, { name: 'btrfs' }],
  [0x2fc12fc1, { name: 'zfs' }],
  [0xf2f52010, { name: 'f2fs' }],
  [0x794c7630, { name: 'overlay' }],
]);

export const UNKNOWN_FILE_SYSTEM: FileSystem = { name: 'unknown', isKnown: false };

export function isKnownFileSystem(type: string): boolean {
  return [...KNOWN.values()].some(({ name }) => name === type.replace(/^ext[23]$/, 'ext4'));
}

/** The file system that holds a path. Throws what the file system throws. */
export function fileSystemAt(path: string): FileSystem {
  if (process.platform !== 'linux') return UNKNOWN_FILE_SYSTEM;
  const { type } = fs.statfsSync(path);
  const known = KNOWN.get(type);
  if (known === undefined) return { name: mountType(deviceOf(path)) ?? UNKNOWN_FILE_SYSTEM.name, isKnown: false };
  const lacksJournal = type === EXT4 && !hasJournal(deviceOf(path));
  return { ...known, isKnown: true, ...(lacksJournal && { keepsOrder: false, freesSynchronously: true }) };
}

/** Linux packs 12 bits of the major number above 8 bits of the minor, whose upper bits come on top. */
function deviceOf(path: string): string {
  const { dev } = fs.statSync(path, { bigint: true });
  return `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`;
}

/** All FUSE file systems share one `f_type`, but the mount table tells them apart. */
function mountType(device: string): string | undefined {
  const mounts = kernelText(() => '/proc/self/mountinfo').split('\n');
  return / - (\S+)/.exec(mounts.find((line) => line.split(' ')[2] === device) ?? '')?.[1];
}

function hasJournal(device: string): boolean {
  const name = (): string => basename(fs.readlinkSync(`/sys/dev/block/${device}`));
  return /^\d/.test(kernelText(() => `/sys/fs/ext4/${name()}/journal_task`));
}

/** The result is empty where /proc or /sys is not available. */
function kernelText(path: () => string): string {
  try {
    return fs.readFileSync(path(), 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR', 'EACCES', 'EPERM')) return '';
    throw error;
  }
}
