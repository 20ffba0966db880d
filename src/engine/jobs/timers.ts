/** Background loops, on timers that tests can replace. */
import type { Schedule } from '../../shared/base/index.js';

/** A background loop: a round, a pause, a round. A failed round is reported, and the loop continues. */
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

  /** Aborts the current round and waits for it. */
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
