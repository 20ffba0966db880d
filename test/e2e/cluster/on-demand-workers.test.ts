/**
 * By default, request workers run only under load.
 * @module-tag long
 */
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, workersOf, writesPartFile } from '../../support/servers/server-process.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { makeBucket } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

/**
 * Simulates four cores. While the file `marker` exists, the process reports full use of one core, however busy the host
 * is.
 */
const fourCores = (marker: string): string => `import os from 'node:os';
import { existsSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
os.availableParallelism = () => 4;
syncBuiltinESMExports();
const { cpuUsage } = process;
let [lastMs, addedMs] = [0, 0];
process.cpuUsage = () => {
  const nowMs = performance.now();
  if (existsSync(${JSON.stringify(marker)})) addedMs += nowMs - lastMs;
  lastMs = nowMs;
  const { user, system } = cpuUsage();
  return { user: user + addedMs * 1000, system };
};`;

/** Keeps its connections open and does not retry. */
const clientOf = ({ url }: TestNode): S3Client =>
  new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });

async function writeAndRead(s3: S3Client, Key: string, size: number): Promise<void> {
  const Body = randomBytes(size);
  await s3.send(new PutObjectCommand({ Bucket: 'test1', Key, Body }));
  const got = await s3.send(new GetObjectCommand({ Bucket: 'test1', Key }));
  expect(Buffer.compare(await got.Body!.transformToByteArray(), Body)).toBe(0);
}

it('a node starts workers under load and retires them afterwards without failing a request', async () => {
  using folder = temporaryFolder('on-demand');
  const marker = join(folder.toString(), 'under-load');
  // Every write needs both nodes, so cutting any connection between them would fail it.
  await using cluster = await TestCluster.start({
    nodes: 2,
    drivesPerNode: 2,
    env: {
      MTS_REQUEST_WORKERS: 'auto',
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(fourCores(marker))}`,
    },
  });
  const { nodes } = cluster;
  for (const node of nodes) await until(async () => (await node.health('cluster')) === 200, 'both nodes can write');
  await makeBucket(nodes[0]!, 'test1');
  expect(nodes.flatMap(workersOf)).toEqual([]);
  const clues = (): string => cluster.output;

  writeFileSync(marker, '');
  let isOver = false;
  const clients = nodes.map(clientOf);
  // A loop tends to keep its connection, and so its worker. Each must therefore write some objects with part files.
  const load = Array.from({ length: 16 }, async (_, index) => {
    for (let round = index; !isOver; round++)
      await writeAndRead(clients[index % 2]!, `load-${index}`, round % 4 === 0 ? 1_000_000 : 1000);
  });
  const writers = new Set<number>();
  const haveAllWritten = (): boolean => {
    for (const pid of nodes.flatMap(workersOf).filter(writesPartFile)) writers.add(pid);
    return writers.size === 4;
  };
  await Promise.race([
    Promise.all(load),
    until(haveAllWritten, 'every worker writes shards', { details: clues }),
  ]).finally(() => (isOver = true));
  await Promise.all(load);
  rmSync(marker);
  for (const client of clients) client.destroy();

  const occasional = nodes.map(clientOf);
  const areRetired = async (): Promise<boolean> => {
    for (const client of occasional) await writeAndRead(client, 'occasional', 200_000);
    await sleep(1500);
    return nodes.flatMap(workersOf).length === 0;
  };
  await until(areRetired, 'all workers have exited', { details: clues });
  await areRetired();
  expect(cluster.output).not.toMatch(/request worker \d exited/);
});
