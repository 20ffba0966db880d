/** Divides the runs of a slow property-based test among several tests, so that each stays within its time limit. */
import fc from 'fast-check';

export interface Batch {
  readonly seed: number;
  readonly numRuns: number;
}

/** The first batch has the seed of the run. */
export function batchesOf(total: number, size: number): Batch[] {
  const { seed = 0 } = fc.readConfigureGlobal();
  return Array.from({ length: Math.ceil(total / size) }, (_, index) => ({
    seed: seed + index,
    numRuns: Math.min(size, total - index * size),
  }));
}
