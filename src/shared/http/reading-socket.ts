/** A socket that reads into a few reused buffers with the `onread` option. A stream would allocate one for each read. */
import type { OnReadOpts, Socket } from 'node:net';

const SLAB_BYTES = 256 * 1024;
/** The socket is paused once this many buffers are full. TLS may fill more, with data that it has already received. */
const FULL_SLABS_MAX = 2;

export class ReadingSocket {
  readonly socket: Socket;
  /** Oldest first. */
  readonly #full: Buffer[] = [];
  readonly #spare: Buffer[] = [];
  #filling: Buffer = Buffer.allocUnsafeSlow(SLAB_BYTES);
  #filledBytes = 0;
  /** How many bytes of the oldest buffer have been consumed. */
  #consumedBytes = 0;
  #hasEnded = false;
  #failure: Error | undefined;
  #waiter: (() => void) | undefined;
  #waking: NodeJS.Immediate | undefined;

  constructor(connect: (onread: OnReadOpts) => Socket) {
    const end = (): void => {
      this.#hasEnded = true;
      this.#wake();
    };
    this.socket = connect({ buffer: () => this.#filling.subarray(this.#filledBytes), callback: this.#onRead })
      .on('error', (error) => (this.#failure ??= error))
      .on('end', end)
      .on('close', end);
  }

  /** True while `peek` waits for the peer. */
  get isWaiting(): boolean {
    return this.#waiter !== undefined;
  }

  /** True if the connection is open, and all that it has received is consumed. */
  get isDrained(): boolean {
    return !this.#hasEnded && !this.socket.destroyed && this.#unread.length === 0;
  }

  /**
   * Resolves to the next unconsumed bytes, which stay valid until they are consumed, or to an empty buffer once the
   * connection has ended. A socket error is thrown only after all bytes received before it have been consumed.
   */
  async peek(): Promise<Buffer> {
    for (;;) {
      const bytes = this.#unread;
      if (bytes.length > 0) return bytes;
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#hasEnded) return bytes;
      await new Promise<void>((resolve) => (this.#waiter = resolve));
    }
  }

  /** Releases the first `count` bytes of the last `peek`. */
  consume(count: number): void {
    this.#consumedBytes += count;
    if (this.#consumedBytes < SLAB_BYTES) return;
    this.#consumedBytes = 0;
    this.#spare.push(...this.#full.splice(0, 1));
    if (this.#full.length === FULL_SLABS_MAX - 1) this.socket.resume();
  }

  get #unread(): Buffer {
    return (
      this.#full[0]?.subarray(this.#consumedBytes) ?? this.#filling.subarray(this.#consumedBytes, this.#filledBytes)
    );
  }

  readonly #onRead = (count: number): boolean => {
    this.#filledBytes += count;
    // TLS delivers 16 KiB at a time, so the reads of one turn of the event loop are passed on together.
    if (this.#filledBytes < SLAB_BYTES) this.#waking ??= setImmediate(this.#wake);
    else {
      this.#full.push(this.#filling);
      this.#filling = this.#spare.pop() ?? Buffer.allocUnsafeSlow(SLAB_BYTES);
      this.#filledBytes = 0;
      this.#wake();
    }
    return this.#full.length < FULL_SLABS_MAX;
  };

  readonly #wake = (): void => {
    clearImmediate(this.#waking);
    this.#waiter?.();
    this.#waiter = this.#waking = undefined;
  };
}
