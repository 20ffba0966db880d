/** Responses whose bytes a thread writes, over real connections. The oracle is the data that the handler was given. */
import { randomFillSync } from 'node:crypto';
import { once } from 'node:events';
import { fstatSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { Worker } from 'node:worker_threads';
import fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { descriptorOf } from '../../../src/inbound/index.js';
import { send } from '../../../src/s3/response/send.js';
import { useSendThread, type SendRequest } from '../../../src/s3/response/threaded-send.js';
import { scaled } from '../../soak.js';

const MIB = 1024 * 1024;
/** Shared, like the buffers of the general pool, but not the thread's memory. */
const DATA = randomFillSync(Buffer.from(new SharedArrayBuffer(17 * MIB)));
const SLAB_BYTES = 2 * MIB;
const CONNECTIONS_MAX = 8;
const memory = new SharedArrayBuffer(2 * CONNECTIONS_MAX * SLAB_BYTES);
const slabs = Array.from({ length: 2 * CONNECTIONS_MAX }, (_, i) => Buffer.from(memory, i * SLAB_BYTES, SLAB_BYTES));

/** A slice of DATA, and the pieces in which the handler yields it. */
interface Body {
  readonly offset: number;
  readonly isChunked?: boolean;
  readonly pieces: readonly { readonly size: number; readonly isInSlab: boolean }[];
}

const LARGE: Body = { offset: 0, pieces: Array.from({ length: 8 }, () => ({ size: SLAB_BYTES, isInSlab: true })) };
const sizeOf = ({ pieces }: Body): number => pieces.reduce((sum, { size }) => sum + size, 0);

/** All pieces share one slab, which is overwritten as soon as the next is requested. */
async function* streamOf({ offset, pieces }: Body): AsyncGenerator<Uint8Array> {
  const slab = await Promise.resolve(slabs.pop()!);
  try {
    let at = offset;
    for (const { size, isInSlab } of pieces) {
      const bytes = DATA.subarray(at, (at += size));
      yield isInSlab ? slab.subarray(0, size).fill(bytes) : bytes;
    }
  } finally {
    slabs.push(slab.fill(0));
  }
}

const outcomes: Promise<string>[] = [];
const sockets = new Set<Socket>();
let latest: ServerResponse;
const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
  const wanted = JSON.parse(decodeURIComponent(request.url!.slice(1))) as Body;
  const body = { length: wanted.isChunked === true ? undefined : sizeOf(wanted), stream: streamOf(wanted) };
  const sent = send((latest = response), { status: 200, body }, {}, { isLast: true, monotonicMs: () => 0 });
  outcomes.push(sent.then(({ bytes }) => `sent ${bytes}`, String));
}).on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))));

beforeAll(async () => {
  useSendThread(memory, 0);
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterAll(() => server.close().closeAllConnections());

const open = (): Socket => connect((server.address() as AddressInfo).port, '127.0.0.1');
const pathOf = (body: Body): string => `/${encodeURIComponent(JSON.stringify(body))}`;

/** Requests the bodies over one connection, and disconnects at the last byte. Resolves to the number of complete ones. */
async function download(bodies: readonly Body[], onBytes?: (socket: Socket) => unknown): Promise<number> {
  const socket = open();
  const chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
  try {
    for (const [index, body] of bodies.entries()) {
      socket.write(`GET ${pathOf(body)} HTTP/1.1\r\nHost: h\r\n\r\n`);
      const expected = DATA.subarray(body.offset, body.offset + sizeOf(body));
      for (let at = 0, isHead = true; at < expected.length; isHead = false) {
        const { value } = await chunks.next().catch(() => ({ value: undefined }));
        if (value === undefined) return index;
        if (isHead) expect(value.toString('latin1', 0, 12)).toBe('HTTP/1.1 200');
        const bytes = isHead ? value.subarray(value.indexOf('\r\n\r\n') + 4) : value;
        if (!bytes.equals(expected.subarray(at, (at += bytes.length)))) throw new Error(`wrong bytes before ${at}`);
        await onBytes?.(socket);
      }
    }
    return bodies.length;
  } finally {
    socket.destroy();
  }
}

/** The outcomes of all responses since the last call, once their connections have closed. */
async function settle(): Promise<string[]> {
  await expect.poll(() => sockets.size, { interval: 2 }).toBe(0);
  return Promise.all(outcomes.splice(0));
}

const post = vi.spyOn(Worker.prototype, 'postMessage');

// The event loop writes everything until the thread has started.
beforeEach(async () => {
  post.mockClear();
  await expect.poll(() => download([LARGE]).then(() => post.mock.calls.length)).toBeGreaterThan(1);
  await settle();
});

const piece = fc.record({
  size: fc.oneof(fc.constantFrom(1, 70_000, MIB / 2, SLAB_BYTES), fc.integer({ min: MIB / 2, max: SLAB_BYTES })),
  isInSlab: fc.constantFrom(true, true, true, false),
});
const body = fc.record({ offset: fc.nat(MIB), pieces: fc.array(piece, { minLength: 1, maxLength: 8 }) });
const client = fc.record({
  bodies: fc.array(body, { minLength: 1, maxLength: 3 }),
  event: fc.constantFrom('none', 'pause', 'pause', 'reset', 'half-close', 'server closes'),
  atChunk: fc.nat(80),
});

it('each client gets its own bytes in order, while others pause and disconnect', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(client, { minLength: 1, maxLength: CONNECTIONS_MAX }), async (clients) => {
      const completed = clients.map(async ({ bodies, event, atChunk }) => {
        let chunkCount = 0;
        const count = await download(bodies, async (socket) => {
          if (chunkCount++ !== atChunk) return;
          if (event === 'pause') await sleep(30);
          if (event === 'reset') socket.resetAndDestroy();
          if (event === 'half-close') socket.end();
          if (event === 'server closes') [...sockets].find((own) => own.remotePort === socket.localPort)?.destroy();
        });
        if (event !== 'none' && event !== 'pause') return [];
        expect(count).toBe(bodies.length);
        return bodies.map((one) => `sent ${sizeOf(one)}`);
      });
      const expected = (await Promise.all(completed)).flat();
      const actual = await settle();
      expect(actual).toEqual(expect.arrayContaining(expected));
      for (const outcome of actual) expect(outcome).toMatch(/^sent |^ClientDisconnected/);
    }),
    { numRuns: scaled(25, 500), endOnFailure: true, unbiased: true },
  );
});

/** Keeps the next request from the thread. */
const holdNextWrite = (): Promise<{ worker: Worker; request: SendRequest }> =>
  new Promise((resolve) => {
    post.mockImplementationOnce(function (this: Worker, request: SendRequest) {
      resolve({ worker: this, request });
    });
  });

it.each(['destroy', 'resetAndDestroy'] as const)('%s keeps the descriptor until the thread is done', async (close) => {
  const [held, count] = [holdNextWrite(), download([LARGE])];
  const { worker, request } = await held;
  const socket = latest.socket!;
  const fd = descriptorOf(socket)!;
  const { ino } = fstatSync(fd);
  socket[close]();
  await sleep(20);
  expect(fstatSync(fd).ino).toBe(ino);
  worker.postMessage(request);
  expect([await count, await settle()]).toEqual([0, ['ClientDisconnected']]);
});

it('the event loop writes the last byte, so that the client cannot finish before the response has ended', async () => {
  post.mockClear();
  await download([{ offset: 0, pieces: LARGE.pieces.slice(0, 2) }]);
  expect(post.mock.calls).toEqual([[expect.objectContaining({ length: SLAB_BYTES - 1 })]]);
});

it.each([1, 2, MIB, SLAB_BYTES])('the event loop writes the %i bytes that did not fit', async (leftBytes) => {
  const [held, count] = [holdNextWrite(), download([LARGE])];
  const { worker, request } = await held;
  // The client empties the socket meanwhile.
  await sleep(50);
  worker.postMessage({ ...request, length: request.length - leftBytes });
  expect(await count).toBe(1);
});

it('a response of unknown length keeps its chunked encoding', async () => {
  const { port } = server.address() as AddressInfo;
  const request = get({ host: '127.0.0.1', port, path: pathOf({ ...LARGE, isChunked: true }), agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  expect(await buffer(response)).toEqual(DATA.subarray(0, sizeOf(LARGE)));
});

it('a response to HEAD has no body', async () => {
  const socket = open();
  socket.write(`HEAD ${pathOf(LARGE)} HTTP/1.0\r\n\r\n`);
  expect((await socket.toArray()).join('').slice(0, 1000)).toMatch(/^HTTP.*\r\n\r\n$/s);
});

it('the thread is used for 20 s after a busy second', async () => {
  using now = vi.spyOn(performance, 'now');
  const usesThreadAt = async (ms: number): Promise<boolean> => {
    now.mockReturnValue(ms);
    post.mockClear();
    await download([LARGE]);
    return post.mock.calls.length > 1;
  };
  useSendThread(memory, 2 * sizeOf(LARGE));
  onTestFinished(() => useSendThread(memory, 0));
  for (const ms of [0, 900, 1000, 1900, 2000]) {
    await usesThreadAt(ms);
    expect(post).not.toHaveBeenCalled();
  }
  await expect.poll(() => usesThreadAt(2500)).toBe(true);
  expect([await usesThreadAt(22_000), await usesThreadAt(23_000)]).toEqual([true, false]);
});

it('no response waits for the thread to start, or fails if it cannot', async () => {
  useSendThread(memory, 0);
  const held = holdNextWrite();
  expect(await download([LARGE])).toBe(1);
  await (await held).worker.terminate();
  post.mockClear();
  expect(await download([LARGE])).toBe(1);
  useSendThread(memory, 0);
  expect(post).not.toHaveBeenCalled();
});

it('a TLS socket has no descriptor to write to', async () => {
  const socket = open();
  await once(socket, 'connect');
  const secure = new TLSSocket(socket);
  const descriptors = [descriptorOf(socket), descriptorOf(secure)];
  secure.destroy();
  expect(descriptors).toEqual([expect.any(Number), undefined]);
});

it('if the thread fails, its connections are closed and later responses are sent without it', async () => {
  const [held, count] = [holdNextWrite(), download([LARGE])];
  await (await held).worker.terminate();
  expect([await count, await settle()]).toEqual([0, ['Error: a send thread exited']]);
  post.mockClear();
  expect(await download([LARGE, LARGE])).toBe(2);
  useSendThread(memory, 0);
  expect(post).not.toHaveBeenCalled();
});
