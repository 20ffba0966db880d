// @module-tag exhaustive
/** Both servers write events to database tables in the same format. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  PutBucketNotificationConfigurationCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { MariadbServer } from '../support/services/mariadb-server.js';
import { PostgresServer } from '../support/services/postgres-server.js';
import { RedisServer } from '../support/services/redis-server.js';
import { clientOf } from '../support/fixtures/served.js';
import { startMinio, startMts } from './servers.js';

const Bucket = 'photos';

type Kind = 'redis' | 'postgres' | 'mysql';

it.each<{ readonly name: string; readonly servers: readonly (typeof startMts)[]; readonly kinds: readonly Kind[] }>([
  { name: 'mts', servers: [startMts, startMinio, startMts], kinds: ['redis', 'postgres', 'mysql'] },
  // MinIO cannot create the table of objects in MariaDB.
  { name: 'MinIO', servers: [startMinio, startMts, startMinio], kinds: ['redis', 'postgres'] },
])('$name creates the event tables, and the other server continues to use them', async ({ servers, kinds }) => {
  using folder = temporaryFolder('event-tables');
  await using redis = await RedisServer.start();
  await using postgres = await PostgresServer.start();
  await using mysql = await MariadbServer.start();
  const services = { redis, postgres, mysql };
  const env = Object.fromEntries(
    kinds.flatMap((kind) =>
      [
        { ...services[kind].settings, enable: 'on', target: 'events' },
        {
          ...services[kind].settings,
          enable: 'on',
          target: 'objects',
          format: 'namespace',
          table: 'objects',
          key: 'objects',
        },
      ].flatMap(({ target, ...values }) =>
        Object.entries(values)
          .filter(([name]) => name !== (kind === 'redis' ? 'table' : 'key'))
          .map(([name, value]) => [`MINIO_NOTIFY_${kind}_${name}_${target}`.toUpperCase(), value]),
      ),
    ),
  );
  const deployment = {
    manifest: {
      layout: ['d{1...4}'],
      env,
      drives: 4,
      credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
      writtenBy: '',
      buckets: {},
    },
    layout: [join(folder.toString(), 'd{1...4}')],
  };
  for (const [turn, start] of servers.entries()) {
    const server = await start(deployment);
    const s3 = clientOf(server.url, deployment);
    if (turn === 0) {
      await s3.send(new CreateBucketCommand({ Bucket }));
      await s3.send(
        new PutBucketNotificationConfigurationCommand({
          Bucket,
          NotificationConfiguration: {
            QueueConfigurations: kinds.flatMap((kind) =>
              ['EVENTS', 'OBJECTS'].map((target) => ({
                QueueArn: `arn:minio:sqs::${target}:${kind === 'postgres' ? 'postgresql' : kind}`,
                Events: ['s3:ObjectCreated:*' as const, 's3:ObjectRemoved:*' as const],
              })),
            ),
          },
        }),
      );
    }
    await s3.send(new PutObjectCommand({ Bucket, Key: 'same é', Body: String(turn) }));
    await s3.send(new PutObjectCommand({ Bucket, Key: `turn ${turn}`, Body: 'x' }));
    if (turn > 0) await s3.send(new DeleteObjectCommand({ Bucket, Key: `turn ${turn - 1}` }));
    for (const kind of kinds) {
      await expect
        .poll(async () => [...(await services[kind].objects('objects')).keys()].sort(), { timeout: 30_000 })
        .toEqual(['photos/same é', `photos/turn ${turn}`]);
      const kept = await services[kind].objects('objects');
      expect(kept.get('photos/same é')?.[0]?.s3.object.eTag).toBe(createHash('md5').update(String(turn)).digest('hex'));
      await expect.poll(async () => (await services[kind].received()).length, { timeout: 30_000 }).toBe(2 + 3 * turn);
    }
    s3.destroy();
    await server.end();
  }
});
