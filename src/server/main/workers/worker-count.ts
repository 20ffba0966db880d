/** The default number of request workers (child processes that serve S3 requests), and their resource limits. */
import { libuvPoolSize } from '../../../shared/platform/index.js';
import type { Resources } from '../process/resources.js';

const MIB = 1024 * 1024;
/** A worker's event loop, its threads for drive I/O and its hashing threads keep about two cores busy. */
const CORES_PER_WORKER = 2;
/** Peak memory of a worker under load, and of each of its drive threads. */
const WORKER_BYTES = 250 * MIB;
const DRIVE_BYTES = 20 * MIB;
/** The number of threads that a worker needs for V8 and for hashing. */
const WORKER_TASKS = 16;
const WORKERS_MAX = 32;

/**
 * A worker writes only some of the part files and commits nothing, so its libuv pool is smaller than the main
 * process's.
 */
export const workerPoolSize = (): number => Math.max(32, Math.ceil(libuvPoolSize() / 3));

/**
 * Divides the memory that the node's processes leave free under load among S3 Select queries. One half is split equally
 * among the processes: `ownQueryBytes` each. The other half goes to one large query at a time, in any process.
 * `residentBytesMax` is the resident size that a process may reach while it runs that query. This limit needs no safety
 * margin, because the resident size includes about 60 MiB of program files, which the kernel can reclaim.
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

/**
 * Chooses the count so that the workers and the main process take at most half of the memory, and half of the limit on
 * processes and threads (`tasks`). 1 means a single process without workers.
 */
export function defaultWorkerCount({ cores, memoryBytes, tasks }: Resources, driveCount: number): number {
  const processes = Math.min(
    memoryBytes / 2 / (WORKER_BYTES + driveCount * DRIVE_BYTES),
    tasks / 2 / (WORKER_TASKS + workerPoolSize() + driveCount),
  );
  return Math.max(1, Math.floor(Math.min(cores / CORES_PER_WORKER, processes - 1, WORKERS_MAX)));
}
