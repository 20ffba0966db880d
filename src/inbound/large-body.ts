/**
 * Delivers a large HTTP body of known length in few chunks, without the parser's copy. The socket reads into a buffer of
 * the pool, which becomes a chunk of the message. The parser sees the same bytes with its body callback switched off, so
 * it still ends the message and the connection can be reused.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { readAhead, type ReadAhead } from './read-ahead.js';
import { ReadBuffer } from './read-buffers.js';
import { readInto, renewBuffer, type SocketReads } from './read-into.js';

const BODY_BYTES_MIN = 512 * 1024;
/** The size of an ordinary read. A sender that does not fill it is too slow to gain from a larger buffer. */
const SMALL_READ_BYTES = 64 * 1024;

type Parser = Record<number, unknown> & {
  readonly constructor: { readonly kOnBody?: number };
  readonly incoming: unknown;
};
const parserOf = (socket: Socket): Parser | null | undefined => (socket as Socket & { parser?: Parser | null }).parser;

const connections = new WeakMap<Socket, ConnectionReads>();
let smallBuffer: Buffer | undefined;

/** What a socket without `onread` does. */
const ordinaryReads = (socket: Socket): SocketReads => ({
  buffer: () => (smallBuffer ??= Buffer.allocUnsafeSlow(SMALL_READ_BYTES)),
  callback: (count, buffer) => socket.push(Buffer.from(buffer.subarray(0, count))),
});

export class LargeBody {
  /** The buffers behind the chunks that have not been released. */
  readonly #buffers = new Map<Uint8Array, ReadBuffer>();
  #unemittedBytes: number;
  #isStopped = false;
  /** The socket is paused until the reader asks for more. */
  #isWaiting = false;
  /** The reader has a chunk and has not asked for the next, which can therefore reuse that chunk's buffer. */
  #isReaderBusy = false;
  #ahead: ReadAhead | undefined;

  private constructor(
    private readonly message: IncomingMessage,
    private readonly sizeBytes: number,
    private readonly onBody: number,
    private readonly reads: ConnectionReads,
  ) {
    this.#unemittedBytes = sizeBytes;
  }

  /** Undefined if the message does not qualify. Its reader must call `emitted` for each `data` event, and `resume`. */
  static start(message: IncomingMessage): LargeBody | undefined {
    const { socket, headers } = message;
    const sizeBytes = Number(headers['content-length']);
    const isLarge = sizeBytes >= BODY_BYTES_MIN && headers['transfer-encoding'] === undefined;
    if (!isLarge || message.complete || message.destroyed || message.readableDidRead) return undefined;
    const onBody = parserOf(socket)?.constructor.kOnBody;
    if (onBody === undefined) return undefined;
    const reads = connections.get(socket) ?? ConnectionReads.install(socket);
    return reads && (reads.body = new LargeBody(message, sizeBytes, onBody, reads));
  }

  /** The bytes of the body that the socket has yet to read; 0 unless they may go straight to the message. */
  get expectedBytes(): number {
    const { message } = this;
    const isNext = !this.#isStopped && message.socket.readableLength === 0 && !message.complete;
    return isNext && parserOf(message.socket)?.incoming === message ? this.#unemittedBytes - message.readableLength : 0;
  }

  /** The expected bytes, unless no read comes before `resume`. */
  get wantedBytes(): number {
    return this.#isReaderBusy ? 0 : this.expectedBytes;
  }

  emitted({ length }: Uint8Array): void {
    this.#unemittedBytes -= length;
  }

  /** Makes the bytes the next chunk of the message. They are copied unless they are in a buffer of the pool. */
  deliver(bytes: Uint8Array, buffer: ReadBuffer | undefined): void {
    const { message, onBody } = this;
    const { socket } = message;
    const parser = parserOf(socket) as Parser;
    const chunk = buffer?.bytes.subarray(0, bytes.length) ?? Buffer.from(bytes);
    if (buffer !== undefined) this.#buffers.set(chunk, buffer);
    if (message.readableFlowing === true && message.readableLength === 0) {
      // After a `push`, the message would read into one more buffer. The kernel reads ahead anyway.
      this.#isWaiting = this.#isReaderBusy = true;
      socket.pause();
      message.emit('data', chunk);
    } else if (!message.push(chunk)) socket.pause();
    const callback = parser[onBody];
    parser[onBody] = null;
    try {
      socket.emit('data', chunk);
    } finally {
      parser[onBody] = callback;
    }
  }

  /** False while something else has paused the socket. */
  get takesBytes(): boolean {
    return this.#isWaiting || !this.message.socket.isPaused();
  }

  /** The reader waits for a chunk. */
  resume(): void {
    const { socket } = this.message;
    if (this.#ahead !== undefined) return this.#takeAhead();
    if (this.#isReaderBusy) {
      this.#isReaderBusy = false;
      if (this.expectedBytes > 0) renewBuffer(socket, this.reads);
    }
    // At the end of a message, the parser resumes the socket.
    if (this.#isWaiting && !this.message.complete) socket.resume();
    this.#isWaiting = false;
  }

  /** Requests are not read ahead, because a server's limits need the socket's counters. */
  readAhead(): void {
    const { socket, statusCode } = this.message;
    if (this.#isReaderBusy && typeof statusCode === 'number' && this.expectedBytes > 0)
      this.#ahead = readAhead(socket, (buffer) => this.targetIn(buffer));
  }

  #takeAhead(): void {
    const [ahead, { socket }] = [this.#ahead, this.message];
    // `stop` may follow `resume`.
    this.#ahead = ignore;
    ahead?.((count, target, buffer) => {
      this.#ahead = undefined;
      const unemittedBytes = this.#unemittedBytes;
      if (count === 0) buffer.release();
      else {
        socket.setTimeout(socket.timeout ?? 0);
        this.reads.accept(count, target, buffer);
      }
      if (this.#unemittedBytes === unemittedBytes) this.resume();
    });
  }

  /** A full read ends at a round offset of the body, so that bodies are hashed in step and written in whole pages. */
  targetIn({ bytes }: ReadBuffer): Uint8Array {
    const { expectedBytes } = this;
    const oddBytes = (this.sizeBytes - expectedBytes) % bytes.length;
    // What follows the body belongs to the next message.
    return bytes.subarray(0, Math.min(bytes.length - oddBytes, expectedBytes));
  }

  release(chunk: Uint8Array): void {
    this.#buffers.get(chunk)?.release();
    this.#buffers.delete(chunk);
  }

  /**
   * The rest of the body, if any, is read in the ordinary way. Chunks stay valid until they are released.
   * @param isReaderActive it is expected to release its chunks, so they still count against the pool
   */
  stop(isReaderActive = false): void {
    this.#isStopped = true;
    this.resume();
    for (const buffer of this.#buffers.values()) {
      if (isReaderActive) buffer.writeOffIfAbandoned();
      else buffer.writeOff();
    }
  }
}

/** Stays on a connection from its first large body, because Node.js cannot take `onread` off a socket. */
class ConnectionReads implements SocketReads {
  body: LargeBody | undefined;
  /** The buffer of the next read, if it is one of the pool. */
  #next: ReadBuffer | undefined;
  #isFast = false;

  private constructor(
    private readonly socket: Socket,
    private readonly ordinary: SocketReads,
  ) {
    socket.once('close', () => {
      this.#next?.release();
      this.#next = undefined;
    });
  }

  static install(socket: Socket): ConnectionReads | undefined {
    const isInstalled = readInto(socket, (previous) => {
      // A server's parser reads the handle itself, until the socket gets a `data` listener.
      if (previous === undefined) socket.on('data', ignore).off('data', ignore);
      const reads = new ConnectionReads(socket, previous ?? ordinaryReads(socket));
      connections.set(socket, reads);
      return reads;
    });
    return isInstalled ? connections.get(socket) : undefined;
  }

  buffer(): Uint8Array {
    const expectedBytes = this.#isFast && !this.socket.destroyed ? (this.body?.wantedBytes ?? 0) : 0;
    this.#next = expectedBytes >= SMALL_READ_BYTES ? ReadBuffer.tryTake() : undefined;
    return (this.#next && this.body?.targetIn(this.#next)) ?? this.ordinary.buffer();
  }

  callback(count: number, buffer: Uint8Array): boolean {
    const next = this.#next;
    this.#next = undefined;
    return this.accept(count, buffer, next);
  }

  /** Takes `count` bytes at the start of `buffer`, which is a part of `next` if that is given. */
  accept(count: number, buffer: Uint8Array, next: ReadBuffer | undefined): boolean {
    const { body } = this;
    this.#isFast = count >= Math.min(SMALL_READ_BYTES, buffer.length);
    const isBody = body !== undefined && body.expectedBytes >= count && body.takesBytes;
    if (isBody && this.#isFast) {
      body.deliver(buffer.subarray(0, count), next);
      // More bytes have probably arrived.
      if (count === buffer.length) body.readAhead();
      return true;
    }
    // The parser copies bytes of a body, but passes on others, such as those after an upgrade request.
    if (isBody) this.socket.emit('data', buffer.subarray(0, count));
    const wantsMore = isBody || this.ordinary.callback(count, buffer);
    next?.release();
    return wantsMore;
  }
}

function ignore(): void {}
