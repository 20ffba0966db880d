/** Admin calls that would grant access or delete data refuse bad input and wrong requesters, and change nothing. */
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { sealPayload } from '../../../src/shared/encoding/index.js';
import { request } from '../../support/clients/requester.js';
import { treeOf } from '../../support/drives/rebuild-harness.js';
import { AccessServer, keysOf, policyOf, ROOT, type Keys } from '../../support/servers/access-fixture.js';
import { newSshKey } from '../../support/servers/sftp-fixture.js';

/** The calls whose bodies are encrypted. */
const SEALED = /^(add-user|add-service-account|idp|mts\/former-root|tier|set-remote-target)/;
const [ADMIN, READER, APP] = [keysOf('admin'), keysOf('reader'), keysOf('admins-app')];
const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::*' };

type Body = object | string | undefined;
type Row = readonly [call: string, body: Body, refusal: string, by?: Keys];

/** Returns the status and the body of the response. */
async function send({ port }: AccessServer, call: string, body: Body, by = ROOT): Promise<string> {
  const [method = '', path = ''] = call.split(' ');
  const plain = Buffer.isBuffer(body)
    ? body
    : Buffer.from(typeof body === 'object' ? JSON.stringify(body) : (body ?? ''));
  const isSealed = SEALED.test(path) && plain.length > 0 && plain !== body;
  const bytes = isSealed ? await sealPayload(by.secretKey, plain, { kind: 'pbkdf2-aes' }) : plain;
  const answer = await request(port, {
    method,
    target: `/minio/admin/v3/${path}`,
    body: bytes,
    ...by,
    timeMs: Date.now(),
  });
  return `${answer.status} ${answer.body.replaceAll('\\"', '"')}`;
}

/** `admin` may do everything, and so may their access key. The group `off` is disabled. */
async function start(environment: Record<string, string> = {}): Promise<AccessServer> {
  const server = await AccessServer.start(environment);
  await server.addUser('admin', { Effect: 'Allow', Action: 'admin:*' }, { ...READ, Action: 's3:*' });
  await server.addUser('reader', READ);
  for (const [call, body] of [
    ['PUT add-service-account', { ...APP, targetUser: 'admin' }],
    ['PUT update-group-members', { group: 'staff', members: ['admin'] }],
    ['PUT update-group-members', { group: 'off', members: [] }],
    ['PUT set-group-status?group=off&status=disabled', undefined],
  ] as const)
    expect(await send(server, call, body), call).toMatch(/^200/);
  expect(await server.status(ROOT, 'PUT', '/data')).toBe(200);
  return server;
}

async function expectRefused(server: AccessServer, rows: readonly Row[]): Promise<void> {
  const identities = (): string => treeOf(join(server.drive, '.minio.sys/config/iam'));
  const settings = async (): Promise<string> => (await server.admin('GET', 'config')).text();
  const before = [await settings(), identities()];
  for (const [call, body, refusal, by] of rows) {
    const answer = await send(server, call, body, by);
    expect.soft(answer, call).toMatch(/^(4\d\d|501) /);
    expect.soft(answer, call).toContain(refusal);
  }
  expect([await settings(), identities()]).toEqual(before);
}

it("does not let an access key take over the account of its parent user, even if the key has all of that user's permissions", async () => {
  const server = await start();
  const key = { publicKey: newSshKey().public };
  await expectRefused(server, [
    ['PUT mts/ssh-keys?accessKey=admin', key, 'cannot change the SSH keys of its parent', APP],
    ['PUT add-user?accessKey=admin', { secretKey: 'taken-over' }, 'cannot change the secret key of its parent', APP],
    ['DELETE remove-user?accessKey=admin', undefined, 'remove themselves', APP],
    ['PUT set-user-status?accessKey=admin&status=disabled', undefined, 'remove themselves', ADMIN],
  ]);
  expect(await send(server, 'PUT mts/ssh-keys?accessKey=reader', key, APP)).toMatch(/^200/);
  expect(await send(server, 'PUT mts/ssh-keys?accessKey=admin', key, ADMIN)).toMatch(/^200/);
});

it('refuses invalid changes of users, groups and policies', async () => {
  const user = { secretKey: 'new-secret' };
  const foreign = await sealPayload('another-secret', Buffer.from(JSON.stringify(user)), { kind: 'pbkdf2-aes' });
  const [attach, detach] = ['POST idp/builtin/policy/attach', 'POST idp/builtin/policy/detach'];
  await expectRefused(await start(), [
    ['PUT add-user?accessKey=new', Buffer.from(foreign), 'not encrypted with the secret key that signed'],
    ['PUT add-user?accessKey=new', { secretKey: 12345678 }, '"secretKey" must be a string'],
    ['PUT add-user?accessKey=new', { ...user, status: 'disable' }, 'The status must be'],
    ['DELETE remove-user', undefined, '"accessKey" is missing'],
    ['DELETE remove-user?accessKey=admins-app', undefined, 'is an access key, not a user'],
    ['PUT update-group-members', { members: ['reader'] }, 'The group name is missing'],
    ['PUT update-group-members', { group: 'staff', members: 'reader', isRemove: true }, 'must be a list of strings'],
    ['PUT update-group-members', { group: 'staff', members: ['reader'], isRemove: 'true' }, 'must be true or false'],
    [attach, { policies: ['admin'] }, 'either a user or a group'],
    [attach, { policies: ['admin'], user: 'reader', group: 'staff' }, 'either a user or a group'],
    [detach, { policies: [], user: 'reader' }, 'at least one policy'],
    [attach, { policies: ['admin'], group: 'off' }, 'The group off is disabled'],
    [detach, { policies: ['admin'], user: 'reader' }, 'not attached'],
    ['POST idp/ldap/policy/attach', { policies: ['admin'], user: 'reader' }, 'XMinioLDAPNotEnabled'],
    ['PUT mts/ssh-keys?accessKey=reader', { publicKey: 'ssh-ed25519 AAAA' }, 'key'],
    ['POST mts/former-root', keysOf('former'), 'Only the root user', ADMIN],
    ['POST mts/former-root', { accessKey: 'former' }, 'Specify both'],
  ]);
});

it('refuses invalid access keys, and hides those of other users', async () => {
  const add = 'PUT add-service-account';
  const large = policyOf({
    ...READ,
    Resource: Array.from({ length: 500 }, (_, index) => `arn:aws:s3:::bucket-${index}`),
  });
  await expectRefused(await start(), [
    [add, { accessKey: 'lonely', targetUser: 'reader' }, 'Specify both the access key and the secret key'],
    [add, { ...keysOf(ROOT.accessKey), targetUser: 'reader' }, 'is a user name'],
    [add, { ...keysOf('site-replicator-0'), targetUser: 'reader' }, 'is reserved for site replication'],
    [add, { targetUser: 'reader', expiration: 'tomorrow' }, 'must be a time'],
    [add, { targetUser: 'reader', policy: large }, 'must not exceed'],
    ['DELETE delete-service-account?accessKey=admins-app', undefined, 'service account is not found', READER],
    ['GET temporary-account-info?accessKey=admins-app', undefined, 'XMinioAdminNoSuchAccessKey'],
    ['GET info-access-key?accessKey=absent', undefined, 'XMinioAdminNoSuchAccessKey'],
    ['GET list-access-keys-bulk?all=true&listType=all&users=reader', undefined, 'not both', READER],
    ['GET list-access-keys-bulk?listType=some', undefined, 'The list type must be'],
    ['POST revoke-tokens/other?fullRevoke=true&user=reader', undefined, 'The provider must be'],
  ]);
});

it('refuses invalid or conflicting identity provider settings, and the removal of a provider that environment variables configure', async () => {
  const server = await start({
    MINIO_IDENTITY_OPENID_ENABLE_FIXED: 'off',
    MINIO_IDENTITY_OPENID_CLIENT_ID_FIXED: 'one',
  });
  const [add, url] = ['PUT idp-config/openid/new', `config_url=${server.url}/openid`];
  await expectRefused(server, [
    [add, 'config_url=openid client_id=app', 'config_url is'],
    [add, url, 'requires client_id'],
    [add, `${url} client_id=app role_policy=reader claim_name=groups`, 'cannot be used together'],
    ['PUT idp-config/openid/FIXED', `${url} client_id=app`, 'already exists'],
    ['PUT idp-config/saml/new', url, 'must be openid or ldap'],
    ['PUT idp-config/ldap/second', 'enable=off', 'Only one LDAP configuration'],
    ['DELETE idp-config/openid/absent', undefined, 'absent'],
    ['DELETE idp-config/openid/FIXED', undefined, 'configured by environment variables'],
    ['GET idp-config/openid/absent', undefined, 'absent'],
    ['PUT restore-config-history-kv?restoreId=absent', undefined, 'has no entry absent'],
  ]);
});

it('admin calls that delete, move or restart are refused if a parameter is missing or malformed', async () => {
  const server = await start();
  const reclaim = 'POST mts/space/reclaim?';
  const tier = { Version: 'v1', Name: 'COLD' };
  const target = { endpoint: `127.0.0.1:${server.port}`, targetbucket: 'copy', credentials: ROOT };
  await expectRefused(server, [
    [`${reclaim}dry-run=yes&olderThanMs=0&orphans=true`, undefined, 'dry-run must be true or false'],
    [`${reclaim}olderThanMs=0&orphans=true`, undefined, 'dry-run must be true or false'],
    [`${reclaim}dry-run=false&olderThanMs=1h&orphans=true`, undefined, 'olderThanMs must be'],
    ['POST mts/quarantine/delete', { ids: 'all' }, 'must be a list of strings'],
    ['POST mts/quarantine/restore?id=absent', undefined, 'XMinioAdminNoSuchQuarantineItem'],
    ['POST mts/losses/acknowledge', undefined, 'ids must be'],
    ['POST mts/losses/acknowledge?ids=all', undefined, 'ids must be'],
    ['GET mts/losses?after=x', undefined, 'after must be'],
    [`POST mts/dead-letters/remove?ids=${Array(201).fill('a').join('%2C')}`, undefined, 'at most 200'],
    ['POST mts/upgrade-parity?prefix=logs', undefined, 'A prefix requires a bucket'],
    ['POST service?action=halt', undefined, 'The action must be one of'],
    ['POST mts/restart-node?node=absent', undefined, 'has no node'],
    ['DELETE tier/COLD?force=yes', undefined, 'must be true or false'],
    ['PUT tier', { ...tier, Type: 'gcs' }, 'tiers are not supported'],
    ['PUT tier', { ...tier, Type: 'minio' }, 'are missing'],
    ['PUT tier', { ...tier, Type: 's3', S3: { Endpoint: server.url, AWSRole: true } }, 'AWS roles are not supported'],
    ['POST tier/COLD', { awsrole: true }, 'AWS roles are not supported'],
    ['PUT set-remote-target?bucket=data', { ...target, endpoint: server.url }, 'must be HOST or HOST:PORT'],
    ['PUT set-remote-target?bucket=data', { ...target, targetbucket: '../data' }, 'bucket name is not valid'],
    ['PUT set-remote-target?bucket=data', { ...target, credentials: {} }, 'needs an access key and a secret key'],
  ]);
});

it("refuses a peer site's list of accounts that is too long to parse", async () => {
  const names = Array.from({ length: 200_001 }, (_, index) => `user-${index}`);
  await expectRefused(await start(), [['PUT site-replication/peer/startup', names, 'more than 200000 items']]);
});
