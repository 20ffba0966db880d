/**
 * Identifies file systems, and lists the guarantees of the known ones. On an unknown file system, the code that
 * accesses drives relies on none of these guarantees.
 */
import * as fs from 'node:fs';
import { basename } from 'node:path';
import { isErrno } from '../base/index.js';

export interface FileSystem {
  /** The type as `mount` prints it. */
  readonly name: string;
  /**
   * True for the local file systems in `KNOWN`, all of which guarantee the following:
   * - An inode number identifies a file, under all of its hard links.
   * - Every change of a directory shows in its timestamps and is reported by inotify.
   * - A directory cannot be renamed onto one that has entries.
   * - An fsync of a new directory also makes its new parents durable.
   */
  readonly isKnown: boolean;
  /** A directory's link count is 2 plus the number of its subdirectories, or 1 if the count has overflowed. */
  readonly countsSubdirectories?: boolean;
  /** The journal is sequential, so an fsync of one directory makes all earlier changes to other directories durable. */
  readonly keepsOrder?: boolean;
  /** Removing a file waits for the device, because no journal defers the freeing of its blocks. */
  readonly freesSynchronously?: boolean;
  /** Names the ZFS pool or the Btrfs file system, whose datasets have their own `st_dev` but share their free space. */
  readonly diskId?: string;
}

/** The sizes of a file system. Blocks that are reserved for root are neither used nor free. */
export function bytesOfFileSystem(
  usage: Pick<fs.StatsFs, 'blocks' | 'bfree' | 'bavail' | 'bsize'> & { readonly frsize?: number },
): { readonly totalBytes: number; readonly usedBytes: number; readonly freeBytes: number } {
  const { blocks, bfree, bavail, bsize, frsize = 0 } = usage;
  // The block counts are in units of `frsize`. Older versions of Node.js report only `bsize`, which is usually equal,
  // but on virtiofs is the transfer size.
  const unit = frsize > 0 ? frsize : bsize;
  return { totalBytes: blocks * unit, usedBytes: (blocks - bfree) * unit, freeBytes: bavail * unit };
}

/** The `f_type` of ext4, which ext2 and ext3 share. */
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
  const diskId = ['btrfs', 'zfs'].includes(known.name) ? diskIdOf(fs.realpathSync(path), mountInfo()) : undefined;
  return {
    ...known,
    isKnown: true,
    ...(lacksJournal && { keepsOrder: false, freesSynchronously: true }),
    ...(diskId !== undefined && { diskId }),
  };
}

/**
 * The `diskId` of a path without symbolic links, given the text of `/proc/self/mountinfo`. The mount is found by path
 * instead of by device number, because a Btrfs subvolume has its own `st_dev` but need not be a mount.
 */
export function diskIdOf(path: string, mounts: string): string | undefined {
  let nearest = { point: '', type: '', source: '' };
  for (const line of mounts.split('\n')) {
    const [, escaped, type = '', source = ''] = /^(?:\S+ ){4}(\S+) .* - (\S+) (\S+)/.exec(line) ?? [];
    const point = escaped?.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
    if (point === undefined || point.length < nearest.point.length) continue;
    if (point === '/' || `${path}/`.startsWith(`${point}/`)) nearest = { point, type, source };
  }
  if (nearest.type === 'zfs') return `zfs:${nearest.source.replace(/\/.*/, '')}`;
  return nearest.type === 'btrfs' ? `btrfs:${nearest.source}` : undefined;
}

const mountInfo = (): string => kernelText(() => '/proc/self/mountinfo');

/**
 * The `major:minor` device number of a path. In `st_dev`, bits 8 to 19 are the major number, and the bits below and
 * above them form the minor number.
 */
function deviceOf(path: string): string {
  const { dev } = fs.statSync(path, { bigint: true });
  return `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`;
}

/** All FUSE file systems share one `f_type`, but the mount table tells them apart. */
function mountType(device: string): string | undefined {
  const mounts = mountInfo().split('\n');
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
