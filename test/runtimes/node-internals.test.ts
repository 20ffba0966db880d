/** Each test fails if Node.js changes an undocumented interface. docs/internals/runtime.md names the other such tests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls, createServer } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { acceptConnections, serveConnections } from '../../src/shared/net/index.js';
import { detachParser, handleOf, setTlsHost } from '../../src/shared/platform/index.js';
import { one } from '../support/fixtures/test-certificates.js';

const ROOT = join(import.meta.dirname, '../..');

async function connectTo(take: (socket: Socket) => void): Promise<Socket> {
  const acceptor = await acceptConnections({ host: '127.0.0.1', port: 0 }, take);
  const client = connect(acceptor.port, '127.0.0.1');
  onTestFinished(() => {
    client.destroy();
    acceptor.close();
  });
  return client;
}

it('a socket handle that is passed to another process arrives with none of its data consumed', async () => {
  const script = `
    const { socketOf } = require(process.argv[1]);
    process.once('message', (_, handle) => {
      const socket = socketOf(handle, 12345);
      setTimeout(() => {
        socket.write(socket.bytesRead + ' ' + socket.readableHighWaterMark);
        socket.once('data', (data) => socket.end(data)).resume();
      }, 100);
    });`;
  const args = ['-e', script, join(ROOT, 'dist/src/shared/platform/node-internals.js')];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const client = await connectTo((socket) => child.once('exit', () => socket.destroy()).send('', handleOf(socket)));
  client.write(' request');
  expect(await text(client)).toBe('0 12345 request');
});

it('an HTTP server that is handed its sockets instead of listening still times out slow headers, and closes idle connections at shutdown', async () => {
  const limits = { headersTimeoutMs: 1000, keepAliveMs: 3_600_000 };
  const server = serveConnections({ handler: (_, response) => response.end(), limits });
  const idle = await connectTo((socket) => server.adopt(socket));
  idle.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  const slow = await connectTo((socket) => server.adopt(socket));
  slow.write('GET / HTTP/1.1\r\n');
  expect(await text(slow)).toMatch(/^HTTP\/1.1 408 /);
  await server.close(3_600_000);
  expect(await text(idle)).toMatch(/^HTTP\/1.1 200 /);
});

it('the HTTP parser is not detached from a socket that has an unknown "data" listener', async () => {
  const server = serveConnections({ handler: (_, response) => response.end() });
  onTestFinished(() => server.close(0));
  let isDetached: boolean | undefined;
  await connectTo((socket) => {
    server.adopt(socket);
    isDetached = detachParser(socket.on('data', () => undefined));
  });
  await expect.poll(() => isDetached).toBe(false);
});

it('TLS on an existing socket verifies the certificate against the given host', async () => {
  const server = createServer(one, (socket) => socket.on('error', () => undefined)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  setTlsHost(socket, '127.0.0.1');
  const checkServerIdentity = vi.fn(() => undefined);
  const secure = connectTls({ socket, ca: one.cert, checkServerIdentity });
  await once(secure, 'secureConnect');
  secure.destroy();
  expect(checkServerIdentity).toHaveBeenCalledWith('127.0.0.1', expect.anything());
});

it('only node-internals.ts and the SSH workarounds use private members or modules', () => {
  const pattern = /[\w)\]]\??\._[a-z]|\['_[a-z]|node:_|getOwnPropertySymbols|process\.binding|shouldKeepAlive/;
  const files = ['src', 'commands', 'bin']
    .flatMap((top) =>
      readdirSync(join(ROOT, top), { recursive: true, encoding: 'utf8' }).map((name) => join(top, name)),
    )
    .filter((file) => /\.m?[jt]sx?$/.test(file) && pattern.test(readFileSync(join(ROOT, file), 'utf8')));
  expect(files.toSorted()).toEqual(['src/server/sftp/ssh/workarounds.ts', 'src/shared/platform/node-internals.ts']);
});
