/** Runs one kind of background work at a time. Requests that arrive during a pass share the next one. */
import { withLimit } from '../../shared/base/index.js';

export class Passes {
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  /**
   * True after a wait has timed out, until that pass ends. Later requests then do not wait for a stalled peer at all.
   */
  #isOverdue = false;

  /** Resolves after a pass that began after this call. @param pass must not reject */
  run(pass: () => Promise<void>): Promise<void> {
    if (this.#running === undefined) return (this.#running = pass().finally(() => (this.#running = undefined)));
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.run(pass);
    }));
  }

  /**
   * Waits for a pass, but only for a limited time.
   * @param limitsMs consecutive waits. Those after the first apply only if `isProgressing` returns true.
   */
  async waitFor(pass: Promise<void>, limitsMs: readonly number[], isProgressing = (): boolean => true): Promise<void> {
    if (this.#isOverdue) return;
    let isDone = false;
    const done = pass.then(() => {
      isDone = true;
      this.#isOverdue = false;
    });
    for (const [index, limitMs] of limitsMs.entries())
      if (index === 0 || isProgressing()) await withLimit(done, limitMs);
    if (!isDone) this.#isOverdue = true;
  }

  async idle(): Promise<void> {
    while (this.#running !== undefined) await (this.#next ?? this.#running);
  }
}

/** A client's change waits 1.5 seconds for a peer's first response, and 5 seconds in all. It succeeds either way. */
export const PEER_WAITS_MS = [1500, 3500];
