/**
 * One stream of values on a channel, the same on both sides.
 *
 * For flow control, a side may have only `STREAM_WINDOW_BYTES` in flight. The receiver reports the bytes that it has
 * consumed as credit, which lets the sender continue.
 */
import { PeerError } from './errors.js';
import type { PeerStream } from './peer.js';
import type { Channel } from './framing/channel.js';
import { KIND, ProtocolError, STREAM_WINDOW_BYTES } from './framing/frames.js';
import { decodeValue, encodeValue } from './framing/values.js';

/** The receiver sends credit each time it has consumed at least this many bytes. */
const CREDIT_BYTES = STREAM_WINDOW_BYTES / 4;

export class ChannelStream implements PeerStream {
  /** Values received and not yet consumed. */
  #waiting: Uint8Array[] = [];
  /** Received, and not credited yet. */
  #heldBytes = 0;
  #consumedBytes = 0;
  /** Sent, and not credited yet. */
  #sentBytes = 0;
  #isEnded = false;
  #isClosed = false;
  #failure: Error | undefined;
  #wakeReader: (() => void) | undefined;
  #wakeSenders: (() => void)[] = [];

  /** @param onClosed called once, when nothing more can arrive */
  constructor(
    private readonly channel: Channel,
    private readonly id: number,
    private readonly node: string,
    private readonly onClosed: () => void,
  ) {}

  async send(value: unknown): Promise<void> {
    const head = encodeValue(value);
    while (this.#failure === undefined && this.#sentBytes >= STREAM_WINDOW_BYTES)
      await new Promise<void>((resolve) => this.#wakeSenders.push(resolve));
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isClosed) throw new PeerError('unreachable', `node ${this.node} has ended the stream`);
    const refusal = this.channel.send({ kind: KIND.item, id: this.id, head, inOrder: true });
    if (refusal !== undefined) throw refusal;
    this.#sentBytes += head.length;
  }

  end(): void {
    if (this.#failure === undefined)
      this.channel.send({ kind: KIND.end, id: this.id, head: new Uint8Array(0), inOrder: true });
  }

  cancel(): void {
    if (this.#isClosed || this.#failure !== undefined) return;
    this.channel.drop(this.id);
    this.channel.sendFrame(KIND.cancel, this.id, new Uint8Array(0));
    this.fail(new PeerError('unreachable', `the stream with node ${this.node} was cancelled`));
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<unknown, void> {
    try {
      for (;;) {
        const bytes = this.#waiting.shift();
        if (bytes !== undefined) {
          this.#credit(bytes.length);
          yield decodeValue(bytes);
        } else if (this.#failure !== undefined) throw this.#failure;
        else if (this.#isEnded) return;
        else await new Promise<void>((resolve) => (this.#wakeReader = resolve));
      }
    } finally {
      if (!this.#isEnded) this.cancel();
    }
  }

  /** Queues a received value. */
  receive(bytes: Uint8Array): void {
    if (this.#heldBytes >= STREAM_WINDOW_BYTES) throw new ProtocolError('a stream sent more values than requested');
    this.#heldBytes += bytes.length;
    this.#waiting.push(bytes);
    this.#wakeReader?.();
  }

  /** The other side consumed this many bytes. */
  credited(bytes: number): void {
    this.#sentBytes = Math.max(0, this.#sentBytes - bytes);
    this.#wake();
  }

  /** The other side sends no more values. With `isClosed`, it accepts none either. */
  ended(isClosed: boolean): void {
    this.#isEnded = true;
    this.#wakeReader?.();
    if (!isClosed) return;
    this.closeSending();
  }

  /** Nothing can be sent any more. */
  closeSending(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#wake();
    this.onClosed();
  }

  /** Ends both directions with an error, after the values already received. */
  fail(error: Error): void {
    if (this.#failure !== undefined || this.#isClosed) return;
    this.#failure = error;
    this.#wakeReader?.();
    this.#wake();
    this.onClosed();
  }

  #wake(): void {
    const senders = this.#wakeSenders;
    this.#wakeSenders = [];
    for (const wake of senders) wake();
  }

  #credit(bytes: number): void {
    this.#consumedBytes += bytes;
    if (this.#consumedBytes < CREDIT_BYTES || this.#isClosed || this.#failure !== undefined) return;
    const body = Buffer.allocUnsafe(4);
    body.writeUInt32BE(this.#consumedBytes);
    this.#heldBytes -= this.#consumedBytes;
    this.#consumedBytes = 0;
    this.channel.sendFrame(KIND.credit, this.id, body);
  }
}
