/** Limits the share of time that background work takes while foreground requests are being served. */
import type { Clock } from '../base/index.js';
import { sleep, type Schedule } from './timers.js';

export interface Speed {
  /** A pause lasts this many times as long as the work before it. 0 disables the throttle. */
  readonly pauseFactor: number;
  readonly pauseMaxMs: number;
  /** Pause on an idle server too. */
  readonly isAlways?: boolean;
}

export interface ThrottleOptions {
  readonly clock: Clock;
  readonly schedule: Schedule;
  readonly isBusy: () => boolean;
  readonly speed: () => Speed;
  /** For cheap items: a slice lasts for at least this many, or a second. */
  readonly sliceItems?: number;
}

/** Work continues for this long between pauses. */
const SLICE_MS = 50;
const SLICE_MAX_MS = 1000;

/** All tasks that share a throttle pause together, so the share does not grow with their number or concurrency. */
export class Throttle {
  #tasks = 0;
  #items = 0;
  #sliceStartMs = 0;
  #pauseEndMs = 0;
  #pause: Promise<void> | undefined;
  #idle = new AbortController();

  constructor(private readonly options: ThrottleOptions) {}

  /** Registers a task until the result is called. Time without any task does not count as work. */
  enter(): () => void {
    if (this.#tasks++ === 0) {
      this.#beginSlice();
      this.#idle = new AbortController();
    }
    return () => {
      if (--this.#tasks === 0) this.#idle.abort();
    };
  }

  /** The pause that is due, if any. It never rejects. */
  pause(): Promise<void> | undefined {
    const { clock, isBusy, speed, sliceItems = 0 } = this.options;
    const nowMs = clock.monotonicMs();
    const workedMs = nowMs - this.#sliceStartMs;
    if (workedMs < (++this.#items < sliceItems ? SLICE_MAX_MS : SLICE_MS)) return undefined;
    const { pauseFactor, pauseMaxMs, isAlways = false } = speed();
    if (this.#pause === undefined && (pauseFactor === 0 || !(isAlways || isBusy()))) {
      this.#beginSlice();
      return undefined;
    }
    // A caller that arrives during a pause has been working until now, which extends the pause.
    this.#pauseEndMs = nowMs + Math.min(workedMs * pauseFactor, pauseMaxMs);
    return (this.#pause ??= this.#wait(nowMs));
  }

  async #wait(startMs: number): Promise<void> {
    const { schedule } = this.options;
    const { signal } = this.#idle;
    let sleptUntilMs = startMs;
    do {
      const delayMs = this.#pauseEndMs - sleptUntilMs;
      sleptUntilMs = this.#pauseEndMs;
      await sleep(schedule, delayMs, signal).catch(() => undefined);
    } while (sleptUntilMs < this.#pauseEndMs && !signal.aborted);
    this.#beginSlice();
    this.#pause = undefined;
  }

  #beginSlice(): void {
    this.#sliceStartMs = this.options.clock.monotonicMs();
    this.#items = 0;
  }
}
