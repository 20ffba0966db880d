/**
 * Limits V8 heap growth in a server or a long transfer, by setting V8 flags at run time. Node.js accepts a size limit
 * for the main thread's young generation only on its command line, which `mts` does not control.
 * docs/internals/runtime.md has the measured gain of each flag.
 */

/** A full collection comes when a heap has grown by this much since the last one. */
const GROWING_PERCENT = 20;

/** A command's young generation stops doubling at this size. Most allocations for a listing page die in it. */
const COMMAND_YOUNG_BYTES = 16 * 1024 * 1024;
/**
 * The same for a server's main thread. With half of this, the objects of a bulk delete's concurrent deletions outlive
 * two collections, and collecting them in the old generation adds a sixth to the CPU time.
 */
const SERVER_YOUNG_BYTES = 32 * 1024 * 1024;

/**
 * Limits all heaps of this process, so call it only if mts is not embedded in another program. Returns a function that
 * stops the monitoring of the young generation.
 */
export function limitHeaps(): () => void {
  process.getBuiltinModule('node:v8').setFlagsFromString(`--heap-growing-percent=${GROWING_PERCENT}`);
  return limitYoungGeneration(SERVER_YOUNG_BYTES);
}

/** Limits only the main thread's young generation. Returns a function that stops monitoring it. */
export function limitYoungGeneration(bytesMax = COMMAND_YOUNG_BYTES): () => void {
  const { PerformanceObserver } = process.getBuiltinModule('node:perf_hooks');
  // V8 resets `--semi-space-growth-factor` whenever a thread starts, so it is set again after each collection.
  const observer = new PerformanceObserver(() => limitYoungHeap(bytesMax));
  observer.observe({ entryTypes: ['gc'] });
  limitYoungHeap(bytesMax);
  return () => observer.disconnect();
}

function limitYoungHeap(bytesMax: number): void {
  const { getHeapSpaceStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8');
  const size = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
  setFlagsFromString(`--semi-space-growth-factor=${size < bytesMax ? 2 : 1}`);
}
