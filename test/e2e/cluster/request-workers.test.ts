/**
 * Nodes whose requests are served by several processes each.
 * @module-tag long
 */
import { randomBytes } from 'node:crypto';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListBucketsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { ACCESS_KEY, SECRET_KEY, stagedOn, workersOf, writesPartFile } from '../../support/servers/server-process.js';
import { IS_SOAK } from '../../support/soak.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { makeBucket, unfinishedPut } from '../../support/cluster/s3.js';
import { until } from '../../support/wait.js';

/** Opens a new connection for every request, so that all workers get requests. */
function clientOf({ url }: TestNode): S3Client {
  return new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    requestHandler: {
      httpAgent: new HttpAgent({ keepAlive: false }),
      httpsAgent: new HttpsAgent({ keepAlive: false, rejectUnauthorized: false }),
    },
  });
}

for (const isTls of IS_SOAK ? [false, true] : [true]) {
  it(`two nodes with two request workers each show one another's writes${isTls ? ' over TLS' : ''}`, async () => {
    await using cluster = await TestCluster.start({
      nodes: 2,
      drivesPerNode: 2,
      isTls,
      env: { MTS_REQUEST_WORKERS: '2' },
    });
    for (const node of cluster.nodes)
      await until(async () => (await node.health('cluster')) === 200, 'both nodes can write');
    const clients = cluster.nodes.map(clientOf);
    const [one, other] = clients as [S3Client, S3Client];
    await one.send(new CreateBucketCommand({ Bucket: 'photos' }));
    expect((await other.send(new ListBucketsCommand())).Buckets).toHaveLength(1);
    for (const size of [100, 3_000_000]) {
      for (const [writer, reader] of [
        [one, other],
        [other, one],
      ] as const) {
        const Body = randomBytes(size);
        await writer.send(new PutObjectCommand({ Bucket: 'photos', Key: 'a', Body }));
        const got = await reader.send(new GetObjectCommand({ Bucket: 'photos', Key: 'a' }));
        expect(Buffer.compare(await got.Body!.transformToByteArray(), Body)).toBe(0);
      }
    }
    const creations = Array.from({ length: 8 }, (_, index) =>
      clients[index % 2]!.send(new PutObjectCommand({ Bucket: 'photos', Key: 'once', Body: 'x', IfNoneMatch: '*' })),
    );
    expect((await Promise.allSettled(creations)).filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    if (!isTls) return await killWorkerMidUpload(cluster);
    // When a restarted node reconnects, a peer's worker accepts the connection first and redirects it to the main
    // process.
    await cluster.node(2).stop();
    await cluster.node(2).start();
    for (const node of cluster.nodes)
      await until(async () => (await node.health('cluster')) === 200, 'both nodes can write again');
    expect(cluster.output).not.toContain('HTTP 307');
  });
}

/** Shards travel from worker to worker, and disappear from both nodes when the sending one is killed. */
async function killWorkerMidUpload(cluster: TestCluster): Promise<void> {
  const [sender, receiver] = cluster.nodes as [TestNode, TestNode];
  const drives = cluster.nodes.flatMap((node) => node.drives);
  await makeBucket(sender, 'test1');
  // Until a worker has its own connection, its shards pass through the main processes.
  await until(
    async () => {
      await until(() => stagedOn(drives).length === 0, 'no staged data is left');
      const upload = unfinishedPut(sender, 'cut');
      const writer = await until(() => workersOf(sender).find(writesPartFile), 'a worker writes shards');
      const remote = await until(
        () => [receiver.pid, ...workersOf(receiver)].find(writesPartFile),
        'the other node writes shards',
      );
      process.kill(writer, 'SIGKILL');
      await upload;
      if (remote === receiver.pid) await sender.waitForOutput(/request worker \d is serving again/);
      return remote !== receiver.pid;
    },
    'a worker of the other node writes the shards',
    { limitMs: 100_000 },
  );
  await until(() => stagedOn(drives).length === 0, 'no staged data is left');
}
