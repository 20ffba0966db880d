/**
 * Limits V8 heap growth in a serving process. During startup, `--optimize-for-size` (bin/run.js) keeps the heaps small;
 * left on, it would compact the whole heap at each full collection and cost a third of a listing's time. Node accepts a
 * limit for the main thread's young generation only on the command line, which `mts` does not control.
 */
import { performance, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** A full collection comes when a heap has grown by this much since the last one. */
const GROWING_PERCENT = 20;

/** The main thread's young generation stops doubling at this size. Most allocations for a listing page die in it. */
const YOUNG_HEAP_BYTES = 16 * 1024 * 1024;

/** Until its event loop has worked this long, a process has little optimized code, and startup garbage to release. */
const WARM_MS = 1000;

/** Limits all heaps of this process, which mts must own. Returns the function that stops it. */
export function limitHeaps(): () => void {
  setFlagsFromString('--no-optimize-for-size');
  // In young generations this small, waiting for the helper threads of a busy machine takes longer than the collection.
  setFlagsFromString('--no-parallel-scavenge');
  setFlagsFromString(`--heap-growing-percent=${GROWING_PERCENT}`);
  const start = performance.eventLoopUtilization();
  let isWarm = false;
  const observer = new PerformanceObserver(() => {
    // After each collection: V8 sets the factor back whenever a thread starts.
    limitYoungHeap();
    if (isWarm || performance.eventLoopUtilization(start).active < WARM_MS) return;
    isWarm = true;
    keepOptimizedCode();
  });
  observer.observe({ entryTypes: ['gc'] });
  limitYoungHeap();
  return () => observer.disconnect();
}

function limitYoungHeap(): void {
  const size = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
  setFlagsFromString(`--semi-space-growth-factor=${size < YOUNG_HEAP_BYTES ? 2 : 1}`);
}

/**
 * After 8 s without load, V8 runs collections that also discard the hidden classes of finished requests, and with them
 * the optimized code of the request path. This makes them ordinary collections. Only the V8 of Node.js 24 is known to
 * have the flag, and an unknown one would print an error.
 */
function keepOptimizedCode(): void {
  if (process.versions.v8.startsWith('13.')) setFlagsFromString('--no-memory-reducer-favors-memory');
}
