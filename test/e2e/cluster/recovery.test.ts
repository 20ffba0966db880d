/**
 * Recovery from a node that waits for its lost peers.
 * @module-tag long
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { mtsOn, START_MS, WAIT } from '../../support/clients/run-doctor.js';
import { TestCluster } from '../../support/cluster/harness.js';

it('a node that waits for lost peers shows its state only to the root user, and the lost nodes rebuild format.json from it', async () => {
  await using cluster = await TestCluster.start({
    nodes: 3,
    drivesPerNode: 2,
    startLimitMs: START_MS,
  });
  const survivor = cluster.node(1);
  const lost = [cluster.node(2), cluster.node(3)];
  const formats = (): unknown[] =>
    lost
      .flatMap(({ drives }) => drives)
      .map((drive): unknown => JSON.parse(readFileSync(join(drive, '.minio.sys/format.json'), 'utf8')));
  const before = formats();
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  for (const node of lost) for (const drive of [1, 2]) node.empty(drive);
  survivor.launch();
  await survivor.waitForOutput(/waiting for the other nodes/, START_MS);

  const names = lost.map(({ host }) => `${host}:${cluster.port}`);
  const status = await mtsOn(survivor, ['cluster', 'status', 'srv']);
  expect(status.stdout).toContain('2 drives online, 4 drives offline');
  expect(status.stdout).toContain(`Not started: waiting for ${names.join(', ')}.`);
  expect(status.code).not.toBe(0);
  const inspected = await mtsOn(survivor, ['format', 'inspect', 'srv']);
  expect(inspected.stdout).toContain(`node ${names[0] ?? ''} is not responding`);
  expect(inspected.stdout).not.toContain('not among the specified directories');

  for (const call of ['info', 'inspect-data?volume=.minio.sys&file=format.json'])
    expect((await fetch(`${survivor.url}/minio/admin/v3/${call}`)).status).toBe(403);
  const wrongSecret = await mtsOn({ url: survivor.url, secretKey: 'another-secret' }, ['format', 'inspect', 'srv']);
  expect(wrongSecret.stdout).toMatch(/signature/i);
  const otherUser = await mtsOn({ url: survivor.url, accessKey: 'someone' }, ['cluster', 'status', 'srv']);
  expect([otherUser.stdout, otherUser.stderr]).toEqual(['', expect.stringContaining('only the root user')]);

  for (const { drives, host } of lost) {
    const rebuilt = await mtsOn(survivor, ['format', 'rebuild', ...drives, '--from', 'srv', '--host', host, '--yes']);
    expect(rebuilt).toMatchObject({ code: 0, stderr: '' });
  }
  expect(formats()).toEqual(before);
  for (const node of lost) node.launch();
  await expect
    .poll(async () => (await mtsOn(survivor, ['cluster', 'status', 'srv'])).stdout, WAIT)
    .toMatch(/ 6 drives online.*\n(?!Not started)/);
}, 360_000);
