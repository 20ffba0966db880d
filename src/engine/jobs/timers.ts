/** Background loops, on timers that tests can replace. */
import type { Schedule } from '../../shared/base/index.js';

/**
 * A background loop that calls `round` repeatedly, with a pause after each call. If a call fails, `onFailure` receives
 * the error and the loop continues.
 */
export class PeriodicTask {
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;
  #isWoken = false;
  #endPause: (() => void) | undefined;

  constructor(
    private readonly schedule: Schedule,
    private readonly pauseMs: number | (() => number),
    private readonly round: (signal: AbortSignal) => Promise<void>,
    private readonly onFailure: (error: unknown) => void,
  ) {}

  /** The first round starts immediately, unless `isDelayed`. */
  start({ isDelayed = false }: { readonly isDelayed?: boolean } = {}): void {
    this.#running ??= this.#run(isDelayed);
  }

  /** Starts the next round now, or as soon as the current one has ended. */
  wake(): void {
    this.#isWoken = true;
    this.#endPause?.();
  }

  /** Ends the loop: aborts the current round and waits for it to return. */
  async close(): Promise<void> {
    this.#stopped.abort();
    this.wake();
    await this.#running;
  }

  async #run(isDelayed: boolean): Promise<void> {
    const { signal } = this.#stopped;
    if (isDelayed) await this.#pause();
    while (!signal.aborted) {
      this.#isWoken = false;
      try {
        await this.round(signal);
      } catch (error) {
        if (!signal.aborted) this.onFailure(error);
      }
      await this.#pause();
    }
  }

  async #pause(): Promise<void> {
    if (this.#isWoken) return;
    const { pauseMs } = this;
    await new Promise<void>((resolve) => {
      const cancel = this.schedule(resolve, typeof pauseMs === 'number' ? pauseMs : pauseMs());
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
    this.#endPause = undefined;
  }
}
