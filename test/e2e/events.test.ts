// @module-tag long
/** Bucket notifications are delivered, whichever process changed the object, and also after an outage. */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  PutBucketNotificationConfigurationCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { Client as MinioClient } from 'minio';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { EventRecord } from '../../src/server/events/index.js';
import { Operator } from '../support/cluster/maintenance.js';
import { WebhookReceiver } from '../support/services/webhook-receiver.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { WAIT_MS } from '../support/wait.js';

const BUCKET = 'watched';
const EVERY_CHANGE = ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'] as const;

describe('events of a server with two request workers', () => {
  const folder = temporaryFolder('events');
  let web: WebhookReceiver;
  let server: ServerProcess;
  let s3: S3Client;

  beforeAll(async () => {
    web = await WebhookReceiver.start();
    const { endpoint = '', auth_token: token = '' } = web.settings;
    server = await ServerProcess.start([join(folder.toString(), 'd{1...4}')], {
      MTS_REQUEST_WORKERS: '2',
      MINIO_NOTIFY_WEBHOOK_ENABLE_PRIMARY: 'on',
      MINIO_NOTIFY_WEBHOOK_ENDPOINT_PRIMARY: endpoint,
      MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_PRIMARY: token,
    });
    s3 = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
    await s3.send(new CreateBucketCommand({ Bucket: BUCKET }));
  });
  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    await web[Symbol.asyncDispose]();
    folder[Symbol.dispose]();
  });

  const subscribe = (target: string): Promise<unknown> =>
    s3.send(
      new PutBucketNotificationConfigurationCommand({
        Bucket: BUCKET,
        NotificationConfiguration: {
          QueueConfigurations: [{ QueueArn: `arn:minio:sqs::${target}:webhook`, Events: [...EVERY_CHANGE] }],
        },
      }),
    );
  const put = (Key: string): Promise<unknown> => s3.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: Key }));

  it("reach a webhook according to the bucket's rules, and all listeners", async () => {
    await expect(subscribe('another')).rejects.toThrow(/Configured targets: arn:minio:sqs::PRIMARY:webhook/);
    await subscribe('PRIMARY');
    const heard: string[] = [];
    const client = new MinioClient({
      endPoint: '127.0.0.1',
      port: server.port,
      useSSL: false,
      accessKey: ACCESS_KEY,
      secretKey: SECRET_KEY,
    });
    const listener = client.listenBucketNotification(BUCKET, 'a', '', [...EVERY_CHANGE]);
    listener.on('notification', (event) => {
      const { eventName, s3: reported } = event as EventRecord;
      heard.push(`${eventName} ${reported.object.key}`);
    });
    // The listener gives no sign that it is connected, so write until it gets an event.
    await expect.poll(async () => (await put('a first'), heard.length), { timeout: 20_000 }).toBeGreaterThan(0);
    await put('a+b');
    await put('elsewhere');
    await s3.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: 'a+b' }));
    const reported = [
      's3:ObjectCreated:Put watched/a+b',
      's3:ObjectCreated:Put watched/elsewhere',
      's3:ObjectRemoved:Delete watched/a+b',
    ];
    await expect
      .poll(
        () =>
          web.messages
            .map(({ EventName, Key }) => `${EventName} ${Key}`)
            .filter((text) => !text.endsWith('/a first'))
            .toSorted(),
        { timeout: WAIT_MS },
      )
      .toEqual(reported.toSorted());
    await expect.poll(() => heard.slice(-2)).toEqual(['s3:ObjectCreated:Put a+b', 's3:ObjectRemoved:Delete a+b']);
    listener.stop();
  });

  it('are delivered although the drive with their queue was taken offline and removed', async () => {
    await web.end();
    await put('queued/before');
    using operator = new Operator(server.url);
    const drive = join(folder.toString(), 'd1');
    await operator.untilAllowed({ action: 'offline', drive });
    expect((await operator.calls.apply({ action: 'offline', drive })).files).toBe('released');
    renameSync(drive, `${drive}.away`);
    await put('queued/after');
    await server.end('SIGKILL');
    await server.start();
    await web.listen();
    const queued = (): string[] => web.messages.map(({ Key }) => Key).filter((key) => key.includes('/queued/'));
    await expect.poll(queued, { timeout: WAIT_MS }).toEqual([`${BUCKET}/queued/before`, `${BUCKET}/queued/after`]);
    renameSync(`${drive}.away`, drive);
    await operator.calls.apply({ action: 'online', drive });
  });

  it('are delivered after a server kill if they were acknowledged while the webhook was offline', async () => {
    await web.end();
    const names = Array.from({ length: 40 }, (_, index) => `late/${index}`);
    await Promise.all(names.map(put));
    await server.end('SIGKILL');
    await server.start();
    await web.listen();
    const late = (): string[] => web.messages.map(({ Key }) => Key).filter((key) => key.startsWith(`${BUCKET}/late/`));
    await expect
      .poll(() => [...new Set(late())].toSorted(), { timeout: 30_000 })
      .toEqual(names.map((name) => `${BUCKET}/${name}`).toSorted());
  });
});
