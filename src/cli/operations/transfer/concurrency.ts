/**
 * The number of small objects in flight. A distant server needs many requests at once, and a near one gains nothing from
 * more. The limit follows twice the bandwidth-delay product: the rate of completions times the shortest duration.
 */

/**
 * The initial limit, and the lowest unless the server throttles. Even a near server gets this many requests, because
 * handling many responses in one turn of the event loop saves CPU time.
 */
const START = 32;
/** With SMALL_BYTES_MAX, bounds the memory of small objects. */
const MAX = 128;

export class Concurrency {
  #limit = START;
  #shortestMs = Infinity;
  #isThrottled = false;
  /** A round ends after as many completions as the limit. */
  #round = { count: 0, totalMs: 0, wasThrottled: false };

  get limit(): number {
    return this.#limit;
  }

  /** `wasThrottled` means a status 429 or 503 meanwhile. That halves the limit, which then grows by one per round. */
  record(durationMs: number, wasThrottled: boolean): void {
    const round = this.#round;
    this.#shortestMs = Math.min(this.#shortestMs, durationMs);
    if (wasThrottled && !round.wasThrottled) {
      this.#limit = Math.ceil(this.#limit / 2);
      round.wasThrottled = this.#isThrottled = true;
    }
    round.totalMs += durationMs;
    if (++round.count < this.#limit * (round.wasThrottled ? 2 : 1)) return;
    this.#round = { count: 0, totalMs: 0, wasThrottled: false };
    if (round.wasThrottled) return;
    const wanted = Math.round((2 * this.#limit * this.#shortestMs * round.count) / round.totalMs) || 0;
    // After the server has throttled, raise the limit only by one per round.
    this.#limit = Math.min(Math.max(wanted, START), this.#isThrottled ? this.#limit + 1 : MAX, MAX);
  }
}
