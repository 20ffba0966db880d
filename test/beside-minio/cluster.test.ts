// @module-tag exhaustive
/**
 * A real MinIO opens the drives of an mts cluster after many faults. Needs root, because MinIO does not accept loopback
 * addresses for its nodes.
 */
import { ListBucketsCommand, ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { TestCluster, type TestNode } from '../support/cluster/harness.js';
import { get, makeBucket, put, remove } from '../support/cluster/s3.js';
import { runSchedule } from '../support/cluster/schedule.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { MINIO, lookAtObjects } from './servers.js';
import { until } from '../support/wait.js';

const SCHEDULES = [401, 402, 403, 404, 405, 406];
const OBJECTS = 1500;
/** Sizes range from empty to over one erasure block. Most objects are small enough to be stored inline in xl.meta. */
const bodyOf = (index: number): Buffer =>
  Buffer.alloc(index % 50 === 0 ? 1_200_000 + index : (index * 37) % 5000, `${index}.`);
const keyOf = (index: number): string => `${index % 40}/${index}`;

/** Sends a request through any running node, and retries if that node has stopped meanwhile. */
async function persist<T>(cluster: TestCluster, number: number, work: (node: TestNode) => Promise<T>): Promise<T> {
  return (
    await until(
      async () => {
        const running = cluster.nodes.filter(({ isRunning }) => isRunning);
        return work(running[number % running.length]!).then(
          (value) => ({ value }),
          () => undefined,
        );
      },
      'a node takes it',
      { limitMs: 60_000, details: () => cluster.output },
    )
  ).value;
}

/** All versions and delete markers of all buckets, but for keys below another key (`a/b` beside `a`): MinIO leaves those out of its lists. */
async function versionsOf({ client }: TestNode): Promise<string[]> {
  const found: string[] = [];
  for (const { Name: Bucket } of (await client.send(new ListBucketsCommand())).Buckets ?? []) {
    let page: { KeyMarker?: string | undefined; VersionIdMarker?: string | undefined } = {};
    for (let isMore = true; isMore;) {
      const {
        Versions = [],
        DeleteMarkers = [],
        IsTruncated,
        NextKeyMarker,
        NextVersionIdMarker,
      } = await client.send(new ListObjectVersionsCommand({ Bucket, ...page }));
      for (const { Key, VersionId, IsLatest, ETag, Size, LastModified } of Versions)
        found.push([Bucket, Key, VersionId, IsLatest, ETag, Size, LastModified?.getTime()].join(' '));
      for (const { Key, VersionId, IsLatest, LastModified } of DeleteMarkers)
        found.push([Bucket, Key, VersionId, IsLatest, 'marker', LastModified?.getTime()].join(' '));
      page = { KeyMarker: NextKeyMarker, VersionIdMarker: NextVersionIdMarker };
      isMore = IsTruncated === true;
    }
  }
  return found.filter((line) => line.split(' ')[1] !== 'a/b').sort();
}

it(
  'MinIO finds nothing to heal on the drives of a cluster after faults, and lists the same objects',
  { timeout: 900_000 },
  async () => {
    await using cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, network: 'namespaces' });
    const [m1, m2, m3] = cluster.nodes as [TestNode, TestNode, TestNode];
    const healthy = async (): Promise<void> => {
      for (const node of cluster.nodes)
        await until(() => node.isHealthy(), `node ${node.machine} calls the cluster healthy`, {
          details: () => cluster.output,
        });
    };
    const misfortunes = [
      async () => {
        await m2.kill();
        await m2.start();
      },
      () => void m1.rename(1, 'away'),
      async () => {
        await m1.stop();
        for (const drive of [1, 2]) m1.wipe(drive);
        await m1.start();
      },
      async () => {
        await m1.kill();
        for (const drive of [1, 2]) m1.empty(drive);
        expect(await m3.mts('format', 'rebuild', ...m1.drives, '--from', 'local', '--yes')).toBeUndefined();
        await m1.start();
      },
      async () => {
        await Promise.all(cluster.nodes.map((node) => node.kill()));
        await cluster.startAll();
      },
    ];
    await makeBucket(m1, 'test1');
    let written = 0;
    const write = async (): Promise<void> => {
      while (written < OBJECTS) {
        const index = written++;
        await persist(cluster, index, (node) => put(node, keyOf(index), bodyOf(index)));
        if (index % 5 === 0) await persist(cluster, index + 1, (node) => remove(node, keyOf(index)));
      }
    };
    const writers = Promise.all([write(), write(), write()]);
    for (const [index, strike] of misfortunes.entries()) {
      await until(() => written >= (OBJECTS * index) / misfortunes.length, 'more is written');
      await strike();
      await healthy();
    }
    await writers;
    for (const seed of SCHEDULES) expect((await runSchedule(cluster, seed)).findings).toEqual([]);
    await healthy();

    const versions = await versionsOf(m1);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    for (const node of cluster.nodes) node.launch({ program: MINIO });
    for (const node of cluster.nodes) await node.seesOthers(120_000);
    // For some seconds, MinIO's heal reports drives as offline that it already reads and writes.
    const items = await until(() => {
      const found = lookAtObjects(m2, { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
      return found.every(({ before }) => before.drives.every(({ state }) => state !== 'offline')) && found;
    }, 'MinIO looks at all drives');
    expect(items.filter(({ before: { color } }) => color !== 'green')).toEqual([]);
    expect(items.length).toBeGreaterThan(versions.length / 2);
    expect(await versionsOf(m3)).toEqual(versions);
    const kept = Array.from({ length: OBJECTS }, (_, index) => index).filter((index) => index % 5 !== 0);
    for (const index of kept)
      expect((await get(cluster.node((index % 3) + 1), keyOf(index))).equals(bodyOf(index)), keyOf(index)).toBe(true);
    console.log(`${items.length} objects, ${versions.length} versions`);
  },
);
