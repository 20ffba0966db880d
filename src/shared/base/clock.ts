/** Time and randomness, injected everywhere so that tests can replay a whole run from a seed. */
import { randomBytes, randomUUID } from 'node:crypto';

export interface Clock {
  /** Wall clock, milliseconds since 1970. */
  now(): number;
  /**
   * Wall clock in nanoseconds since 1970, for the modification time of a new version. Each result is greater than the
   * previous one, unless the system clock is set back by more than a second. The versions of a key stay in order even
   * then, because the store does not rely on this clock to order them.
   */
  nextModTimeNs(): bigint;
  /** Monotonic milliseconds, for durations. */
  monotonicMs(): number;
}

export interface Random {
  /** A random version-4 UUID, lower case. */
  uuid(): string;
  bytes(count: number): Uint8Array;
  /** An unbiased fraction in [0, 1). */
  fraction(): number;
}

/** Monotonic milliseconds for the CLI. It avoids `performance`, whose first use would load nine modules of Node.js. */
export function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1e3 + nanoseconds / 1e6;
}

/** `Date.now()` and the high-resolution clock differ by less than this, unless the wall clock has been changed. */
const DRIFT_MAX_NS = 5_000_000n;
/**
 * If the system clock is set back by more than this, `nextModTimeNs` jumps back with it. If it kept increasing instead,
 * new versions would get modification times in the future until the clock caught up or the server restarted.
 */
const STEP_BACK_MAX_NS = 1_000_000_000n;

export class SystemClock implements Clock {
  #lastModTimeNs = 0n;

  now(): number {
    return Date.now();
  }

  nextModTimeNs(): bigint {
    const wall = BigInt(Math.round((performance.timeOrigin + performance.now()) * 1000)) * 1000n;
    // Date.now() follows changes of the wall clock and performance.now() does not: trust the former if they diverge.
    const coarse = BigInt(this.now()) * 1_000_000n;
    const apart = wall > coarse ? wall - coarse : coarse - wall;
    const nowNs = apart > DRIFT_MAX_NS ? coarse : wall;
    const behindNs = this.#lastModTimeNs - nowNs;
    this.#lastModTimeNs = behindNs < 0n || behindNs > STEP_BACK_MAX_NS ? nowNs : this.#lastModTimeNs + 1n;
    return this.#lastModTimeNs;
  }

  monotonicMs(): number {
    return performance.now();
  }
}

export const systemRandom: Random = {
  uuid: () => randomUUID(),
  bytes: (count) => randomBytes(count),
  fraction: () => Math.random(),
};
