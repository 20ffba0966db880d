/**
 * The worker threads that make the file system calls of a server's drives. Each disk has its own, so a hung disk blocks
 * no other. Drives that are directories on one disk share threads, because a thread takes about 18 MB, and because the
 * calls to four such drives then need one thread wakeup instead of four.
 *
 * Each drive may also use a fixed number of the threads in libuv's pool (`poolShare`), for syncs and direct writes.
 */
import { stat } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';

import { pause } from '../../../shared/base/index.js';
import { libuvPoolSize } from '../../../shared/platform/index.js';
import { isErrno } from '../failures.js';
import type { ThreadData } from '../messages.js';
import { DriveThreads } from './drive-threads.js';
import type { DriveThread } from './thread-link.js';

/** A drive whose disk is not identified within this time gets its own thread. */
const STAT_TIMEOUT_MS = 1000;
/**
 * The threads for one disk. A single one would stall on every blocking file call; one per core would take CPU from
 * request handling.
 */
const threadsPerDisk = (processes: number): number =>
  Math.min(Math.max(2, Math.floor(availableParallelism() / 2 / processes)), THREADS_PER_DISK_MAX);
/** More threads would mostly add to the memory and the wakeups of an idle server. */
const THREADS_PER_DISK_MAX = 4;
/** The threads of libuv's pool that remain for DNS, zlib, crypto and other files, at most a quarter of it. */
const POOL_RESERVE = 8;

export class DiskThreads {
  readonly #threads = new Map<number, DriveThreads>();

  /** @param disks drive directory -> `st_dev`; other drives get their own thread */
  private constructor(
    private readonly disks: ReadonlyMap<string, number>,
    private readonly perDisk: number,
    private readonly poolShare: number,
    readonly filesMax: number,
  ) {}

  /**
   * Finds the disks that these directories are on, or will be on once they are created.
   * @param processes how many processes like this one share the CPU cores
   * @param filesMax how many files each drive may keep open
   * @param examined the directories to `stat`, which leaves out the drives that were taken offline. Each of the other
   * directories gets its own thread.
   */
  static async of(
    directories: readonly string[],
    processes = 1,
    filesMax = Infinity,
    examined = directories,
  ): Promise<DiskThreads> {
    const disks = new Map<string, number>();
    const looks = examined.map(async (directory) => disks.set(directory, await diskOf(directory)));
    await Promise.race([Promise.allSettled(looks), pause(STAT_TIMEOUT_MS, undefined)]);
    const poolSize = libuvPoolSize();
    const poolShare = Math.floor((poolSize - Math.min(POOL_RESERVE, poolSize / 4)) / directories.length);
    return new DiskThreads(new Map(disks), threadsPerDisk(processes), poolShare, filesMax);
  }

  start(drive: ThreadData): DriveThread {
    const disk = this.disks.get(drive.root);
    // If all drives are on one disk, always give them a share of libuv's pool. A hung sync there can block no other
    // disk, and syncing in the drives' own threads would delay all reads.
    const isOnlyDisk = disk !== undefined && new Set(this.disks.values()).size === 1;
    const data = { poolShare: Math.max(this.poolShare, isOnlyDisk ? 1 : 0), filesMax: this.filesMax, ...drive };
    if (disk === undefined) return new DriveThreads(1).start(data);
    let threads = this.#threads.get(disk);
    if (threads === undefined) this.#threads.set(disk, (threads = new DriveThreads(this.perDisk)));
    return threads.start(data);
  }
}

async function diskOf(directory: string): Promise<number> {
  try {
    return (await stat(directory)).dev;
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || directory === dirname(directory)) throw error;
    return diskOf(dirname(directory));
  }
}
