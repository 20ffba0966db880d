/** Responses are read ahead while their readers, their servers and the thread pool change. The oracle is the data sent. */
import { pbkdf2, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Transport } from '../../src/client/index.js';
import { discardBody, MessageReader, ReadBuffer } from '../../src/inbound/index.js';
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
  readonly reader: 'reads' | 'resumes' | 'discards' | 'destroys' | 'aborts';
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
  reader: fc.constantFrom('reads', 'reads', 'resumes', 'discards', 'destroys', 'aborts'),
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

/** Destroys the socket while the reader holds a chunk. */
async function abort({ socket, complete }: IncomingMessage): Promise<string> {
  if (complete || socket.destroyed) return 'stopped';
  const failed = once(socket, 'close').then(
    () => 'the socket closed without an error',
    (error: Error) => error.message,
  );
  socket.destroy(new Error('stopped'));
  return failed;
}

function inodeOf(fd: number): number | undefined {
  try {
    return fs.fstatSync(fd).ino;
  } catch {
    return undefined;
  }
}

type ReadCall = [number, Uint8Array, number, number, null, (error: Error | null, count: number) => void];
const reads = { count: 0, lostDescriptors: 0, failure: undefined as Error | undefined };

/** Checks that the descriptor of each read in the pool belongs to the same socket until the read has ended. */
function watchReads(): void {
  const original = fs.read;
  const watched = (...[fd, target, offset, length, position, done]: ReadCall): void => {
    if (reads.failure !== undefined) return void setImmediate(done, reads.failure, 0);
    const inode = inodeOf(fd);
    reads.count++;
    original(fd, target, offset, length, position, (error, count) => {
      if (inodeOf(fd) !== inode) reads.lostDescriptors++;
      done(error, count);
    });
  };
  vi.spyOn(fs, 'read').mockImplementation(watched as unknown as typeof fs.read);
  syncBuiltinESMExports();
}

/** Resolves to how the reading ended. */
async function read(message: IncomingMessage, one: Plan): Promise<string> {
  let at = 0;
  try {
    for await (const chunk of chunksOf(message)) {
      const isDue = at + chunk.length > one.at * one.size;
      if (isDue && one.reader === 'resumes') {
        // During the read, or after it.
        if (one.offset % 3 > 0 && chunk.length > MIB / 4) await sleep(3);
        if (!message.complete) message.socket.resume();
      }
      if (isDue && one.reader === 'aborts') return await abort(message);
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
      if (one.reader !== 'destroys' && one.reader !== 'aborts') expect(message.complete).toBe(!isCut);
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
    watchReads();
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
    expect(reads.count).toBeGreaterThan(0);
    expect(reads.lostDescriptors).toBe(0);
  });

  it('takes one more buffer, but none of the last ones', async () => {
    expect(await mostHeld()).toBe(2);
    const taken = Array.from({ length: POOL_SIZE - 4 }, () => ReadBuffer.tryTake());
    expect(await mostHeld().finally(() => taken.forEach((buffer) => buffer?.release()))).toBe(1);
  });

  it('reports the error of a read on the socket', async () => {
    reads.failure = Object.assign(new Error('reset'), { code: 'ECONNRESET' });
    onTestFinished(() => (reads.failure = undefined));
    const message = await getOnce(PLAIN);
    const failed = once(message.socket, 'error');
    expect(await read(message, { ...PLAIN, pauseMs: 10 })).toBe('interrupted');
    expect(await failed).toEqual([reads.failure]);
  });

  it('restarts the timeout for each chunk that the socket has not counted', async () => {
    const message = await getOnce(PLAIN, new Transport({ idleTimeoutMs: 50_000 }));
    const { socket } = message;
    const restart = vi.spyOn(socket, 'setTimeout');
    expect(await read(message, { ...PLAIN, pauseMs: 10 })).toBe('complete');
    const uncountedMib = (PLAIN.size - socket.bytesRead) / MIB;
    expect(uncountedMib).toBeGreaterThan(2);
    expect(restart.mock.calls.filter(([ms]) => ms === 50_000).length).toBeGreaterThanOrEqual(uncountedMib);
  });

  it('a buffer is free exactly when all of its holders have released it', () => {
    const step = fc.tuple(fc.constantFrom('take', 'take', 'spare', 'retain', 'release'), fc.nat());
    const check = (steps: [string, number][]): void => {
      const holds: ReadBuffer[] = [];
      for (const [action, pick] of steps) {
        const [index, freeCount] = [pick % holds.length, POOL_SIZE - new Set(holds).size];
        expect(countFree()).toBe(freeCount);
        if (action === 'release') holds.splice(index, 1)[0]?.release();
        else if (action === 'retain' && holds.length > 0) holds.push(ReadBuffer.retain(holds[index]!.bytes)!);
        else {
          const taken = action === 'spare' ? ReadBuffer.tryTakeSpare() : ReadBuffer.tryTake();
          expect(taken !== undefined).toBe(freeCount > (action === 'spare' ? 6 : 0));
          expect(holds.some(({ bytes }) => bytes === taken?.bytes)).toBe(false);
          if (taken !== undefined) holds.push(taken);
        }
      }
      for (const buffer of holds) buffer.release();
    };
    fc.assert(fc.property(fc.array(step, { minLength: 60 }), check), { numRuns: 30, endOnFailure: true });
  });

  it('still reports a silent server', async () => {
    const stalled: Plan = { ...PLAIN, server: 'stalls', pauseMs: 10 };
    expect(await read(await getOnce(stalled, new Transport({ idleTimeoutMs: 300 })), stalled)).toBe('interrupted');
  });
});
