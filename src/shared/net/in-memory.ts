/** Connections to an HTTP server in this process. */
import type { Server } from 'node:http';
import { Duplex } from 'node:stream';
import { actForClient, type ClientInfo } from './client.js';

/**
 * Opens a connection to `server` and returns the client's end. The server attributes the requests on it to `client`
 * (its address, use of TLS and so on). As with a socket, destroying one end closes both.
 */
export function connectInMemory(server: Server, client: ClientInfo): Duplex {
  const near: ConnectionEnd = new ConnectionEnd(() => far);
  const far: ConnectionEnd = new ConnectionEnd(() => near);
  actForClient(far, client);
  server.emit('connection', far);
  return near;
}

/** Unlike the ends of a `duplexPair`, it copies each chunk, because writers reuse a buffer once it is written. */
class ConnectionEnd extends Duplex {
  /** The callback of the other end's pending write. It is called when this end reads again. */
  #onRead: (() => void) | undefined;

  constructor(private readonly other: () => ConnectionEnd) {
    super({ readableHighWaterMark: 0 });
    const self = (): this => this;
    Object.assign(this, { setKeepAlive: self, setNoDelay: self, setTimeout: self });
    // The next read or write reports the error.
    this.on('error', () => undefined);
    this.once('close', () => (this.writableFinished ? undefined : other().destroy()));
  }

  override _read(): void {
    const onRead = this.#onRead;
    this.#onRead = undefined;
    onRead?.();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    if (chunk.length === 0) return process.nextTick(done);
    this.other().#onRead = done;
    this.other().push(Buffer.from(chunk));
  }

  override _final(done: () => void): void {
    this.other().once('end', done).push(null);
  }
}
