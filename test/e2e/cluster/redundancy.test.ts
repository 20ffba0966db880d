/**
 * A write that loses its connection to a node can end on exactly as many drives as a read needs. The drives' files are the
 * oracle: when the response arrives, the object must survive the loss of another drive.
 * @module-tag long
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import {
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { scaled } from '../../support/soak.js';
import { ACCESS_KEY, MTS, SECRET_KEY, workersOf, writesPartFile } from '../../support/servers/server-process.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { get, makeBucket } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

const DATA_SHARDS = 4;
const MIB = 1024 * 1024;

type Write = (s3: S3Client, Key: string, Body: PassThrough, ContentLength: number) => Promise<unknown>;

const Bucket = 'test1';
const WRITES: Readonly<Record<string, Write>> = {
  PutObject: (s3, Key, Body, ContentLength) => s3.send(new PutObjectCommand({ Bucket, Key, Body, ContentLength })),
  async UploadPart(s3, Key, Body, ContentLength) {
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand({ Bucket, Key }));
    const { ETag } = await s3.send(
      new UploadPartCommand({ Bucket, Key, UploadId, PartNumber: 1, Body, ContentLength }),
    );
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] };
    await s3.send(new CompleteMultipartUploadCommand({ Bucket, Key, UploadId, MultipartUpload }));
  },
};

const clientOf = ({ url }: TestNode): S3Client =>
  new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });

/** Returns the cluster status that the CLI prints for a node, without line breaks. */
function statusOf({ url }: TestNode): Promise<string> {
  const env = { ...process.env, MC_HOST_local: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  return new Promise((resolve) =>
    execFile(process.execPath, [MTS, 'cluster', 'status', '--all', 'local'], { env }, (_, stdout) =>
      resolve(stdout.replace(/\s+/g, ' ')),
    ),
  );
}

function hasShard(drive: string, key: string): boolean {
  const folder = join(drive, Bucket, key);
  return (
    existsSync(join(folder, 'xl.meta')) && readdirSync(folder).some((name) => existsSync(join(folder, name, 'part.1')))
  );
}

it('an acknowledged write has more shards than a read needs, even if a worker of another node is killed during the upload', async () => {
  await using cluster = await TestCluster.start({
    nodes: 3,
    drivesPerNode: 2,
    env: { MTS_REQUEST_WORKERS: '2', MINIO_STORAGE_CLASS_STANDARD: 'EC:2' },
  });
  for (const node of cluster.nodes) await node.seesOthers();
  await makeBucket(cluster.node(1), Bucket);
  const drives = cluster.nodes.flatMap((node) => node.drives);
  const cases = fc.record({
    order: fc.shuffledSubarray([...cluster.nodes], { minLength: 2, maxLength: 2 }),
    sentBytes: fc.integer({ min: 3 * MIB, max: 4 * MIB }),
    restBytes: fc.integer({ min: 1, max: 2 * MIB }),
  });
  let count = 0;
  for (const { order, sentBytes, restBytes } of fc.sample(cases, { seed: 1, numRuns: scaled(1, 12) })) {
    const [entry, victim] = order as [TestNode, TestNode];
    const s3 = clientOf(entry);
    for (const [name, write] of Object.entries(WRITES)) {
      // Until a worker has its own connection, its shards pass through the main processes.
      await until(async () => {
        const [key, bytes, body] = [`key-${count++}`, randomBytes(sentBytes + restBytes), new PassThrough()];
        const written = write(s3, key, body, bytes.length);
        body.write(bytes.subarray(0, sentBytes));
        const writer = await until(
          () => [victim.pid, ...workersOf(victim)].find(writesPartFile),
          'the other node writes shards',
        );
        if (writer !== victim.pid) process.kill(writer, 'SIGKILL');
        body.end(bytes.subarray(sentBytes));
        await written;
        expect(drives.filter((drive) => hasShard(drive, key)).length, name).toBeGreaterThan(DATA_SHARDS);
        expect((await get(victim, key)).equals(bytes)).toBe(true);
        return writer !== victim.pid;
      }, `the shards of ${name} go to a worker`);
    }
  }
});

it('the maintenance health check does not allow stopping a node while a running upload, begun when another node was down, needs its drives', async () => {
  await using cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '2' } });
  const [restarted, next, entry] = cluster.nodes as [TestNode, TestNode, TestNode];
  await entry.seesOthers();
  await makeBucket(entry, Bucket);
  for (const [key, write] of Object.entries(WRITES)) {
    await restarted.seesOthers();
    await restarted.end('SIGTERM');
    const [bytes, body] = [randomBytes(4 * MIB), new PassThrough()];
    const written = write(clientOf(entry), key, body, bytes.length);
    body.write(bytes.subarray(0, 3 * MIB));
    await until(() => workersOf(entry).some(writesPartFile), 'a worker writes shards');
    await restarted.start();
    // Two nodes may stop: the entry node finishes its own uploads first, and this upload does not need the restarted
    // node.
    for (const node of [entry, restarted]) await node.seesOthers();
    expect(await next.health('cluster?maintenance=true'), key).toBe(412);
    await expect.poll(() => statusOf(entry)).toMatch(/is missing an upload that \S+ is still receiving/);

    body.end(bytes.subarray(3 * MIB));
    await written;
    await next.seesOthers();
    expect(restarted.drives.filter((drive) => hasShard(drive, key))).toHaveLength(2);
  }

  // The uploads of an unresponsive worker are unknown.
  const [worker] = workersOf(entry) as [number];
  process.kill(worker, 'SIGSTOP');
  const status = await next.health('cluster?maintenance=true');
  process.kill(worker, 'SIGCONT');
  expect(status).not.toBe(200);
  await next.seesOthers();
});
