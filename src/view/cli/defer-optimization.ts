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
  setTimeout(setFlag('--no-turbofan --no-maglev --no-parallel-scavenge'), afterMs).unref();
  // The young generation is large enough by then. Node.js 24 would let it grow to 128 MB.
  setTimeout(setFlag('--turbofan --semi-space-growth-factor=1'), UNTIL_MS).unref();
}
