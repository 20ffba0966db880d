/** Login rate limit: after a few failures, each further one doubles the wait before the next attempt. */
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { ConsoleError } from '../errors.js';

interface Failures {
  readonly count: number;
  /** Until then, attempts are rejected without being checked. */
  readonly untilMs: number;
}

const WAIT_MS = { first: 1000, max: 60_000 };
/** Failures allowed before the delay starts. Users mistype, but not from many addresses at once. */
const FREE = { fromAddress: 3, forUser: 30 };
const FORGOTTEN_MS = 30 * 60_000;
/** Entries are keyed by a digest, so each has the same size and the table stays below 5 MB. */
const KEPT_MAX = 20_000;

const digest = (text: string): string => createHash('sha256').update(text).digest('base64');

export class Attempts {
  readonly #failures = new LRUCache<string, Failures>({ max: KEPT_MAX, ttl: FORGOTTEN_MS });

  /**
   * Counts an attempt as failed until `succeeded` is called, which also limits concurrent attempts. Throws LoginSlowed.
   */
  begin(user: string, address: string, nowMs: number): void {
    const limits = this.#names(user, address);
    const waitMs = Math.max(...limits.map(([name]) => (this.#failures.get(name)?.untilMs ?? 0) - nowMs));
    if (waitMs > 0)
      throw new ConsoleError(
        'LoginSlowed',
        `Too many failed login attempts. Try again in ${Math.ceil(waitMs / 1000)} s.`,
      );
    for (const [name, free] of limits) {
      const count = (this.#failures.get(name)?.count ?? 0) + 1;
      const untilMs = count < free ? 0 : nowMs + Math.min(WAIT_MS.max, WAIT_MS.first * 2 ** (count - free));
      this.#failures.set(name, { count, untilMs });
    }
  }

  succeeded(user: string, address: string): void {
    for (const [name] of this.#names(user, address)) this.#failures.delete(name);
  }

  #names(user: string, address: string): readonly (readonly [name: string, free: number])[] {
    return [
      [digest(`address ${address} ${user}`), FREE.fromAddress],
      [digest(`user ${user}`), FREE.forUser],
    ];
  }
}
