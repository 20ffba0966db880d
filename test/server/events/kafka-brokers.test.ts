import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { openTopic } from '../../../src/server/events/targets/kafka.js';

it('tries the next Kafka broker if one closes the connection or does not respond', async () => {
  // On a busy machine, loading the library could use up the time limit of `openTopic`.
  await import('@platformatic/kafka');
  const asked: string[] = [];
  const sockets: Socket[] = [];
  const servers = ['closing', 'silent', 'last'].map((name): Server => {
    const server = createServer((socket) => {
      sockets.push(socket.on('error', () => undefined));
      socket.once('data', () => {
        asked.push(name);
        if (name === 'closing') socket.destroy();
        if (name === 'last') for (const each of sockets) each.destroy();
      });
    });
    return server.listen(0, '127.0.0.1');
  });
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const brokers = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`).join();
  const values: Record<string, string> = { brokers, topic: 'events' };
  const opening = openTopic({ text: (name) => values[name] ?? '', isOn: () => false }, []);
  await expect(opening).rejects.toThrow('closed the connection');
  expect(asked).toEqual(expect.arrayContaining(['closing', 'silent', 'last']));
  for (const server of servers) server.close();
});
