import type { Clock } from '../../../src/shared/base/index.js';

/** A clock that advances only on request, and can be set wrong. */
export class ManualClock implements Clock {
  #passedMs = 0;
  #offMs = 0;
  #lastModTimeNs = 0n;

  constructor(private readonly startMs = Date.UTC(2026, 0, 1)) {}

  /** The true time, without the offset of `setOff`. */
  get rightMs(): number {
    return this.startMs + this.#passedMs;
  }

  pass(ms: number): void {
    this.#passedMs += ms;
  }

  /** The wall clock is this far ahead from now on. */
  setOff(ms: number): void {
    this.#offMs = ms;
  }

  now(): number {
    return this.rightMs + this.#offMs;
  }

  nextModTimeNs(): bigint {
    const nowNs = BigInt(this.now()) * 1_000_000n;
    this.#lastModTimeNs = nowNs > this.#lastModTimeNs ? nowNs : this.#lastModTimeNs + 1n;
    return this.#lastModTimeNs;
  }

  monotonicMs(): number {
    return this.#passedMs;
  }
}
