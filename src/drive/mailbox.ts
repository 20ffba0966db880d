/**
 * One end of the channel between the event loop and a thread that serves several drives. The batches of one turn travel
 * as one message, because waking the other side costs more than most calls.
 */

/** One drive's batch, with the buffers to transfer. */
export interface OutgoingBatch<Batch> {
  readonly batch: Batch;
  readonly transfers: readonly ArrayBuffer[];
}

/** Batches by the number of the drive's line. */
export type BatchEnvelope<Batch> = readonly (readonly [line: number, batch: Batch])[];

export class Mailbox<Batch> {
  #lines = new Map<number, () => OutgoingBatch<Batch>>();
  #isHurried = false;

  constructor(private readonly port: { postMessage(post: BatchEnvelope<Batch>, transfers: ArrayBuffer[]): void }) {}

  /** Calls `write` for the line's batch at the end of this turn of the event loop, or at the next `send`. */
  plan(line: number, write: () => OutgoingBatch<Batch>): void {
    if (this.#lines.size === 0) setImmediate(() => this.send());
    this.#lines.set(line, write);
  }

  /** Sends as soon as the current promise callbacks have run, instead of at the end of the turn. */
  flushSoon(): void {
    if (this.#isHurried) return;
    this.#isHurried = true;
    process.nextTick(() => {
      this.#isHurried = false;
      this.send();
    });
  }

  send(): void {
    if (this.#lines.size === 0) return;
    const lines = this.#lines;
    this.#lines = new Map();
    const post: [number, Batch][] = [];
    const transfers: ArrayBuffer[] = [];
    for (const [line, write] of lines) {
      const outgoing = write();
      post.push([line, outgoing.batch]);
      transfers.push(...outgoing.transfers);
    }
    this.port.postMessage(post, transfers);
  }
}
