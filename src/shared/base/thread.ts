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
  // Create the flag that tells all threads of a burst of load now, because the new thread shares it only if it already
  // exists.
  burstFlag();
  // Threads inherit Node's flags. After `node --input-type=module -e ...` the thread would fail to start, because Node
  // rejects that flag for a script file, so it then gets no flags.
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
