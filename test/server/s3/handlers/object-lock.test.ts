import { createHash } from 'node:crypto';
import {
  CopyObjectCommand,
  CreateBucketCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectLegalHoldCommand,
  GetObjectLockConfigurationCommand,
  GetObjectRetentionCommand,
  HeadObjectCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  PutObjectLegalHoldCommand,
  PutObjectLockConfigurationCommand,
  PutObjectRetentionCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Directory } from '../../../../src/server/iam/index.js';
import type { MemoryStore } from '../../../support/doubles/memory-store.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request } from '../../../support/clients/requester.js';

const Bucket = 'locked';
const NextYear = new Date(Date.UTC(new Date().getUTCFullYear() + 1, 5));

let api: ApiFixture<MemoryStore>;
let s3: S3Client;
beforeAll(async () => {
  const directory = new Directory();
  const Action = ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'];
  const Statement = [{ Effect: 'Allow', Action, Resource: ['arn:aws:s3:::locked/*'] }];
  directory.learn('users/ada/identity.json', { credentials: { secretKey: 'ada-secret' } });
  directory.learn('policies/writer/policy.json', { Policy: { Version: '2012-10-17', Statement } });
  directory.learn('policydb/users/ada.json', { policy: 'writer' });
  api = await openApi({ directory, realTime: true });
  s3 = api.client();
  await s3.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
  await s3.send(new CreateBucketCommand({ Bucket: 'open' }));
  await s3.send(new PutObjectCommand({ Bucket: 'open', Key: 'key', Body: 'x' }));
});
afterAll(() => api.close());

const answerOf = (sent: Promise<unknown>): Promise<string> =>
  sent.then(
    () => 'taken',
    (error: { name: string; $metadata?: { httpStatusCode?: number } }) =>
      `${error.$metadata?.httpStatusCode} ${error.name}`,
  );

/** Sends a raw XML document that no SDK would produce. */
const sent = async (target: string, body: string): Promise<string> => {
  const headers = { 'content-md5': createHash('md5').update(body).digest('base64') };
  const { status, code } = await request(api.port, { method: 'PUT', target, body, headers, timeMs: Date.now() });
  return `${status} ${code}`;
};

it('a version is locked by headers, reports its lock, and can be released with a governance bypass', async () => {
  const Key = 'by-headers';
  const lock = { ObjectLockMode: 'GOVERNANCE', ObjectLockRetainUntilDate: NextYear } as const;
  const { VersionId } = await s3.send(new PutObjectCommand({ Bucket, Key, Body: 'x', ...lock }));
  expect(await s3.send(new HeadObjectCommand({ Bucket, Key }))).toMatchObject(lock);
  expect((await s3.send(new GetObjectRetentionCommand({ Bucket, Key }))).Retention).toEqual({
    Mode: 'GOVERNANCE',
    RetainUntilDate: NextYear,
  });
  expect(await answerOf(s3.send(new GetObjectLegalHoldCommand({ Bucket, Key })))).toBe(
    '400 NoSuchObjectLockConfiguration',
  );
  expect(await answerOf(s3.send(new DeleteObjectCommand({ Bucket, Key, VersionId })))).toBe('403 AccessDenied');
  const Delete = { Objects: [{ Key, VersionId }] };
  expect((await s3.send(new DeleteObjectsCommand({ Bucket, Delete }))).Errors).toMatchObject([
    { Key, VersionId, Code: 'AccessDenied' },
  ]);
  const copy = { Bucket, Key: 'copy', CopySource: `${Bucket}/${Key}` };
  await s3.send(new CopyObjectCommand({ ...copy, ObjectLockLegalHoldStatus: 'ON' }));
  const copied = await s3.send(new HeadObjectCommand({ Bucket, Key: 'copy' }));
  expect([copied.ObjectLockMode, copied.ObjectLockLegalHoldStatus]).toEqual([undefined, 'ON']);
  const bypass = { BypassGovernanceRetention: true };
  const { Errors } = await s3.send(new DeleteObjectsCommand({ Bucket, Delete, ...bypass }));
  expect(Errors).toBeUndefined();
});

it('XML requests change the lock of a version and the default retention of a bucket', async () => {
  const Key = 'by-documents';
  const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
  const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const;
  await s3.send(new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration }));
  expect(await s3.send(new GetObjectLockConfigurationCommand({ Bucket }))).toMatchObject({ ObjectLockConfiguration });
  await s3.send(new PutObjectCommand({ Bucket, Key, Body: 'x' }));
  expect((await s3.send(new HeadObjectCommand({ Bucket, Key }))).ObjectLockMode).toBe('COMPLIANCE');
  const retain = (Mode: 'GOVERNANCE' | 'COMPLIANCE', RetainUntilDate: Date) =>
    answerOf(
      s3.send(
        new PutObjectRetentionCommand({
          Bucket,
          Key,
          Retention: { Mode, RetainUntilDate },
          BypassGovernanceRetention: true,
        }),
      ),
    );
  expect(await retain('GOVERNANCE', NextYear)).toBe('403 AccessDenied');
  expect(await retain('COMPLIANCE', NextYear)).toBe('taken');
  await s3.send(new PutObjectLegalHoldCommand({ Bucket, Key, LegalHold: { Status: 'OFF' } }));
  expect((await s3.send(new GetObjectLegalHoldCommand({ Bucket, Key }))).LegalHold).toEqual({ Status: 'OFF' });
  await s3.send(
    new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' } }),
  );
});

it('a user who may only write objects cannot set, bypass or read locks', async () => {
  const Key = 'of-root';
  const lock = { ObjectLockMode: 'GOVERNANCE', ObjectLockRetainUntilDate: NextYear } as const;
  const { VersionId } = await s3.send(new PutObjectCommand({ Bucket, Key, Body: 'x', ...lock }));
  const ada = api.client({ credentials: { accessKeyId: 'ada', secretAccessKey: 'ada-secret' } });
  const version = { Bucket, Key, VersionId };
  const Retention = { Mode: 'GOVERNANCE', RetainUntilDate: new Date(Date.now() + 60_000) } as const;
  const BypassGovernanceRetention = true;
  expect((await ada.send(new HeadObjectCommand(version))).ObjectLockMode).toBeUndefined();
  for (const refused of [
    ada.send(new DeleteObjectCommand({ ...version, BypassGovernanceRetention })),
    ada.send(new PutObjectRetentionCommand({ ...version, Retention, BypassGovernanceRetention })),
    ada.send(new PutObjectLegalHoldCommand({ ...version, LegalHold: { Status: 'ON' } })),
    ada.send(new PutObjectCommand({ Bucket, Key: 'own', Body: 'x', ...lock })),
  ])
    expect(await answerOf(refused)).toBe('403 AccessDenied');
  expect(await answerOf(ada.send(new DeleteObjectCommand(version)))).toBe('403 AccessDenied');
  expect((await s3.send(new HeadObjectCommand(version))).ObjectLockRetainUntilDate).toEqual(NextYear);
});

describe('the server returns the same error as AWS for', () => {
  const rule = (inner: string): string =>
    `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>${inner}</DefaultRetention></Rule></ObjectLockConfiguration>`;
  const retention = (mode: string, until: string): string =>
    `<Retention><Mode>${mode}</Mode><RetainUntilDate>${until}</RetainUntilDate></Retention>`;

  it.each([
    ['both days and years', rule('<Mode>GOVERNANCE</Mode><Days>1</Days><Years>1</Years>'), '400 MalformedXML'],
    ['an unknown mode', rule('<Mode>governance</Mode><Days>1</Days>'), '400 MalformedXML'],
    ['no days', rule('<Mode>GOVERNANCE</Mode><Days>0</Days>'), '400 InvalidRetentionPeriod'],
    ['too many years', rule('<Mode>GOVERNANCE</Mode><Years>101</Years>'), '400 InvalidRetentionPeriod'],
  ])('a default retention of %s', async (_, body, answer) => {
    expect(await sent(`/${Bucket}?object-lock`, body)).toBe(answer);
    expect((await s3.send(new GetObjectLockConfigurationCommand({ Bucket }))).ObjectLockConfiguration?.Rule).toBe(
      undefined,
    );
  });

  it.each([
    ['a time that is over', retention('GOVERNANCE', '2020-01-01T00:00:00Z'), '400 InvalidArgument'],
    ['an unknown mode', retention('FOREVER', '2090-01-01T00:00:00Z'), '400 MalformedXML'],
    ['no time', '<Retention><Mode>GOVERNANCE</Mode></Retention>', '400 MalformedXML'],
  ])('a retention with %s', async (_, body, answer) => {
    await s3.send(new PutObjectCommand({ Bucket, Key: 'free', Body: 'x' }));
    expect(await sent(`/${Bucket}/free?retention`, body)).toBe(answer);
    expect((await s3.send(new HeadObjectCommand({ Bucket, Key: 'free' }))).ObjectLockMode).toBeUndefined();
  });

  it('removing the default retention of a bucket without object lock', async () => {
    await s3.send(new CreateBucketCommand({ Bucket: 'versions' }));
    const VersioningConfiguration = { Status: 'Enabled' } as const;
    await s3.send(new PutBucketVersioningCommand({ Bucket: 'versions', VersioningConfiguration }));
    const lifted = '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>';
    expect(await sent('/versions?object-lock', lifted)).toBe('409 InvalidBucketState');
    expect(await sent('/versions?object-lock', rule('<Mode>GOVERNANCE</Mode><Days>1</Days>'))).toBe('200 undefined');
    expect(await sent('/versions?object-lock', lifted)).toBe('200 undefined');
  });

  it('any lock in a bucket without object lock', async () => {
    const open = { Bucket: 'open', Key: 'key' };
    expect(await sent('/open?object-lock', rule('<Mode>GOVERNANCE</Mode><Days>1</Days>'))).toBe(
      '409 InvalidBucketState',
    );
    expect(await sent('/open/key?retention', retention('GOVERNANCE', '2090-01-01T00:00:00Z'))).toBe(
      '400 InvalidRequest',
    );
    const hold = new PutObjectLegalHoldCommand({ ...open, LegalHold: { Status: 'ON' } });
    expect(await answerOf(s3.send(hold))).toBe('400 InvalidRequest');
    expect(await answerOf(s3.send(new GetObjectRetentionCommand(open)))).toBe('400 InvalidRequest');
    const put = new PutObjectCommand({ ...open, Body: 'new', ObjectLockLegalHoldStatus: 'ON' });
    expect(await answerOf(s3.send(put))).toBe('400 InvalidRequest');
    expect((await s3.send(new HeadObjectCommand(open))).ContentLength).toBe(1);
  });
});
