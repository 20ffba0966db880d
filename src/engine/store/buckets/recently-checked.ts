/** Remembers for a second that a check of a bucket succeeded, such as the existence check that every request makes. */
import type { Clock } from '../../../shared/base/index.js';

const RECHECK_MS = 1000;
const CHECKED_MAX = 10_000;

export class RecentlyChecked {
  readonly #checkedMs = new Map<string, number>();
  #invalidations = 0;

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
    this.#remember(bucket, nowMs);
  }

  /**
   * Lists the buckets and records each as checked. The callers go on to read every bucket's settings, which would
   * otherwise cause one existence check per bucket.
   */
  async checkAll<Bucket extends { readonly name: string }>(list: () => Promise<Bucket[]>): Promise<Bucket[]> {
    const [nowMs, invalidations] = [this.clock.monotonicMs(), this.#invalidations];
    const buckets = await list();
    // Record nothing if a bucket was invalidated during the listing: a deleted bucket may still be in the result.
    if (invalidations === this.#invalidations) for (const { name } of buckets) this.#remember(name, nowMs);
    return buckets;
  }

  #remember(bucket: string, checkedMs: number): void {
    if (this.#checkedMs.size >= CHECKED_MAX && !this.#checkedMs.has(bucket)) this.#checkedMs.clear();
    this.#checkedMs.set(bucket, checkedMs);
  }

  invalidate(bucket: string): void {
    this.#invalidations++;
    this.#checkedMs.delete(bucket);
  }
}
