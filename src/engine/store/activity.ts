/** Tracks request activity, so that background work can yield to requests and skip scans if nothing changed. */
import type { Clock } from '../../shared/base/index.js';

/** The store counts as busy for this long after a request. */
const BUSY_MS = 1000;

export class Activity {
  #lastMs = Number.NEGATIVE_INFINITY;
  #changes = 0;

  constructor(private readonly clock: Clock) {}

  get isBusy(): boolean {
    return this.clock.monotonicMs() - this.#lastMs < BUSY_MS;
  }

  /** The number of changes since the store was opened. */
  get changes(): number {
    return this.#changes;
  }

  /** Counts a change, and marks the store as busy. */
  change(): void {
    this.#lastMs = this.clock.monotonicMs();
    this.#changes++;
  }

  /** Wraps a call that only reads. Each invocation marks the store as busy, but does not count as a change. */
  reading<Args extends readonly unknown[], Result>(call: (...args: Args) => Result): (...args: Args) => Result {
    return (...args) => {
      this.#lastMs = this.clock.monotonicMs();
      return call(...args);
    };
  }

  /** Wraps a call of background work. Each invocation counts as a change, but does not mark the store as busy. */
  working<Args extends readonly unknown[], Result>(call: (...args: Args) => Result): (...args: Args) => Result {
    return (...args) => {
      this.#changes++;
      return call(...args);
    };
  }

  changing<Args extends readonly unknown[], Result>(call: (...args: Args) => Result): (...args: Args) => Result {
    return (...args) => {
      this.change();
      return call(...args);
    };
  }
}
