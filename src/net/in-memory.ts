/** Connections to an HTTP server in this process. */
import type { Server } from 'node:http';
import { duplexPair, type Duplex } from 'node:stream';
import { actForClient, type ClientInfo } from './client.js';

/** Returns the client's end. Requests count as those of `client`. As with a socket, destroying one end closes both. */
export function connectInMemory(server: Server, client: ClientInfo): Duplex {
  // Writers reuse a buffer once its write has completed, so a write must not complete while the reader has it queued.
  const [near, far] = duplexPair({ readableHighWaterMark: 0 });
  for (const [end, other] of [
    [near, far],
    [far, near],
  ] as const) {
    const self = (): Duplex => end;
    Object.assign(end, { setKeepAlive: self, setNoDelay: self, setTimeout: self });
    // The next read or write reports the error.
    end.on('error', () => undefined);
    end.once('close', () => (end.writableFinished ? undefined : other.destroy()));
  }
  actForClient(far, client);
  server.emit('connection', far);
  return near;
}
