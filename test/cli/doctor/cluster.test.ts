/**
 * The findings of `mts doctor` that concern several nodes.
 * @module-tag long
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../../support/cluster/harness.js';
import { faultyLine } from '../../support/doubles/faulty-line.js';
import { otherRelease } from '../../support/servers/other-release.js';
import { doctor, findingsOf, lineOf, mtsOn, runFix, START_MS, WAIT } from '../../support/clients/run-doctor.js';

/** These checks are ignored, because the temporary directory may be on a disk that is nearly full. */
const ANY_DISK = ['--ignore', 'space,inodes'];

const preloading = (script: string): Record<string, string> => ({
  NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(script)}`,
});

/** A script that routes the connections of a process to 127.0.0.1 at `port` through a proxy. */
const throughProxy = (port: number, proxyPort: number): string =>
  `import { Socket } from "node:net"; const { connect } = Socket.prototype;` +
  `Socket.prototype.connect = function (...args) { const [to] = args.flat();` +
  `if (to.host === "127.0.0.1" && Number(to.port) === ${port}) to.port = ${proxyPort};` +
  `return connect.apply(this, args); };`;

/** A process whose clock jumps ahead by an hour once the file exists. */
function clockJumpingWith(file: string): Record<string, string> {
  const script =
    `import { existsSync } from 'node:fs'; const { now } = Date; let ahead = 0; Date.now = () => now() + ahead;` +
    `setInterval(() => { if (existsSync(${JSON.stringify(file)})) ahead = 3600000; }, 200).unref();`;
  return preloading(script);
}

it(
  'doctor finds nothing on four healthy nodes, and then reports a hung node, a lost quorum, mixed versions and a wrong clock',
  { tags: ['soak'], timeout: 600_000 },
  async () => {
    await using cluster = await TestCluster.start({
      nodes: 4,
      drivesPerNode: 1,
      startLimitMs: START_MS,
    });
    const first = cluster.node(1);
    const last = cluster.node(4);
    const subject = `${last.host}:${cluster.port}`;
    const findings = () => findingsOf(first, { ignored: ['space', 'inodes', 'jobs'] });
    await expect.poll(findings, WAIT).toEqual([]);

    last.freeze();
    await expect.poll(findings, WAIT).toMatchObject([{ check: 'nodes', severity: 'critical', subject }]);
    cluster.node(3).freeze();
    await expect
      .poll(findings, WAIT)
      .toContainEqual(expect.objectContaining({ check: 'quorum', severity: 'critical' }));
    cluster.node(3).thaw();

    await last.kill();
    const jump = join(cluster.root, 'jump');
    last.launch({ program: otherRelease(join(cluster.root, 'release')), env: clockJumpingWith(jump) });
    await last.ready(START_MS);
    await expect
      .poll(findings, WAIT)
      .toMatchObject([{ check: 'versions', problem: expect.stringContaining(`99.0.0 on ${subject}`) as unknown }]);

    writeFileSync(jump, '');
    await expect
      .poll(findings, WAIT)
      .toContainEqual(expect.objectContaining({ check: 'clock', severity: 'critical', subject }));
    const status = await mtsOn(first, ['cluster', 'status', 'srv']);
    expect([status.code, status.stdout]).toEqual([1, expect.stringMatching(/The clock of \S+ is \d+ s ahead/)]);
    // The node itself now rejects the time in our signatures.
    await expect
      .poll(async () => (await findingsOf(last)).map(lineOf), WAIT)
      .toContainEqual(expect.stringMatching(/^unknown nodes srv: the check could not run/));
  },
);

it('doctor reports a set that would not survive the loss of a node', async () => {
  await using cluster = await TestCluster.start({
    nodes: 2,
    drivesPerNode: 2,
    startLimitMs: START_MS,
  });
  await expect
    .poll(async () => (await doctor(cluster.node(1), [...ANY_DISK, '--ignore', 'shared-disk'])).findings, WAIT)
    .toMatchObject([
      {
        check: 'node-loss',
        subject: 'pool 1, set 1',
        problem: expect.stringMatching(/^writes would fail/) as unknown,
        command: expect.stringContaining('decommission') as unknown,
      },
    ]);
}, 360_000);

it(
  'doctor reports a server that waits for nodes, a slow node, a clock that is a little off and too little parity',
  { tags: ['soak'], timeout: 600_000 },
  async () => {
    await using cluster = await TestCluster.prepare({ nodes: 3, drivesPerNode: 2 });
    const [slow, behind, queried] = [cluster.node(1), cluster.node(2), cluster.node(3)];
    const ignored = ['space', 'inodes', 'shared-disk', 'jobs'] as const;
    const lines = async (): Promise<string[]> => (await findingsOf(queried, { ignored })).map(lineOf);
    const minuteBehind = preloading('const { now } = Date; Date.now = () => now() - 60000;');
    const line = await faultyLine(cluster.port);
    onTestFinished(() => line.close());
    line.delayMs = 60;

    slow.launch();
    // With the default timeout, which is shorter than the time for which a starting server holds requests.
    await expect
      .poll(async () => (await findingsOf(slow, { timeoutMs: 4000 })).map(lineOf), WAIT)
      .toEqual([
        'critical nodes srv: the server is still waiting for other nodes or drives',
        `critical nodes ${slow.host}:${cluster.port}: the node is starting`,
        expect.stringContaining(`critical nodes ${behind.host}:${cluster.port}: the node is offline`),
        expect.stringContaining(`critical nodes ${queried.host}:${cluster.port}: the node is offline`),
      ]);

    queried.launch({ env: preloading(throughProxy(cluster.port, line.port)) });
    behind.launch({ env: minuteBehind });
    await Promise.all(cluster.nodes.map((node) => node.ready(START_MS)));
    await expect
      .poll(lines, WAIT)
      .toEqual(
        expect.arrayContaining([
          expect.stringMatching(
            `^warning nodes ${slow.host}:${cluster.port}: the node is online, but impaired: \\d+ ms round trip from the queried node`,
          ),
          expect.stringMatching(
            `^warning clock ${behind.host}:${cluster.port}: its clock is \\d+ s behind that of 127`,
          ),
        ]),
      );
    line.delayMs = 0;
    await expect
      .poll(async () => (await doctor(slow, [], minuteBehind)).findings.map(lineOf), WAIT)
      .toContainEqual(expect.stringMatching(/^warning clock .* ahead of that of this machine/));

    const nodeLoss = async () => (await findingsOf(slow, { ignored })).filter(({ check }) => check === 'node-loss');
    const lowerParity = ['admin', 'config', 'set', 'srv', 'storage_class', 'standard=EC:1'];
    await expect.poll(() => mtsOn(slow, lowerParity), WAIT).toMatchObject({ code: 0 });
    await expect
      .poll(nodeLoss, WAIT)
      .toMatchObject([
        { severity: 'warning', problem: expect.stringMatching(/^reads and writes would fail/) as unknown },
      ]);
    await runFix(slow, (await nodeLoss())[0]!);
    await expect.poll(nodeLoss, WAIT).toEqual([]);
  },
);
