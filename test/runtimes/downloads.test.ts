// @module-tag long
// @module-tag runtimes
/**
 * Large downloads, whose sockets mts reads itself, from a server that writes raw bytes. The result must equal those
 * bytes.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { createServer as createTlsServer } from 'node:tls';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { chunksOf, isTransient, Transport, type ConnectionOptions } from '../../src/shared/client/index.js';
import { ipOnly } from '../support/fixtures/test-certificates.js';
import { scaled } from '../support/soak.js';
import { Random } from '../support/transfers/random.js';
import { until } from '../support/wait.js';

const KIB = 1024;
const OK = 'HTTP/1.1 200 OK\r\n';
const plain = (size: number, more = ''): string => `${OK}${more}Content-Length: ${size}\r\n\r\n`;

/** The text before and after a body. */
const FRAMINGS = {
  plain: (size) => [plain(size)],
  range: (size) => [`HTTP/1.1 206 \r\nx-content-length: 1\r\ncontent-length:${size}\r\nA: b\r\n\r\n`],
  closing: (size) => [plain(size, 'Connection: close\r\n')],
  longHead: (size) => [plain(size, `Cookie: ${'x'.repeat(20 * KIB)}\r\n`)],
  hints: (size) => [`HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n${plain(size)}`],
  error: (size) => [`HTTP/1.1 503 Slow Down\r\nContent-Length: ${size}\r\n\r\n`],
  chunked: (size) => [`${OK}Transfer-Encoding: chunked\r\n\r\n${size.toString(16)}\r\n`, '\r\n0\r\n\r\n'],
  unframed: () => [`${OK}Connection: close\r\n\r\n`],
} satisfies Record<string, (size: number) => [string, string?]>;

class Scene {
  readonly sockets: Socket[] = [];
  readonly transport: Transport;
  respond: (socket: Socket) => unknown = () => undefined;
  origin!: URL;

  private constructor(options: ConnectionOptions) {
    this.transport = new Transport({ authorities: [ipOnly.cert], ...options });
  }

  static async start(scheme: string, options: ConnectionOptions = {}): Promise<Scene> {
    const scene = new Scene(options);
    const accept = (socket: Socket): void => {
      scene.sockets.push(socket.setNoDelay());
      socket.on('error', () => undefined).on('data', () => scene.respond(socket));
    };
    const server = scheme === 'https' ? createTlsServer(ipOnly, accept) : createServer(accept);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    scene.origin = new URL(`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`);
    onTestFinished(() => {
      scene.transport.close();
      server.close();
    });
    return scene;
  }

  /** Copies each chunk only after `hold`, so that memory which is reused too early shows. */
  async get(hold: () => unknown = () => undefined, signal?: AbortSignal): Promise<Buffer> {
    const target = { origin: this.origin, path: '/' };
    const { body } = await this.transport.send({ method: 'GET', target, headers: {}, signal, isLargeDownload: true });
    const copies: Buffer[] = [];
    try {
      for await (const chunk of chunksOf(body)) {
        await hold();
        copies.push(Buffer.from(chunk));
      }
      return Buffer.concat(copies);
    } finally {
      body.destroy();
    }
  }
}

async function checkResponse(scene: Scene, random: Random): Promise<void> {
  const name = random.chance(0.5) ? 'plain' : random.pick(Object.keys(FRAMINGS) as (keyof typeof FRAMINGS)[]);
  // Some responses end around the end of a buffer, so that the next headers span two buffers.
  const size = random.pick([
    1,
    random.between(2, 99),
    256 * KIB - random.between(20, 80),
    random.between(1, 3000 * KIB),
  ]);
  const data = random.bytes(size);
  const [head, tail = ''] = FRAMINGS[name](size);
  const whole = Buffer.concat([Buffer.from(head), data, Buffer.from(tail)]);
  const offset = (): number =>
    random.between(
      ...random.pick<[number, number]>([
        [0, head.length],
        [head.length - 4, head.length],
        [0, whole.length - 1],
      ]),
    );
  const isTruncated = name !== 'unframed' && random.chance(0.2);
  const sent = whole.subarray(0, isTruncated ? random.pick([offset(), whole.length - 1]) : undefined);
  const cuts = Array.from({ length: random.between(0, 9) }, offset).sort((a, b) => a - b);
  scene.respond = async (socket) => {
    let at = 0;
    for (const cut of cuts) {
      socket.write(sent.subarray(at, (at = cut)));
      await sleep(1);
    }
    socket.write(sent.subarray(at));
    if (isTruncated || head.includes('close')) socket.end();
  };
  const result = scene.get(() => random.pick([() => undefined, nextTurn, () => sleep(3)])());
  if (isTruncated) await expect(result, name).rejects.toSatisfy(isTransient);
  else expect((await result).equals(data), name).toBe(true);
}

describe.each(['http', 'https'])('a large download over %s', (scheme) => {
  it('delivers the bytes that were sent, however the response is framed and split into packets, and fails if the response is truncated', async () => {
    const scene = await Scene.start(scheme);
    const property = fc.asyncProperty(fc.noBias(fc.nat()), (seed) => checkResponse(scene, new Random(`${seed}`)));
    await fc.assert(property, { numRuns: scaled(80, 2000), endOnFailure: true });
    await until(() => scene.sockets.filter(({ closed }) => !closed).length <= 1, 'unused connections are closed');
  });

  it.each([
    ['a plain response', `${plain(2)}ab`, 1],
    ['"Connection: close"', `${plain(2, 'Connection: Close\r\n')}ab`, 3],
    ['excess bytes', `${plain(2)}ab${plain(2)}cd`, 3],
  ])('reuses its connection only if that is safe: %s', async (_, response, connections) => {
    const scene = await Scene.start(scheme);
    scene.respond = (socket) => socket.write(response);
    for (let round = 0; round < 3; round++) expect(String(await scene.get())).toBe('ab');
    expect(scene.sockets).toHaveLength(connections);
  });

  it('fails with a retryable error if the Content-Length header is repeated, and accepts the same response on the retry', async () => {
    const scene = await Scene.start(scheme);
    scene.respond = (socket) => socket.write(`${plain(2, 'Content-Length: 2\r\n')}ab`);
    await expect(scene.get()).rejects.toSatisfy(isTransient);
    expect(String(await scene.get())).toBe('ab');
  });

  it.each(['', OK, `${plain(2)}a`])('times out if the server is silent after %j', async (start) => {
    const scene = await Scene.start(scheme, { idleTimeoutMs: 50 });
    scene.respond = (socket) => socket.write(start);
    await expect(scene.get()).rejects.toSatisfy(isTransient);
  });

  it('holds the server back while its reader pauses, and does not time out', async () => {
    const scene = await Scene.start(scheme, { idleTimeoutMs: 300 });
    const data = Buffer.alloc(48 * KIB * KIB);
    scene.respond = (socket) => [plain(data.length), data].map((bytes) => socket.write(bytes));
    let unsent: Promise<number> | undefined;
    const received = await scene.get(() => (unsent ??= sleep(700).then(() => scene.sockets[0]!.writableLength)));
    expect(received.length).toBe(data.length);
    expect(await unsent).toBeGreaterThan(0);
  });

  it.each(['signal', 'transport', 'reader'] as const)('closes its connection when the %s ends it', async (who) => {
    const [scene, stop] = [await Scene.start(scheme), new AbortController()];
    scene.respond = (socket) => socket.write(`${plain(2)}a`);
    const ends = {
      signal: () => setImmediate(() => stop.abort()),
      transport: () => scene.transport.close(),
      reader: () => Promise.reject(new Error('aborted')),
    };
    await expect(scene.get(ends[who], stop.signal)).rejects.toThrow('aborted');
    await until(() => scene.sockets[0]!.closed, 'the connection is closed');
  });
});

it.each([
  ['an unknown CA', '127.0.0.1', { authorities: [] }],
  ['another host', 'localhost', { resolve: new Map([['localhost', '127.0.0.1']]) }],
])('sends no request for a large download to a server with a certificate of %s', async (_, host, options) => {
  const scene = await Scene.start('https', options);
  let requests = 0;
  scene.respond = () => requests++;
  scene.origin.hostname = host;
  await expect(scene.get()).rejects.toThrow(/certificate/);
  expect(requests).toBe(0);
});
