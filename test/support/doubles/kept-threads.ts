/** Drives as a server has them on one disk, on two threads that outlive them: to start one takes longer than most tests. */
import { arenaMemory } from '../../../src/shared/erasure/index.js';
import { DriveThreads } from '../../../src/engine/drive/local/drive-threads.js';
import { LocalDrive } from '../../../src/engine/drive/index.js';

const THREADS = 2;

const threads = new DriveThreads(THREADS);
// A thread ends with the last drive it answers for.
for (let i = 0; i < THREADS; i++)
  threads.start({ root: '/nonexistent', arena: arenaMemory(), isReadOnly: true }).unref();

export const driveAt = (path: string): LocalDrive =>
  new LocalDrive(path, { startThread: (data) => threads.start(data) });
