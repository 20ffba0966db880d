// @module-tag system
/** Drives on XFS are taken offline and brought back while clients use a cluster with request workers. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { TestCluster } from '../../support/cluster/harness.js';
import { Load, Operator } from '../../support/cluster/maintenance.js';
import { makeBucket, unfinishedPut } from '../../support/cluster/s3.js';
import { LoopDrive } from '../../support/drives/loop-drive.js';
import { until } from '../../support/wait.js';

it('no request fails while one drive is taken offline for a file system check, a frozen one is taken offline, and a failing one is replaced', async () => {
  const cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  const disks = Array.from({ length: 5 }, () => new LoopDrive(cluster.root, 'xfs', '1G'));
  const load = new Load();
  onTestFinished(async () => {
    const killed = cluster.nodes.map((node) => node.kill());
    for (const disk of disks) disk[Symbol.dispose]();
    await Promise.all([...killed, load.stop()]);
    await cluster[Symbol.asyncDispose]();
  });
  const [checked, frozen, dying, , spare] = disks as [LoopDrive, LoopDrive, LoopDrive, LoopDrive, LoopDrive];
  spare.unmount();
  const args = disks.slice(0, 4).map(({ path }, index) => `${cluster.node(1 + (index >> 1)).url}${path}`);
  const nameOf = (disk: LoopDrive): string => args[disks.indexOf(disk)]!;
  for (const node of cluster.nodes) node.launch({ args });
  await Promise.all(cluster.nodes.map((node) => node.ready()));
  using operator = new Operator(cluster.node(2).url);
  const offline = async (disk: LoopDrive) => {
    await operator.untilAllowed({ action: 'offline', drive: nameOf(disk) });
    // Under load, a drive can miss a write between the plan and the command.
    return until(() => operator.calls.apply({ action: 'offline', drive: nameOf(disk) }).catch(() => undefined));
  };
  const online = (disk: LoopDrive) => operator.calls.apply({ action: 'online', drive: nameOf(disk) });
  await makeBucket(cluster.node(1), 'test1');
  load.start(cluster.nodes);
  await load.progress(10);

  // These uploads keep part files open in the request workers of both nodes.
  for (const node of cluster.nodes) void unfinishedPut(node, `unfinished-${node.machine}`);
  await until(() => readdirSync(join(checked.path, '.minio.sys/tmp')).length >= 2);
  expect(await offline(checked)).toMatchObject({ files: 'released', unconfirmed: [] });
  checked.unmount();
  checked.check();
  await load.progress(10);
  expect(readdirSync(checked.path)).toEqual([]);
  checked.mount();
  expect((await online(checked)).found?.disk).toBe('same');
  // The uploads continue without the drive, so they need all the others.
  await until(async () => {
    const { obstacles } = await operator.calls.plan({ action: 'offline', drive: nameOf(frozen) });
    expect(obstacles).not.toEqual([]);
    return obstacles.filter(({ reason }) => reason.includes('is missing an upload')).length === 2;
  });

  // The state survives a restart of all nodes, which also ends the unfinished uploads.
  await load.stop();
  await offline(checked);
  checked.freeze();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.launch({ args });
  await Promise.all(cluster.nodes.map((node) => until(async () => (await node.health('cluster')) === 200)));
  expect(await offline(checked)).toMatchObject({ isUnchanged: true, files: 'released' });
  checked.thaw();
  await online(checked);
  await operator.untilAllowed({ action: 'offline', drive: nameOf(frozen) });
  expect(existsSync(join(checked.path, '.minio.sys/buckets/.healing.bin'))).toBe(false);

  load.start(cluster.nodes);
  frozen.freeze();
  await load.progress(2);
  expect((await offline(frozen)).files).toBe('hung');
  await load.progress(10);
  frozen.thaw();
  await until(async () => (await offline(frozen)).files === 'released');
  frozen.unmount();
  frozen.mount();
  expect((await online(frozen)).found?.disk).toBe('same');

  await operator.untilAllowed({ action: 'offline', drive: nameOf(dying) });
  await dying.shutDown();
  await load.progress(5);
  expect((await offline(dying)).files).toBe('released');
  dying.unmount();
  dying.mount(spare);
  writeFileSync(join(dying.path, '.mounted'), '');
  await load.progress(5);
  expect(readdirSync(dying.path)).toEqual(['.mounted']);
  expect((await online(dying)).found?.disk).toBe('empty');
  await load.stop();
  await operator.untilAllowed({ action: 'offline', drive: nameOf(checked) });

  const keys = [...load.acknowledged.keys()];
  for (const { path } of disks.slice(0, 4))
    expect(keys.filter((key) => !existsSync(join(path, 'test1', key, 'xl.meta')))).toEqual([]);
  await load.readAll(cluster.node(1));
  expect({ failures: load.failures, wrong: load.wrong }).toEqual({ failures: [], wrong: [] });
  expect(cluster.output.match(/did not respond to \w+ within 30000 ms/)).toBeNull();
}, 240_000);
