/**
 * Caches state that other processes can change on the drives. Those processes announce their changes, but an
 * announcement can be lost, so the cached value also expires.
 */
import type { Clock } from './clock.js';

/** No request relies on a read that began longer ago than this. Time during which the process was suspended counts. */
export const CACHE_AGE_MAX_MS = 4000;

export class Revalidated<T> {
  #last: { readonly value: Promise<T>; readonly startedMs: number; isSettled: boolean } | undefined;

  /** @param ageMaxMs Infinity if no other process can change the state */
  constructor(
    private readonly read: () => Promise<T>,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly ageMaxMs = CACHE_AGE_MAX_MS,
  ) {}

  /** True if `get` has nothing to wait for. */
  get isCurrent(): boolean {
    return this.#unexpired?.isSettled === true;
  }

  /** The cached value, which is read again if it has expired. A failed read is not cached. */
  get(): Promise<T> {
    return this.#unexpired?.value ?? this.#start();
  }

  /**
   * Reads the state again before it expires, so that `get` need not wait. `get` returns the previous value meanwhile.
   */
  async renew(): Promise<void> {
    const previous = this.#unexpired;
    if (previous?.isSettled !== true) return void (await this.get());
    const startedMs = this.clock.monotonicMs();
    const value = this.read();
    await value;
    if (this.#last === previous) this.#last = { value, startedMs, isSettled: true };
  }

  /** Caches a value that this process has just written, and that no other process can have replaced. */
  set(value: T): void {
    this.#last = { value: Promise.resolve(value), startedMs: this.clock.monotonicMs(), isSettled: true };
  }

  get #unexpired() {
    const last = this.#last;
    return last !== undefined && this.clock.monotonicMs() - last.startedMs < this.ageMaxMs ? last : undefined;
  }

  #start(): Promise<T> {
    const last = { startedMs: this.clock.monotonicMs(), value: this.read(), isSettled: false };
    this.#last = last;
    last.value.then(
      () => (last.isSettled = true),
      () => {
        if (this.#last === last) this.#last = undefined;
      },
    );
    return last.value;
  }
}
