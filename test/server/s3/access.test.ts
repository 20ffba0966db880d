import {
  CopyObjectCommand,
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  ListBucketsCommand,
  PutBucketPolicyCommand,
  PutObjectCommand,
  PutObjectTaggingCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { createHmac } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { Directory } from '../../../src/server/iam/index.js';
import { openApi, override, type ApiFixture } from '../../support/servers/api-fixture.js';
import { presign, rawRequest, request } from '../../support/clients/requester.js';

const statement = (Effect: string, Action: string | string[], Resource: string | string[]): object => ({
  Effect,
  Action,
  Resource: [Resource].flat().map((name) => `arn:aws:s3:::${name}`),
});
const POLICY = {
  Version: '2012-10-17',
  Statement: [
    statement('Allow', ['s3:PutObject', 's3:GetObject', 's3:DeleteObject', 's3:DeleteBucket'], ['photos', 'photos/*']),
    statement('Deny', 's3:DeleteObjectVersion', 'photos/*'),
    statement('Deny', 's3:*', 'photos/secret/*'),
    statement('Allow', 's3:GetObject', 'letters/*.zip/*'),
    {
      ...statement('Allow', 's3:PutObjectTagging', 'letters/*'),
      Condition: { StringEquals: { 's3:RequestObjectTag/level': 'open' } },
    },
  ],
};

/** A policy that allows reading only tagged objects, and only with recently signed URLs. */
const CAREFUL = {
  Version: '2012-10-17',
  Statement: [
    {
      ...statement('Allow', 's3:GetObject', '*'),
      Condition: { StringEquals: { 's3:ExistingObjectTag/level': 'open' } },
    },
    { ...statement('Allow', 's3:GetObject', '*'), Condition: { NumericLessThan: { 's3:signatureAge': '60000' } } },
  ],
};

it('a GET does not serve an object that replaced the one whose tags allowed the read', async () => {
  let replace = (): Promise<unknown> => Promise.resolve();
  const api = await openApi({
    realTime: true,
    wrap: (store) =>
      override(store, {
        open: async (...target) => {
          await replace();
          return store.open(...target);
        },
      }),
  });
  onTestFinished(() => api.close());
  const [root, Bucket] = [api.client(), 'photos'];
  const Statement = [{ ...CAREFUL.Statement[0], Principal: '*' }];
  await root.send(new CreateBucketCommand({ Bucket }));
  await root.send(new PutBucketPolicyCommand({ Bucket, Policy: JSON.stringify({ ...CAREFUL, Statement }) }));
  await root.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'open', Tagging: 'level=open' }));
  const read = async (): Promise<number> => (await fetch(`http://127.0.0.1:${api.port}/photos/a`)).status;
  expect(await read()).toBe(200);
  replace = () => root.send(new PutObjectCommand({ Bucket, Key: 'a', Body: 'private' }));
  expect(await read()).toBe(403);
});

describe('a user with limited permissions', () => {
  let api: ApiFixture;
  let root: S3Client;
  let ada: S3Client;
  beforeAll(async () => {
    const directory = new Directory();
    directory.learn('users/ada/identity.json', { credentials: { secretKey: 'ada-secret' } });
    directory.learn('policies/photographer/policy.json', { Policy: POLICY });
    directory.learn('policydb/users/ada.json', { policy: 'photographer' });
    directory.learn('users/名前/identity.json', { credentials: { secretKey: 'secret-of-名前' } });
    directory.learn('policies/careful/policy.json', { Policy: CAREFUL });
    directory.learn('policydb/users/名前.json', { policy: 'careful' });
    for (const [user, actions] of [
      ['now', ['s3:GetObject', 's3:GetObjectAttributes']],
      ['then', ['s3:GetObjectVersion', 's3:GetObjectVersionAttributes']],
    ] as const) {
      directory.learn(`users/${user}/identity.json`, { credentials: { secretKey: `${user}-secret` } });
      const Policy = { Version: '2012-10-17', Statement: [statement('Allow', [...actions], 'letters/*')] };
      directory.learn(`policies/${user}/policy.json`, { Policy });
      directory.learn(`policydb/users/${user}.json`, { policy: user });
    }
    api = await openApi({ directory, realTime: true });
    root = api.client();
    ada = api.client({ credentials: { accessKeyId: 'ada', secretAccessKey: 'ada-secret' } });
    for (const Bucket of ['photos', 'letters']) await root.send(new CreateBucketCommand({ Bucket }));
    for (const [Bucket, Key] of [
      ['photos', 'secret/1'],
      ['letters', 'to-eve'],
    ])
      await root.send(new PutObjectCommand({ Bucket, Key, Body: 'hidden' }));
  });
  afterAll(() => api.close());

  it('sets the tags that a policy lets it set', async () => {
    const tag = (Value: string): Promise<unknown> =>
      ada.send(
        new PutObjectTaggingCommand({
          Bucket: 'letters',
          Key: 'to-eve',
          Tagging: { TagSet: [{ Key: 'level', Value }] },
        }),
      );
    await tag('open');
    await refused(tag('secret'));
  });

  const refused = async (work: Promise<unknown>): Promise<void> =>
    expect(work).rejects.toMatchObject({ name: 'AccessDenied', $metadata: { httpStatusCode: 403 } });

  it('reads and writes where a policy allows it, and sees no other bucket', async () => {
    await ada.send(new PutObjectCommand({ Bucket: 'photos', Key: 'cat', Body: 'meow' }));
    const { Body } = await ada.send(new GetObjectCommand({ Bucket: 'photos', Key: 'cat' }));
    expect(await Body?.transformToString()).toBe('meow');
    await refused(ada.send(new GetObjectCommand({ Bucket: 'letters', Key: 'to-eve' })));
    await refused(ada.send(new GetObjectCommand({ Bucket: 'photos', Key: 'secret/1' })));
    await refused(ada.send(new ListBucketsCommand({})));
  });

  it('copies nothing that it may not read', async () => {
    const copy = (CopySource: string) => new CopyObjectCommand({ Bucket: 'photos', Key: 'copy', CopySource });
    await refused(ada.send(copy('letters/to-eve')));
    await refused(ada.send(copy('photos/secret%2F1')));
    await expect(ada.send(copy('.minio.sys/config/iam/users/ada/identity.json'))).rejects.toMatchObject({
      name: 'InvalidBucketName',
    });
  });

  it('deletes only the permitted keys, and no versions if that is denied', async () => {
    await ada.send(new PutObjectCommand({ Bucket: 'photos', Key: 'dog', Body: 'woof' }));
    const Objects = [{ Key: 'dog' }, { Key: 'secret/1' }, { Key: 'cat', VersionId: 'null' }];
    const { Deleted, Errors } = await ada.send(new DeleteObjectsCommand({ Bucket: 'photos', Delete: { Objects } }));
    expect(Deleted?.map(({ Key }) => Key)).toEqual(['dog']);
    expect(Errors?.map(({ Key, Code }) => [Key, Code])).toEqual([
      ['secret/1', 'AccessDenied'],
      ['cat', 'AccessDenied'],
    ]);
    await refused(ada.send(new DeleteObjectCommand({ Bucket: 'photos', Key: 'cat', VersionId: 'null' })));
  });

  it('can neither set the ID and time of a version through replication headers nor force-delete a bucket', async () => {
    const keys = { accessKey: 'ada', secretKey: 'ada-secret', timeMs: Date.now() };
    const asked = {
      method: 'PUT',
      target: '/photos/old',
      body: 'x',
      headers: { 'x-minio-source-mtime': '2001-01-01T00:00:00Z' },
    };
    expect(await request(api.port, { ...asked, ...keys })).toMatchObject({ status: 403, code: 'AccessDenied' });
    const forced = { method: 'DELETE', headers: { 'x-minio-force-delete': 'true' } };
    for (const target of ['/photos', '/photos/cat'])
      expect(await request(api.port, { ...forced, target, ...keys })).toMatchObject({
        status: 403,
        code: 'AccessDenied',
      });
    await expect(ada.send(new DeleteBucketCommand({ Bucket: 'photos' }))).rejects.toMatchObject({
      name: 'BucketNotEmpty',
    });
  });

  it('needs different permissions for GetObjectAttributes with and without a version ID', async () => {
    const codeOf = async (user: string, target: string): Promise<unknown> => {
      const keys = { accessKey: user, secretKey: `${user}-secret`, timeMs: Date.now() };
      const headers = { 'x-amz-object-attributes': 'ETag' };
      return (await request(api.port, { method: 'GET', target, headers, ...keys })).status;
    };
    const [current, version] = ['/letters/to-eve?attributes=', '/letters/to-eve?attributes=&versionId=null'];
    expect([await codeOf('now', current), await codeOf('now', version)]).toEqual([200, 403]);
    expect([await codeOf('then', current), await codeOf('then', version)]).toEqual([403, 200]);
  });

  it('cannot read files in an archive without permission for it', async () => {
    const keys = { accessKey: 'ada', secretKey: 'ada-secret', timeMs: Date.now() };
    const asked = { method: 'GET', target: '/letters/a.zip/b', headers: { 'x-minio-extract': 'true' } };
    expect(await request(api.port, { ...asked, ...keys })).toMatchObject({ status: 403, code: 'AccessDenied' });
  });

  it('signs with a non-ASCII access key, in either signature version', async () => {
    await root.send(new PutObjectCommand({ Bucket: 'photos', Key: 'open', Body: 'seen', Tagging: 'level=open' }));
    const accessKey = Buffer.from('名前').toString('latin1');
    const asked = { method: 'GET', target: '/photos/open' };
    const keys = { accessKey, secretKey: 'secret-of-名前', timeMs: Date.now() };
    expect(await request(api.port, { ...asked, ...keys })).toMatchObject({ status: 200, body: 'seen' });
    const date = new Date().toUTCString();
    const signature = createHmac('sha1', keys.secretKey).update(`GET\n\n\n${date}\n${asked.target}`).digest('base64');
    const headers = { host: '127.0.0.1', date, authorization: `AWS ${accessKey}:${signature}` };
    expect(await rawRequest(api.port, { ...asked, headers })).toMatchObject({ status: 200, body: 'seen' });
  });

  it('gets AccessDenied for both an existing and a missing bucket if the policy has a condition on object tags', async () => {
    const keys = { accessKey: Buffer.from('名前').toString('latin1'), secretKey: 'secret-of-名前', timeMs: Date.now() };
    for (const target of ['/photos/secret/1', '/nowhere/1'])
      expect(await request(api.port, { method: 'GET', target, ...keys })).toMatchObject({ code: 'AccessDenied' });
  });

  it('uses a presigned URL only while a policy allows it', async () => {
    const link = (age: number): string =>
      presign({
        method: 'GET',
        path: '/photos/secret/1',
        timeMs: Date.now() - age,
        accessKey: '名前',
        secretKey: 'secret-of-名前',
      });
    const ask = (target: string) => rawRequest(api.port, { method: 'GET', target, headers: { host: '127.0.0.1' } });
    expect(await ask(link(1000))).toMatchObject({ status: 200, body: 'hidden' });
    expect(await ask(link(61_000))).toMatchObject({ status: 403, code: 'AccessDenied' });
  });

  it('can read an object anonymously, but still cannot list, once the bucket policy allows s3:GetObject to everyone', async () => {
    const Policy = JSON.stringify({
      Version: '2012-10-17',
      Statement: [{ ...statement('Allow', 's3:GetObject', 'letters/*'), Principal: '*' }],
    });
    const ask = (): Promise<Response> => fetch(`http://127.0.0.1:${api.port}/letters/to-eve`);
    expect((await ask()).status).toBe(403);
    await root.send(new PutBucketPolicyCommand({ Bucket: 'letters', Policy }));
    expect(await (await ask()).text()).toBe('hidden');
    expect((await fetch(`http://127.0.0.1:${api.port}/letters`)).status).toBe(403);
    expect((await fetch(`http://127.0.0.1:${api.port}/`)).status).toBe(403);
  });

  it('PutBucketPolicy refuses an invalid policy with a message that names the unknown operator or missing field', async () => {
    const put = (Statement: object): Promise<unknown> =>
      root.send(
        new PutBucketPolicyCommand({
          Bucket: 'letters',
          Policy: JSON.stringify({ Version: '2012-10-17', Statement: [Statement] }),
        }),
      );
    const open = { ...statement('Allow', 's3:GetObject', 'letters/*'), Principal: '*' };
    await expect(put({ ...open, Condition: { StringAlike: { 'aws:Referer': 'x' } } })).rejects.toMatchObject({
      name: 'MalformedPolicy',
      message: expect.stringContaining('StringAlike') as string,
    });
    await expect(put({ ...open, Principal: undefined })).rejects.toMatchObject({
      message: expect.stringContaining('Principal') as string,
    });
  });
});
