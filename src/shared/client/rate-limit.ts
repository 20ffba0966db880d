/**
 * A ceiling on bytes per second that all streams of one direction share.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../base/index.js';

export class RateLimit {
  /** The moment at which everything granted so far has been paid for, on the `monotonicMs()` clock. */
  #paidUntilMs = 0;

  /** @param bytesPerSecond above 0 */
  constructor(readonly bytesPerSecond: number) {}

  /** Resolves when `count` more bytes may pass. */
  async take(count: number, signal: AbortSignal): Promise<void> {
    const now = monotonicMs();
    const start = Math.max(this.#paidUntilMs, now);
    this.#paidUntilMs = start + (count / this.bytesPerSecond) * 1000;
    // Timers are coarse: debts below 5 ms are carried over instead of slept.
    const waitMs = this.#paidUntilMs - now;
    if (waitMs > 5) await sleep(waitMs, undefined, { signal });
  }
}
