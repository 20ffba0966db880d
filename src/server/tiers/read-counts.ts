/** Counts the reads from each tier, for metrics. */
import { getOrInsert } from '../../shared/base/index.js';

/** The upper bounds of the buckets in the histogram of read durations. They are the same as MinIO's. */
export const TIER_READ_BOUNDS_SECONDS: readonly number[] = [0.01, 0.1, 1, 2, 5, 10, 60, 300, 900, 1800, Infinity];

/** The reads of one process since it started. */
export interface TierReadCounts {
  readonly tier: string;
  failed: number;
  /**
   * For each bound in `TIER_READ_BOUNDS_SECONDS`, the number of successful reads that took at most that long. The last
   * entry therefore counts all successful reads.
   */
  readonly within: number[];
}

export class TierReadCounter {
  readonly #counts = new Map<string, TierReadCounts>();

  succeeded(tier: string, durationMs: number): void {
    const { within } = this.#of(tier);
    for (const [index, bound] of TIER_READ_BOUNDS_SECONDS.entries())
      if (durationMs <= bound * 1000) within[index] = (within[index] ?? 0) + 1;
  }

  failed(tier: string): void {
    this.#of(tier).failed++;
  }

  /** Adds the counts of another process. */
  add(others: readonly TierReadCounts[]): this {
    for (const { tier, failed, within } of others) {
      const own = this.#of(tier);
      own.failed += failed;
      for (const [index, count] of within.entries()) own.within[index] = (own.within[index] ?? 0) + count;
    }
    return this;
  }

  get counts(): readonly TierReadCounts[] {
    return [...this.#counts.values()];
  }

  #of(tier: string): TierReadCounts {
    return getOrInsert(this.#counts, tier, () => ({ tier, failed: 0, within: TIER_READ_BOUNDS_SECONDS.map(() => 0) }));
  }
}
