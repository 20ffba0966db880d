/**
 * An incompatible node is rejected, both sides log the reason, and the remaining nodes keep serving.
 * @module-tag long
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { makeBucket, put, text } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

let cluster: TestCluster;
const node = (machine: number): TestNode => cluster.node(machine);

/** A process whose wall clock goes ahead of the machine's. */
function clockAhead(ms: number): Record<string, string> {
  const script = `const { now } = Date; Date.now = () => now() + ${ms};`;
  return { NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(script)}` };
}

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2 });
  await makeBucket(node(1), 'test1');
  await put(node(1), 'kept', 'hello');
  await node(3).stop();
});
afterAll(() => cluster[Symbol.asyncDispose]());

describe('an incompatible node', () => {
  it('with different credentials is rejected, both sides log it, and the others continue', async () => {
    node(3).launch({ env: { MINIO_ROOT_PASSWORD: 'another-secret' } });
    await node(3).waitForOutput(/credentials/i);
    await node(1).waitForOutput(/credentials/i);
    await put(node(1), 'meanwhile', 'x');
    expect(await node(3).health('cluster')).toBe(503);
    await node(3).stop();
    expect(node(3).output).toContain('stopped while it waited for other nodes');
  });

  it('with different arguments is rejected, both sides log the differing drive, and the others continue', async () => {
    const { args } = cluster;
    node(3).launch({ args: [args[1]!, args[0]!, ...args.slice(2)] });
    await node(3).waitForOutput(/as drive 1, node/);
    await node(1).waitForOutput(/as drive 1, node/);
    await put(node(2), 'meanwhile', 'y');
    await node(3).stop();
  });

  it('with a skewed clock is rejected, both sides log the skew, and the others continue', async () => {
    node(3).launch({ env: clockAhead(600_000) });
    await node(3).waitForOutput(/clock is \d+\.\d s behind/);
    await node(1).waitForOutput(/clock is \d+\.\d s ahead/);
    await put(node(2), 'meanwhile', 'y');
    await node(3).stop();
  });

  it('with a clock skew of a few seconds joins with a warning, and the last write wins', async () => {
    node(3).launch({ env: clockAhead(5000) });
    await node(3).ready();
    await node(1).waitForOutput(/the clock of node \S+ is \d\.\d s ahead of this node's/);
    for (let round = 0; round < 3; round++) {
      for (const machine of [3, 1, 2]) {
        await put(node(machine), 'clocks', `${machine} in round ${round}`);
        for (const reader of cluster.nodes) expect(await text(reader, 'clocks')).toBe(`${machine} in round ${round}`);
      }
    }
    await node(3).stop();
  });

  it('joins once it is compatible', async () => {
    await node(3).start();
    await until(async () => (await text(node(3), 'meanwhile').catch(() => '')) === 'y', 'it reads');
  });
});

describe('a cluster started with other drives than its format has', () => {
  it('is refused with a message that gives the formatted and the specified number of drives', async () => {
    for (const one of cluster.nodes) await one.stop();
    const more = [1, 2].map((machine) => `http://${node(machine).host}:${cluster.port}${cluster.root}/m${machine}/e3`);
    for (const one of cluster.nodes) one.launch({ args: [...cluster.args, ...more] });
    for (const one of cluster.nodes) await one.waitForOutput(/belongs to a pool of 6 drives, but .* specifies 8/);
    for (const one of cluster.nodes) await until(() => !one.isRunning, 'it has ended');
  });
});

describe('a node without its peers', () => {
  it('waits for the others, logs their names, and stops on a signal', async () => {
    const before = node(1).output.length;
    node(1).launch();
    // The log names the nodes in separate lines if one is found missing before the other was contacted.
    const names = [2, 3].map((machine) => `${node(machine).host}:${cluster.port}`);
    const said = (): string[] =>
      node(1)
        .output.slice(before)
        .split('\n')
        .filter((line) => line.includes('waiting for the other nodes'));
    await until(() => said().some((line) => names.every((name) => line.includes(name))), 'it says for whom it waits', {
      details: () => cluster.output,
    });
    expect(await node(1).health('live')).toBe(200);
    expect(await node(1).health('cluster')).toBe(503);
    expect(await node(1).stop()).toBe(0);
  });
});
