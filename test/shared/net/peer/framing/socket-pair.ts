import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** Both ends of a TCP connection. */
export async function socketPair(): Promise<readonly [client: Socket, accepted: Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[accepted]] = await Promise.all([once(server, 'connection') as Promise<[Socket]>, once(client, 'connect')]);
  server.close();
  onTestFinished(() => [client, accepted].forEach((socket) => socket.destroy()));
  return [client, accepted];
}
