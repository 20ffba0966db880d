import { afterEach, describe, expect, it } from 'vitest';

import { SystemClock } from '../../../../src/shared/base/index.js';
import { LockTable, RemoteLocks, serveLocks } from '../../../../src/engine/cluster/index.js';
import type { Peer } from '../../../../src/shared/net/index.js';
import { listeningNode, connectionTo, stateOf } from '../../../support/servers/peers.js';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const owner = { node: 'dialing:9000', process: 'dialing-process' };

/** Returns a node's lock table, and the client through which another node uses that table. */
async function pair(): Promise<{ readonly table: LockTable; readonly remote: RemoteLocks; readonly peer: Peer }> {
  const node = await listeningNode('answering:9000');
  const table = new LockTable({ node: node.name, peers: [owner.node], clock: new SystemClock() });
  serveLocks(node.server, table);
  const peer = connectionTo(node);
  closing.push(
    () => node.close(),
    () => table.close(),
    () => peer.close(),
  );
  await stateOf(peer, 'connected');
  return { table, remote: new RemoteLocks(peer), peer };
}

describe('the lock table of another node', () => {
  it('grants, refuses, queues and releases locks', async () => {
    const { table, remote } = await pair();
    const first = { id: '1', name: 'bucket/key', mode: 'write' } as const;
    const second = { id: '2', name: 'bucket/key', mode: 'write' } as const;
    expect(await remote.vote(owner, first, 0)).toBe('starting');
    expect(await remote.renew(owner, [])).toEqual([]);
    expect(await remote.vote(owner, first, 0)).toBe('granted');
    expect(await remote.vote(owner, second, 0)).toBe('held');
    const waiting = remote.vote(owner, second, 5000);
    remote.release(owner, first);
    expect(await waiting).toBe('granted');
    expect(await remote.renew(owner, [first, second])).toEqual(['1']);
    remote.release(owner, second);
    await remote.renew(owner, []);
    expect(table.size).toBe(0);
  });

  it('handles calls in the order in which they were sent, so a lock request that follows a release is granted', async () => {
    const { remote } = await pair();
    await remote.renew(owner, []);
    for (let number = 0; number < 200; number++) {
      const claim = { id: String(number), name: 'hot', mode: 'write' } as const;
      const vote = remote.vote(owner, claim, 0);
      remote.release(owner, claim);
      expect(await vote).toBe('granted');
    }
  });

  it('rejects malformed calls', async () => {
    const { peer } = await pair();
    for (const payload of [null, 7, { claim: {} }, { claim: { id: 1, name: 'n', mode: 'write' } }, { claims: 'all' }]) {
      for (const operation of ['lock.vote', 'lock.release', 'lock.renew']) {
        if (
          operation === 'lock.renew' &&
          typeof payload === 'object' &&
          payload !== null &&
          Array.isArray((payload as { claims?: unknown }).claims)
        )
          continue;
        await expect(peer.call(operation, payload, { connectionKind: 'control' })).rejects.toMatchObject({
          fault: 'unsupported',
        });
      }
    }
  });

  it('fails when the connection is closed', async () => {
    const { remote, peer } = await pair();
    await peer.close();
    await expect(remote.vote(owner, { id: '1', name: 'k', mode: 'read' }, 0)).rejects.toMatchObject({
      fault: 'unreachable',
    });
  });
});
