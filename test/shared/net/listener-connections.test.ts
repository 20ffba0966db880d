/** The listener at the points where releases of Node.js behave differently. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import {
  connectInMemory,
  endResponse,
  listen,
  type ClientInfo,
  type RequestHandler,
} from '../../../src/shared/net/index.js';
import { one } from '../../support/fixtures/test-certificates.js';

const DATA = randomBytes(24 * 1024 * 1024);
const GET = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n';

async function open(handler: RequestHandler, isTls = false) {
  const listener = await listen({
    address: { host: '127.0.0.1', port: 0 },
    certificate: isTls ? { cert: Buffer.from(one.cert), key: Buffer.from(one.key) } : undefined,
    upgrades: { isForPeers: () => false, upgrade: () => expect.unreachable() },
    handler,
  });
  onTestFinished(() => listener.close(0));
  const address = { host: '127.0.0.1', port: listener.port };
  const dial = (): Socket =>
    (isTls ? connectTls({ ...address, rejectUnauthorized: false }) : connect(address)).on('error', () => undefined);
  return { listener, address, dial };
}

const bodyOf = (response: Buffer): Buffer => response.subarray(response.indexOf('\r\n\r\n') + 4);

it.each([false, true])(
  'closing the listener waits for the unsent bytes of an ended response (TLS: %s)',
  async (isTls) => {
    const responses: ServerResponse[] = [];
    const { listener, dial } = await open((_, response) => responses.push(response), isTls);
    const [slow, quick] = [dial(), dial()];
    for (const [index, socket] of [slow, quick].entries()) {
      socket.write(GET);
      await expect.poll(() => responses.length).toBe(index + 1);
    }
    responses[0]!.end(DATA);
    const closed = listener.close(3_600_000);
    // The end of another request makes the listener look for idle connections again.
    responses[1]!.end();
    await once(quick, 'data');
    expect(bodyOf(await buffer(slow))).toEqual(DATA);
    await closed;
  },
);

it('the listener serves uploads that offer an upgrade to HTTP/2, on one connection', async () => {
  const sockets = new Set<Socket>();
  const { address } = await open((message, response) => {
    sockets.add(message.socket);
    void buffer(message).then((body) => response.end(body));
  });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (const size of [0, 4, 3_000_000, 4])
    for (const framing of [{ 'Content-Length': size }, { 'Transfer-Encoding': 'chunked' }]) {
      const headers = { Connection: 'Upgrade, HTTP2-Settings', Upgrade: 'h2c', 'HTTP2-Settings': '', ...framing };
      const sent = request({ ...address, agent, method: 'PUT', headers }).end(DATA.subarray(0, size));
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      expect(await buffer(response)).toEqual(DATA.subarray(0, size));
    }
  expect(sockets.size).toBe(1);
});

it.each([0, 100, 20_000, 70_000, 5_000_000])(
  'a TLS socket has drained when the last byte of a response of %i bytes is written',
  async (size) => {
    let needsDrain: boolean | undefined;
    const { dial } = await open(({ socket }, response) => {
      response.on('prefinish', () => (needsDrain = socket.writableNeedDrain));
      endResponse(response.writeHead(200, { 'Content-Length': size, Connection: 'close' }), DATA.subarray(0, size));
    }, true);
    const socket = dial();
    socket.write(GET);
    expect(bodyOf(await buffer(socket))).toEqual(DATA.subarray(0, size));
    expect(needsDrain).toBe(false);
  },
);

it('the listener does not write the error for a malformed request into the body of the previous response', async () => {
  const { dial } = await open((_, response) => response.writeHead(200, { 'Content-Length': 10 }).write('first'));
  const received: Buffer[] = [];
  const socket = dial().on('data', (chunk: Buffer) => received.push(chunk));
  socket.write(GET);
  await once(socket, 'data');
  socket.write('not HTTP\r\n\r\n');
  await new Promise((resolve) => socket.on('close', resolve));
  expect(String(bodyOf(Buffer.concat(received)))).toBe('first');
});

it('an in-memory connection copies the written bytes, as a socket does, so that the writer can reuse its buffer', async () => {
  const received: Buffer[] = [];
  const server = createServer().on('connection', (far) => far.on('data', (chunk: Buffer) => received.push(chunk)));
  const near = connectInMemory(server, {} as ClientInfo);
  const reused = Buffer.from(GET);
  await new Promise((written) => near.write(reused, written));
  reused.fill(0);
  await expect.poll(() => received.join('')).toBe(GET);
  near.destroy();
});
