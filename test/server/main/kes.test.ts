/** A server whose keys are in KES: while KES is online, while it is offline, and after it returns. */
import { join } from 'node:path';
import {
  CreateBucketCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type S3ServiceException,
} from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';
import type { Log } from '../../../src/shared/base/index.js';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { openServer } from '../../../src/server/main/server.js';
import { API_KEY, KesServer } from '../../support/doubles/kes-server.js';
import { temporaryFolder } from '../../support/folders.js';
import { one } from '../../support/fixtures/test-certificates.js';

const SOON = { timeout: 20_000 };
const Bucket = 'photos';
const [accessKey, secretKey] = ['test-operator', 'test-operator-secret'];

async function start(drive: string, kes: KesServer) {
  const said: string[] = [];
  const line = (message: string): void => void said.push(message);
  const log: Log = { info: line, warn: line, error: line };
  const server = await openServer({
    drives: [drive],
    address: '127.0.0.1:0',
    accessKey,
    secretKey,
    authorities: [one.cert],
    environment: {
      MINIO_KMS_KES_ENDPOINT: kes.url,
      MINIO_KMS_KES_KEY_NAME: 'my-key',
      MINIO_KMS_KES_API_KEY: API_KEY,
    },
    allowRootDrive: true,
    log,
  });
  const url = `http://127.0.0.1:${server.port}`;
  const credentials = (accessKeyId: string, secretAccessKey: string) => ({ accessKeyId, secretAccessKey });
  const client = (...keys: [string, string]): S3Client =>
    new S3Client({
      endpoint: url,
      region: 'us-east-1',
      forcePathStyle: true,
      maxAttempts: 1,
      credentials: credentials(...keys),
    });
  const own = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'auto', source: '' });
  return {
    said,
    s3: client(accessKey, secretKey),
    alice: client('alice', 'alice-secret'),
    admin: new Admin(own),
    users: new Identities(own).users,
    async close() {
      own.transport.close();
      await server.close(1000);
    },
  };
}

const textOf = async (s3: S3Client, Key: string): Promise<string | undefined> =>
  (await s3.send(new GetObjectCommand({ Bucket, Key }))).Body?.transformToString();

async function refusal(work: Promise<unknown>): Promise<[number | undefined, string]> {
  const error = (await work.then(
    () => undefined,
    (failure: unknown) => failure,
  )) as S3ServiceException | undefined;
  return [error?.$metadata.httpStatusCode, error?.message ?? ''];
}

it('while the KES server is offline, requests for encrypted objects fail with 503, and unencrypted objects stay readable', async () => {
  using folder = temporaryFolder('kes');
  const drive = join(folder.toString(), 'drive');
  await using kes = await KesServer.start();
  let server = await start(drive, kes);
  const sealed = { ServerSideEncryption: 'AES256' } as const;
  // The server creates the default key if KES lacks it.
  await expect.poll(() => [...kes.keys.keys()], SOON).toEqual(['my-key']);
  await server.s3.send(new CreateBucketCommand({ Bucket }));
  const { ETag } = await server.s3.send(new PutObjectCommand({ Bucket, Key: 'sealed', Body: 'secret', ...sealed }));
  await server.s3.send(new PutObjectCommand({ Bucket, Key: 'plain', Body: 'open' }));
  await server.users.add('alice', 'alice-secret');
  expect(await textOf(server.s3, 'sealed')).toBe('secret');
  expect(await server.admin.kmsKeyStatus(undefined)).toEqual({ 'key-id': 'my-key' });
  await server.admin.createKmsKey('photos');
  expect(await server.admin.kmsKeys()).toEqual(['my-key', 'photos']);
  expect((await server.admin.info()).services?.kmsStatus).toEqual([{ status: 'online', endpoint: kes.url }]);
  await server.close();

  await kes.stop();
  server = await start(drive, kes);
  const away = [503, expect.stringContaining('The KES server is unavailable')];
  expect(await textOf(server.s3, 'plain')).toBe('open');
  expect(await refusal(server.s3.send(new GetObjectCommand({ Bucket, Key: 'sealed' })))).toEqual(away);
  expect((await refusal(server.s3.send(new HeadObjectCommand({ Bucket, Key: 'sealed' }))))[0]).toBe(503);
  const put = new PutObjectCommand({ Bucket, Key: 'new', Body: 'secret', ...sealed });
  expect(await refusal(server.s3.send(put))).toEqual(away);
  const listing = await server.s3.send(new ListObjectsV2Command({ Bucket }));
  expect(listing.Contents?.map(({ Key }) => Key)).toEqual(['plain', 'sealed']);
  expect((await server.admin.info()).services?.kmsStatus).toEqual([
    { status: 'offline', endpoint: kes.url, mts: { reason: expect.stringContaining('ECONNREFUSED') as string } },
  ]);
  expect(await server.admin.kmsKeyStatus(undefined)).toMatchObject({
    'encryption-error': expect.stringContaining('ECONNREFUSED') as string,
  });
  await expect.poll(() => server.said.join('\n'), SOON).toContain('only the root user can authenticate');
  expect(server.said.join('\n')).toContain('encrypted objects cannot be read or written');
  expect((await refusal(server.alice.send(new ListObjectsV2Command({ Bucket }))))[0]).toBe(503);

  await kes.start();
  await expect.poll(() => textOf(server.s3, 'sealed').catch(() => undefined), SOON).toBe('secret');
  expect((await server.s3.send(new ListObjectsV2Command({ Bucket }))).Contents?.[1]?.ETag).toBe(ETag);
  await expect.poll(async () => Object.keys(await server.users.list().catch(() => ({}))), SOON).toEqual(['alice']);
  expect(await refusal(server.alice.send(new ListObjectsV2Command({ Bucket })))).toEqual([403, 'Access Denied.']);
  await server.close();
});
