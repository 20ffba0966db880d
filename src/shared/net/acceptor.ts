/** A listening socket whose connections are served elsewhere: by a ConnectionServer of this or another process. */
import { createServer, type AddressInfo, type Socket } from 'node:net';

import type { ListenAddress } from './address.js';
import { bind, SOCKET_OPTIONS } from './listener.js';

export interface Acceptor {
  readonly port: number;
  /** Stops listening. Connections that were already accepted stay open. */
  close(): void;
}

/** Passes on each connection before any of it is read. Throws a UsageError if the address cannot be bound. */
export async function acceptConnections(address: ListenAddress, take: (socket: Socket) => void): Promise<Acceptor> {
  const server = createServer({ ...SOCKET_OPTIONS, pauseOnConnect: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    take(socket);
  });
  await bind(server, address);
  return { port: (server.address() as AddressInfo).port, close: () => void server.close() };
}
