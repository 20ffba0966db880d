/** A stand-in for a node of protocol version 1, which releases 0.1 to 0.6 all report. */
import { onTestFinished } from 'vitest';

import { silentLog, StorageError, SystemClock, systemRandom } from '../../../src/shared/base/index.js';
import { connectPeer, internodeKey, listen, PeerServer, type Peer } from '../../../src/shared/net/index.js';
import { ACCESS_KEY, SECRET_KEY } from '../servers/server-process.js';
import type { TestCluster } from './harness.js';

/** Acts as a node of the cluster until the test ends, and returns its connection to node 1. */
export async function oldNode(cluster: TestCluster, machine: number, release: '0.5' | '0.6'): Promise<Peer> {
  const { port } = cluster;
  const [own, other] = [cluster.node(machine).host, cluster.node(1).host];
  const drives = cluster.args.map((url) => url.replace('http://', ''));
  const options = {
    node: `${own}:${port}`,
    processId: 'old',
    version: 1,
    key: internodeKey(ACCESS_KEY, SECRET_KEY),
    clock: new SystemClock(),
    log: silentLog,
    clusterInfo: { own: () => [{ drives, setSize: drives.length }], check: () => undefined },
  };
  const server = new PeerServer(options);
  if (release === '0.6')
    server.handle('drive.nested', () => Promise.reject(new StorageError('drive-not-found', 'no such drive')));
  const listener = await listen({ address: { host: own, port }, handler: () => undefined, upgrades: server });
  const address = { node: `${other}:${port}`, host: other, port, scheme: 'http' } as const;
  const peer = connectPeer({ ...options, address, random: systemRandom });
  onTestFinished(async () => {
    server.close();
    await Promise.all([peer.close(), listener.close(0)]);
  });
  return peer;
}
