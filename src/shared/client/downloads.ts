/**
 * Connections for large downloads, whose bodies mts reads directly into reused buffers. `node:http` would allocate two
 * buffers for each read; avoiding that saves about a third of the CPU time.
 *
 * `node:http` still writes the request and parses the response, through a `Download` stream. For a successful response
 * with a simple `Content-Length`, that stream passes on only the headers. It passes on any other response in full.
 */
import type { OnReadOpts, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { ReadingSocket } from '../http/index.js';
import { interruption } from './errors.js';

/** Many servers close an idle connection after 5 s. */
const IDLE_MS = 4_000;
const PLAIN_HEAD_BYTES_MAX = 16 * 1024;
const PLAIN_HEAD = /^HTTP\/1\.1 20[06] .*\r\n(?:[^\s:]+:.*\r\n)+\r\n$/;

/** The length of the body, if the response is successful and nothing but one `Content-Length` delimits it. */
function plainLength(head: string): number | undefined {
  if (!PLAIN_HEAD.test(head)) return undefined;
  const framing = head.match(/^(?:content-length|transfer-encoding):.*/gim)?.join() ?? '';
  const digits = /^content-length: *([1-9]\d{0,14})$/i.exec(framing)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** One request and its response. Destroying it before the end of the body closes the connection. */
export class Download extends Duplex {
  /**
   * The body, if `node:http` does not get it. Set before the headers end. Each chunk is valid until the next is
   * requested.
   */
  chunks: AsyncIterable<Uint8Array> | undefined;
  /** The headers so far; undefined once it is clear that `node:http` must get the whole response. */
  #head: string | undefined = '';
  #isReusable = false;

  constructor(
    readonly connection: ReadingSocket,
    private readonly onReusable: () => void,
  ) {
    super();
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    // A write error is not handled here: it also fails the next read from the socket, which reports it.
    this.connection.socket.write(chunk);
    done();
  }

  override _read(): void {
    if (this.chunks === undefined) this.#forward().catch((error: Error) => this.destroy(error));
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (this.#isReusable) this.onReusable();
    else this.connection.socket.destroy();
    done(error);
  }

  async #forward(): Promise<void> {
    const bytes = await this.connection.peek();
    const copy = Buffer.from(bytes.subarray(0, this.#findBody(bytes)));
    this.connection.consume(copy.length);
    this.push(copy.length === 0 ? null : copy);
  }

  /**
   * Takes the next bytes of the response. If the headers end in them, and the body is to bypass `node:http` (see
   * `plainLength`), sets `chunks` and returns the offset of the body in `bytes`.
   */
  #findBody(bytes: Buffer): number | undefined {
    const before = this.#head;
    if (before === undefined) return undefined;
    const text = before + bytes.toString('latin1', 0, PLAIN_HEAD_BYTES_MAX - before.length);
    const end = text.indexOf('\r\n\r\n');
    this.#head = end < 0 && text.length < PLAIN_HEAD_BYTES_MAX ? text : undefined;
    if (end < 0) return undefined;
    const head = text.slice(0, end + 4);
    const length = plainLength(head);
    if (length === undefined) return undefined;
    this.chunks = this.#body(length, !/^connection:.*close/im.test(head));
    return head.length - before.length;
  }

  async *#body(length: number, staysOpen: boolean): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
      // As in `node:http`, a body that ends early is an interruption, whatever the cause.
      const bytes = await this.connection.peek().catch(() => undefined);
      if (bytes === undefined || bytes.length === 0 || this.destroyed) throw interruption();
      const count = Math.min(bytes.length, left);
      yield bytes.subarray(0, count);
      this.connection.consume(count);
      left -= count;
    }
    this.#isReusable = staysOpen;
    this.destroy();
  }
}

/** The connections to one origin. */
export class Downloads {
  readonly #sockets = new Set<Socket>();
  /** The idle connections, each with the timer that closes it. */
  readonly #idle = new Map<ReadingSocket, NodeJS.Timeout>();

  constructor(private readonly connect: (onread: OnReadOpts) => Socket) {}

  open(): Download {
    const connection = this.#takeIdle() ?? this.#connect();
    const { socket } = connection;
    socket.ref();
    return new Download(connection, () => {
      socket.unref();
      const expire = (): void => {
        this.#idle.delete(connection);
        socket.destroy();
      };
      this.#idle.set(connection, setTimeout(expire, IDLE_MS).unref());
    });
  }

  /** Closes all connections, including those in use. */
  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #takeIdle(): ReadingSocket | undefined {
    for (const [connection, timer] of this.#idle) {
      if (!connection.isDrained) continue;
      clearTimeout(timer);
      this.#idle.delete(connection);
      return connection;
    }
    return undefined;
  }

  #connect(): ReadingSocket {
    const connection = new ReadingSocket(this.connect);
    const { socket } = connection;
    this.#sockets.add(socket.on('close', () => this.#sockets.delete(socket)));
    return connection;
  }
}
