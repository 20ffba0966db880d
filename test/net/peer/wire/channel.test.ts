import { Duplex } from 'node:stream';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { PEER_TIMEOUTS } from '../../../../src/net/peer/timeouts.js';
import { Channel } from '../../../../src/net/peer/wire/channel.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('a connection that goes silent right after a response is closed at the timeout, not at the next ping', async () => {
  const line = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  const socket = Object.assign(line, { setNoDelay: () => line, setTimeout: () => line }) as unknown as Socket;
  const startedMs = Date.now();
  let closedMs = 0;
  const unused = (): never => {
    throw new Error('nothing comes');
  };
  new Channel(
    {
      socket,
      keys: { out: undefined, in: undefined },
      timeouts: PEER_TIMEOUTS,
      clock: { now: Date.now, monotonicMs: Date.now, nextModTimeNs: unused },
      pings: true,
    },
    {
      message: unused,
      frame: unused,
      memoryFor: unused,
      giveBack: () => undefined,
      clockSampled: unused,
      closed: () => (closedMs = Date.now() - startedMs),
    },
  );
  // The answer to a ping.
  await vi.advanceTimersByTimeAsync(PEER_TIMEOUTS.pingMs + 5);
  line.emit('data', Buffer.alloc(0));
  await vi.advanceTimersByTimeAsync(2 * PEER_TIMEOUTS.deadMs);
  expect(closedMs).toBeGreaterThanOrEqual(PEER_TIMEOUTS.pingMs + PEER_TIMEOUTS.deadMs);
  expect(closedMs).toBeLessThan(PEER_TIMEOUTS.pingMs + PEER_TIMEOUTS.deadMs + 100);
});
