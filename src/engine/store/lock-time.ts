/**
 * The clock for object lock. It compares two times: the wall clock, and the wall clock at process start plus the
 * monotonic time since then. Setting the wall clock forward therefore ends no retention early, and setting it back
 * shortens no new retention.
 */
import type { Clock } from '../../shared/base/index.js';

export class LockTime {
  readonly #startMs: number;

  constructor(private readonly clock: Clock) {
    this.#startMs = clock.now() - clock.monotonicMs();
  }

  /** The time for checking whether a retention has expired. */
  earliestMs(): number {
    return Math.min(this.clock.now(), this.#elapsedMs());
  }

  /** The time at which a new retention starts. */
  latestMs(): number {
    return Math.max(this.clock.now(), this.#elapsedMs());
  }

  #elapsedMs(): number {
    return this.#startMs + this.clock.monotonicMs();
  }
}
