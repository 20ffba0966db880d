// @module-tag node24
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { DataResponse } from '../../../../src/net/index.js';
import { Inbox } from '../../../../src/net/peer/wire/inbox.js';
import { readInPlace } from '../../../../src/net/peer/wire/read-in-place.js';
import { RecordReader, RecordWriter } from '../../../../src/net/peer/wire/records.js';
import { listeningNode, connectionTo, stateOf } from '../peers.js';
import { socketPair } from './socket-pair.js';

afterEach(() => void vi.restoreAllMocks());

it('records of any size arrive intact through one reused buffer', async () => {
  const [client, accepted] = await socketPair();
  const key = new Uint8Array(32).fill(7);
  const bodies = [9, 700_000, 100, 32 * 1024, 1024 * 1024, 50, 40_000, 9].map((size) => randomBytes(size));
  const received: Buffer[] = [];
  const reader = new RecordReader(key, {
    take: (body) => received.push(Buffer.from(body)),
    beginTail: () => undefined,
    tailSpace: () => expect.unreachable(),
    fillTail: () => expect.unreachable(),
  });
  const push = vi.fn<(chunk: Buffer) => void>();
  readInPlace(accepted, { space: () => reader.space(), filled: (count) => reader.filled(count), push });
  const writer = new RecordWriter(key);
  client.end(Buffer.concat(bodies.flatMap((body) => writer.seal([body]))));
  await once(accepted, 'close');
  expect(received).toEqual(bodies);
  expect(push).not.toHaveBeenCalled();
});

it('both sides of an internode connection read in place', async () => {
  const push = vi.spyOn(RecordReader.prototype, 'push');
  const node = await listeningNode('node');
  node.server.handle('size', ({ data }) => data.length);
  const peer = connectionTo(node);
  try {
    await stateOf(peer, 'connected');
    expect(await peer.call('size', null, { data: [new Uint8Array(2_000_000)] })).toBe(2_000_000);
    expect(push).not.toHaveBeenCalled();
  } finally {
    await peer.close();
    await node.close();
  }
});

it('responses that exceed the socket buffers arrive intact, mostly without a copy, and release their memory once', async () => {
  const fillTail = vi.spyOn(Inbox.prototype, 'fillTail');
  const source = randomBytes(3_000_000);
  const release = vi.fn((data: Buffer) => void data.fill(0));
  const node = await listeningNode('node');
  onTestFinished(() => node.close());
  node.server.handle('read', ({ payload }) => {
    const data = Buffer.from(source.subarray(payload as number));
    return new DataResponse(null, data, () => release(data));
  });
  const peer = connectionTo(node);
  onTestFinished(() => peer.close());
  await stateOf(peer, 'connected');
  const read = async (offset: number): Promise<void> => {
    const into = Buffer.alloc(source.length - offset);
    await peer.call('read', offset, { into });
    expect(into).toEqual(source.subarray(offset));
  };
  await read(source.length - 10);
  await Promise.all(Array.from({ length: 20 }, (_, index) => read(index * 100_001)));
  await vi.waitFor(() => expect(release).toHaveBeenCalledTimes(21));
  const directBytes = fillTail.mock.calls.reduce((sum, [bytes]) => sum + (typeof bytes === 'number' ? bytes : 0), 0);
  expect(directBytes).toBeGreaterThan(20_000_000);
});
