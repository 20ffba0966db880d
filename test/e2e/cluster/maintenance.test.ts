// @module-tag long
/**
 * Concurrent operators take drives and nodes out of service while nodes are killed and drives vanish. The set has eight
 * drives on four nodes with EC:4, so writes need five drives and three nodes.
 */
import { existsSync, renameSync, symlinkSync, unlinkSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { restartPlan } from '../../../src/cli/operations/cluster/index.js';
import type { MaintenanceRequest } from '../../../src/shared/client/admin/index.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { Load, Operator } from '../../support/cluster/maintenance.js';
import { oldNode } from '../../support/cluster/old-node.js';
import { makeBucket } from '../../support/cluster/s3.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';
import { until } from '../../support/wait.js';

const SEED = process.env['MTS_TEST_SEED'] ?? '1';
const FAULTS = ['kill', 'drive', 'restart-all', 'kill-operator'] as const;
const ROUNDS = scaled(FAULTS.length, 120);
const REFUSED = 'XMinioAdminMaintenanceRefused';

let cluster: TestCluster;
let operators: Operator[];
const at = (node: TestNode): Operator => operators[node.machine - 1]!;
const nameOf = (node: TestNode): string => `${node.host}:${cluster.port}`;
const drivesOf = (node: TestNode): string[] => node.drives.map((path) => `${node.url}${path}`);
const running = (): TestNode[] => cluster.nodes.filter((node) => node.isRunning);
const requestFor = (name: string, isOut: boolean): MaintenanceRequest =>
  name.startsWith('http')
    ? { action: isOut ? 'offline' : 'online', drive: name }
    : { action: isOut ? 'cordon' : 'uncordon', node: name };

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 4, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '1' } });
  operators = cluster.nodes.map(({ url }) => new Operator(url));
  await cluster.node(1).seesOthers();
  await makeBucket(cluster.node(1), 'test1');
});
afterAll(async () => {
  for (const operator of operators) operator[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

/** What is out of service, once all running nodes agree. */
function agreed(): Promise<string[]> {
  return until(async () => {
    const views = await Promise.all(running().map((node) => at(node).outOfService()));
    return views.every((view) => view.join() === views[0]?.join()) && views[0];
  }, 'the nodes agree');
}

async function restore(): Promise<void> {
  await Promise.all(cluster.nodes.map(async (node) => node.isRunning || node.start()));
  for (const name of await agreed()) await at(cluster.node(1)).calls.apply(requestFor(name, false));
  for (const node of cluster.nodes) await node.seesOthers();
}

it(
  `random concurrent commands that take drives offline or cordon nodes never cause a loss of quorum, and no write or acknowledged command is lost (seed ${SEED})`,
  { timeout: ROUNDS * 60_000 },
  async () => {
    const random = new Random(SEED);
    const load = new Load();
    const trace: string[] = [];
    const vanished = new Set<string>();
    const pathOf = (drive: string): string => new URL(drive).pathname;
    /** The model: whether writes would work with these out of service, and with all cordoned nodes stopped. */
    const hasQuorum = (out: readonly string[]): boolean => {
      const nodes = running().filter((node) => !out.includes(nameOf(node)));
      const drives = nodes.flatMap(drivesOf).filter((drive) => !out.includes(drive) && !vanished.has(drive));
      return nodes.length >= 3 && drives.length >= 5;
    };
    /** An object that was written to five drives and is not healed yet has only three shards once a node is killed. */
    const keysWithoutQuorum = (out: readonly string[]): string[] => {
      const drives = running()
        .flatMap(drivesOf)
        .filter((drive) => !out.includes(drive))
        .map(pathOf);
      const shardsOf = (key: string): number =>
        drives.filter((path) => existsSync(`${path}/test1/${key}/xl.meta`)).length;
      return [...load.acknowledged.keys()].filter((key) => shardsOf(key) < 4);
    };
    const counts = { applied: 0, refused: 0 };

    const faults = Array.from({ length: ROUNDS / FAULTS.length }, () => random.shuffled(FAULTS)).flat();

    for (const [round, fault] of faults.entries()) {
      trace.push(`round ${round}: ${fault}`);
      if (fault === 'restart-all') {
        const stored = await agreed();
        await Promise.all(cluster.nodes.map((node) => node.kill()));
        await cluster.startAll();
        expect(await agreed(), trace.join('\n')).toEqual(stored);
      }
      const victim = random.pick(running());
      if (fault === 'kill') await victim.kill();
      if (fault === 'drive') {
        const drive = random.pick(drivesOf(victim));
        renameSync(pathOf(drive), `${pathOf(drive)}.away`);
        // A dangling link keeps the node from recreating the directory as a new drive. The model does not know that
        // such a drive is empty, and would soon empty more drives than the parity allows.
        symlinkSync('nowhere', pathOf(drive));
        vanished.add(drive);
      }
      const before = await agreed();
      const hadQuorum = hasQuorum(before);
      if (hadQuorum) for (const node of running()) await until(async () => (await node.health('cluster')) === 200);
      const causedByFault = new Set(keysWithoutQuorum(before).map((key) => `GET ${key}: SlowDownRead`));
      load.failures.length = 0;
      load.start(hadQuorum ? running().slice(0, 2) : []);

      const names = random.shuffled(cluster.nodes.flatMap((node) => [nameOf(node), ...drivesOf(node)]));
      const chosen = names.filter((name, index) => (before.includes(name) ? random.chance(0.5) : index < 5));
      const commands = chosen.map(async (name, index) => {
        const isOut = !before.includes(name);
        const node = index === 0 && victim.isRunning ? victim : random.pick(running());
        const code = await at(node)
          .calls.apply(requestFor(name, isOut))
          .then(
            () => 'ok',
            (error: { code?: string }) => error.code ?? 'failed',
          );
        trace.push(`${isOut ? 'take out' : 'bring back'} ${name} at node ${node.machine}: ${code}`);
        return { name, isOut, code };
      });
      if (fault === 'kill-operator') await sleep(random.between(0, 150)).then(() => victim.kill());
      const results = await Promise.all(commands);
      await load.stop();

      const isUndisturbed = fault !== 'kill-operator';
      const after = await agreed();
      for (const { name, isOut, code } of results) {
        if (code === 'ok') expect(after.includes(name), `${name}\n${trace.join('\n')}`).toBe(isOut);
        if (code === REFUSED) expect(after, trace.join('\n')).not.toContain(name);
        if (isUndisturbed) expect(isOut ? ['ok', REFUSED] : ['ok'], trace.join('\n')).toContain(code);
        if (isOut) counts[code === 'ok' ? 'applied' : 'refused']++;
      }
      if (hadQuorum && isUndisturbed) {
        expect(hasQuorum(after), trace.join('\n')).toBe(true);
        const failures = load.failures.filter((failure) => !causedByFault.has(failure));
        expect(failures, trace.join('\n')).toEqual([]);
      }

      // A node that was down must learn the commands that it missed, and must not revive a cordon or offline state that
      // has ended.
      for (const path of [...vanished].map(pathOf)) {
        unlinkSync(path);
        renameSync(`${path}.away`, path);
      }
      vanished.clear();
      // Taking a failed drive offline did not reduce the quorum, so more than three drives may be offline now. Bring
      // the surplus online.
      const surplus = after.filter((name) => name.startsWith('http')).slice(3);
      for (const name of surplus) await at(running()[0]!).calls.apply(requestFor(name, false));
      if (!victim.isRunning) await victim.start();
      const settled = await agreed();
      for (const name of names)
        if (!results.some((one) => one.name === name && one.code !== 'ok' && one.code !== REFUSED))
          expect(settled.includes(name), `${name}\n${trace.join('\n')}`).toBe(
            after.includes(name) && !surplus.includes(name),
          );
    }

    await restore();
    load.failures.length = 0;
    await load.readAll(cluster.node(1));
    expect({ failures: load.failures, wrong: load.wrong }).toEqual({ failures: [], wrong: [] });
    expect(Math.min(counts.applied, counts.refused, load.acknowledged.size), trace.join('\n')).toBeGreaterThan(0);
  },
);

it('a cordoned node fails its readiness probe but no other probe, and no other node may be restarted or cordoned meanwhile', async () => {
  await restore();
  const [first, second] = [cluster.node(1), cluster.node(2)];
  const { cordon } = await at(first).calls.apply({ action: 'cordon', node: nameOf(second), forMs: 60_000 });
  expect(Date.parse(cordon!.until) - Date.parse(cordon!.since)).toBe(60_000);
  const probes = (node: TestNode) => Promise.all(['ready', 'live', 'cluster'].map((probe) => node.health(probe)));
  expect(await probes(second)).toEqual([503, 200, 200]);
  expect(await probes(first)).toEqual([200, 200, 200]);
  expect(await second.health('cluster?maintenance=true')).toBe(200);
  expect(await first.health('cluster?maintenance=true')).toBe(412);
  const refusal = { message: expect.stringContaining(`${nameOf(second)} is cordoned`) as string };
  await expect(at(first).admin.restartNode(nameOf(first))).rejects.toMatchObject(refusal);
  await expect(at(first).calls.apply({ action: 'cordon', node: nameOf(first) })).rejects.toMatchObject(refusal);
  const info = await at(first).admin.info();
  expect(() => restartPlan(info)).toThrow('is cordoned, until `mts node uncordon`');

  await second.kill();
  const { servers = [] } = await at(first).admin.info();
  expect(servers.find(({ endpoint }) => endpoint === nameOf(second))).toMatchObject({ mts: { cordon } });
  const { unconfirmed } = await at(first).calls.apply({ action: 'uncordon', node: nameOf(second) });
  expect(unconfirmed.map(({ node }) => node)).toEqual([nameOf(second)]);
  await second.start();
  expect(await second.health('ready')).toBe(200);
});

it('a drive that was taken offline can be brought online without a quorum or a lock, even through a node that cannot finish starting without that drive', async () => {
  await restore();
  const [first, second] = [cluster.node(1), cluster.node(2)];
  const [one, other] = drivesOf(first) as [string, string];
  const third = drivesOf(second)[0]!;
  const earlierLength = first.output.length;
  for (const drive of [one, other, third]) await at(first).calls.apply({ action: 'offline', drive });
  // The periodic check of the drives must have noticed the change while the cluster still had a quorum.
  await until(() => first.output.slice(earlierLength).includes(`drive ${one} is offline: `));
  await Promise.all([cluster.node(3).kill(), cluster.node(4).kill()]);
  expect(await at(second).calls.apply({ action: 'online', drive: one })).toMatchObject({ found: { disk: 'same' } });
  await at(second).calls.apply({ action: 'online', drive: other });

  await Promise.all([first.kill(), second.kill()]);
  first.launch();
  second.launch();
  await first.waitForOutput(/waiting for the other nodes.*was taken offline/);
  await at(first).calls.apply({ action: 'online', drive: third });
  await Promise.all([first.ready(), second.ready()]);
  // Nodes 3 and 4 still have the state in which all three drives are offline.
  await Promise.all([cluster.node(3).start(), cluster.node(4).start()]);
  expect(await agreed()).toEqual([]);
});

it('a drive can be taken offline while a node is down if that is safe, but no drive or node can be taken out of service while a node runs release 0.6', async () => {
  await restore();
  const [first, last] = [cluster.node(1), cluster.node(4)];
  const request = { action: 'offline', drive: drivesOf(first)[0]! } as const;
  await last.kill();
  await at(first).untilAllowed(request);
  await oldNode(cluster, 4, '0.6');
  await until(async () => (await at(first).calls.plan(request)).obstacles[0]?.kind === 'release');
  for (const refused of [request, { action: 'cordon', node: nameOf(last) } as const])
    await expect(at(first).calls.apply(refused)).rejects.toMatchObject({
      code: REFUSED,
      message: expect.stringContaining(`${nameOf(last)} runs an older release`) as string,
    });
  expect(await at(first).outOfService()).toEqual([]);
});
