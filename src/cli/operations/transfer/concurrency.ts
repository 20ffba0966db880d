/**
 * Adapts the limit on the number of small objects in flight. A distant server needs many requests at once, and a near
 * one gains nothing from more. The limit aims at twice the bandwidth-delay product, which is estimated as the transfers
 * completed per millisecond times the duration of the fastest transfer so far.
 */

/**
 * The initial limit, and the lowest unless the server throttles. Even a near server gets this many requests, because
 * handling many responses in one turn of the event loop saves CPU time.
 */
const START = 32;
/** The highest limit. It bounds memory use, because each small object (up to 128 KiB) is held in memory. */
const MAX = 128;

export class Concurrency {
  #limit = START;
  #shortestMs = Infinity;
  #isThrottled = false;
  /**
   * The limit is recomputed after each round. A round ends when `limit` transfers have completed, or twice as many if
   * the server has throttled during the round.
   */
  #round = { count: 0, totalMs: 0, wasThrottled: false };

  get limit(): number {
    return this.#limit;
  }

  /**
   * Records a completed transfer. `wasThrottled` means that the server sent a status 429 or 503 while the transfer ran.
   * That halves the limit, at most once per round.
   */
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
