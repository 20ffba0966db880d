// @module-tag node24
import { once } from 'node:events';
import { buffer } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';

import { countSocket, internodeTraffic } from '../../../../src/net/peer/internode-traffic.js';
import { readNow, writeNow } from '../../../../src/net/peer/wire/socket-calls.js';
import { socketPair } from './socket-pair.js';

const TEXT = [Buffer.from('abc'), Buffer.from('de')];

it.each([true, false])('transfers bytes at once, and counts them on an internode connection: %s', async (isCounted) => {
  const [client, accepted] = await socketPair(true);
  if (isCounted) [client, accepted].forEach(countSocket);
  const before = internodeTraffic();
  const targets = [Buffer.alloc(1), Buffer.alloc(3)];
  expect(readNow(accepted, targets)).toBe(0);
  expect(writeNow(client, TEXT)).toBe(5);
  await vi.waitFor(() => expect(readNow(accepted, targets)).toBe(4));
  expect(targets.join()).toBe('a,bcd');
  const { sentBytes, receivedBytes } = internodeTraffic();
  expect([sentBytes - before.sentBytes, receivedBytes - before.receivedBytes]).toEqual(isCounted ? [5, 4] : [0, 0]);
});

it('writes only what the kernel has room for', async () => {
  const [client, accepted] = await socketPair(true);
  const large = [Buffer.alloc(3_000_000)];
  let sentBytes = 0;
  for (let count = writeNow(client, large); count > 0; count = writeNow(client, large)) sentBytes += count;
  client.end();
  expect(sentBytes).toBeGreaterThan(0);
  expect(await buffer(accepted)).toHaveLength(sentBytes);
});

it('writes nothing before queued data, or after the end', async () => {
  const [client, accepted] = await socketPair();
  client.cork();
  client.write('first');
  expect(writeNow(client, TEXT)).toBe(0);
  client.end();
  expect(writeNow(client, TEXT)).toBe(0);
  expect(String(await buffer(accepted))).toBe('first');
});

it.each([readNow, writeNow])('reports a reset as the error of the socket (%#)', async (call) => {
  const [client, accepted] = await socketPair(true);
  const failed = once(accepted, 'error');
  await once(client.resetAndDestroy(), 'close');
  await vi.waitFor(() => expect([call(accepted, [Buffer.alloc(1)]), accepted.destroyed]).toEqual([0, true]));
  expect(await failed).toMatchObject([{ code: expect.stringMatching(/ECONNRESET|EPIPE/) as string }]);
  expect(call(accepted, [Buffer.alloc(1)])).toBe(0);
});
