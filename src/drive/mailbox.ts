/**
 * One end of the way between the event loop and a thread of several drives. What both sides say to each other in one turn travels as one message:
 * to wake the other side costs more than most of what it is woken for.
 */

/** What one drive's line sends, with the buffers that go along. */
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

  /** Has `write` called for the line's letter when the turn ends, or at the next `send`. */
  plan(line: number, write: () => OutgoingBatch<Batch>): void {
    if (this.#lines.size === 0) setImmediate(() => this.send());
    this.#lines.set(line, write);
  }

  /** Sends as soon as the current promise callbacks have run, instead of at the end of the turn. */
  hurry(): void {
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
      const letter = write();
      post.push([line, letter.batch]);
      transfers.push(...letter.transfers);
    }
    this.port.postMessage(post, transfers);
  }
}
