/** Measures throughput on one core by CPU time, so that other load on the machine does not matter. */
const RUN_MS = 100;
const RUN_COUNT = 5;

/**
 * The best of a few runs in bytes per microsecond of CPU time (MB/s). Each call of `work` processes `byteCount` bytes.
 */
export function bestRate(byteCount: number, work: () => void): number {
  let best = 0;
  for (let i = 0; i < RUN_COUNT; i++) {
    const start = performance.now();
    const before = process.cpuUsage();
    let count = 0;
    for (; performance.now() - start < RUN_MS; count++) work();
    const { user, system } = process.cpuUsage(before);
    best = Math.max(best, (byteCount * count) / (user + system));
  }
  return best;
}
