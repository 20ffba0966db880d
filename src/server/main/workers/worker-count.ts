/** The default number of request workers. */
import type { Resources } from '../process/resources.js';

const MIB = 1024 * 1024;
/** A worker's event loop, drive threads and digest threads keep about two cores busy. */
const CORES_PER_WORKER = 2;
/** Peak memory of a worker under load, and of each of its drive threads. */
const WORKER_BYTES = 250 * MIB;
const DRIVE_BYTES = 20 * MIB;
/** The libuv pool, and the threads of V8 and the digests. */
const WORKER_TASKS = 48;
const WORKERS_MAX = 32;

/** The workers and the main process take at most half of the memory and tasks. 1 means a single process. */
export function defaultWorkerCount({ cores, memoryBytes, tasks }: Resources, driveCount: number): number {
  const processes = Math.min(
    memoryBytes / 2 / (WORKER_BYTES + driveCount * DRIVE_BYTES),
    tasks / 2 / (WORKER_TASKS + driveCount),
  );
  return Math.max(1, Math.floor(Math.min(cores / CORES_PER_WORKER, processes - 1, WORKERS_MAX)));
}
