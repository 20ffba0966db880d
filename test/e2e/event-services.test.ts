// @module-tag system
/** A server that is set up by a `config.json` of 2017, and the eight services that it names, all of them real. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CompleteMultipartUploadCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  PutBucketNotificationConfigurationCommand,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { EventRecord } from '../../src/server/events/index.js';
import type { EventService } from '../support/contracts/event-target.js';
import { KafkaServer } from '../support/services/kafka-server.js';
import { MariadbServer } from '../support/services/mariadb-server.js';
import { NatsServer } from '../support/services/nats-server.js';
import { OpenSearch } from '../support/services/opensearch.js';
import { PostgresServer } from '../support/services/postgres-server.js';
import { RabbitMq } from '../support/services/rabbitmq.js';
import { RedisServer } from '../support/services/redis-server.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { scaled } from '../support/soak.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

const BUCKET = 'watched';
const KEYS = Array.from({ length: 50 }, (_, index) => `late/${index}`);
const CHANGES = scaled(6, 20);
const AWAY_MS = 30_000;
/** Eight services start slowly, especially beside other tests. */
const MS_MAX = 600_000;

/**
 * The services by their names and fields in config.json. Settings that were introduced later come from the environment.
 */
const SERVICES: Readonly<
  Record<string, { readonly start: () => Promise<EventService>; readonly fields: Readonly<Record<string, string>> }>
> = {
  amqp: {
    start: () => RabbitMq.start(),
    fields: { url: 'url', exchange: 'exchange', exchange_type: 'exchangeType' },
  },
  nats: {
    start: () => NatsServer.start(),
    fields: { address: 'address', subject: 'subject', username: 'username', password: 'password' },
  },
  elasticsearch: { start: () => OpenSearch.start(), fields: { url: 'url', index: 'index', format: 'format' } },
  redis: {
    start: () => RedisServer.start(),
    fields: { address: 'address', key: 'key', format: 'format', password: 'password' },
  },
  postgresql: {
    start: () => PostgresServer.start(),
    fields: { connection_string: 'connectionString', table: 'table', format: 'format' },
  },
  kafka: { start: () => KafkaServer.start(), fields: { topic: 'topic' } },
  webhook: { start: () => WebhookReceiver.start(), fields: { endpoint: 'endpoint' } },
  mysql: {
    start: () => MariadbServer.start(),
    fields: { dsn_string: 'dsnString', table: 'table', format: 'format' },
  },
};

const isThere = KafkaServer.isThere && OpenSearch.isThere;

describe.runIf(isThere)('the eight services of config.json', { tags: ['soak'], timeout: MS_MAX }, () => {
  const folder = temporaryFolder('event-services');
  const services = new Map<string, EventService>();
  let server: ServerProcess;
  let s3: S3Client;

  beforeAll(async () => {
    // Wait until all starts have settled, so that `afterAll` can stop the other services if one fails to start.
    const starts = Object.entries(SERVICES).map(async ([name, { start }]) => services.set(name, await start()));
    await Promise.allSettled(starts);
    await Promise.all(starts);
    writeFileSync(join(folder.toString(), 'config.json'), JSON.stringify(configJson(services)));
    server = await ServerProcess.start([join(folder.toString(), 'd{1...4}')], laterSettings(services), {
      flags: ['--config-dir', folder.toString()],
    });
    s3 = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    await s3.send(
      new PutBucketNotificationConfigurationCommand({
        Bucket: BUCKET,
        NotificationConfiguration: {
          QueueConfigurations: [...services.keys()].map((name) => ({
            QueueArn: `arn:minio:sqs:us-east-1:1:${name}`,
            Events: ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'],
          })),
        },
      }),
    );
  }, MS_MAX);
  afterAll(async () => {
    await server?.[Symbol.asyncDispose]();
    await Promise.all([...services.values()].map((service) => service[Symbol.asyncDispose]()));
    folder[Symbol.dispose]();
  });

  const put = (Key: string, size: number): Promise<unknown> =>
    s3.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: Buffer.alloc(size) }));
  const allHear = async (what: (records: readonly EventRecord[]) => unknown, expected: unknown): Promise<void> => {
    await Promise.all(
      [...services].map(([name, service]) =>
        expect
          .poll(async () => what(await service.received()), { timeout: 120_000, interval: 500, message: name })
          .toEqual(expected),
      ),
    );
  };

  it('all receive the events of an upload, a multipart upload and a deletion', async () => {
    await put('a b.txt', 3);
    const upload = { Bucket: BUCKET, Key: 'parts' };
    const { UploadId } = await s3.send(new CreateMultipartUploadCommand(upload));
    const { ETag } = await s3.send(new UploadPartCommand({ ...upload, UploadId, PartNumber: 1, Body: 'x' }));
    await s3.send(
      new CompleteMultipartUploadCommand({
        ...upload,
        UploadId,
        MultipartUpload: { Parts: [{ ETag, PartNumber: 1 }] },
      }),
    );
    await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: 'a b.txt' }));
    await allHear(
      (records) => records.map(({ eventName, s3: { object } }) => `${eventName} ${object.key}`).toSorted(),
      [
        's3:ObjectCreated:CompleteMultipartUpload parts',
        's3:ObjectCreated:Put a+b.txt',
        's3:ObjectRemoved:Delete a+b.txt',
      ],
    );
  });

  it(
    `receive all ${KEYS.length * CHANGES} events in order across their outage and a server kill`,
    { tags: ['soak'] },
    async () => {
      const away = Promise.all([...services.values()].map((service) => service.end())).then(() => sleep(AWAY_MS));
      for (let size = 1; size <= CHANGES; size++) {
        await Promise.all(KEYS.map((key) => put(key, size)));
        if (size !== CHANGES / 2) continue;
        await server.end('SIGKILL');
        await server.start();
      }
      await away;
      await Promise.all([...services.values()].map((service) => service.listen()));
      await allHear(
        sizesInOrder,
        Object.fromEntries(KEYS.map((key) => [key, Array.from({ length: CHANGES }, (_, i) => i + 1)])),
      );
    },
  );
});

/** Returns each object's distinct sizes, in the order in which the events first reported them. */
function sizesInOrder(records: readonly EventRecord[]): Record<string, number[]> {
  const sizes: Record<string, number[]> = {};
  for (const { s3 } of records) {
    const { key, size = 0 } = s3.object;
    const name = decodeURIComponent(key);
    if (!name.startsWith('late/')) continue;
    const seen = (sizes[name] ??= []);
    if (!seen.includes(size)) seen.push(size);
  }
  return sizes;
}

/** Returns a config.json in the format that MinIO wrote in June 2017. */
function configJson(services: ReadonlyMap<string, EventService>): object {
  const notify = [...services].map(([name, { settings }]) => {
    const fields = Object.entries(SERVICES[name]?.fields ?? {}).map(([key, field]) => [field, settings[key] ?? '']);
    const more = name === 'kafka' ? { brokers: [settings['brokers']] } : {};
    return [name, { '1': { enable: true, ...(Object.fromEntries(fields) as object), ...more } }] as const;
  });
  return {
    version: '18',
    credential: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
    region: 'us-east-1',
    browser: 'on',
    logger: { console: { enable: true, level: 'error' }, file: { enable: false, filename: '', level: 'error' } },
    notify: Object.fromEntries(notify) as object,
  };
}

function laterSettings(services: ReadonlyMap<string, EventService>): Record<string, string> {
  return Object.fromEntries(
    [...services].flatMap(([name, { settings }]) => {
      const known = [...Object.keys(SERVICES[name]?.fields ?? {}), 'brokers'];
      const subsystem = name === 'postgresql' ? 'POSTGRES' : name.toUpperCase();
      return Object.entries(settings)
        .filter(([key]) => !known.includes(key))
        .map(([key, value]) => [`MINIO_NOTIFY_${subsystem}_${key.toUpperCase()}_1`, value]);
    }),
  );
}
