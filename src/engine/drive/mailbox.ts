/**
 * One end of the channel between the event loop and a thread that serves several drives. A batch holds the calls, or
 * the responses, of one drive. The batches of one turn of the event loop travel as one message, because waking the
 * other side costs more than most calls.
 */

/** One drive's batch, with the buffers to transfer. */
export interface OutgoingBatch<Batch> {
  readonly batch: Batch;
  readonly transfers: readonly ArrayBuffer[];
}

/** One message: batches, each with the channel number that identifies its drive. */
export type BatchEnvelope<Batch> = readonly (readonly [channel: number, batch: Batch])[];

export class Mailbox<Batch> {
  #channels = new Map<number, () => OutgoingBatch<Batch>>();
  #isFlushScheduled = false;

  constructor(private readonly port: { postMessage(post: BatchEnvelope<Batch>, transfers: ArrayBuffer[]): void }) {}

  /** Calls `write` for the channel's batch at the end of this turn of the event loop, or at the next `send`. */
  schedule(channel: number, write: () => OutgoingBatch<Batch>): void {
    if (this.#channels.size === 0) setImmediate(() => this.send());
    this.#channels.set(channel, write);
  }

  /** Sends as soon as the current promise callbacks have run, instead of at the end of the turn. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    process.nextTick(() => {
      this.#isFlushScheduled = false;
      this.send();
    });
  }

  send(): void {
    if (this.#channels.size === 0) return;
    const channels = this.#channels;
    this.#channels = new Map();
    const post: [number, Batch][] = [];
    const transfers: ArrayBuffer[] = [];
    for (const [channel, write] of channels) {
      const outgoing = write();
      post.push([channel, outgoing.batch]);
      transfers.push(...outgoing.transfers);
    }
    this.port.postMessage(post, transfers);
  }
}
