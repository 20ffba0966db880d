/**
 * Runs an operation on a cluster while clients write, read, tag and delete objects. Each client owns its keys and
 * remembers what was acknowledged, which is the oracle for its reads during the operation and afterwards.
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
import { expect } from 'vitest';

import { scaled } from '../soak.js';
import { until } from '../wait.js';
import type { TestCluster } from './harness.js';

const Bucket = 'locked';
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

/** Fails if a request fails on two nodes, or if anything that was acknowledged is wrong once the cluster is healthy. */
export async function underLoad(cluster: TestCluster, operation: () => Promise<void>): Promise<void> {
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
    await operation();
  } finally {
    done.abort();
  }
  expect(
    (await load).filter(({ status }) => status === 'rejected'),
    cluster.output,
  ).toEqual([]);
  await until(() => cluster.node(1).isHealthy(), 'the cluster is healthy');
  for (const client of clients) {
    expect(client.requests).toBeGreaterThan(KEYS_PER_CLIENT);
    await client.checkAll();
  }
}
