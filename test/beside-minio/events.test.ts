/** Notification rules and targets that one server stored take effect under the other, on the same drives. */
import { join } from 'node:path';
import {
  CreateBucketCommand,
  GetBucketNotificationConfigurationCommand,
  PutBucketNotificationConfigurationCommand,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, type ServerProcess } from '../support/servers/server-process.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { clientOf } from '../support/fixtures/served.js';
import { startMinio, startMts } from './servers.js';

const BUCKET = 'watched';
const ARN = 'arn:minio:sqs::primary:webhook';

it('MinIO and mts each send events according to the notification rules that the other stored on the same drives', async () => {
  using folder = temporaryFolder('events-beside-minio');
  await using web = await WebhookReceiver.start();
  const deployment = {
    manifest: {
      layout: ['d{1...4}'],
      env: {},
      drives: 4,
      credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY },
      writtenBy: '',
      buckets: {},
    },
    layout: [join(folder.toString(), 'd{1...4}')],
  };
  const { endpoint = '', auth_token: token = '' } = web.settings;
  const withServer = async (server: ServerProcess, work: (s3: S3Client) => Promise<void>): Promise<void> => {
    const s3 = clientOf(server.url, deployment);
    await work(s3);
    s3.destroy();
    await server.end();
  };
  const heard = (key: string): Promise<void> =>
    expect.poll(() => web.messages.map(({ Key }) => Key), { timeout: 30_000 }).toContain(`${BUCKET}/${key}`);
  const put = (s3: S3Client, Key: string): Promise<unknown> =>
    s3.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: 'x' }));
  const subscribe = (s3: S3Client, ...prefixes: readonly string[]): Promise<unknown> =>
    s3.send(
      new PutBucketNotificationConfigurationCommand({
        Bucket: BUCKET,
        NotificationConfiguration: {
          QueueConfigurations: prefixes.map((Value) => ({
            QueueArn: ARN,
            Events: ['s3:ObjectCreated:*'],
            Filter: { Key: { FilterRules: [{ Name: 'prefix', Value }] } },
          })),
        },
      }),
    );

  // A new notification target takes effect only after a restart.
  const first = await startMts(deployment);
  await first.mts(
    'admin',
    'config',
    'set',
    'srv',
    'notify_webhook:primary',
    `endpoint=${endpoint}`,
    `auth_token=${token}`,
  );
  await first.end();

  await withServer(await startMinio(deployment), async (s3) => {
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
    await subscribe(s3, 'minio/');
    await put(s3, 'minio/1');
    await heard('minio/1');
  });
  await withServer(await startMts(deployment), async (s3) => {
    await put(s3, 'minio/2');
    await heard('minio/2');
    await subscribe(s3, 'minio/', 'mts/');
    await put(s3, 'mts/1');
    await heard('mts/1');
  });
  await withServer(await startMinio(deployment), async (s3) => {
    const { QueueConfigurations: rules } = await s3.send(
      new GetBucketNotificationConfigurationCommand({ Bucket: BUCKET }),
    );
    expect(rules?.map(({ QueueArn }) => QueueArn)).toEqual([ARN, ARN]);
    await put(s3, 'mts/2');
    await heard('mts/2');
  });
});
