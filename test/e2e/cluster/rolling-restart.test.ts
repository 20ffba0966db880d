/**
 * `mts cluster restart` under mixed load. Each client owns its keys and remembers what was acknowledged, which is the
 * oracle for its reads during the restarts and for every node afterwards.
 * @module-tag long
 */
import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  GetObjectLegalHoldCommand,
  GetObjectTaggingCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  PutObjectLegalHoldCommand,
  PutObjectTaggingCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { scaled } from '../../support/soak.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { until, WAIT_MS } from '../../support/wait.js';

const Bucket = 'locked';
const ROUNDS = scaled(1, 10);
const KEYS_PER_CLIENT = 12;

interface Acknowledged {
  readonly body: Buffer;
  tag?: string;
  hold?: 'ON' | 'OFF';
}

class Client {
  requests = 0;
  readonly #objects = new Map<string, Acknowledged>();

  constructor(
    private readonly cluster: TestCluster,
    private readonly prefix: string,
  ) {}

  async step(): Promise<void> {
    const Key = `${this.prefix}${randomInt(KEYS_PER_CLIENT)}`;
    const known = this.#objects.get(Key);
    const choice = randomInt(8);
    if (known === undefined || choice === 0) {
      const body = randomBytes(randomInt(4) === 0 ? 600_000 : 2000);
      await this.#send((s3) => s3.send(new PutObjectCommand({ Bucket, Key, Body: body })));
      this.#objects.set(Key, { body });
    } else if (choice === 1) {
      await this.#send((s3) => s3.send(new DeleteObjectCommand({ Bucket, Key })));
      this.#objects.delete(Key);
    } else if (choice <= 3) {
      const Tagging = { TagSet: [{ Key: 'n', Value: (known.tag = String(this.requests)) }] };
      await this.#send((s3) => s3.send(new PutObjectTaggingCommand({ Bucket, Key, Tagging })));
    } else if (choice <= 5) {
      const LegalHold = { Status: (known.hold = known.hold === 'ON' ? 'OFF' : 'ON') } as const;
      await this.#send((s3) => s3.send(new PutObjectLegalHoldCommand({ Bucket, Key, LegalHold })));
    } else await this.#check([Key]);
  }

  checkAll(): Promise<void> {
    return this.#check([...this.#objects.keys()]);
  }

  async #check(keys: readonly string[]): Promise<void> {
    const { Contents = [] } = await this.#send((s3) =>
      s3.send(new ListObjectsV2Command({ Bucket, Prefix: this.prefix })),
    );
    expect(Contents.map(({ Key }) => Key)).toEqual([...this.#objects.keys()].sort());
    for (const Key of keys) {
      const { body, tag, hold } = this.#objects.get(Key)!;
      const read = await this.#send(async (s3) =>
        (await s3.send(new GetObjectCommand({ Bucket, Key }))).Body!.transformToByteArray(),
      );
      expect(body.equals(read), Key).toBe(true);
      const { TagSet } = await this.#send((s3) => s3.send(new GetObjectTaggingCommand({ Bucket, Key })));
      expect(TagSet?.[0]?.Value, Key).toBe(tag);
      if (hold === undefined) continue;
      const { LegalHold } = await this.#send((s3) => s3.send(new GetObjectLegalHoldCommand({ Bucket, Key })));
      expect(LegalHold?.Status, Key).toBe(hold);
    }
  }

  /** Retries once, on the previous node, as a load balancer would on another. No request may fail for lack of quorum. */
  async #send<T>(request: (s3: S3Client) => Promise<T>): Promise<T> {
    const { nodes } = this.cluster;
    const index = randomInt(nodes.length);
    this.requests++;
    try {
      return await request(nodes[index]!.client);
    } catch (error) {
      if (error instanceof Error && error.name.startsWith('SlowDown')) throw error;
      return request(nodes.at(index - 1)!.client);
    }
  }
}

async function restartUnderLoad(nodes: number, drivesPerNode: number, workers: number): Promise<void> {
  await using cluster = await TestCluster.start({
    nodes,
    drivesPerNode,
    env: { MTS_REQUEST_WORKERS: String(workers) },
  });
  for (const node of cluster.nodes) await node.seesOthers();
  await cluster.node(1).client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
  const clients = ['a/', 'b/', 'c/', 'd/'].map((prefix) => new Client(cluster, prefix));
  const done = new AbortController();
  const load = Promise.allSettled(
    clients.map(async (client) => {
      while (!done.signal.aborted) await Promise.all([client.step(), sleep(scaled(50, 0))]);
    }),
  );
  try {
    for (let round = 0; round < ROUNDS; round++)
      expect(
        await cluster.node(1 + (round % nodes)).mts('cluster', 'restart', 'local'),
        cluster.output,
      ).toBeUndefined();
  } finally {
    done.abort();
  }
  expect(
    (await load).filter(({ status }) => status === 'rejected'),
    cluster.output,
  ).toEqual([]);
  for (const node of cluster.nodes)
    expect(node.output.match(/restarting at an operator's request/g)).toHaveLength(ROUNDS);
  await until(() => cluster.node(1).isHealthy(), 'the cluster is healthy');
  for (const client of clients) {
    expect(client.requests).toBeGreaterThan(ROUNDS);
    await client.checkAll();
  }
}

const timeout = (ROUNDS + 1) * WAIT_MS;

it('cluster restart restarts three nodes of two drives in turn while clients keep working', { timeout }, () =>
  restartUnderLoad(3, 2, scaled(1, 2)),
);

it(
  'cluster restart restarts four nodes of four drives, with request workers, in turn while clients keep working',
  { timeout, tags: ['soak'] },
  () => restartUnderLoad(4, 4, 2),
);

it('cluster restart restarts no node while another is offline', async () => {
  await using cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '1' } });
  const [first, , third] = cluster.nodes;
  await first!.seesOthers();
  expect(await first!.mts('cluster', 'restart', '--dry-run', 'local')).toBeUndefined();
  expect(await first!.mts('ready', '--maintenance', 'local')).toBeUndefined();
  expect(await first!.health('cluster?maintenance=true&node=balancer:443')).toBe(200);
  await third!.stop();
  expect(await first!.health('cluster?maintenance=true')).toBe(412);
  expect(await first!.health('cluster?maintenance=true&node=balancer:443')).toBe(412);
  expect(await first!.mts('cluster', 'restart', '--timeout', '1s', 'local')).toMatch(
    /after 0 of 3 nodes.*is not online/s,
  );
  expect(await first!.mts('heal', 'local')).toBeDefined();
  expect(cluster.output).not.toContain('restarting');
});
