/**
 * The findings of `mts doctor` that concern several nodes.
 * @module-tag long
 */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { TestCluster } from '../e2e/cluster/harness.js';
import { doctor, mtsOn, START_MS, WAIT } from './run-doctor.js';

/** The temporary directory may be on a disk that is nearly full. */
const ANY_DISK = ['--ignore', 'space,inodes'];
/** A scan that happens to run during an outage is a stalled job. */
const ANY_SCAN = ['--ignore', 'jobs'];

/** A copy of the program that reports another version. */
function otherRelease(folder: string): string {
  const project = join(import.meta.dirname, '../..');
  for (const name of ['bin', 'dist', 'oclif.manifest.json'])
    cpSync(join(project, name), join(folder, name), { recursive: true });
  symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));
  const manifest = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as object;
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...manifest, version: '99.0.0' }));
  return join(folder, 'bin/run.js');
}

/** A process whose clock jumps ahead by an hour once the file exists. */
function clockJumpingWith(file: string): Record<string, string> {
  const script =
    `import { existsSync } from 'node:fs'; const { now } = Date; let ahead = 0; Date.now = () => now() + ahead;` +
    `setInterval(() => { if (existsSync(${JSON.stringify(file)})) ahead = 3600000; }, 200).unref();`;
  return { NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(script)}` };
}

it('finds nothing on four healthy nodes, then a hung node, a lost quorum, mixed versions and a wrong clock', async () => {
  await using cluster = await TestCluster.start({ nodes: 4, drivesPerNode: 1, startLimitMs: START_MS });
  const first = cluster.node(1);
  const last = cluster.node(4);
  const subject = `${last.host}:${cluster.port}`;
  const findings = async () => (await doctor(first, [...ANY_DISK, ...ANY_SCAN])).findings;
  await expect.poll(findings, WAIT).toEqual([]);

  last.freeze();
  await expect.poll(findings, WAIT).toMatchObject([{ check: 'nodes', severity: 'critical', subject }]);
  cluster.node(3).freeze();
  await expect.poll(findings, WAIT).toContainEqual(expect.objectContaining({ check: 'quorum', severity: 'critical' }));
  cluster.node(3).thaw();

  await last.kill();
  const jump = join(cluster.root, 'jump');
  last.launch({ minio: otherRelease(join(cluster.root, 'release')), env: clockJumpingWith(jump) });
  await last.ready(START_MS);
  await expect
    .poll(findings, WAIT)
    .toMatchObject([{ check: 'versions', problem: expect.stringContaining(`99.0.0 on ${subject}`) as unknown }]);

  writeFileSync(jump, '');
  await expect
    .poll(findings, WAIT)
    .toContainEqual(expect.objectContaining({ check: 'clock', severity: 'critical', subject }));
  const status = await mtsOn(first, ['cluster', 'status', 'srv']);
  expect([status.code, status.stdout]).toEqual([1, expect.stringContaining('its clock differs')]);
}, 600_000);

it('reports a set that would not survive the loss of a node', async () => {
  await using cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, startLimitMs: START_MS });
  await expect
    .poll(async () => (await doctor(cluster.node(1), [...ANY_DISK, '--ignore', 'shared-disk'])).findings, WAIT)
    .toMatchObject([
      { check: 'node-loss', subject: 'pool 1, set 1', problem: expect.stringMatching(/^writes would fail/) as unknown },
    ]);
}, 360_000);
