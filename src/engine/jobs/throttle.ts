/**
 * Limits the share of time that background work takes while foreground requests are being served. The work alternates
 * between a period of running, called a slice, and a pause.
 */
import { pause, type Clock, type Schedule } from '../../shared/base/index.js';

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
  /** For work with cheap items: a slice lasts until this many items are done, but for about a second at most. */
  readonly sliceItems?: number;
  /**
   * The node's throttles that have running tasks. Their work together gets no larger share of the time than the
   * throttle with the lowest `pauseFactor` would allow alone.
   */
  readonly active?: Set<Throttle> | undefined;
}

/** The normal length of a slice. */
const SLICE_MS = 50;
const SLICE_MAX_MS = 1000;

/** All tasks that share a throttle pause together, so more tasks or more concurrency do not take more of the time. */
export class Throttle {
  #tasks = 0;
  #items = 0;
  #sliceStartMs = 0;
  #pauseStartMs = 0;
  #pausedMs = 0;
  /**
   * The time that work kept running during pauses, for which a later pause must make up. `#charged` is the range of
   * `pausedMs` values that was last added to this debt; it keeps concurrent work from adding the same time twice.
   */
  #debtMs = 0;
  #charged = { from: 0, to: 0 };
  #pause: Promise<void> | undefined;
  #idle = new AbortController();

  constructor(private readonly options: ThrottleOptions) {}

  /** Registers a task until the returned function is called. Time without any task does not count as work. */
  enter(): () => void {
    if (this.#tasks++ === 0) {
      this.#beginSlice();
      this.#idle = new AbortController();
      this.options.active?.add(this);
    }
    return () => {
      if (--this.#tasks > 0) return;
      this.#idle.abort();
      this.options.active?.delete(this);
    };
  }

  /** The total length of all pauses so far. Work reads it when it begins, and passes it to `charge` when it ends. */
  get pausedMs(): number {
    return this.#pausedMs + (this.#pause === undefined ? 0 : this.options.clock.monotonicMs() - this.#pauseStartMs);
  }

  /**
   * Reports work that kept running during pauses, such as the copy of a large object, so that a later pause makes up
   * for that time. Time in which several such pieces of work ran counts once.
   */
  charge(sincePausedMs: number): void {
    const { pausedMs } = this;
    if (pausedMs <= sincePausedMs) return;
    const { from, to } = this.#charged;
    const overlapMs = Math.max(0, to - Math.max(from, sincePausedMs));
    this.#debtMs += pausedMs - sincePausedMs - overlapMs;
    this.#charged = { from: sincePausedMs <= to ? Math.min(from, sincePausedMs) : sincePausedMs, to: pausedMs };
  }

  /**
   * Returns a promise for the end of the pause that is running or due, or undefined if work may continue. The promise
   * never rejects.
   */
  pause(): Promise<void> | undefined {
    if (this.#pause !== undefined) return this.#pause;
    const { clock, isBusy, speed, sliceItems = 0 } = this.options;
    const nowMs = clock.monotonicMs();
    const workedMs = nowMs - this.#sliceStartMs;
    if (workedMs + this.#debtMs < (++this.#items < sliceItems ? SLICE_MAX_MS : SLICE_MS)) return undefined;
    const current = speed();
    if (current.pauseFactor === 0 || !(current.isAlways === true || isBusy())) {
      this.#beginSlice();
      return undefined;
    }
    this.#pauseStartMs = nowMs;
    return (this.#pause = this.#wait(workedMs, this.#shared(current)));
  }

  /** Lengthens the pauses if other throttles are active, to keep the limit that `ThrottleOptions.active` describes. */
  #shared({ pauseFactor, pauseMaxMs }: Speed): Speed {
    const shares = [...new Set(this.options.active).add(this)]
      .map(({ options }) => options.speed().pauseFactor)
      .filter((factor) => factor > 0)
      .map((factor) => 1 / (1 + factor));
    const excess = shares.reduce((sum, share) => sum + share, 0) / Math.max(...shares);
    return { pauseFactor: (1 + pauseFactor) * excess - 1, pauseMaxMs };
  }

  async #wait(workedMs: number, { pauseFactor, pauseMaxMs }: Speed): Promise<void> {
    const { signal } = this.#idle;
    let leftMs = pauseMaxMs;
    let dueMs = workedMs * pauseFactor;
    do {
      // Work that ran during a pause counts twice: it cancelled that much of the pause, and it needs a pause of its
      // own.
      const delayMs = Math.min(dueMs + this.#debtMs * (pauseFactor + 1), leftMs);
      this.#debtMs = 0;
      dueMs = 0;
      leftMs -= delayMs;
      await pause(delayMs, signal, this.options.schedule);
    } while (this.#debtMs > 0 && leftMs > 0 && !signal.aborted);
    this.#pausedMs = this.pausedMs;
    this.#pause = undefined;
    this.#beginSlice();
  }

  #beginSlice(): void {
    this.#sliceStartMs = this.options.clock.monotonicMs();
    this.#items = 0;
    this.#debtMs = 0;
  }
}
