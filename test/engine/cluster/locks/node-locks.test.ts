import { afterEach, describe, expect, it } from 'vitest';

import { LocalLocker, NodeLocker, serveNodeLocks } from '../../../../src/engine/cluster/index.js';
import type { Peer } from '../../../../src/shared/net/index.js';
import { listeningNode, connectionTo, stateOf } from '../../../support/servers/peers.js';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

interface Worker {
  readonly locker: NodeLocker;
  readonly peer: Peer;
}

/** The locks of a node, and two of its workers. */
async function node(): Promise<{
  readonly locker: LocalLocker;
  readonly workers: readonly [Worker, Worker];
  readonly changes: () => number;
}> {
  const answering = await listeningNode('node');
  const locker = new LocalLocker();
  let changes = 0;
  serveNodeLocks(answering.server, locker, () => changes++);
  closing.push(() => answering.close());
  const connect = async (): Promise<Worker> => {
    const peer = connectionTo(answering);
    closing.push(() => peer.close());
    await stateOf(peer, 'connected');
    return { locker: new NodeLocker(peer), peer };
  };
  return { locker, workers: [await connect(), await connect()], changes: () => changes };
}

const NAMES = ['bucket/key'];

describe('the locks that request workers acquire from their node', () => {
  it('are exclusive among the workers and the node itself', async () => {
    const {
      locker,
      workers: [one, other],
      changes,
    } = await node();
    const held = await one.locker.acquire(NAMES, 'write', { timeoutMs: 1000 });
    await held.check();
    await expect(other.locker.acquire(NAMES, 'write', { timeoutMs: 10 })).rejects.toMatchObject({ code: 'timed-out' });
    await expect(locker.acquire(NAMES, 'read', { timeoutMs: 10 })).rejects.toMatchObject({ code: 'timed-out' });
    const next = other.locker.acquire(NAMES, 'write', { timeoutMs: 10_000 });
    held.release();
    (await next).release();
    (await locker.acquire(NAMES, 'write', { timeoutMs: 10_000 })).release();
    expect(changes()).toBe(2);
  });

  it('are released when a waiting request is canceled', async () => {
    const {
      locker,
      workers: [one, other],
    } = await node();
    const held = await one.locker.acquire(NAMES, 'write', { timeoutMs: 1000 });
    const gone = new AbortController();
    const waiting = other.locker.acquire(NAMES, 'write', { timeoutMs: 10_000, signal: gone.signal });
    gone.abort();
    await expect(waiting).rejects.toMatchObject({ code: 'aborted' });
    held.release();
    (await locker.acquire(NAMES, 'write', { timeoutMs: 10_000 })).release();
  });

  it('are released when the worker disconnects, and the worker detects the loss', async () => {
    const {
      locker,
      workers: [one],
    } = await node();
    const held = await one.locker.acquire(NAMES, 'write', { timeoutMs: 1000 });
    await one.peer.close();
    (await locker.acquire(NAMES, 'write', { timeoutMs: 10_000 })).release();
    expect(held.signal.aborted).toBe(true);
    await expect(Promise.resolve().then(() => held.check())).rejects.toMatchObject({ code: 'write-quorum' });
  });
});
