const UNTIL_MS = 3000;
let isDeferred = false;

/**
 * Keeps V8's optimizing compilers off for the first seconds of a command. Until then they would take up to a third of the
 * CPU time, more than they save. Built-in modules and threads should be loaded within `afterMs`, because a
 * changed flag invalidates their code cache.
 */
export function deferOptimization(afterMs: number): void {
  if (isDeferred) return;
  isDeferred = true;
  const setFlag = (flag: string) => (): void => process.getBuiltinModule('node:v8').setFlagsFromString(flag);
  // On a busy machine, waiting for the helper threads takes longer than the collection of the young generation.
  // By default, a full collection starts as soon as the young generation has grown, although there is little to free.
  const early = '--no-turbofan --no-maglev --no-parallel-scavenge --incremental-marking-hard-trigger=90';
  setTimeout(setFlag(early), afterMs).unref();
  // The young generation is large enough by then. Node.js 24 would let it grow to 128 MB.
  setTimeout(setFlag('--turbofan --semi-space-growth-factor=1 --incremental-marking-hard-trigger=0'), UNTIL_MS).unref();
}
