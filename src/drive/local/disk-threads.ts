/**
 * The threads of a server's drives. Each disk has its own, so a hung disk blocks no other. Drives that are directories
 * on one disk share threads: one wakeup for a set's four drives costs a quarter, and a thread takes about 18 MB.
 */
import { stat } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';

import { pause } from '../../base/index.js';
import { isErrno } from '../failures.js';
import type { ThreadData } from '../messages.js';
import { DriveThreads } from './drive-threads.js';
import type { DriveThread } from './thread-link.js';

/** A drive whose disk is not identified within this time gets its own thread. */
const LOOK_MS = 1000;
/** A single thread would stall on every blocking file call; one per core would take CPU from request handling. */
const threadsPerDisk = (processes: number): number =>
  Math.min(Math.max(2, Math.floor(availableParallelism() / 2 / processes)), THREADS_PER_DISK_MAX);
/** More would mostly add to the memory and the wakeups of an idle server. */
const THREADS_PER_DISK_MAX = 4;

export class DiskThreads {
  readonly #threads = new Map<number, DriveThreads>();

  /** @param disks drive directory -> `st_dev`; other drives get their own thread */
  private constructor(
    private readonly disks: ReadonlyMap<string, number>,
    private readonly perDisk: number,
  ) {}

  /**
   * Finds the disks that these directories are on, or will be on once they are created.
   * @param processes how many processes like this one share the CPU cores
   */
  static async of(folders: readonly string[], processes = 1): Promise<DiskThreads> {
    const disks = new Map<string, number>();
    const looks = folders.map(async (folder) => disks.set(folder, await diskOf(folder)));
    await Promise.race([Promise.allSettled(looks), pause(LOOK_MS, undefined)]);
    return new DiskThreads(new Map(disks), threadsPerDisk(processes));
  }

  start(data: ThreadData): DriveThread {
    const disk = this.disks.get(data.root);
    if (disk === undefined) return new DriveThreads(1).start(data);
    let threads = this.#threads.get(disk);
    if (threads === undefined) this.#threads.set(disk, (threads = new DriveThreads(this.perDisk)));
    return threads.start(data);
  }
}

async function diskOf(folder: string): Promise<number> {
  try {
    return (await stat(folder)).dev;
  } catch (error) {
    if (!isErrno(error, 'ENOENT') || folder === dirname(folder)) throw error;
    return diskOf(dirname(folder));
  }
}
