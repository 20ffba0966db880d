import { createCipheriv } from 'node:crypto';
import { Duplex } from 'node:stream';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { PEER_TIMEOUTS } from '../../../../../src/shared/net/peer/timeouts.js';
import { Channel } from '../../../../../src/shared/net/peer/framing/channel.js';
import { KIND } from '../../../../../src/shared/net/peer/framing/frames.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A channel whose peer sends nothing. */
function open(options: { readonly pings: boolean; readonly key?: Uint8Array; readonly closed?: () => void }) {
  const records: Buffer[] = [];
  const write = (chunk: Buffer, _encoding: string, done: () => void): void => void [records.push(chunk), done()];
  const line = new Duplex({ read: () => undefined, write });
  const socket = Object.assign(line, { setNoDelay: () => line, setTimeout: () => line }) as unknown as Socket;
  const unused = (): never => {
    throw new Error('nothing comes');
  };
  const channel = new Channel(
    'other:9000',
    {
      socket,
      keys: { out: options.key, in: undefined },
      encrypts: false,
      peerVersion: 2,
      timeouts: PEER_TIMEOUTS,
      clock: { now: Date.now, monotonicMs: Date.now, nextModTimeNs: unused },
      pings: options.pings,
    },
    {
      message: unused,
      tooLarge: unused,
      frame: unused,
      memoryFor: unused,
      giveBack: () => undefined,
      clockSampled: unused,
      closed: () => options.closed?.(),
    },
  );
  const send = (text: string, deferMs?: number): unknown =>
    channel.send({ kind: KIND.call, id: 1, head: Buffer.from(text), deferMs });
  return { line, channel, records, send };
}

it('a connection that goes silent right after a response is closed at the timeout, not at the next ping', async () => {
  const startedMs = Date.now();
  let closedMs = 0;
  const { line } = open({ pings: true, closed: () => (closedMs = Date.now() - startedMs) });
  // Simulate the peer's response to the first ping.
  await vi.advanceTimersByTimeAsync(PEER_TIMEOUTS.pingMs + 5);
  line.emit('data', Buffer.alloc(0));
  await vi.advanceTimersByTimeAsync(2 * PEER_TIMEOUTS.deadMs);
  expect(closedMs).toBeGreaterThanOrEqual(PEER_TIMEOUTS.pingMs + PEER_TIMEOUTS.deadMs);
  expect(closedMs).toBeLessThan(PEER_TIMEOUTS.pingMs + PEER_TIMEOUTS.deadMs + 100);
});

it('deferrable messages share the record of the next message, or are sent 20 ms after the first', async () => {
  const { records, send } = open({ pings: false });
  const sent = (): unknown[] => records.map((record) => record.toString('latin1').match(/<\w>/g)?.join(''));
  send('<a>', 20);
  await vi.advanceTimersByTimeAsync(15);
  expect(sent()).toEqual([]);
  send('<b>');
  await vi.advanceTimersByTimeAsync(1);
  expect(sent()).toEqual(['<a><b>']);
  for (const text of ['<c>', '<d>']) {
    send(text, 20);
    await vi.advanceTimersByTimeAsync(9);
  }
  expect(sent()).toEqual(['<a><b>']);
  await vi.advanceTimersByTimeAsync(3);
  expect(sent()).toEqual(['<a><b>', '<c><d>']);
});

it.each([
  [100, 20, 30],
  [20, 100, 20],
  [100, 100, 100],
])(
  'deferred messages are sent together at the earliest of their deadlines: deferred by %i ms and, 10 ms later, by %i ms',
  async (firstMs, secondMs, sentMs) => {
    const { records, send } = open({ pings: false });
    send('a', firstMs);
    await vi.advanceTimersByTimeAsync(10);
    send('b', secondMs);
    await vi.advanceTimersByTimeAsync(sentMs - 11);
    expect(records).toHaveLength(0);
    await vi.advanceTimersByTimeAsync(1);
    expect(records).toHaveLength(1);
  },
);

it('a channel keeps the data of a message until the socket has written it', async () => {
  const { line, channel } = open({ pings: false });
  const release = vi.fn();
  line.cork();
  channel.send({ kind: KIND.answer, id: 1, head: Buffer.from('x'), data: [Buffer.alloc(100_000)], release });
  await vi.advanceTimersByTimeAsync(100);
  expect(line.writableLength).toBeGreaterThan(100_000);
  expect(release).not.toHaveBeenCalled();
  line.uncork();
  await vi.advanceTimersByTimeAsync(1);
  expect(release).toHaveBeenCalledOnce();
});

it('the AES-GCM nonce of an internode record is its sequence number, as release 0.6 expects', async () => {
  const key = Buffer.alloc(32, 7);
  const { records, send } = open({ pings: false, key });
  for (let count = 0; count < 300; count++) {
    send('x');
    await vi.advanceTimersByTimeAsync(1);
  }
  const tags = records.map((record, number) => {
    const cipher = createCipheriv('aes-256-gcm', key, Buffer.from(number.toString(16).padStart(24, '0'), 'hex'));
    cipher.setAAD(record.subarray(0, -16)).final();
    return cipher.getAuthTag().equals(record.subarray(-16));
  });
  expect(tags).toEqual(Array(300).fill(true));
});
