/** The S3 client and the agent of webhooks, KES and OpenID behave alike behind each kind of proxy. */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Transport } from '../../../src/shared/client/index.js';
import { openAgent } from '../../../src/shared/net/index.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { certificate, HOST } from '../../support/fixtures/proxy-certificate.js';

const authorities = [one.cert, certificate.cert];
const BASIC = `Basic ${Buffer.from('user:p@ss').toString('base64')}`;

beforeEach(() => {
  for (const name of ['NO_PROXY', 'no_proxy']) vi.stubEnv(name, '');
});
afterEach(() => vi.unstubAllEnvs());

async function listen(server: Server): Promise<number> {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const echo: http.RequestListener = ({ url, headers }, response) =>
  void response.end(JSON.stringify([url, headers.host, headers['proxy-authorization'] ?? '']));

function relay(client: Socket, port: number, reply: string | Uint8Array): void {
  const server = connect(port, '127.0.0.1', () => client.write(reply)).on('error', () => client.destroy());
  client.on('close', () => server.destroy());
  client.pipe(server).pipe(client);
}

function proxyServer(kind: string, port: number): Server {
  if (kind !== 'socks5')
    return (kind === 'https' ? https.createServer(one, echo) : http.createServer(echo)).on(
      'connect',
      ({ headers }: http.IncomingMessage, client: Socket) => {
        if (headers['proxy-authorization'] === BASIC) relay(client, port, 'HTTP/1.1 200 OK\r\n\r\n');
        else client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
      },
    );
  return createServer((client) => {
    client.once('data', () => {
      client.write(Buffer.from([5, 2]));
      client.once('data', (login: Buffer) => {
        client.write(Buffer.from([1, login.equals(Buffer.from('\x01\x04user\x04p@ss')) ? 0 : 1]));
        client.once('data', (request: Buffer) => {
          const asked = request.includes(HOST) ? request.readUInt16BE(request.length - 2) : 0;
          if (asked === port) relay(client, port, Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]));
          else client.destroy();
        });
      });
    });
  });
}

const clients = {
  'the S3 client': () => {
    const transport = new Transport({ authorities });
    onTestFinished(() => transport.close());
    return Promise.resolve(async (origin: URL) =>
      text((await transport.send({ method: 'GET', target: { origin, path: '/a?b' }, headers: {} })).body),
    );
  },
  'the agent': async () => {
    const agent = await openAgent({ authorities, connections: 1 });
    onTestFinished(() => agent.destroy());
    return async ({ origin }: URL) => (await agent.request({ method: 'GET', origin, path: '/a?b' })).body.text();
  },
};

async function setUp(kind: string, scheme: string, { password = 'p%40ss', served = certificate } = {}) {
  const port = await listen(scheme === 'https' ? https.createServer(served, echo) : http.createServer(echo));
  const proxy = proxyServer(kind, port);
  const counts = { connections: 0 };
  proxy.on('connection', () => counts.connections++);
  vi.stubEnv(`${scheme.toUpperCase()}_PROXY`, `${kind}://user:${password}@127.0.0.1:${await listen(proxy)}`);
  return { url: new URL(`${scheme}://${HOST}:${port}`), counts };
}

describe.each(Object.entries(clients))('%s', (_name, open) => {
  describe.each(['http', 'https', 'socks5'])('behind a proxy of the type %s', (kind) => {
    test.each(['http', 'https'])('sends %s requests over one connection', async (scheme) => {
      const { url, counts } = await setUp(kind, scheme);
      const get = await open();
      const isForwarded = scheme === 'http' && kind !== 'socks5';
      const expected = isForwarded ? [`${url.origin}/a?b`, url.host, BASIC] : ['/a?b', url.host, ''];
      for (let count = 0; count < 3; count++) expect(JSON.parse(await get(url))).toEqual(expected);
      expect(counts.connections).toBe(1);
    });

    test('reports a wrong password', async () => {
      const { url } = await setUp(kind, 'https', { password: 'wrong' });
      await expect((await open())(url)).rejects.toThrow(/check the user name and password/);
    });
  });

  test("verifies the server's name through a tunnel", async () => {
    const { url } = await setUp('http', 'https', { served: one });
    await expect((await open())(url)).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  });
});

test('a request is canceled while the proxy does not respond', async () => {
  const stop = new AbortController();
  const silent = http.createServer().on('connect', () => stop.abort(new Error('stopped')));
  vi.stubEnv('HTTPS_PROXY', `127.0.0.1:${await listen(silent)}`);
  const target = { origin: new URL(`https://${HOST}`), path: '/' };
  const sent = new Transport().send({ method: 'GET', target, headers: {}, signal: stop.signal });
  await expect(sent).rejects.toThrow('stopped');
});

test.each([
  ['closes the connection', 'secret', (client: Socket) => client.end(), { code: 'ECONNRESET' }],
  [
    'speaks HTTP',
    'secret',
    (client: Socket) => client.write('HTTP/1.1 400'),
    { message: expect.stringContaining('invalid socks version') as string },
  ],
  [
    'cannot take the password',
    'x'.repeat(256),
    (client: Socket) => client.write('\x05\x02'),
    { message: expect.stringContaining('255 bytes') as string },
  ],
])('a request fails if a SOCKS5 proxy %s', async (_, password, respond, expected) => {
  const port = await listen(createServer((client) => client.once('data', () => respond(client))));
  vi.stubEnv('HTTPS_PROXY', `socks5://user:${password}@127.0.0.1:${port}`);
  const target = { origin: new URL(`https://${HOST}`), path: '/' };
  await expect(new Transport().send({ method: 'GET', target, headers: {} })).rejects.toMatchObject(expected);
});

describe('the S3 client behind a forwarding proxy', () => {
  async function sendThrough(listener: http.RequestListener, method: string): ReturnType<Transport['send']> {
    vi.stubEnv('HTTP_PROXY', `http://127.0.0.1:${await listen(http.createServer(listener))}`);
    const transport = new Transport();
    onTestFinished(() => transport.close());
    return transport.send({ method, target: { origin: new URL(`http://${HOST}`), path: '/a' }, headers: {} });
  }

  test.each([
    ['GET', 'no-cache'],
    ['HEAD', 'no-cache'],
    // On a PUT, Cache-Control would be stored as metadata of the object.
    ['PUT', 'none'],
  ])(
    'sends Cache-Control: no-cache with reads, but not with a PUT, which would store it: %s',
    async (method, directive) => {
      const { headers } = await sendThrough(
        (request, response) => response.setHeader('x-seen', request.headers['cache-control'] ?? 'none').end(),
        method,
      );
      expect(headers['x-seen']).toBe(directive);
    },
  );

  test("does not mistake the proxy's error page for a response of the server", async () => {
    const page = { 'content-type': 'text/html' };
    await expect(sendThrough((_request, response) => response.writeHead(403, page).end(), 'GET')).rejects.toThrow(
      /through the proxy 127.0.0.1:\d+: .*HTTP 403.*NO_PROXY/,
    );
    const denied = { 'content-type': 'application/xml' };
    expect((await sendThrough((_request, response) => response.writeHead(403, denied).end(), 'GET')).status).toBe(403);
  });
});
