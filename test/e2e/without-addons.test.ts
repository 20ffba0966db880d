/** An installation without the optional native modules, as `npm install --omit=optional` leaves it. */
import { join } from 'node:path';
import { CreateBucketCommand, GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

it('a server without native modules stores and reads objects with compression enabled, and warns that Snappy cannot be loaded', async () => {
  using folder = temporaryFolder('no-addons');
  const env = { NODE_OPTIONS: '--no-addons', MINIO_COMPRESSION_ENABLE: 'on', MINIO_CI_CD: '1' };
  await using server = await ServerProcess.start([join(String(folder), 'drive')], env);
  const credentials = { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY };
  const s3 = new S3Client({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
  const [object, Body] = [{ Bucket: 'bkt', Key: 'rows.txt' }, 'row\n'.repeat(200_000)];
  await s3.send(new CreateBucketCommand({ Bucket: 'bkt' }));
  await s3.send(new PutObjectCommand({ ...object, Body }));
  expect((await (await s3.send(new GetObjectCommand(object))).Body?.transformToString()) === Body).toBe(true);
  expect(server.output).toContain('the native Snappy module cannot be loaded');
  s3.destroy();
});
