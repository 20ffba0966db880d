/** The manual's upgrades without an outage, from the real build of the preceding release to this checkout. */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { TestCluster } from '../support/cluster/harness.js';
import { underLoad } from '../support/cluster/under-load.js';
import { temporaryFolder } from '../support/folders.js';
import { execute, ROOT } from '../support/release/artifacts.js';
import { buildPrecedingRelease, PRECEDING } from '../support/release/preceding-release.js';
import { BUCKET, keyOf, TestSite, WAIT } from '../support/sites/site.js';
import { until } from '../support/wait.js';

const folder = temporaryFolder('preceding-release');
let preceding: string;
beforeAll(async () => {
  preceding = await buildPrecedingRelease(String(folder));
  expect((await execute(preceding, ['--version'], ROOT)).stdout).toContain(`mts version ${PRECEDING.version} `);
}, 1_200_000);
afterAll(() => folder[Symbol.dispose]());

it('a cluster of the preceding release upgrades node by node while clients write and read', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 3, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '1' } });
  for (const node of cluster.nodes) node.launch({ program: preceding });
  for (const node of cluster.nodes) await node.ready();
  await underLoad(cluster, async () => {
    for (const node of cluster.nodes) {
      expect(await node.mts('ready', '--maintenance', 'local'), cluster.output).toBeUndefined();
      expect(await node.stop(), node.output).toBe(0);
      await node.start();
      await until(() => node.isHealthy(), `the status exits with 0 after the upgrade of node ${node.machine}`, {
        details: () => cluster.output,
      });
    }
  });
  // Only a cluster without a node of 0.6 accepts a cordon.
  expect(await cluster.node(1).mts('node', 'cordon', '--yes', 'local', cluster.node(2).host)).toBeUndefined();
});

it('sites of the preceding release upgrade one at a time, and replicate objects and revocations at every step', async () => {
  await using a = await TestSite.start('a', { program: preceding });
  await using b = await TestSite.start('b', { program: preceding });
  await using c = await TestSite.start('c', { program: preceding });
  const sites = [a, b, c];
  await a.s3.createBucket(BUCKET);
  for (const { name } of sites) await a.addUser(`leaver-${name}`, 'readwrite');
  await a.addUser('stayer', 'readwrite');
  await a.join(b, c);
  const keys: string[] = [];
  const canList = (user: string): Promise<boolean[]> =>
    Promise.all(sites.map(async (site) => (await site.permissions(keyOf(user))).includes('list')));
  const inSync = async (): Promise<void> => {
    for (const site of sites) {
      await expect.poll(() => site.keys(), WAIT).toEqual(keys.toSorted());
      await expect
        .poll(() => runMts(['admin', 'replicate', 'status', site.name], site.alias), WAIT)
        .toMatchObject({ code: 0 });
    }
  };
  await expect.poll(() => canList('stayer'), WAIT).toEqual([true, true, true]);

  for (const upgraded of [b, a, c]) {
    await inSync();
    await upgraded.restartAs(undefined);
    for (const site of sites) {
      keys.push(`from-${site.name}-after-upgrade-of-${upgraded.name}`);
      await site.put(keys.at(-1)!);
    }
    await inSync();
    const leaver = `leaver-${upgraded.name}`;
    expect(await canList(leaver)).toEqual([true, true, true]);
    expect(await runMts(['admin', 'user', 'remove', upgraded.name, leaver], upgraded.alias)).toMatchObject({ code: 0 });
    await expect.poll(() => canList(leaver), WAIT).toEqual([false, false, false]);
  }

  await inSync();
  expect(await canList('stayer')).toEqual([true, true, true]);
  for (const { name } of sites) expect(await canList(`leaver-${name}`)).toEqual([false, false, false]);
  expect([await b.versions(), await c.versions()]).toEqual([await a.versions(), await a.versions()]);
});

it('mirror --remove mirrors the deletion of a key and of a bucket from a server of the preceding release', async () => {
  await using site = await TestSite.start('a', { program: preceding });
  using target = temporaryFolder('mirror');
  const mts = async (...words: string[]): Promise<void> =>
    expect(await runMts(words, site.alias)).toMatchObject({ code: 0 });
  await site.s3.createBucket(BUCKET);
  for (const key of ['deleted', 'kept']) await site.put(key);
  await mts('mb', 'a/gone');
  await mts('cp', `a/${BUCKET}/kept`, 'a/gone/key');
  await mts('mirror', 'a', String(target));

  await mts('rm', `a/${BUCKET}/deleted`);
  await mts('rb', '--force', 'a/gone');
  await mts('mirror', '--remove', 'a', String(target));
  const exist = [`${BUCKET}/kept`, `${BUCKET}/deleted`, 'gone/key'].map((name) =>
    existsSync(`${String(target)}/${name}`),
  );
  expect(exist).toEqual([true, false, false]);
});
