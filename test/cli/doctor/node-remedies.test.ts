/**
 * Each test causes a problem of a node in one cluster, follows the printed remedy, and ends with a healthy cluster. The
 * test itself does the work of systemctl and timedatectl.
 * @module-tag system
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { expectHealthy, expectProblem, statusOf } from '../../support/clients/health-checks.js';
import { doctor, mtsOn, runFix, START_MS, WAIT } from '../../support/clients/run-doctor.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { otherRelease } from '../../support/servers/other-release.js';

let cluster: TestCluster;
let first: TestNode;
let second: TestNode;
let last: TestNode;
let certificates: string;
const nameOf = ({ host }: TestNode): string => `${host}:${cluster.port}`;

beforeAll(async () => {
  const options = { isTls: true, setsClocks: true, env: { MTS_REQUEST_WORKERS: '1' } };
  cluster = await TestCluster.prepare({ nodes: 3, drivesPerNode: 2, ...options });
  [first, second, last] = [cluster.node(1), cluster.node(2), cluster.node(3)];
  certificates = join(cluster.root, 'own-certificates');
  cpSync(cluster.certificates, certificates, { recursive: true });
  for (const node of cluster.nodes) node.launch(node === last ? { certificates } : {});
  await Promise.all(cluster.nodes.map((node) => node.ready(START_MS)));
}, 2 * START_MS);

afterAll(() => cluster[Symbol.asyncDispose]());

it("the remedy of the certificate check renews another node's expired certificate without a restart", async () => {
  const sign =
    'openssl req -new -key private.key -subj /CN=node | openssl x509 -req -signkey private.key -days -1 -out public.crt';
  execFileSync('sh', ['-c', sign], { cwd: certificates, stdio: 'ignore' });
  process.kill(last.pid, 'SIGHUP');
  const status = new RegExp(`^1 DEGRADED .* certificate of ${nameOf(last)} expired on .* Renew public.crt`);
  expect(await expectProblem(first, 'critical certificate', status)).toMatchObject({ subject: nameOf(last) });
  cpSync(cluster.certificates, certificates, { recursive: true });
  await expectHealthy(first);
});

it('the remedy of the clock check works when a node is a little ahead, and when it is so far ahead that the others refuse it', async () => {
  await last.kill();
  last.setClock(20_000);
  last.launch();
  await expectProblem(first, 'warning clock', new RegExp(`^0 WARNING .* clock of ${nameOf(last)} is 20 s ahead`));
  await last.kill();
  last.setClock(20 * 60_000);
  last.launch();
  const status = /^1 DEGRADED (?!.*Start the node).* clock is .* Correct the clock with `timedatectl set-ntp true`/;
  expect(await expectProblem(first, 'critical clock', status)).toMatchObject({ subject: nameOf(last) });
  last.setClock(0);
  await expectHealthy(first);
});

it('the remedies of the nodes and quorum checks work when one node is offline, and then two', async () => {
  await last.kill();
  await expectProblem(first, 'critical nodes', new RegExp(`^1 DEGRADED .* ${nameOf(last)} .*offline.* Start the node`));
  await second.kill();
  await expectProblem(first, 'critical quorum', /^3 CRITICAL .* 2 nodes are offline.* Start the nodes/);
  for (const node of [second, last]) node.launch();
  await expectHealthy(first);
});

it('doctor reports a cordoned node that is offline as a warning, and the metric mts_health_check reports no problem for it', async () => {
  const mts = (...words: string[]) => mtsOn(first, [...words, '--insecure']);
  await expect.poll(() => mts('node', 'cordon', '--yes', 'srv', last.host), WAIT).toMatchObject({ code: 0 });
  await last.kill();
  await expect.poll(() => statusOf(first), WAIT).toMatch(/^1 DEGRADED .* is cordoned: \S+ announced .* It is offline/);
  const { stdout } = await mts('admin', 'prometheus', 'metrics', 'srv');
  expect(stdout).toMatch(/^mts_erasure_set_in_maintenance\{.*\} 1$/m);
  expect(stdout).not.toMatch(/^mts_health_check\{.*\} 1$/m);
  const { findings, summary } = await doctor(first, ['--insecure']);
  expect(summary.filter((one) => one.endsWith(' nodes'))).toEqual(['warning nodes']);
  last.launch();
  await last.ready(START_MS);
  await runFix(first, findings[summary.indexOf('warning nodes')]!, { prelude: 'export MC_INSECURE=true' });
  await expectHealthy(first);
});

it('the remedy of the node-loss check works when the parity is lower than the number of drives in a node', async () => {
  const findings = async () =>
    (await doctor(first, ['--insecure'])).findings.filter(({ check }) => check === 'node-loss');
  const lowerParity = ['admin', 'config', 'set', '--insecure', 'srv', 'storage_class', 'standard=EC:1'];
  expect(await mtsOn(first, lowerParity)).toMatchObject({ code: 0 });
  await expect.poll(findings, WAIT).toMatchObject([{ command: expect.stringContaining('standard=EC:2') as unknown }]);
  await runFix(first, (await findings())[0]!, { prelude: 'export MC_INSECURE=true' });
  await expect.poll(findings, WAIT).toEqual([]);
  await expectHealthy(first);
});

it('the remedy of the versions check names each node of a rolling upgrade in turn', async () => {
  const folder = join(cluster.root, 'release');
  mkdirSync(folder);
  const release = otherRelease(folder);
  const upgrade = async (node: TestNode): Promise<void> => {
    await node.stop();
    node.launch({ program: release });
    await node.ready(START_MS);
  };
  await upgrade(last);
  for (const node of [first, second]) {
    const steps = `run .mts node cordon srv ${nameOf(node)}., install 99.0.0 there`;
    const status = new RegExp(`^0 WARNING .* Upgrade ${nameOf(node)} next: ${steps}`);
    expect(await expectProblem(last, 'warning versions', status)).toMatchObject({ command: 'systemctl restart mts' });
    await upgrade(node);
  }
  await expectHealthy(first);
});
