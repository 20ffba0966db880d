/**
 * A client that changes and reads the tags, legal hold and retention of one version. The history of requests treats
 * each of the three as a separate value.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateBucketCommand,
  GetObjectLegalHoldCommand,
  GetObjectRetentionCommand,
  GetObjectTaggingCommand,
  PutObjectCommand,
  PutObjectLegalHoldCommand,
  PutObjectRetentionCommand,
  PutObjectTaggingCommand,
  type S3Client,
} from '@aws-sdk/client-s3';

import type { Chance } from '../simulation/world.js';
import type { TestNode } from './harness.js';
import type { BucketUnderTest, ScheduleClients } from './schedule-clients.js';

/** 2100-01-01. */
const RETAINED_MS = 4_102_444_800_000;

interface Register {
  readonly name: string;
  readonly next: (number: number) => string;
  readonly write: (client: S3Client, value: string) => Promise<unknown>;
  readonly read: (client: S3Client) => Promise<string | undefined>;
}

export class ScheduleMetadata {
  readonly #bucket: BucketUnderTest;
  readonly #object: { readonly Bucket: string; readonly Key: string };
  readonly #registers: readonly Register[];
  #lastNumber = 0;

  constructor(
    private readonly clients: ScheduleClients,
    private readonly chance: Chance,
  ) {
    this.#bucket = { name: `locked-${clients.seed}`, keepsOlder: true };
    const object = (this.#object = { Bucket: this.#bucket.name, Key: 'key' });
    this.#registers = [
      {
        name: 'tags',
        next: String,
        write: (client, Value) =>
          client.send(new PutObjectTaggingCommand({ ...object, Tagging: { TagSet: [{ Key: 'n', Value }] } })),
        read: async (client) => (await client.send(new GetObjectTaggingCommand(object))).TagSet?.[0]?.Value,
      },
      {
        name: 'legal hold',
        next: () => chance.pick(['ON', 'OFF']),
        write: (client, value) =>
          client.send(
            new PutObjectLegalHoldCommand({ ...object, LegalHold: { Status: value === 'ON' ? 'ON' : 'OFF' } }),
          ),
        read: async (client) => (await client.send(new GetObjectLegalHoldCommand(object))).LegalHold?.Status,
      },
      {
        name: 'retention',
        next: (number) => new Date(RETAINED_MS + 1000 * number).toISOString(),
        write: (client, value) =>
          client.send(
            new PutObjectRetentionCommand({
              ...object,
              Retention: { Mode: 'COMPLIANCE', RetainUntilDate: new Date(value) },
            }),
          ),
        read: async (client) =>
          (await client.send(new GetObjectRetentionCommand(object))).Retention?.RetainUntilDate?.toISOString(),
      },
    ];
  }

  async prepare(node: TestNode): Promise<void> {
    await node.client.send(new CreateBucketCommand({ Bucket: this.#bucket.name, ObjectLockEnabledForBucket: true }));
    await node.client.send(new PutObjectCommand({ ...this.#object, Body: 'locked' }));
    for (const register of this.#registers) await this.#write(node, register);
  }

  async run(isOver: () => boolean): Promise<void> {
    const { chance } = this;
    while (!isOver()) {
      await sleep(chance.between(0, 60));
      const [node, register] = [chance.pick(this.clients.nodes), chance.pick(this.#registers)];
      await (chance.is(0.3) ? this.#write(node, register) : this.#read(node, register));
    }
  }

  /** True if every request was answered. */
  async readAll(node: TestNode): Promise<boolean> {
    return !(await Promise.all(this.#registers.map((register) => this.#read(node, register)))).includes(false);
  }

  #write(node: TestNode, { name, next, write }: Register): Promise<boolean> {
    const value = next(++this.#lastNumber);
    const effect = { kind: 'put', value, keepsOlder: false } as const;
    return this.clients.change(node, this.#bucket, name, effect, () => write(node.client, value));
  }

  #read(node: TestNode, { name, read }: Register): Promise<string | undefined | false> {
    return this.clients.read(node, this.#bucket, name, async () => (await read(node.client)) ?? 'none');
  }
}
