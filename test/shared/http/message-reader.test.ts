import { once } from 'node:events';
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { discardBody, MessageReader } from '../../../src/shared/http/index.js';

it('the reader of an HTTP body frees each buffer when the next one is requested', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = request({ port: (server.address() as AddressInfo).port, method: 'PUT' });
  const sent = Buffer.alloc(300_000, 'mts');
  client.on('error', () => undefined).end(sent);
  const [message] = (await once(server, 'request')) as [IncomingMessage];
  const reader = new MessageReader(message, () => new Error('interrupted'));
  const received: Buffer[] = [];
  let before: Buffer | undefined;
  for await (const buffer of reader) {
    expect(buffer.length).toBeGreaterThan(0);
    expect(before?.length ?? 0).toBe(0);
    before = buffer;
    received.push(Buffer.from(buffer));
  }
  expect(received.length).toBeGreaterThan(1);
  expect(before?.length).toBe(0);
  expect(Buffer.concat(received).equals(sent)).toBe(true);
  client.destroy();
  server.closeAllConnections();
  server.close();
});

it.each([
  ['has arrived', 'abc'],
  ['is incomplete', 'a'],
])(
  'the reader of an HTTP body fails, instead of ending normally, if the body is discarded when it %s',
  async (_, sent) => {
    const server = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const client = request({ port, method: 'PUT', headers: { 'content-length': 3 } });
    client.on('error', () => undefined).write(sent);
    const [message] = (await once(server, 'request')) as [IncomingMessage];
    const reader = new MessageReader(message, () => new Error('interrupted'));
    await once(message, sent.length === 3 ? 'end' : 'data');
    discardBody(message);
    await expect(reader.next()).rejects.toThrow('interrupted');
    // Ending the reader afterwards must not pause the message whose body is being discarded.
    await reader.return();
    expect(message.isPaused()).toBe(false);
  },
);

it('the reader of an HTTP body limits how far it reads ahead of its consumer, however small the chunks are', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const client = request({ port: (server.address() as AddressInfo).port, method: 'PUT' }).on('error', () => undefined);
  for (let count = 0; count < 1000; count++) client.write(Buffer.alloc(1000));
  client.end();
  const [message] = (await once(server, 'request')) as [IncomingMessage];
  const reader = new MessageReader(message, () => new Error('interrupted'));
  await Promise.race([once(message, 'pause'), once(message, 'end')]);
  expect(message.complete).toBe(false);
  let size = 0;
  for await (const { length } of reader) size += length;
  expect(size).toBe(1_000_000);
});

it('the reader of an HTTP body fails if the connection broke before the reader was created', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const client = request({ port: (server.address() as AddressInfo).port, method: 'PUT' }).on('error', () => undefined);
  client.write('a');
  const [message] = (await once(server, 'request')) as [IncomingMessage];
  client.destroy();
  await new Promise((closed) => message.on('close', closed));
  await expect(new MessageReader(message, () => new Error('interrupted')).next()).rejects.toThrow('interrupted');
});
