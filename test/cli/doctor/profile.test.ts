/**
 * CPU profiles of two nodes with request workers. Starting V8's profiler pauses each process. On a starved machine the
 * pause can exceed the time after which a node counts as unreachable, so this file is among the timed ones.
 * @module-tag long
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readZip } from '../../../src/shared/encoding/index.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { mtsOn, START_MS, WAIT } from '../../support/clients/run-doctor.js';
import { until } from '../../support/wait.js';

it('profiles the main process and the workers of each node', async () => {
  const env = { MTS_REQUEST_WORKERS: '2' };
  await using cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, env, startLimitMs: START_MS });
  for (const node of cluster.nodes)
    await until(() => node.isHealthy(), 'the cluster is healthy', { limitMs: WAIT.timeout });
  const mts = (...words: string[]) => mtsOn(cluster.node(1), [...words, 'srv']);
  const file = join(cluster.root, 'profile.zip');
  expect(await mts('admin', 'profile', '-d', '300ms', '-o', file)).toMatchObject({ code: 0, stderr: '' });
  const entries = await readZip(readFileSync(file));
  expect(entries).toHaveLength(6);
  for (const { bytes } of entries) expect(JSON.parse(Buffer.from(bytes).toString())).toHaveProperty('samples');
  expect((await mts('admin', 'profile', '-d', '6m')).stderr).toContain('duration must be');
  for (const output of [cluster.root, join(cluster.root, 'missing/profile.zip')])
    expect((await mts('admin', 'profile', '-d', '5m', '-o', output)).stderr).toContain('Unable to write');
});
