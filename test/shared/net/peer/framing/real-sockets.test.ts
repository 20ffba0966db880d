import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { expect, it, onTestFinished, vi } from 'vitest';

import { DataResponse } from '../../../../../src/shared/net/index.js';
import { RecordReader, RecordWriter } from '../../../../../src/shared/net/peer/framing/records.js';
import { listeningNode, connectionTo, stateOf } from '../../../../support/servers/peers.js';
import { socketPair } from './socket-pair.js';

it('internode records of any size arrive intact over a TCP connection', async () => {
  const [client, accepted] = await socketPair();
  const key = new Uint8Array(32).fill(7);
  const bodies = [9, 700_000, 100, 32 * 1024, 1024 * 1024, 50, 40_000, 9].map((size) => randomBytes(size));
  const received: Buffer[] = [];
  const reader = new RecordReader(key, {
    take: (body) => received.push(Buffer.from(body)),
    beginTail: () => undefined,
    fillTail: () => expect.unreachable(),
  });
  accepted.on('data', (chunk: Buffer) => reader.push(chunk));
  const writer = new RecordWriter(key);
  client.end(
    Buffer.concat(
      bodies.flatMap((body, index) => (index % 3 === 1 ? writer.encrypt([body]) : writer.authenticate([body]))),
    ),
  );
  await once(accepted, 'close');
  expect(received).toEqual(bodies);
});

it('responses that exceed the socket buffers arrive intact, and release their memory once', async () => {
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
});
