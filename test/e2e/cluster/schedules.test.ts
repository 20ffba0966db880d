/**
 * Runs the first of the random fault schedules. `schedules.ts` runs hundreds of them.
 * @module-tag long
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { TestCluster } from '../../support/cluster/harness.js';
import { runSchedule } from '../../support/cluster/schedule.js';

describe('three nodes with two drives each, under load with kills, stops, pauses, drive loss and bitrot', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, setsClocks: true });
    await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  it('return no wrong or stale data, lose nothing acknowledged and heal all drives', { timeout: 240_000 }, async () => {
    const { findings, counts } = await runSchedule(cluster, 1);
    expect(findings.join('\n'), cluster.output).toBe('');
    expect(counts.get('put ok')).toBeGreaterThan(0);
  });
});
