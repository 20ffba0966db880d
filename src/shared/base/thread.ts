import type { Worker, WorkerOptions } from 'node:worker_threads';
import { burstFlag } from './request-memory.js';

/**
 * A thread that runs a script of this project.
 * @param youngHeapMb limit of the heap's young generation
 * @param options.oldHeapMb limit of the old generation; a thread that exceeds it fails with ERR_WORKER_OUT_OF_MEMORY
 */
export function startThread(
  script: URL,
  youngHeapMb: number,
  { oldHeapMb, ...options }: Pick<WorkerOptions, 'name' | 'workerData' | 'env'> & { readonly oldHeapMb?: number } = {},
): Worker {
  // `burstFlag` creates the shared flag that tells all threads when the process is under a burst of load. Call it
  // first, because the new thread shares the flag only if the flag exists when the thread starts.
  burstFlag();
  // Threads inherit Node's flags. After `node --input-type=module -e ...` the thread would fail to start, because Node
  // rejects `--input-type` for a script file. In that case, start the thread without any flags.
  const isInherited = process.execArgv.some((flag) => flag.startsWith('--input-type'));
  return new (process.getBuiltinModule('node:worker_threads').Worker)(script, {
    ...options,
    ...(isInherited && { execArgv: [] }),
    resourceLimits: {
      maxYoungGenerationSizeMb: youngHeapMb,
      ...(oldHeapMb !== undefined && { maxOldGenerationSizeMb: oldHeapMb }),
    },
  });
}
