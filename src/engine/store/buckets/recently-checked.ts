/** Caches the bucket existence check that every request makes. */
import type { Clock } from '../../../shared/base/index.js';

const RECHECK_MS = 1000;
const CHECKED_MAX = 10_000;

export class RecentlyChecked {
  readonly #checkedMs = new Map<string, number>();

  constructor(
    private readonly checkBucket: (bucket: string) => Promise<void>,
    private readonly clock: Clock,
  ) {}

  /** Throws bucket-not-found, read-quorum. */
  async check(bucket: string): Promise<void> {
    const nowMs = this.clock.monotonicMs();
    const checkedMs = this.#checkedMs.get(bucket);
    if (checkedMs !== undefined && nowMs - checkedMs < RECHECK_MS) return;
    await this.checkBucket(bucket);
    if (this.#checkedMs.size >= CHECKED_MAX) this.#checkedMs.clear();
    this.#checkedMs.set(bucket, nowMs);
  }

  invalidate(bucket: string): void {
    this.#checkedMs.delete(bucket);
  }
}
