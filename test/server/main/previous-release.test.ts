/** A real node beside a stand-in for a node of protocol version 1, which releases 0.1 to 0.6 all report. */
import { expect, it, onTestFinished } from 'vitest';

import { silentLog, StorageError, SystemClock, systemRandom } from '../../../src/shared/base/index.js';
import { connectPeer, internodeKey, listen, PeerServer, type Peer } from '../../../src/shared/net/index.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { stateOf } from '../../support/servers/peers.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';

/** Acts as node 2 of the cluster, and returns its connection to node 1. */
async function oldNode(cluster: TestCluster, release: '0.5' | '0.6'): Promise<Peer> {
  const { port } = cluster;
  const [own, other] = [cluster.node(2).host, cluster.node(1).host];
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
  cluster.node(1).launch({ env: { MTS_REQUEST_WORKERS: '1' } });
  return peer;
}

it('a node joins a node of release 0.6', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  await stateOf(await oldNode(cluster, '0.6'), 'connected');
  expect(await cluster.node(1).waitForOutput(/ is connected/)).toContain(cluster.node(2).host);
});

it('a node refuses an older node in both directions, with the upgrade path', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  const reason = /runs a release before 0\.6.*upgrade all nodes one release at a time/;
  expect(await stateOf(await oldNode(cluster, '0.5'), 'refused')).toMatch(reason);
  expect(await cluster.node(1).waitForOutput(/ is refused/)).toMatch(reason);
  expect(cluster.node(1).output).not.toContain(' is connected');
});
