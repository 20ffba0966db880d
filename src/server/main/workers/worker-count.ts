/** The default number of request workers. */
import { libuvPoolSize } from '../../../shared/platform/index.js';
import type { Resources } from '../process/resources.js';

const MIB = 1024 * 1024;
/** A worker's event loop, drive threads and digest threads keep about two cores busy. */
const CORES_PER_WORKER = 2;
/** Peak memory of a worker under load, and of each of its drive threads. */
const WORKER_BYTES = 250 * MIB;
const DRIVE_BYTES = 20 * MIB;
/** The threads that a worker needs for V8 and the digests. */
const WORKER_TASKS = 16;
const WORKERS_MAX = 32;

/**
 * A worker writes only some of the part files and commits nothing, so its libuv pool is smaller than the main
 * process's.
 */
export const workerPoolSize = (): number => Math.max(32, Math.ceil(libuvPoolSize() / 3));

/**
 * Divides the memory that the node's processes leave free under load. One half is split equally among the processes for
 * their Select queries, and the other goes to one large query at a time. The resident size needs no margin, because it
 * includes about 60 MiB of program files, which the kernel can reclaim.
 */
export function queryMemoryLimits(
  { memoryBytes }: Pick<Resources, 'memoryBytes'>,
  workerCount: number,
): { readonly residentBytesMax: number; readonly ownQueryBytes: number } {
  const otherCount = workerCount === 1 ? 0 : workerCount;
  const equalBytes = memoryBytes / (otherCount + 1);
  const ownQueryBytes = Math.max(0, equalBytes - WORKER_BYTES) / 2;
  return { residentBytesMax: equalBytes + otherCount * ownQueryBytes, ownQueryBytes };
}

/** The workers and the main process take at most half of the memory and tasks. 1 means a single process. */
export function defaultWorkerCount({ cores, memoryBytes, tasks }: Resources, driveCount: number): number {
  const processes = Math.min(
    memoryBytes / 2 / (WORKER_BYTES + driveCount * DRIVE_BYTES),
    tasks / 2 / (WORKER_TASKS + workerPoolSize() + driveCount),
  );
  return Math.max(1, Math.floor(Math.min(cores / CORES_PER_WORKER, processes - 1, WORKERS_MAX)));
}
