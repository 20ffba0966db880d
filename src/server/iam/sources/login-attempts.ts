/** Login rate limit: after a few failures, each further one doubles the wait before the next attempt. */
import { createHash } from 'node:crypto';
import { backoffMs, StorageError } from '../../../shared/base/index.js';

interface Failures {
  readonly count: number;
  readonly lastMs: number;
  /** Attempts before this time are rejected without being checked. */
  readonly untilMs: number;
}

const BACKOFF = { firstMs: 1000, maxMs: 60_000 };
/** Failures allowed before the delay starts: for one user from one address, and for one user from all addresses. */
const FREE = { fromAddress: 3, forUser: 30 };
const FORGOTTEN_MS = 30 * 60_000;
/** Entries are keyed by a digest, so each has the same size and the table stays below 5 MB. */
const KEPT_MAX = 20_000;

const digest = (text: string): string => createHash('sha256').update(text).digest('base64');

export class LoginAttempts {
  /** In the order of their latest failures. */
  readonly #failures = new Map<string, Failures>();

  /** Throws login-throttled while the user must wait, because of failures from this address or from all addresses. */
  check(user: string, address: string, nowMs: number): void {
    const waitMs = Math.max(
      ...limitsOf(user, address).map(([name]) => (this.#failures.get(name)?.untilMs ?? 0) - nowMs),
    );
    if (waitMs > 0)
      throw new StorageError(
        'login-throttled',
        `Too many failed login attempts. Try again in ${Math.ceil(waitMs / 1000)} s.`,
      );
  }

  failed(user: string, address: string, nowMs: number): void {
    for (const [name, free] of limitsOf(user, address)) {
      const before = this.#failures.get(name);
      const count = before !== undefined && nowMs - before.lastMs < FORGOTTEN_MS ? before.count + 1 : 1;
      const untilMs = count < free ? 0 : nowMs + backoffMs(count - free + 1, BACKOFF);
      this.#failures.delete(name);
      this.#failures.set(name, { count, lastMs: nowMs, untilMs });
    }
    for (const name of this.#failures.keys()) {
      if (this.#failures.size <= KEPT_MAX) break;
      this.#failures.delete(name);
    }
  }

  succeeded(user: string, address: string): void {
    for (const [name] of limitsOf(user, address)) this.#failures.delete(name);
  }
}

const limitsOf = (user: string, address: string): readonly (readonly [name: string, free: number])[] => [
  [digest(`address ${address} ${user}`), FREE.fromAddress],
  [digest(`user ${user}`), FREE.forUser],
];
