import { createHmac } from 'node:crypto';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Directory } from '../../../../src/server/iam/index.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';

const SECRET = 'a-new-secret';

let api: ApiFixture;
beforeAll(async () => {
  const directory = new Directory();
  const Statement = [{ Effect: 'Allow', Action: ['s3:PutObject'], Resource: ['arn:aws:s3:::*'] }];
  directory.learn('policies/writes/policy.json', { Policy: { Version: '2012-10-17', Statement } });
  const look = (accessKey: string): Promise<boolean> => {
    if (accessKey === 'unknown') return Promise.resolve(false);
    directory.learn(`users/${accessKey}/identity.json`, {
      credentials: { accessKey, secretKey: SECRET, status: 'on' },
    });
    directory.learn(`policydb/users/${accessKey}.json`, { policy: 'writes' });
    return Promise.resolve(true);
  };
  api = await openApi({ directory, look, realTime: true });
  await api.store.makeBucket('photos', {});
});
afterAll(() => api.close());

describe('credentials that were just created on another node', () => {
  it.each([
    ['uploader', 204],
    ['unknown', 403],
  ])('are looked up when a POST form upload is signed with the access key "%s"', async (accessKey, status) => {
    const expiration = new Date(Date.now() + 3_600_000).toISOString();
    const policy = btoa(JSON.stringify({ expiration, conditions: [{ bucket: 'photos' }, { key: 'a' }] }));
    const signature = createHmac('sha1', SECRET).update(policy).digest('base64');
    const body = new FormData();
    for (const [name, value] of Object.entries({ key: 'a', AWSAccessKeyId: accessKey, policy, signature }))
      body.append(name, value);
    body.append('file', new Blob(['hello']), 'a');
    expect((await fetch(`http://127.0.0.1:${api.port}/photos`, { method: 'POST', body })).status).toBe(status);
  });

  it('are looked up for AssumeRole', async () => {
    const credentials = { accessKeyId: 'assumer', secretAccessKey: SECRET };
    const sts = new STSClient({ endpoint: `http://127.0.0.1:${api.port}`, region: 'us-east-1', credentials });
    onTestFinished(() => sts.destroy());
    const { Credentials } = await sts.send(new AssumeRoleCommand({ RoleArn: 'any', RoleSessionName: 'any' }));
    expect(Credentials?.SessionToken).toBeTruthy();
  });
});
