/** What nodes of the same and of different releases send each other, as a relay between them sees it. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { DataResponse } from '../../../../src/shared/net/index.js';
import { connectionTo, listeningNode, stateOf } from '../../../support/servers/peers.js';
import { scaled } from '../../../support/soak.js';

interface Versions {
  readonly dialing?: number;
  readonly answering?: number;
}

/** `rewrite` may change what the relay passes on. The node responds to `echo` with the call's payload and data. */
async function throughRelay({ dialing = 2, answering = 2 }: Versions = {}, rewrite = (chunk: Buffer): Buffer => chunk) {
  const node = await listeningNode('answering:9000', { version: answering });
  onTestFinished(() => node.close());
  node.server.handle('echo', ({ payload, data }) => new DataResponse(payload, Buffer.from(data)));
  node.server.handle('secret', ({ payload }) => new DataResponse(null, payload as Uint8Array, undefined, true));
  const captured: Buffer[] = [];
  const relay = createServer((near) => {
    const far = connect(node.listener.port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from
        .setNoDelay(true)
        .on('error', () => undefined)
        .on('close', () => to.end());
      from.on('data', (chunk: Buffer) => void [captured.push(chunk), to.write(rewrite(chunk))]);
    }
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close());
  const peer = connectionTo(node, { version: dialing, port: (relay.address() as AddressInfo).port });
  onTestFinished(() => peer.close());
  return { node, peer, takeCapture: () => Buffer.concat(captured.splice(0)) };
}

const sizes = fc.oneof(fc.nat(100), fc.nat(100_000), fc.nat(2_000_000));

it('messages between nodes arrive intact at any size, and are encrypted except for large shard data', async () => {
  const { peer, takeCapture } = await throughRelay();
  await stateOf(peer, 'connected');
  const property = fc.asyncProperty(fc.array(fc.tuple(sizes, sizes), { minLength: 1, maxLength: 5 }), async (calls) => {
    const secret = randomBytes(16);
    await Promise.all(
      calls.map(async ([payloadBytes, dataBytes]) => {
        const [payload, data] = [Buffer.alloc(16 + payloadBytes, secret), randomBytes(dataBytes)];
        const [into, secretInto] = [Buffer.alloc(dataBytes), Buffer.alloc(payload.length)];
        const echoed = (await peer.call('echo', payload, { data: [data], into })) as Uint8Array;
        await peer.call('secret', payload, { into: secretInto });
        expect([payload.equals(echoed), data.equals(into), payload.equals(secretInto)]).toEqual([true, true, true]);
      }),
    );
    const capture = takeCapture();
    expect([capture.includes(secret), capture.includes('echo\u00c4', 0, 'latin1')]).toEqual([false, false]);
  });
  await fc.assert(property, { numRuns: scaled(20, 500) });

  const shard = Buffer.alloc(100_000, 'a shard ');
  await peer.call('echo', null, { data: [shard], into: Buffer.alloc(shard.length) });
  expect(takeCapture().includes('a shard a shard')).toBe(true);
});

it.each([{ dialing: 3 }, { answering: 3 }])(
  'a node connects, with encryption, to a node of the next protocol version: %j',
  async (versions) => {
    const { peer, takeCapture } = await throughRelay(versions);
    await stateOf(peer, 'connected');
    expect(await peer.call('echo', 'a secret key')).toBe('a secret key');
    expect(takeCapture().includes('a secret key')).toBe(false);
  },
);

it('a node of release 0.6 gets a handshake in its own protocol version, and unencrypted records, which it can read', async () => {
  const { peer, takeCapture } = await throughRelay({ answering: 1 });
  await stateOf(peer, 'connected');
  expect(
    takeCapture()
      .toString('latin1')
      .match(/^x-mts-peer: \d+/gm),
  ).toEqual(Array(4).fill('x-mts-peer: 1'));
  await peer.call('echo', 'a payload');
  expect(takeCapture().includes('echo')).toBe(true);
});

it('a node refuses a peer that is two protocol versions newer, and both nodes advise upgrading one release at a time', async () => {
  const { node, peer } = await throughRelay({ dialing: 4 });
  expect(await stateOf(peer, 'refused')).toContain('upgrade all nodes one release at a time');
  expect(node.logged.join()).toContain('upgrade all nodes one release at a time');
});

it('a relay cannot switch off the encryption by making the nodes look like release 0.6', async () => {
  const marker = Buffer.from('mts-v002').toString('hex');
  const withoutMarker = (chunk: Buffer): Buffer =>
    Buffer.from(chunk.toString('latin1').replace(marker, '0'.repeat(marker.length)), 'latin1');
  const { peer } = await throughRelay({}, withoutMarker);
  expect(await stateOf(peer, 'refused')).toContain('traffic between the nodes is being modified');
});

const MIB = 1024 * 1024;

it('a message above the 64 MiB limit of a peer of release 0.6 fails only its own call or stream, and the connection stays up', async () => {
  const large = new Uint8Array(65 * MIB);
  const old = await throughRelay({ answering: 1 });
  const current = await throughRelay({ dialing: 1 });
  current.node.server.handle('large', () => large);
  current.node.server.handleStream('large items', (stream) => stream.send(large));
  await Promise.all([stateOf(old.peer, 'connected'), stateOf(current.peer, 'connected')]);
  const connections = [old.peer.connection, current.peer.connection];
  const tooLarge = { code: 'message-too-large', message: expect.stringContaining('limit of 64 MiB') as string };

  await expect(old.peer.call('echo', large)).rejects.toMatchObject(tooLarge);
  await expect(old.peer.open('echo', large)[Symbol.asyncIterator]().next()).rejects.toMatchObject(tooLarge);
  await expect(current.peer.call('large', null)).rejects.toMatchObject(tooLarge);
  await expect(current.peer.open('large items', null)[Symbol.asyncIterator]().next()).rejects.toMatchObject(tooLarge);

  expect([await old.peer.call('echo', 1), await current.peer.call('echo', 2)]).toEqual([1, 2]);
  expect([old.peer.connection, current.peer.connection]).toEqual(connections);
});

it('large responses that together exceed the send queue arrive, and so do small ones between them', async () => {
  const node = await listeningNode('answering:9000');
  onTestFinished(() => node.close());
  const large = new Uint8Array(66 * MIB);
  node.server.handle('large', () => large);
  node.server.handle('small', () => new DataResponse(null, Uint8Array.of(7)));
  const peer = connectionTo(node);
  onTestFinished(() => peer.close());
  await stateOf(peer, 'connected');
  const into = new Uint8Array(1);
  const lengths = Array.from({ length: 4 }, async () => ((await peer.call('large', null)) as Uint8Array).length);
  await peer.call('small', null, { into });
  expect([await Promise.all(lengths), into[0]]).toEqual([Array(4).fill(large.length), 7]);
});
