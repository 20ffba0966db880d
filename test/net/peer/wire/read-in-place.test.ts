import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';

import { readInPlace } from '../../../../src/net/peer/wire/read-in-place.js';
import { RecordReader, RecordWriter } from '../../../../src/net/peer/wire/records.js';
import { listeningNode, connectionTo, stateOf } from '../peers.js';

afterEach(() => void vi.restoreAllMocks());

async function socketPair(): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  server.close();
  return [client, accepted];
}

it('records of any size arrive intact through one reused buffer', async () => {
  const [client, accepted] = await socketPair();
  const key = new Uint8Array(32).fill(7);
  const bodies = [9, 700_000, 100, 32 * 1024, 1024 * 1024, 50, 40_000, 9].map((size) => randomBytes(size));
  const received: Buffer[] = [];
  const reader = new RecordReader(key, (body) => received.push(Buffer.from(body)));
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
