/** Responses are read ahead while their readers, their servers and the thread pool change. The oracle is the data sent. */
import { pbkdf2, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { fstatSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Transport } from '../../src/client/index.js';
import { descriptorOf, discardBody, MessageReader, ReadBuffer } from '../../src/inbound/index.js';
import { freeReadBuffers, scribbleOnFreeMemory } from '../doubles/scribbler.js';

const MIB = 1024 * 1024;
const DATA = randomBytes(13 * MIB);
const POOL_SIZE = 16;

/** A slice of DATA. Both sides do something once they have passed the share `at`. */
interface Plan {
  readonly offset: number;
  readonly size: number;
  readonly at: number;
  readonly server: 'sends' | 'trickles' | 'stalls' | 'closes' | 'resets';
  readonly reader: 'reads' | 'resumes' | 'discards' | 'destroys';
  readonly pauseMs: number;
  readonly isPoolBusy: boolean;
}

const plan = fc.record<Plan>({
  offset: fc.nat(MIB),
  size: fc
    .tuple(fc.integer({ min: 2, max: 11 }), fc.oneof(fc.constant(0), fc.nat(100), fc.nat(MIB)))
    .map(([whole, odd]) => whole * MIB + odd),
  at: fc.constantFrom(0.3, 0.5, 0.8),
  server: fc.constantFrom('sends', 'sends', 'sends', 'trickles', 'trickles', 'closes', 'resets'),
  reader: fc.constantFrom('reads', 'reads', 'resumes', 'discards', 'destroys'),
  pauseMs: fc.constantFrom(0, 1, 5),
  isPoolBusy: fc.boolean(),
});
const PLAIN: Plan = {
  offset: 0,
  size: 12 * MIB,
  at: 0.5,
  server: 'sends',
  reader: 'reads',
  pauseMs: 0,
  isPoolBusy: false,
};

const bytesOf = ({ offset, size }: Plan): Buffer => DATA.subarray(offset, offset + size);

async function respond(response: ServerResponse, one: Plan): Promise<unknown> {
  const bytes = bytesOf(one);
  if (one.server === 'sends') return response.end(bytes);
  // A read that starts at a whole MiB then finds nothing, or very little.
  let sent = Math.ceil((one.at * (one.size - 2 * MIB)) / MIB) * MIB + (one.offset % 2) * 100;
  response.setHeader('content-length', one.size).flushHeaders();
  await new Promise((written) => response.write(bytes.subarray(0, sent), written));
  await sleep(20);
  if (one.server === 'closes') return response.destroy();
  if (one.server === 'resets') return response.socket?.resetAndDestroy();
  if (one.server === 'stalls') await sleep(2200);
  for (let count = 0; count < 3; count++) await sleep(2, response.write(bytes.subarray(sent, (sent += 1000))));
  return response.end(bytes.subarray(sent));
}

const server = createServer((request, response) => {
  void respond(response, JSON.parse(decodeURIComponent(request.url!.slice(1))) as Plan);
});

async function get(transport: Transport, one: Plan): Promise<IncomingMessage> {
  const origin = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const path = `/${encodeURIComponent(JSON.stringify(one))}`;
  return (await transport.send({ method: 'GET', target: { origin, path }, headers: {} })).body;
}

function getOnce(one: Plan, transport = new Transport()): Promise<IncomingMessage> {
  onTestFinished(() => transport.close());
  return get(transport, one);
}

const chunksOf = (message: IncomingMessage): MessageReader =>
  new MessageReader(message, () => new Error('interrupted'));
const countFree = (): number => new Set(freeReadBuffers()).size;

function occupyPool(): void {
  for (let thread = 0; thread < 4; thread++) pbkdf2('', '', 2000, 32, 'sha256', () => undefined);
}

/** Resolves to how the reading ended. */
async function read(message: IncomingMessage, one: Plan): Promise<string> {
  let at = 0;
  try {
    for await (const chunk of chunksOf(message)) {
      const isDue = at + chunk.length > one.at * one.size;
      if (isDue && one.reader === 'resumes' && !message.complete) message.socket.resume();
      if (one.pauseMs > 0 && chunk.length > MIB / 4) await sleep(one.pauseMs);
      if (!chunk.equals(bytesOf(one).subarray(at, (at += chunk.length)))) return `wrong bytes before ${at}`;
      if (isDue && (one.reader === 'discards' || one.reader === 'destroys')) return 'stopped';
      if (one.isPoolBusy && chunk.length === MIB) occupyPool();
    }
    return at === one.size ? 'complete' : `${at} of ${one.size} bytes`;
  } catch (error) {
    return (error as Error).message;
  } finally {
    if (one.reader === 'destroys') message.destroy();
    else discardBody(message);
  }
}

async function download(plans: readonly Plan[]): Promise<void> {
  const transport = new Transport();
  try {
    for (const one of plans) {
      const isCut = one.server === 'closes' || one.server === 'resets';
      const message = await get(transport, one).catch((error: Error) => (isCut ? undefined : Promise.reject(error)));
      if (message === undefined) continue;
      const closed = new Promise((resolve) => message.once('close', resolve));
      expect(await read(message, one)).toMatch(isCut ? /^(?:interrupted|stopped)$/ : /^(?:complete|stopped)$/);
      await closed;
      if (one.reader !== 'destroys') expect(message.complete).toBe(!isCut);
      await nextTurn();
    }
  } finally {
    transport.close();
  }
}

/** The most buffers that were in use while a slow reader held a chunk from the second half of a body. */
async function mostHeld(): Promise<number> {
  const freeCount = countFree();
  let [at, most] = [0, 0];
  for await (const { length } of chunksOf(await getOnce(PLAIN))) {
    await sleep(20);
    if (at > PLAIN.size / 2) {
      most = Math.max(most, freeCount - countFree());
      expect((at % MIB) + length).toBeLessThanOrEqual(MIB);
    }
    at += length;
  }
  return most;
}

describe.skipIf(process.platform === 'win32')('reading ahead', () => {
  beforeAll(async () => {
    ReadBuffer.useMemory(Buffer.alloc((POOL_SIZE + 0.5) * MIB));
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterEach(() => expect.poll(countFree).toBe(POOL_SIZE));
  afterAll(() => server.close().closeAllConnections());

  it('delivers every response intact or fails, and always ends', async () => {
    using _scribbler = scribbleOnFreeMemory();
    const connections = fc.array(fc.array(plan, { minLength: 2, maxLength: 4 }), { minLength: 1, maxLength: 8 });
    await fc.assert(
      fc.asyncProperty(connections, async (all) => void (await Promise.all(all.map(download)))),
      { numRuns: 15 },
    );
  });

  it('takes one more buffer, but none of the last ones', async () => {
    expect(await mostHeld()).toBe(2);
    const taken = Array.from({ length: POOL_SIZE - 4 }, () => ReadBuffer.tryTake());
    expect(await mostHeld().finally(() => taken.forEach((buffer) => buffer?.release()))).toBe(1);
  });

  it('keeps the descriptor of a destroyed socket open until the read has ended', async () => {
    const message = await getOnce(PLAIN);
    const { socket } = message;
    const fd = descriptorOf(socket)!;
    for await (const { length } of chunksOf(message)) {
      if (length === MIB && countFree() === POOL_SIZE - 2 && message.readableFlowing) break;
      await sleep(20);
    }
    socket.destroy();
    expect(fstatSync(fd).isSocket()).toBe(true);
    await once(socket, 'close');
    expect(message.complete).toBe(false);
  });

  it('still reports a silent server', async () => {
    const stalled: Plan = { ...PLAIN, server: 'stalls', pauseMs: 10 };
    expect(await read(await getOnce(stalled, new Transport({ idleTimeoutMs: 300 })), stalled)).toBe('interrupted');
  });
});
