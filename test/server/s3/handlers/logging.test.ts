import {
  CopyObjectCommand,
  CreateBucketCommand,
  DeleteBucketPolicyCommand,
  DeleteObjectsCommand,
  GetBucketLoggingCommand,
  GetBucketPolicyCommand,
  GetObjectCommand,
  PutBucketLoggingCommand,
  PutBucketPolicyCommand,
  PutObjectCommand,
  type LoggingEnabled,
  type S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { OWNER_ID } from '../../../../src/server/s3/handlers/listing-entries.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { presign } from '../../../support/clients/requester.js';

let api: ApiFixture;
let s3: S3Client;
beforeAll(async () => {
  api = await openApi({ realTime: true });
  s3 = api.client();
});
afterAll(() => api.close());

const makeBuckets = async (...names: string[]): Promise<void> => {
  for (const Bucket of names) await s3.send(new CreateBucketCommand({ Bucket }));
};
const setLogging = (Bucket: string, LoggingEnabled: LoggingEnabled | undefined): Promise<unknown> =>
  s3.send(new PutBucketLoggingCommand({ Bucket, BucketLoggingStatus: { LoggingEnabled } }));
const statement = (source: string, target: string): object => ({
  Effect: 'Allow',
  Principal: { Service: 'logging.s3.amazonaws.com' },
  Action: ['s3:PutObject'],
  Resource: `arn:aws:s3:::${target}/log/*`,
  Condition: {
    ArnLike: { 'aws:SourceArn': `arn:aws:s3:::${source}` },
    StringEquals: { 'aws:SourceAccount': OWNER_ID },
  },
});
const setPolicy = (Bucket: string, ...Statement: object[]): Promise<unknown> =>
  s3.send(new PutBucketPolicyCommand({ Bucket, Policy: JSON.stringify({ Version: '2012-10-17', Statement }) }));
const toLogs = (TargetBucket: string): LoggingEnabled => ({ TargetBucket, TargetPrefix: 'log/' });

/** Returns the fields of each log line. Text in quotes or brackets is one field. */
async function linesIn(bucket: string): Promise<string[][]> {
  const { objects } = await api.store.list(bucket, { prefix: '', delimiter: '', after: '', limit: 100 });
  const lines: string[][] = [];
  for (const { key } of objects) {
    const { Body } = await s3.send(new GetObjectCommand({ Bucket: bucket, Key: key }));
    for (const line of ((await Body?.transformToString()) ?? '').trim().split('\n'))
      lines.push((line.match(/"[^"]*"|\[[^\]]*\]|\S+/g) ?? []).map(String));
  }
  return lines;
}

it('stores and returns the logging configuration of a bucket', async () => {
  await makeBuckets('told', 'told-logs');
  await setPolicy('told-logs', statement('told', 'told-logs'));
  const get = async (): Promise<LoggingEnabled | undefined> =>
    (await s3.send(new GetBucketLoggingCommand({ Bucket: 'told' }))).LoggingEnabled;
  expect(await get()).toBeUndefined();
  await setLogging('told', toLogs('told-logs'));
  expect(await get()).toEqual({ ...toLogs('told-logs'), TargetObjectKeyFormat: { SimplePrefix: {} } });
  const partitioned: LoggingEnabled = {
    ...toLogs('told-logs'),
    TargetObjectKeyFormat: { PartitionedPrefix: { PartitionDateSource: 'EventTime' } },
  };
  await setLogging('told', partitioned);
  expect(await get()).toEqual(partitioned);
  await setLogging('told', undefined);
  expect(await get()).toBeUndefined();
});

it('server access logging refuses a target that cannot receive the logs, with the reason', async () => {
  await makeBuckets('source', 'logs', 'logged');
  const setting = (target: string): Promise<unknown> => setLogging('source', toLogs(target));
  await expect(setting('nowhere')).rejects.toMatchObject({ name: 'InvalidTargetBucketForLogging' });
  await expect(setting('source')).rejects.toMatchObject({ name: 'InvalidArgument' });
  await expect(setting('logs')).rejects.toMatchObject({ name: 'AccessDenied' });
  await setPolicy('logs', statement('other', 'logs'));
  await expect(setting('logs')).rejects.toMatchObject({ name: 'AccessDenied' });
  await setPolicy('logs', { ...statement('source', 'logs'), Principal: { AWS: '*' } });
  await expect(setting('logs')).rejects.toMatchObject({ name: 'AccessDenied' });
  const forNobody = { Effect: 'Deny', Principal: '*', Action: 's3:PutObject', Resource: 'arn:aws:s3:::logs/*' };
  await setPolicy('logs', statement('source', 'logs'), forNobody);
  await expect(setting('logs')).rejects.toMatchObject({ name: 'AccessDenied' });
  await setPolicy('logs', statement('source', 'logs'), statement('logged', 'logs'));
  await setLogging('logged', toLogs('logs'));
  await expect(setting('logged')).rejects.toMatchObject({
    name: 'InvalidArgument',
    message: /has access logging enabled itself/,
  });
  await setting('logs');
});

it('GetBucketPolicy returns a statement for the logging service beside the others, although the policy document that MinIO reads omits it', async () => {
  await makeBuckets('both');
  const forAll = {
    Effect: 'Allow',
    Principal: { AWS: ['*'] },
    Action: ['s3:GetObject'],
    Resource: ['arn:aws:s3:::both/*'],
  };
  await setPolicy('both', forAll, statement('source', 'both'));
  const { Policy = '' } = await s3.send(new GetBucketPolicyCommand({ Bucket: 'both' }));
  const { Statement } = JSON.parse(Policy) as { Statement: object[] };
  expect(Statement[0]).toEqual(forAll);
  expect(Statement[1]).toMatchObject({ Principal: { Service: ['logging.s3.amazonaws.com'] } });
  // MinIO could not parse the service statement.
  const { documents } = await api.store.bucketSettings('both');
  expect(Buffer.from(documents.get('PolicyConfigJSON') ?? []).toString()).not.toContain('Service');
  await s3.send(new DeleteBucketPolicyCommand({ Bucket: 'both' }));
  await expect(s3.send(new GetBucketPolicyCommand({ Bucket: 'both' }))).rejects.toThrow(/does not exist/);
});

it('each request is logged for the bucket that it addresses', async () => {
  await makeBuckets('photos', 'copies', 'photo-logs');
  await setPolicy('photo-logs', statement('photos', 'photo-logs'));
  await setLogging('photos', toLogs('photo-logs'));
  await s3.send(new PutObjectCommand({ Bucket: 'photos', Key: 'a b', Body: 'hello' }));
  await s3.send(new CopyObjectCommand({ Bucket: 'copies', Key: 'c', CopySource: 'photos/a%20b' }));
  const host = `127.0.0.1:${api.port}`;
  const target = presign({ method: 'GET', path: '/photos/a%20b', timeMs: Date.now(), signedHeaders: { host } });
  await fetch(`http://${host}${target}`, { headers: { Range: 'bytes=0-1', 'User-Agent': 'a "quoted" one' } });
  await fetch(`http://${host}/photos/secret?versionId=x%0Ay%F0%9F%98%80`);
  const Delete = { Objects: [{ Key: 'a b' }, { Key: 'never there' }] };
  await s3.send(new DeleteObjectsCommand({ Bucket: 'photos', Delete }));
  await expect.poll(() => linesIn('photo-logs'), { timeout: 8000 }).not.toEqual([]);

  const lines = await linesIn('photo-logs');
  expect(lines.every((fields) => fields.length === 26 && fields[0] === OWNER_ID && fields[1] === 'photos')).toBe(true);
  // Requester, operation, key, status, error.
  const reported = lines.map((fields) => [4, 6, 7, 9, 10].map((index) => fields[index]).join(' '));
  expect(reported).toEqual([
    `${OWNER_ID} REST.PUT.LOGGING_STATUS - 200 -`,
    `${OWNER_ID} REST.PUT.OBJECT a%20b 200 -`,
    `${OWNER_ID} REST.COPY.OBJECT_GET a%20b 200 -`,
    `${OWNER_ID} REST.GET.OBJECT a%20b 206 -`,
    '- REST.GET.OBJECT secret 403 AccessDenied',
    `${OWNER_ID} REST.POST.MULTI_OBJECT_DELETE - 200 -`,
    `${OWNER_ID} BATCH.DELETE.OBJECT a%20b 204 -`,
    `${OWNER_ID} BATCH.DELETE.OBJECT never%20there 204 -`,
  ]);
  expect(lines[4]?.[17]).toBe('x%0Ay%F0%9F%98%80');
  const presigned = lines[3] ?? [];
  expect(presigned[8]).toContain('X-Amz-Signature=*REDACTED*');
  // Bytes sent, size, user agent, signature.
  expect([11, 12, 16, 19, 21].map((index) => presigned[index])).toEqual([
    '2',
    '5',
    '"a %22quoted%22 one"',
    'SigV4',
    'QueryString',
  ]);
});
