/**
 * Replays, in order and on one cluster, the experiments that an operator recorded in 2017 with three machines of two
 * drives each.
 * @module-tag long
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { LARGE, buckets, get, keys, makeBucket, put, remove, text } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

let cluster: TestCluster;
let m1: TestNode;
let m2: TestNode;
let m3: TestNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2 });
  [m1, m2, m3] = cluster.nodes as [TestNode, TestNode, TestNode];
});
afterAll(() => cluster[Symbol.asyncDispose]());

const formatOf = (drive: string): string => readFileSync(join(drive, '.minio.sys', 'format.json'), 'utf8');
const idOf = (drive: string): string => (JSON.parse(formatOf(drive)) as { xl: { this: string } }).xl.this;
const isFormatted = (drive: string): boolean => existsSync(join(drive, '.minio.sys', 'format.json'));
/** True if the drive's heal journal has an entry. */
const hasNotes = (drive: string): boolean =>
  readdirSync(join(drive, '.minio.sys/mts'), { recursive: true, withFileTypes: true }).some(
    (entry) => !entry.isDirectory() && entry.parentPath.includes('/missed'),
  );
/** Checks that every node lists and serves all these objects. */
async function expectAll(names: readonly string[], objects: readonly string[]): Promise<void> {
  for (const node of cluster.nodes) {
    if (!node.isRunning) continue;
    expect(await buckets(node), `buckets of node ${node.machine}`).toEqual([...names].sort());
    expect(await keys(node), `keys of node ${node.machine}`).toEqual([...objects].sort());
    for (const key of objects)
      expect((await get(node, key)).equals(LARGE), `${key} of node ${node.machine}`).toBe(true);
  }
}

describe('a cluster of three machines with two drives each', () => {
  it('is formatted once, and an upload to one node is immediately visible on all', async () => {
    expect(cluster.output.match(/formatted pool 1: 1 set of 6 drives/g)).toHaveLength(1);
    for (const node of cluster.nodes) expect(node.output).toContain('6 drives online, 0 drives offline');
    await makeBucket(m1, 'test1');
    await put(m2, 'first', LARGE);
    await put(m3, 'second', LARGE);
    await put(m3, 'small', 'hello');
    expect(await text(m1, 'small')).toBe('hello');
    await remove(m2, 'small');
    for (const node of cluster.nodes) expect(await keys(node)).toEqual(['first', 'second']);
    for (const node of cluster.nodes) expect((await get(node, 'first')).equals(LARGE)).toBe(true);
    expect(new Set(cluster.nodes.flatMap((node) => node.drives.map(idOf))).size).toBe(6);
  });

  it('1: continues when a drive directory is renamed, recreates it with the same drive ID, and leaves the renamed one unchanged', async () => {
    const id = idOf(m1.drive(1));
    const renamed = m1.rename(1, 'away');
    const before = readdirSync(renamed).sort();
    await makeBucket(m2, 'test2');
    for (const node of cluster.nodes) await put(node, `renamed-${node.machine}`, LARGE);
    for (const node of cluster.nodes)
      for (const other of cluster.nodes) expect((await get(node, `renamed-${other.machine}`)).equals(LARGE)).toBe(true);
    await until(() => isFormatted(m1.drive(1)), 'the folder is there again', { details: () => cluster.output });
    expect(idOf(m1.drive(1))).toBe(id);
    expect(readdirSync(renamed).sort()).toEqual(before);
    expect(existsSync(join(renamed, 'test2'))).toBe(false);
  });

  it('2: ignores a copy of a drive under another name', async () => {
    const copy = m1.copy(join(m1.drive(1), '..', 'away'), 'copy');
    await put(m1, 'copied', LARGE);
    expect((await get(m3, 'copied')).equals(LARGE)).toBe(true);
    expect(existsSync(join(copy, 'test1', 'copied'))).toBe(false);
  });

  it('3: continues without a failure when a drive directory is removed, and recreates it', async () => {
    m1.wipe(1);
    await makeBucket(m2, 'test3');
    await makeBucket(m1, 'test4');
    for (const node of cluster.nodes) await put(node, `removed-${node.machine}`, LARGE);
    await until(() => isFormatted(m1.drive(1)), 'the folder is there again', { details: () => cluster.output });
  });

  const OBJECTS = [
    'copied',
    'first',
    'removed-1',
    'removed-2',
    'removed-3',
    'renamed-1',
    'renamed-2',
    'renamed-3',
    'second',
  ];
  const BUCKETS = ['test1', 'test2', 'test3', 'test4'];

  it('4: formats a drive again that was wiped while its node was stopped, and every node still lists all objects', async () => {
    await m1.stop();
    m1.wipe(1);
    await m1.start();
    await until(() => isFormatted(m1.drive(1)), 'the drive is formatted again', { details: () => cluster.output });
    await until(async () => (await m1.health('cluster')) === 200, 'all six drives count');
    await m1.waitForOutput(/drives? online/);
    for (const node of cluster.nodes) expect(await keys(node)).toEqual(OBJECTS);
  });

  it('5: lists and serves everything when both drive directories of a node are removed', async () => {
    m1.wipe(1);
    m1.wipe(2);
    for (let round = 0; round < 5; round++) {
      for (const node of [m2, m3, m1]) {
        expect(await buckets(node)).toEqual(BUCKETS);
        expect(await keys(node)).toEqual(OBJECTS);
      }
    }
    expect((await get(m1, 'first')).equals(LARGE)).toBe(true);
    await put(m1, 'both-removed', LARGE);
    expect((await get(m2, 'both-removed')).equals(LARGE)).toBe(true);
  });

  it('6: restores the identities of both drives after a restart', async () => {
    await m1.kill();
    m1.wipe(1);
    m1.wipe(2);
    await m1.start();
    await until(() => m1.drives.every(isFormatted), 'both drives are formatted again', {
      details: () => cluster.output,
    });
    expect((await get(m1, 'both-removed')).equals(LARGE)).toBe(true);
  });

  it('7: accepts buckets and objects without a failure while a node is stopped', async () => {
    await until(
      () => [1, 2].every((drive) => [...OBJECTS, 'both-removed'].every((key) => m1.has(drive, `test1/${key}/xl.meta`))),
      'the first machine is healed',
      { details: () => cluster.output },
    );
    await m2.stop();
    await makeBucket(m3, 'test5');
    await makeBucket(m3, 'test6');
    await put(m3, 'while-stopped', LARGE);
    expect((await get(m1, 'while-stopped')).equals(LARGE)).toBe(true);
    await m2.start();
    expect((await get(m2, 'while-stopped')).equals(LARGE)).toBe(true);
    expect(await buckets(m2)).toEqual([...BUCKETS, 'test5', 'test6']);
    await expectAll([...BUCKETS, 'test5', 'test6'], [...OBJECTS, 'both-removed', 'while-stopped']);
  });

  it('recovery: a machine whose drives were emptied gets their format.json files from another node, is healed, and then serves everything together with either other machine', async () => {
    const everything = [...OBJECTS, 'both-removed', 'while-stopped'];
    const before = m1.drives.map(formatOf);
    // Wait for the heal. Until then, the objects that the second machine missed would exist only on the third.
    await until(
      () => !cluster.nodes.flatMap(({ drives }) => drives).some(hasNotes),
      'the second machine has what it missed',
      { details: () => cluster.output },
    );
    await m1.kill();
    for (const drive of [1, 2]) m1.empty(drive);
    expect(await m3.mts('format', 'rebuild', ...m1.drives, '--from', 'local', '--yes')).toBeUndefined();
    expect(m1.drives.map(formatOf)).toEqual(before);

    await m1.start();
    for (const [other, stopped] of [
      [m2, m3],
      [m3, m2],
    ] as const) {
      await until(() => other.isHealthy(), 'all drives are healed', { details: () => cluster.output });
      for (const drive of [1, 2])
        expect(everything.filter((key) => !m1.has(drive, `test1/${key}/xl.meta`))).toEqual([]);
      await stopped.stop();
      await expectAll([...BUCKETS, 'test5', 'test6'], everything);
      await stopped.start();
    }
  });
});
