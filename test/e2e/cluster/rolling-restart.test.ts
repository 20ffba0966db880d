/**
 * `mts cluster restart` under mixed load.
 * @module-tag long
 */
import { expect, it } from 'vitest';

import { scaled } from '../../support/soak.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { underLoad } from '../../support/cluster/under-load.js';
import { WAIT_MS } from '../../support/wait.js';

const ROUNDS = scaled(1, 10);

async function restartUnderLoad(nodes: number, drivesPerNode: number, workers: number): Promise<void> {
  await using cluster = await TestCluster.start({
    nodes,
    drivesPerNode,
    env: { MTS_REQUEST_WORKERS: String(workers) },
  });
  await underLoad(cluster, async () => {
    for (let round = 0; round < ROUNDS; round++)
      expect(
        await cluster.node(1 + (round % nodes)).mts('cluster', 'restart', 'local'),
        cluster.output,
      ).toBeUndefined();
  });
  for (const node of cluster.nodes)
    expect(node.output.match(/restarting at an operator's request/g)).toHaveLength(ROUNDS);
}

const timeout = (ROUNDS + 1) * WAIT_MS;

it('cluster restart restarts three nodes of two drives in turn while clients keep working', { timeout }, () =>
  restartUnderLoad(3, 2, scaled(1, 2)),
);

it(
  'cluster restart restarts four nodes of four drives, with request workers, in turn while clients keep working',
  { timeout, tags: ['soak'] },
  () => restartUnderLoad(4, 4, 2),
);

it('cluster restart restarts no node while another is offline', async () => {
  await using cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '1' } });
  const [first, , third] = cluster.nodes;
  await first!.seesOthers();
  expect(await first!.mts('cluster', 'restart', '--dry-run', 'local')).toBeUndefined();
  expect(await first!.mts('ready', '--maintenance', 'local')).toBeUndefined();
  expect(await first!.health('cluster?maintenance=true&node=balancer:443')).toBe(200);
  await third!.stop();
  expect(await first!.health('cluster?maintenance=true')).toBe(412);
  expect(await first!.health('cluster?maintenance=true&node=balancer:443')).toBe(412);
  expect(await first!.mts('cluster', 'restart', '--timeout', '1s', 'local')).toMatch(
    /after 0 of 3 nodes.*is not online/s,
  );
  expect(await first!.mts('heal', 'local')).toBeDefined();
  expect(cluster.output).not.toContain('restarting');
});
