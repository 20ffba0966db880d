/**
 * Users, groups, policies and access keys that one server creates, and their permissions when the other server serves
 * the same drives.
 */
import { join } from 'node:path';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListBucketsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { expect, it } from 'vitest';

import { Identities } from '../../src/shared/client/identities/index.js';
import { S3 } from '../../src/shared/client/s3.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, type ServerProcess } from '../support/servers/server-process.js';
import { startMinio, startMts } from './servers.js';

type Key = readonly [accessKeyId: string, secretAccessKey: string, sessionToken?: string];

const POLICY = JSON.stringify({
  Version: '2012-10-17',
  Statement: [
    { Effect: 'Allow', Action: ['s3:GetObject', 's3:PutObject'], Resource: ['arn:aws:s3:::docs/${aws:username}/*'] },
    { Effect: 'Deny', Action: ['s3:PutObject'], Resource: ['arn:aws:s3:::docs/*/locked'] },
  ],
});
const NARROW = {
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' }],
};

/** Returns one letter for each of a few requests that the credentials may make. */
async function permissions(
  url: string,
  [accessKeyId, secretAccessKey, sessionToken]: Key,
  user: string,
): Promise<string> {
  const credentials = { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
  const client = new S3Client({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials,
  });
  const asked: readonly [letter: string, request: Promise<unknown>][] = [
    ['r', client.send(new GetObjectCommand({ Bucket: 'docs', Key: `${user}/a` }))],
    ['w', client.send(new PutObjectCommand({ Bucket: 'docs', Key: `${user}/b`, Body: 'x' }))],
    ['L', client.send(new PutObjectCommand({ Bucket: 'docs', Key: `${user}/locked`, Body: 'x' }))],
    ['o', client.send(new GetObjectCommand({ Bucket: 'docs', Key: 'somebody/a' }))],
    ['d', client.send(new DeleteObjectCommand({ Bucket: 'docs', Key: `${user}/none` }))],
    ['b', client.send(new ListBucketsCommand())],
  ];
  const letters = await Promise.all(
    asked.map(([letter, request]) =>
      request.then(
        () => letter,
        () => '',
      ),
    ),
  );
  client.destroy();
  return letters.join('');
}

/** Creates one identity of each kind, and returns their credentials. */
async function make({ url }: ServerProcess, by: string): Promise<Record<string, Key>> {
  const s3 = new S3({
    name: 'x',
    url,
    accessKey: ACCESS_KEY,
    secretKey: SECRET_KEY,
    api: 's3v4',
    path: 'on',
    source: '',
  });
  const { users, groups, policies, accessKeys } = new Identities(s3);
  const user = `${by}-user`;
  const member = `${by}-member`;
  const keys: Record<string, Key> = { [user]: [user, 'long-secret-1'], [member]: [member, 'long-secret-2'] };
  await policies.create(`${by}-own-folder`, POLICY);
  for (const [name, [, secret]] of Object.entries(keys)) await users.add(name, secret);
  await policies.attach([`${by}-own-folder`], { user });
  await groups.add(`${by}-group`, [member]);
  await policies.attach(['readwrite'], { group: `${by}-group` });
  await users.add(`${by}-disabled`, 'long-secret-3');
  await policies.attach(['readwrite'], { user: `${by}-disabled` });
  await users.setStatus(`${by}-disabled`, 'disabled');
  keys[`${by}-disabled`] = [`${by}-disabled`, 'long-secret-3'];
  for (const [name, policy] of [
    ['whole', undefined],
    ['narrow', NARROW],
  ] as const) {
    const accessKey = `${by}-${name}`;
    await accessKeys.create({ accessKey, secretKey: 'long-secret-4', targetUser: user, policy });
    keys[accessKey] = [accessKey, 'long-secret-4'];
  }
  const [accessKeyId, secretAccessKey] = keys[member]!;
  const sts = new STSClient({ endpoint: url, region: 'us-east-1', credentials: { accessKeyId, secretAccessKey } });
  const role = { RoleArn: 'arn:aws:iam::0:role/x', RoleSessionName: 'x', Policy: JSON.stringify(NARROW) };
  const { Credentials } = await sts.send(new AssumeRoleCommand(role));
  keys[`${by}-temporary`] = [Credentials!.AccessKeyId!, Credentials!.SecretAccessKey!, Credentials!.SessionToken!];
  sts.destroy();
  s3.transport.close();
  return keys;
}

it('identities have the same permissions under mts and MinIO, whichever created them, and can be revoked under both', async () => {
  using folder = temporaryFolder('identities');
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
  const expected = (by: string): Record<string, string> => ({
    [`${by}-user`]: 'rw',
    [`${by}-member`]: 'rwLodb',
    [`${by}-disabled`]: '',
    [`${by}-whole`]: 'rw',
    [`${by}-narrow`]: 'r',
    [`${by}-temporary`]: 'ro',
  });
  const all: Record<string, Key> = {};
  const wanted: Record<string, string> = {};
  for (const [by, start] of [
    ['minio', startMinio],
    ['mts', startMts],
    ['again', startMinio],
    ['last', startMts],
  ] as const) {
    await using server = await start(deployment);
    const root = new S3Client({
      endpoint: server.url,
      region: 'us-east-1',
      forcePathStyle: true,
      credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
    });
    if (by === 'minio') await root.send(new CreateBucketCommand({ Bucket: 'docs' }));
    for (const name of ['somebody', `${by}-user`, `${by}-member`, `${by}-disabled`])
      await root.send(new PutObjectCommand({ Bucket: 'docs', Key: `${name}/a`, Body: 'x' }));
    root.destroy();
    Object.assign(all, await make(server, by));
    Object.assign(wanted, expected(by));
    const found: Record<string, string> = {};
    for (const [name, key] of Object.entries(all)) {
      const owner = /-(whole|narrow)$/.test(name)
        ? name.replace(/-\w+$/, '-user')
        : name.replace('temporary', 'member');
      found[name] = await permissions(server.url, key, owner);
    }
    expect(found, `under ${by}`).toEqual(wanted);

    // An identity that one server removes is gone for the other.
    const before = Object.keys(wanted).find(
      (name) => name.endsWith('-user') && wanted[name] !== '' && name !== `${by}-user`,
    );
    if (before !== undefined) {
      const s3 = new S3({
        name: 'x',
        url: server.url,
        accessKey: ACCESS_KEY,
        secretKey: SECRET_KEY,
        api: 's3v4',
        path: 'on',
        source: '',
      });
      await new Identities(s3).users.remove(before);
      s3.transport.close();
      for (const kind of ['user', 'whole', 'narrow']) wanted[before.replace('user', kind)] = '';
    }
    expect(await server.end()).toBe(0);
  }
}, 600_000);
