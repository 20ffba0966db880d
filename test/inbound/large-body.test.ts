/** Bodies pass through reused buffers on both sides of real connections. The oracle is the data that was sent. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { Transport } from '../../src/client/index.js';
import { discardBody, MessageReader, ReadBuffer } from '../../src/inbound/index.js';
import { freeReadBuffers, scribbleOnFreeMemory } from '../doubles/scribbler.js';

const MIB = 1024 * 1024;
const DATA = randomBytes(8 * MIB);

/** A slice of DATA, and how its reader behaves. */
interface Body {
  readonly offset: number;
  readonly size: number;
  readonly pace: 'fast' | 'late' | 'turns' | 'slow';
  /** The reader stops after this share, and the rest is discarded. */
  readonly share: number;
  /** It stops without ending its iterator. */
  readonly isAbandoned?: boolean;
}

const body = fc.record<Body>({
  offset: fc.nat(MIB),
  size: fc.oneof(
    fc.nat(1000),
    fc.integer({ min: MIB / 2 - 2, max: MIB / 2 + 2 }),
    fc.integer({ min: MIB, max: 6 * MIB }),
  ),
  pace: fc.constantFrom('fast', 'late', 'turns', 'slow'),
  share: fc.constantFrom(1, 1, 1, 0.4, 0),
  isAbandoned: fc.boolean(),
});
const connections = fc.array(fc.array(body, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 12 });

const bytesOf = ({ offset, size }: Body): Buffer => DATA.subarray(offset, offset + size);
const pathOf = (one: Body): string => `/${encodeURIComponent(JSON.stringify(one))}`;
let pooledChunks = 0;
const isPooled = ({ buffer }: Uint8Array): boolean => buffer.byteLength > MIB;

/** Compares each chunk only after holding it. Resolves to `ok` or to what went wrong. */
async function read(message: IncomingMessage, expected: Body): Promise<string> {
  const { pace, share, size } = expected;
  if (pace === 'late') await sleep(5);
  const reader = new MessageReader(message, () => new Error('interrupted'));
  const unended = { [Symbol.asyncIterator]: () => ({ next: () => reader.next() }) };
  let at = 0;
  try {
    if (share === 0) return await sleep(5, 'ok');
    for await (const chunk of expected.isAbandoned === true ? unended : reader) {
      if (pace !== 'fast') await (pace === 'slow' ? sleep(1) : nextTurn());
      if (isPooled(chunk)) pooledChunks++;
      if (!chunk.equals(bytesOf(expected).subarray(at, (at += chunk.length)))) return `wrong bytes before ${at}`;
      if (at > share * size) return 'ok';
    }
    return at === size ? 'ok' : `${at} of ${size} bytes`;
  } catch (error) {
    return String(error);
  } finally {
    discardBody(message);
  }
}

let server: Server;
let port: number;
let connectionCount = 0;
const results: string[] = [];

beforeAll(async () => {
  server = createServer((request, response) => {
    const wanted = JSON.parse(decodeURIComponent(request.url!.slice(1))) as Body;
    if (request.method === 'GET') return void response.end(bytesOf(wanted));
    void read(request, wanted).then((result) => {
      results.push(result);
      response.end(`<${result}>`);
    });
  });
  server.on('connection', () => connectionCount++).listen(0, '127.0.0.1');
  await once(server, 'listening');
  ({ port } = server.address() as AddressInfo);
});
afterAll(() => server.close().closeAllConnections());

const headOf = (one: Body, more = ''): string =>
  `PUT ${pathOf(one)} HTTP/1.1\r\nHost: h\r\n${more}Content-Length: ${one.size}\r\n\r\n`;

/** Sends all requests at once, so that a read could cross from one into the next. */
async function pipeline(bodies: readonly Body[]): Promise<string[]> {
  const socket = connect(port, '127.0.0.1');
  for (const [index, one] of bodies.entries()) {
    socket.write(headOf(one, index === bodies.length - 1 ? 'Connection: close\r\n' : ''));
    socket.write(bytesOf(one));
  }
  return [...(await socket.toArray()).join('').matchAll(/<(.*?)>/g)].map(([, result]) => result!);
}

const POOL_SIZE = 12;

/** A buffer that was released twice counts once. */
const countFree = (): number => new Set(freeReadBuffers()).size;

/** The pool has all its buffers back. */
const expectFullPool = (): Promise<void> => expect.poll(countFree).toBe(POOL_SIZE);

it('pipelined requests arrive intact, whatever the pace of their readers', async () => {
  using _scribbler = scribbleOnFreeMemory();
  pooledChunks = 0;
  await fc.assert(
    fc.asyncProperty(connections, async (all) => {
      // A server that closes the connection before the end of a request may reset it.
      const sent = all.map((bodies) => [...bodies, { offset: 0, size: 1, pace: 'fast', share: 1 } as const]);
      expect(await Promise.all(sent.map(pipeline))).toEqual(sent.map((bodies) => bodies.map(() => 'ok')));
    }),
    { numRuns: 15 },
  );
  expect(pooledChunks).toBeGreaterThan(0);
  await expectFullPool();
});

it('responses arrive intact, and their connections are reused', async () => {
  using _scribbler = scribbleOnFreeMemory();
  pooledChunks = 0;
  const origin = new URL(`http://127.0.0.1:${port}`);
  await fc.assert(
    fc.asyncProperty(connections, async (all) => {
      const transport = new Transport();
      connectionCount = 0;
      const download = async (bodies: readonly Body[]): Promise<void> => {
        for (const one of bodies) {
          const response = await transport.send({ method: 'GET', target: { origin, path: pathOf(one) }, headers: {} });
          const closed = once(response.body, 'close');
          expect(await read(response.body, one)).toBe('ok');
          await closed;
          await nextTurn();
        }
      };
      await Promise.all(all.map(download)).finally(() => transport.close());
      expect(connectionCount).toBeLessThanOrEqual(all.length);
    }),
    { numRuns: 15 },
  );
  expect(pooledChunks).toBeGreaterThan(0);
  await expectFullPool();
});

it('a reader that is behind holds one buffer, whose chunks are aligned and in the given memory', async () => {
  // Less than the next test needs, so that the pool also has buffers of its own.
  const given = Buffer.alloc(4.5 * MIB);
  ReadBuffer.useMemory(given);
  const [transport, freeCount] = [new Transport(), countFree()];
  onTestFinished(() => transport.close());
  const path = pathOf({ offset: 0, size: 8 * MIB, pace: 'slow', share: 1 });
  const target = { origin: new URL(`http://127.0.0.1:${port}`), path };
  const { body: message } = await transport.send({ method: 'GET', target, headers: {} });
  const heldCounts: number[] = [];
  let at = 0;
  for await (const chunk of new MessageReader(message, () => new Error('interrupted'))) {
    await sleep(20);
    const start = at;
    at += chunk.length;
    if (!isPooled(chunk)) continue;
    heldCounts.push(freeCount - countFree());
    expect([chunk.buffer === given.buffer, Math.floor((at - 1) / MIB)]).toEqual([true, Math.floor(start / MIB)]);
  }
  // At first, the message may have read ahead.
  expect(Math.max(...heldCounts.slice(2))).toBe(1);
  await expectFullPool();
});

it('a reader that is behind and gets no large buffer leaves the following bytes in the kernel', async () => {
  const taken = Array.from({ length: POOL_SIZE }, () => ReadBuffer.tryTake());
  const transport = new Transport();
  onTestFinished(() => transport.close());
  onTestFinished(() => taken.forEach((buffer) => buffer?.release()));
  const path = pathOf({ offset: 0, size: 4 * MIB, pace: 'slow', share: 1 });
  const target = { origin: new URL(`http://127.0.0.1:${port}`), path };
  const { body: message } = await transport.send({ method: 'GET', target, headers: {} });
  const { socket } = message;
  const aheadBytes: number[] = [];
  let at = 0;
  for await (const chunk of new MessageReader(message, () => new Error('interrupted'))) {
    await sleep(2);
    expect(chunk).toEqual(DATA.subarray(at, (at += chunk.length)));
    aheadBytes.push(socket.bytesRead - at);
  }
  // The response's head counts too.
  expect(aheadBytes.filter((bytes) => bytes < 1000).length).toBeGreaterThan(aheadBytes.length / 2);
});

it('the last chunk of a complete body counts against the pool, until its reader seems to be gone', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const transport = new Transport();
  onTestFinished(() => transport.close());
  const path = pathOf({ offset: 0, size: 4 * MIB, pace: 'slow', share: 1 });
  const target = { origin: new URL(`http://127.0.0.1:${port}`), path };
  // A short last read is not pooled.
  for (let isChecked = false; !isChecked;) {
    const { body: message } = await transport.send({ method: 'GET', target, headers: {} });
    const closed = once(message, 'close');
    let at = 0;
    for await (const chunk of new MessageReader(message, () => new Error('interrupted'))) {
      await sleep(20);
      if ((at += chunk.length) < 4 * MIB || !isPooled(chunk)) continue;
      await closed;
      vi.advanceTimersByTime(50_000);
      expect(countFree()).toBe(POOL_SIZE - 1);
      vi.advanceTimersByTime(10_000);
      expect(countFree()).toBe(POOL_SIZE);
      isChecked = true;
    }
  }
  expect(countFree()).toBe(POOL_SIZE);
});

it('a reader that pauses in a large response does not cause a timeout', async () => {
  const transport = new Transport({ idleTimeoutMs: 500 });
  onTestFinished(() => transport.close());
  const path = pathOf({ offset: 0, size: 8 * MIB, pace: 'slow', share: 1 });
  const target = { origin: new URL(`http://127.0.0.1:${port}`), path };
  const { body: message } = await transport.send({ method: 'GET', target, headers: {} });
  let at = 0;
  for await (const { length } of new MessageReader(message, () => new Error('interrupted'))) {
    if (at < 4 * MIB && at + length >= 4 * MIB) await sleep(1500);
    at += length;
  }
  expect(at).toBe(8 * MIB);
});

it('stalled senders exhaust the pool without holding up others, and their disconnects refill it', async () => {
  const large: Body = { offset: 7, size: 6 * MIB, pace: 'fast', share: 1 };
  results.length = 0;
  const stalled = Array.from({ length: 60 }, () => connect(port, '127.0.0.1').on('error', () => undefined));
  await Promise.all(
    stalled.map((socket) => {
      socket.write(headOf(large));
      return new Promise((written) => socket.write(bytesOf(large).subarray(0, 2 * MIB), written));
    }),
  );
  expect(await pipeline([large, large])).toEqual(['ok', 'ok']);
  for (const socket of stalled) socket.destroy();
  await expect.poll(() => results.filter((result) => result === 'Error: interrupted').length).toBe(60);
  await expectFullPool();
});
