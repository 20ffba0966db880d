// @module-tag system
/**
 * Networks that break between machines: each machine is a network namespace, so this needs root.
 * @module-tag long
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { TestCluster, outcomeOf, type TestNode } from '../../support/cluster/harness.js';
import { LARGE, buckets, get, keys, makeBucket, put, remove } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

const isRoot = process.getuid?.() === 0;
if (!isRoot) console.warn('partitions between machines are tested as root only');

describe.runIf(isRoot)('four machines with one drive each', () => {
  let cluster: TestCluster;
  const node = (machine: number): TestNode => cluster.node(machine);

  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 4, drivesPerNode: 1, network: 'namespaces' });
    await makeBucket(node(1), 'test1');
    await put(node(1), 'before', LARGE);
  });
  afterEach(async () => {
    cluster.hosts.reconnect();
    await Promise.all(cluster.nodes.map((one) => one.seesOthers()));
    // After a long partition, one end may notice only at its next ping that the connection has broken.
    await sleep(2500);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  it('with one machine partitioned from the other three, that machine refuses all requests, and the others continue', async () => {
    for (const other of [2, 3, 4]) cluster.hosts.cut(1, other);
    const [alone, among] = await Promise.all([
      outcomeOf(put(node(1), 'p1', 'alone')),
      outcomeOf(put(node(2), 'p1', LARGE)),
    ]);
    expect(alone.status, alone.code).toBe(503);
    expect(among.status, among.code).toBe(200);
    await until(async () => (await node(1).health('cluster/read')) === 503, 'the cut is known', {
      details: () => cluster.output,
    });
    for (const request of [
      () => get(node(1), 'before'),
      () => put(node(1), 'p1', 'x'),
      () => remove(node(1), 'before'),
      () => keys(node(1)),
      () => buckets(node(1)),
    ]) {
      const refused = await outcomeOf<unknown>(request());
      expect(refused.status, refused.code).toBe(503);
    }
    for (const machine of [2, 3, 4]) {
      expect((await get(node(machine), 'p1')).equals(LARGE)).toBe(true);
      await put(node(machine), `after-${machine}`, 'x');
    }
    cluster.hosts.reconnect();
    await until(
      async () => (await outcomeOf(get(node(1), 'p1'))).value?.equals(LARGE),
      'the machine that was cut off reads what it missed',
      { details: () => cluster.output },
    );
  });

  it('with two machines partitioned from the other two, neither side writes or reports an object as missing', async () => {
    for (const a of [1, 2]) for (const b of [3, 4]) cluster.hosts.cut(a, b);
    const writes = await Promise.all(
      [1, 2, 3, 4].map((machine) => outcomeOf(put(node(machine), 'p2', String(machine)))),
    );
    for (const { status, code } of writes) {
      expect(status, code).toBe(503);
    }
    for (const machine of [1, 2, 3, 4]) {
      const read = await outcomeOf(get(node(machine), 'before'));
      if (read.status === 200) expect(read.value?.equals(LARGE)).toBe(true);
      else expect(read.status, read.code).toBe(503);
      const listed = await outcomeOf(keys(node(machine)));
      if (listed.status === 200) expect(listed.value).toContain('before');
      else expect(listed.status, listed.code).toBe(503);
    }
  });

  it.each(['both directions', 'one direction'])(
    'one link broken in %s: all nodes continue, and every write is visible on all',
    async (directions) => {
      if (directions === 'both directions') cluster.hosts.cut(1, 2);
      else cluster.hosts.silence(2, 1);
      // Use new keys. Nodes that are healing earlier keys may hold those locks, and cannot release them across the cut.
      const written = [1, 2, 3].map((machine) => `link in ${directions} ${machine}`);
      const writes = await Promise.all(written.map((key, i) => outcomeOf(put(node(i + 1), key, LARGE))));
      for (const { status, code } of writes) {
        expect(status, `${code ?? ''}\n${cluster.output}`).toBe(200);
      }
      for (const reader of cluster.nodes)
        for (const key of written) expect((await get(reader, key)).equals(LARGE)).toBe(true);
      for (let round = 0; round < 10; round++) {
        for (const machine of [1, 2]) await put(node(machine), 'both', `${machine}-${round}`);
        expect((await get(node(1), 'both')).toString()).toBe(`2-${round}`);
      }
    },
  );
});
