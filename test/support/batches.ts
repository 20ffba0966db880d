/** Divides the cases of a slow property among several tests, so that none does more work than its time limit is meant for. */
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
