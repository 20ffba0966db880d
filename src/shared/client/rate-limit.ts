/**
 * A ceiling on bytes per second that all streams of one direction (uploads or downloads) share.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../base/index.js';

export class RateLimit {
  /** When all bytes taken so far will have passed at the allowed rate, on the `monotonicMs()` clock. */
  #paidUntilMs = 0;

  /** @param bytesPerSecond above 0 */
  constructor(readonly bytesPerSecond: number) {}

  /** Resolves when `count` more bytes may pass. */
  async take(count: number, signal: AbortSignal): Promise<void> {
    const now = monotonicMs();
    const start = Math.max(this.#paidUntilMs, now);
    this.#paidUntilMs = start + (count / this.bytesPerSecond) * 1000;
    // Timers are coarse, so skip a wait of up to 5 ms. It remains in `#paidUntilMs`, and so lengthens the next wait.
    const waitMs = this.#paidUntilMs - now;
    if (waitMs > 5) await sleep(waitMs, undefined, { signal });
  }
}
