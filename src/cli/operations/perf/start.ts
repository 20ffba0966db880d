/** The load generator's entry point. Loads the rest only when a run begins. */
import type { PerfEndpoint } from './light-signer.js';
import type { PerfOptions, PerfResult } from './run.js';

export { PERF_OPS, type PerfOp } from './workload.js';
export type { PerfEndpoint } from './light-signer.js';
export type { PerfOptions, PerfResult, PerfRow } from './run.js';

/**
 * Runs the operations sequentially, at one endpoint or alternating between two, and yields each result as it completes.
 */
export async function* runPerf(endpoints: readonly PerfEndpoint[], options: PerfOptions): AsyncGenerator<PerfResult> {
  const run = await import('./run.js');
  yield* run.runPerf(endpoints, options);
}
