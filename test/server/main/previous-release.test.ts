/** A real node beside a stand-in for a node of protocol version 1, which releases 0.1 to 0.6 all report. */
import { expect, it } from 'vitest';

import type { Peer } from '../../../src/shared/net/index.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { oldNode } from '../../support/cluster/old-node.js';
import { stateOf } from '../../support/servers/peers.js';

/** Starts node 1 beside an old node 2, and returns the old node's connection to it. */
async function besideOld(cluster: TestCluster, release: '0.5' | '0.6'): Promise<Peer> {
  const peer = await oldNode(cluster, 2, release);
  cluster.node(1).launch({ env: { MTS_REQUEST_WORKERS: '1' } });
  return peer;
}

it('a node joins a node of release 0.6', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  await stateOf(await besideOld(cluster, '0.6'), 'connected');
  expect(await cluster.node(1).waitForOutput(/ is connected/)).toContain(cluster.node(2).host);
});

it('a node refuses an older node in both directions, with the upgrade path', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  const reason = /runs a release before 0\.6.*upgrade all nodes one release at a time/;
  expect(await stateOf(await besideOld(cluster, '0.5'), 'refused')).toMatch(reason);
  expect(await cluster.node(1).waitForOutput(/ is refused/)).toMatch(reason);
  expect(cluster.node(1).output).not.toContain(' is connected');
});
