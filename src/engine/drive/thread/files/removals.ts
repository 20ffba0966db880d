/**
 * Unlinks files that are no longer visible, in time slices between other calls so a big tree does not block the drive.
 */
import { rmdirSync, unlinkSync, type Dirent } from 'node:fs';

import { isErrno } from '../../failures.js';
import { entriesIn } from './entries.js';

/** The length of a time slice, after which the drive's other calls can run. */
const SLICE_MS = 2;

const ENTRIES_PER_READ = 256;

/** A directory whose contents are being removed. */
interface OpenDirectory {
  readonly path: string;
  /** Entries that were read and are still to be removed. */
  readonly files: string[];
  /** Undefined once all entries are read. */
  entries: Generator<Dirent, void> | undefined;
}

interface Job {
  /** Holds the path of the file or directory to remove; empty once its removal has begun. */
  readonly files: string[];
  /** Deepest last. */
  readonly directories: OpenDirectory[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class Removals {
  readonly #jobs: Job[] = [];
  #isScheduled = false;

  /** Removes a file or directory tree, ignoring missing files. A small tree is gone when this returns. */
  tree(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#jobs.push({ directories: [], files: [path], resolve, reject });
      if (!this.#isScheduled) this.#slice();
    });
  }

  #slice(): void {
    this.#isScheduled = false;
    const endMs = performance.now() + SLICE_MS;
    for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
      try {
        while (removeNext(job)) {
          if (performance.now() < endMs) continue;
          this.#isScheduled = true;
          setImmediate(() => this.#slice());
          return;
        }
        job.resolve();
      } catch (error) {
        for (const directory of job.directories) directory.entries?.return();
        job.reject(error);
      }
      this.#jobs.shift();
    }
  }
}

/** Removes one entry of a job; false when nothing is left. */
function removeNext(job: Job): boolean {
  const directory = job.directories.at(-1);
  const file = (directory ?? job).files.pop();
  if (file !== undefined) {
    try {
      unlinkSync(file);
    } catch (error) {
      if (isErrno(error, 'EISDIR', 'EPERM')) job.directories.push({ path: file, files: [], entries: entriesIn(file) });
      else if (!isErrno(error, 'ENOENT', 'ENOTDIR')) throw error;
    }
    return true;
  }
  if (directory === undefined) return false;
  if (directory.entries !== undefined) {
    readMore(directory, directory.entries);
    return true;
  }
  job.directories.pop();
  try {
    rmdirSync(directory.path);
  } catch (error) {
    // An entry was created in the meantime: leave the directory to its writer.
    if (!isErrno(error, 'ENOENT', 'ENOTEMPTY', 'EEXIST')) throw error;
  }
  return true;
}

function readMore(directory: OpenDirectory, entries: Generator<Dirent, void>): void {
  try {
    for (let entry = entries.next(); entry.done !== true; entry = entries.next())
      if (directory.files.push(`${directory.path}/${entry.value.name}`) === ENTRIES_PER_READ) return;
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
  }
  directory.entries = undefined;
}
