/** Two drive threads that outlive their drives, because starting one takes longer than most tests. */
import { arenaMemory } from '../../../src/shared/erasure/index.js';
import { DriveThreads } from '../../../src/engine/drive/local/drive-threads.js';
import { LocalDrive } from '../../../src/engine/drive/index.js';

const THREADS = 2;

/** The original `DriveThreads.start`, which the test setup replaces. */
export const startOnOwnThread: DriveThreads['start'] = Reflect.get(DriveThreads.prototype, 'start');

let threads: DriveThreads | undefined;

export const startOnKeptThread: DriveThreads['start'] = (data) => {
  if (threads === undefined) {
    threads = new DriveThreads(THREADS);
    // A thread ends when its last drive closes, so give each thread a dummy drive that never closes.
    for (let i = 0; i < THREADS; i++)
      startOnOwnThread.call(threads, { root: '/nonexistent', arena: arenaMemory(), isReadOnly: true }).unref();
  }
  return startOnOwnThread.call(threads, data);
};

export const driveAt = (path: string): LocalDrive => new LocalDrive(path, { startThread: startOnKeptThread });
