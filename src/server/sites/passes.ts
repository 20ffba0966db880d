/** Runs one kind of background work at a time. Requests that arrive during a pass share the next one. */
import { withLimit } from '../../shared/base/index.js';

/** A client's change waits this long for a peer's first response, and this much longer once the peer has responded. */
const FIRST_RESPONSE_MS = 1500;
const COMPLETION_MS = 3500;

export class Passes {
  /** Counts the responses of the peer. A pass raises it, so that `waitForPeer` tells a slow peer from a silent one. */
  responses = 0;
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

  /** Waits for a pass, at most `limitMs`. Then waits for as much longer as `extraMs` returns. */
  async waitFor(pass: Promise<void>, limitMs: number, extraMs = (): number => 0): Promise<void> {
    if (this.#isOverdue) return;
    let isDone = false;
    const done = pass.then(() => {
      isDone = true;
      this.#isOverdue = false;
    });
    await withLimit(done, limitMs);
    if (extraMs() > 0) await withLimit(done, extraMs());
    if (!isDone) this.#isOverdue = true;
  }

  /** Waits for a pass that sends a client's change to a peer. The change succeeds even if the wait times out. */
  waitForPeer(pass: Promise<void>): Promise<void> {
    const before = this.responses;
    return this.waitFor(pass, FIRST_RESPONSE_MS, () => (this.responses > before ? COMPLETION_MS : 0));
  }

  async idle(): Promise<void> {
    while (this.#running !== undefined) await (this.#next ?? this.#running);
  }
}
