/** Caches the bucket existence check that every request makes. */
import type { Clock } from '../../base/index.js';

const CHECK_AGAIN_MS = 1000;
const CHECKED_MAX = 10_000;

export class RecentlyChecked {
  readonly #checkedMs = new Map<string, number>();

  constructor(
    private readonly look: (bucket: string) => Promise<void>,
    private readonly clock: Clock,
  ) {}

  /** Throws bucket-not-found, read-quorum. */
  async check(bucket: string): Promise<void> {
    const nowMs = this.clock.monotonicMs();
    const checkedMs = this.#checkedMs.get(bucket);
    if (checkedMs !== undefined && nowMs - checkedMs < CHECK_AGAIN_MS) return;
    await this.look(bucket);
    if (this.#checkedMs.size >= CHECKED_MAX) this.#checkedMs.clear();
    this.#checkedMs.set(bucket, nowMs);
  }

  forget(bucket: string): void {
    this.#checkedMs.delete(bucket);
  }
}
