/**
 * The only asynchronous file calls of a drive's thread: those that wait for the device. They run concurrently so that
 * the file system can commit many at once, but only in the drive's share of libuv's pool, which is all that a hung
 * drive can occupy.
 */
import { close, closeSync, fdatasync, fdatasyncSync, fsync, fsyncSync, openSync, writev, writevSync } from 'node:fs';
import { dirname } from 'node:path';

import { skipBytes, toError, totalLength } from '../../../../shared/base/index.js';
import { IS_WINDOWS } from '../../../../shared/platform/index.js';
import { isErrno } from '../../failures.js';
import { divideDescriptors, SpareDescriptors } from './descriptors.js';
import type { DriveRoot } from './root.js';

/**
 * The limit on concurrent calls, even if the drive's share of libuv's pool is larger. It is also the default share, as
 * for a drive that a command opens without a server.
 */
const RUNNING_MAX = 16;

type Done = (error: Error | null, writtenBytes?: number) => void;
type Start = (done: Done) => void;

interface DeviceCalls {
  close(fd: number, done: Done): void;
  fdatasync(fd: number, done: Done): void;
  fsync(fd: number, done: Done): void;
  writev(fd: number, buffers: readonly Uint8Array[], position: number, done: Done): void;
}

const IN_POOL: DeviceCalls = {
  close: (fd, done) => close(fd, done),
  fdatasync: (fd, done) => fdatasync(fd, done),
  fsync: (fd, done) => fsync(fd, done),
  writev: (fd, buffers, position, done) => writev(fd, buffers, position, done),
};

/** Runs the calls in the drive's own thread, for a drive that has no share of libuv's pool. */
const IN_THREAD: DeviceCalls = {
  close: (fd, done) => blocking(() => closeSync(fd), done),
  fdatasync: (fd, done) => blocking(() => fdatasyncSync(fd), done),
  fsync: (fd, done) => blocking(() => fsyncSync(fd), done),
  writev: (fd, buffers, position, done) => blocking(() => writevSync(fd, buffers, position), done),
};

/** Makes the call in a turn of its own, so that the thread serves reads between two syncs. */
function blocking(call: () => number | void, done: Done): void {
  setImmediate(() => {
    let writtenBytes: number;
    try {
      writtenBytes = call() ?? 0;
    } catch (error) {
      return done(toError(error));
    }
    done(null, writtenBytes);
  });
}

export class Syncs {
  /** Limits the files that stay open while their sync or close waits in libuv's pool. */
  readonly descriptors: SpareDescriptors;
  readonly #calls: DeviceCalls;
  readonly #runningMax: number;
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  /** Directories with an fsync in progress: the running one, and the queued one after it. */
  readonly #directories = new Map<string, { last: Promise<void>; next: Promise<void> | undefined }>();

  constructor(
    private readonly root: DriveRoot,
    poolShare = RUNNING_MAX,
    filesMax = Infinity,
  ) {
    const { syncs, spare } = divideDescriptors(filesMax);
    this.descriptors = new SpareDescriptors(spare);
    this.#calls = poolShare === 0 ? IN_THREAD : IN_POOL;
    this.#runningMax = Math.min(Math.max(poolShare, 1), RUNNING_MAX, syncs);
  }

  /** Syncs the contents of an open file. */
  data(fd: number): Promise<void> {
    return this.#run((done) => this.#calls.fdatasync(fd, done));
  }

  /**
   * Makes renames between the work area (`.minio.sys/tmp`) and another directory durable. If the file system's journal
   * keeps changes in order, an fsync of the work area suffices, and all callers share it.
   */
  renames(directory: string): Promise<void> {
    return this.root.fileSystem.keepsOrder === true ? this.folder(this.root.tmp) : this.withParents(directory);
  }

  /**
   * Syncs a directory that may be new and have new parents. On an unknown file system, the parents up to the volume's
   * directory are synced too.
   */
  async withParents(directory: string): Promise<void> {
    const { fileSystem, path: root } = this.root;
    if (fileSystem.isKnown) return this.folder(directory);
    const paths = [directory];
    for (let path = dirname(directory); path.length > root.length; path = dirname(path)) paths.push(path);
    await Promise.all(paths.map((path) => this.folder(path)));
  }

  /** Closes a file that was removed, which frees its blocks. */
  close(fd: number): Promise<void> {
    return this.#run((done) => this.#calls.close(fd, done));
  }

  /** Writes all buffers at a position of a file opened for direct I/O, which waits for the device. */
  async direct(fd: number, buffers: readonly Uint8Array[], position: number): Promise<void> {
    for (let written = 0; written < totalLength(buffers);) {
      await this.#run((done) =>
        this.#calls.writev(fd, skipBytes(buffers, written), position + written, (error, count = 0) => {
          written += error === null ? count : 0;
          done(error);
        }),
      );
    }
  }

  /**
   * Syncs a directory's entries. Callers that arrive while one fsync runs share the next, so objects created
   * concurrently cost two fsyncs of their parent, not one each.
   */
  folder(path: string): Promise<void> {
    const known = this.#directories.get(path);
    if (known?.next !== undefined) return known.next;
    const start = (): Promise<void> => this.#run((done) => syncDirectory(this.#calls, path, done));
    if (known === undefined) {
      const directory = { last: start(), next: undefined };
      this.#directories.set(path, directory);
      this.#watch(path, directory.last);
      return directory.last;
    }
    known.next = known.last.then(start, start);
    return known.next;
  }

  /** When a directory's fsync ends, the queued one becomes `last`; without one, the entry is dropped. */
  #watch(path: string, sync: Promise<void>): void {
    const ended = (): void => {
      const directory = this.#directories.get(path);
      if (directory?.next === undefined) this.#directories.delete(path);
      else {
        directory.last = directory.next;
        directory.next = undefined;
        this.#watch(path, directory.last);
      }
    };
    sync.then(ended, ended);
  }

  #run(start: Start): Promise<void> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        this.#running++;
        const done = (error: Error | null): void => {
          this.#running--;
          this.#waiting.shift()?.();
          if (error === null) resolve();
          else reject(error);
        };
        try {
          start(done);
        } catch (error) {
          done(toError(error));
        }
      };
      if (this.#running < this.#runningMax) begin();
      else this.#waiting.push(begin);
    });
  }
}

function syncDirectory(calls: DeviceCalls, path: string, done: Done): void {
  // Skip the sync on Windows, where an open directory would make the rename or removal of its parents fail.
  if (IS_WINDOWS) return process.nextTick(done, null);
  const fd = openSync(path, 'r');
  calls.fsync(fd, (error) => {
    closeSync(fd);
    // Some network and FUSE file systems refuse to sync directories. Ignore that error, because they offer no other way
    // to make a rename durable.
    done(error !== null && isErrno(error, 'EINVAL', 'ENOTSUP') ? null : error);
  });
}
