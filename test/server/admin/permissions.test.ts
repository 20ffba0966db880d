// @module-tag long
/** Administrators other than the root user: each admin call requires its own policy action. */
import { afterAll, beforeAll, expect, it } from 'vitest';

import { Admin } from '../../../src/shared/client/admin/admin.js';
import { Identities, newCredentials } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { openAdmin, type AdminFixture } from '../../support/servers/admin-server.js';

let admin: AdminFixture;
const open: S3[] = [];
function clientOf(accessKey: string, secretKey: string): S3 {
  const { url } = admin.server;
  const s3 = new S3({ name: 'x', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  open.push(s3);
  return s3;
}

beforeAll(async () => {
  admin = await openAdmin(1);
  const root = clientOf(admin.server.accessKey, admin.server.secretKey);
  for (const bucket of ['docs', 'private']) await root.createBucket(bucket);
  const { users, policies } = new Identities(root);
  for (const name of ['watcher', 'helper', 'reader']) await users.add(name, `${name}-secret`);
  const allow = (statement: object): string =>
    JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow', ...statement }] });
  await policies.create('helps', allow({ Action: ['admin:CreateUser', 'admin:ListUsers'] }));
  await policies.create('reads', allow({ Action: ['s3:ListBucket'], Resource: ['arn:aws:s3:::docs'] }));
  await policies.attach(['diagnostics'], { user: 'watcher' });
  await policies.attach(['helps'], { user: 'helper' });
  await policies.attach(['reads'], { user: 'reader' });
});
afterAll(async () => {
  for (const { transport } of open) transport.close();
  await admin.close();
});

const denied = { code: 'AccessDenied' };

it('administrators may perform only the actions in their policies', async () => {
  const watcher = clientOf('watcher', 'watcher-secret');
  expect((await new Admin(watcher).info()).mode).toBe('online');
  expect(await new Admin(watcher).metrics('cluster')).toContain('minio_cluster_nodes_online_total{');
  await expect(new Identities(watcher).users.list()).rejects.toMatchObject(denied);
  await expect(new Admin(watcher).service('stop', true)).rejects.toMatchObject(denied);

  const { users, policies } = new Identities(clientOf('helper', 'helper-secret'));
  await users.add('newcomer', 'newcomer-secret');
  expect(Object.keys(await users.list())).toContain('newcomer');
  await expect(users.remove('newcomer')).rejects.toMatchObject(denied);
  await expect(policies.attach(['consoleAdmin'], { user: 'helper' })).rejects.toMatchObject(denied);
});

it('users can view their own permissions and change their own secret key', async () => {
  const reader = clientOf('reader', 'reader-secret');
  const answer = await reader.request({ method: 'GET', plainPath: '/minio/admin/v3/accountinfo', attempts: 1 });
  const chunks: Buffer[] = [];
  for await (const chunk of answer.body) chunks.push(chunk as Buffer);
  expect(JSON.parse(Buffer.concat(chunks).toString())).toMatchObject({
    AccountName: 'reader',
    Policy: { Statement: [{ Effect: 'Allow', Action: ['s3:ListBucket'], Resource: ['arn:aws:s3:::docs'] }] },
    Buckets: [{ name: 'docs', access: { read: true, write: false }, details: { versioning: false, locking: false } }],
  });
  const { users } = new Identities(reader);
  await expect(users.info('watcher')).rejects.toMatchObject(denied);
  await users.add('reader', 'another-secret');
  expect(await new Identities(clientOf('reader', 'another-secret')).users.info('reader')).toMatchObject({
    policyName: 'reads',
  });
});

it('creates no access key with more permissions than the requester', async () => {
  const root = clientOf(admin.server.accessKey, admin.server.secretKey);
  const policy = {
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: ['s3:ListBucket'], Resource: ['arn:aws:s3:::docs'] }],
  };
  for (const user of [admin.server.accessKey, 'watcher']) {
    const narrow = await new Identities(root).accessKeys.create({ ...newCredentials(), targetUser: user, policy });
    const keys = new Identities(clientOf(narrow.accessKey, narrow.secretKey)).accessKeys;
    await expect(keys.create(newCredentials()), user).rejects.toMatchObject(denied);
  }
});
