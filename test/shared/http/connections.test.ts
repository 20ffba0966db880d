/** Bodies are read on both sides of real connections. The oracle is the data that was sent. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Transport } from '../../../src/shared/client/index.js';
import { discardBody, MessageReader } from '../../../src/shared/http/index.js';

const MIB = 1024 * 1024;
const DATA = randomBytes(8 * MIB);

/** A slice of DATA, and how its reader behaves. */
interface Body {
  readonly offset: number;
  readonly size: number;
  readonly pace: 'fast' | 'late' | 'turns' | 'slow';
  /** The reader stops after this share, and the rest is discarded. */
  readonly share: number;
  /** The reader stops without ending its iterator. */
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

it('pipelined requests arrive intact, whatever the pace of their readers', async () => {
  await fc.assert(
    fc.asyncProperty(connections, async (all) => {
      // End with a tiny request that is read fully: closing a connection with unread data could reset it.
      const sent = all.map((bodies) => [...bodies, { offset: 0, size: 1, pace: 'fast', share: 1 } as const]);
      expect(await Promise.all(sent.map(pipeline))).toEqual(sent.map((bodies) => bodies.map(() => 'ok')));
    }),
    { numRuns: 15 },
  );
});

it('responses arrive intact, and their connections are reused', async () => {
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
