/**
 * Exponential backoff for failed heals, counted in rounds. A round is one iteration of the caller's periodic loop. A
 * failure is retried after 1, 2, 4, ... rounds, and finally every 60 rounds (five minutes with rounds of five seconds).
 * Retries never stop.
 */
const ROUNDS_MAX = 60;

interface Failed {
  readonly times: number;
  readonly dueInRound: number;
}

export class Retries {
  readonly #failed = new Map<string, Failed>();
  #round = 0;
  #circumstances = '';

  /**
   * Starts the next round. `circumstances` describes the conditions that can make a heal fail, such as the states of
   * the drives. If it differs from the previous round's value, all failures are due for a retry immediately.
   */
  nextRound(circumstances: string): void {
    this.#round++;
    if (circumstances !== this.#circumstances) this.#failed.clear();
    this.#circumstances = circumstances;
  }

  /** The number of names that have failed and not succeeded since. */
  get count(): number {
    return this.#failed.size;
  }

  isDue(name: string): boolean {
    const failed = this.#failed.get(name);
    return failed === undefined || failed.dueInRound <= this.#round;
  }

  failed(name: string): void {
    const times = (this.#failed.get(name)?.times ?? 0) + 1;
    this.#failed.set(name, { times, dueInRound: this.#round + Math.min(2 ** (times - 1), ROUNDS_MAX) });
  }

  succeeded(name: string): void {
    this.#failed.delete(name);
  }

  /** Forgets the failures of all names that are not in `names`, the work that is still pending. */
  retain(names: ReadonlyMap<string, unknown>): void {
    for (const name of this.#failed.keys()) if (!names.has(name)) this.#failed.delete(name);
  }
}
