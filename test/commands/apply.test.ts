/** The safety checks of `mts apply`. A generated test that compares mts with MinIO covers its ordinary results. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../src/server/main/start-server.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { request } from '../support/clients/requester.js';
import { temporaryFolder } from '../support/folders.js';

const folder = temporaryFolder('apply');
const path = join(String(folder), 'storage.json');
let server: RunningServer;

const policyOf = (Effect: string, Action: string, more = {}): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect, Action, Resource: 'arn:aws:s3:::*', ...more }],
});
const lifecycle = { Rules: [{ Status: 'Enabled', Expiration: { Days: 30 } }] };
const BASE = {
  buckets: [{ name: 'plain' }, { name: 'expiring', versioning: { Status: 'Enabled' }, lifecycle }],
  policies: [{ name: 'manage', policy: policyOf('Allow', 'admin:*') }],
  users: [{ accessKey: 'admin', secretKey: 'admin-secret', policies: ['readwrite'] }],
  groups: [{ name: 'admins', members: ['admin'], policies: ['manage'] }],
  accessKeys: [{ accessKey: 'deploy', secretKey: 'deploy-secret', user: 'admin', description: 'costs $$(5)' }],
};

const mts = (...words: string[]): Promise<Ended> =>
  runMts(
    words,
    Object.fromEntries(
      ['root', 'deploy'].map((name) => [`MC_HOST_${name}`, server.url.replace('//', `//${name}:${name}-secret@`)]),
    ),
  );

function apply(alias: string, file: object, ...flags: string[]): Promise<Ended> {
  writeFileSync(path, JSON.stringify(file));
  return mts('apply', ...flags, alias, path);
}

async function expectRefusal(alias: string, file: object, message: string, ...flags: string[]): Promise<void> {
  const { stdout: before } = await mts('export', 'root');
  const { code, stderr } = await apply(alias, { buckets: [{ name: 'never' }], ...file }, ...flags);
  expect(stderr).toContain(message);
  expect([code, (await mts('export', 'root')).stdout]).toEqual([1, before]);
}

beforeAll(async () => {
  writeFileSync(path, JSON.stringify(BASE));
  const keys = { accessKey: 'root', secretKey: 'root-secret' };
  server = await startServer({ ...keys, apply: path });
  for (const { name } of BASE.buckets)
    await request(server.port, { ...keys, method: 'PUT', target: `/${name}/key`, body: 'x', timeMs: Date.now() });
});
afterAll(async () => {
  await server.close();
  folder[Symbol.dispose]();
});

it('mts apply prints a diff without secrets, and reports drift in its exit code', async () => {
  expect(await apply('deploy', BASE, '--dry-run', '--exit-code', '--prune')).toMatchObject({ code: 0 });
  const users = [{ accessKey: 'admin', secretKey: 'another-secret', policies: ['readonly'] }];
  const { code, stdout, stderr } = await apply('root', { users }, '--dry-run', '--exit-code', '--debug');
  expect(code).toBe(2);
  expect(stdout).toContain(
    '~ user admin\n-   secretKey: (hidden)\n+   secretKey: (hidden, new)\n    policies:\n-     - readwrite\n+     - readonly\n',
  );
  expect(stdout + stderr).not.toMatch(/-secret\b/);
});

it('mts export writes a $(env:...) reference instead of each secret, and escapes a literal $( in other values', async () => {
  expect((await mts('export', '--json', 'root')).objects).toMatchObject([
    { accessKeys: [{ secretKey: '$(env:SECRET_KEY_DEPLOY)', description: 'costs $$(5)' }] },
  ]);
});

it.each([
  ['an expiration rule', { name: 'plain', lifecycle }],
  ['object lock', { name: 'plain', objectLock: { ObjectLockEnabled: 'Enabled' } }],
  ['suspended versioning beside an expiration rule', { name: 'expiring', versioning: { Status: 'Suspended' } }],
])('mts apply needs a confirmation for %s on a bucket with objects', (_, bucket) =>
  expectRefusal('root', { buckets: [{ name: 'never' }, bucket] }, '--yes'),
);

it('mts apply needs a confirmation to prune', () => expectRefusal('root', {}, '--yes', '--prune'));

it.each([
  ['did you mean "readonly"?', { users: [{ accessKey: 'admin', policies: ['readonyl'] }] }],
  ['secretKey: required', { users: [{ accessKey: 'new' }] }],
  ['is the root user', { users: [{ accessKey: 'root', secretKey: 'new-secret' }] }],
  ['another user or access key', { users: [{ accessKey: 'deploy', secretKey: 'new-secret' }] }],
  ['cannot change its user', { accessKeys: [{ accessKey: 'deploy', user: 'root' }] }],
  ['365 days', { accessKeys: [{ accessKey: 'deploy', user: 'admin', expiration: '9000-01-01' }] }],
  [
    'cannot encrypt',
    {
      buckets: [
        { name: 'never', encryption: { Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }] } },
      ],
    },
  ],
  [
    'no tier COLD',
    {
      buckets: [
        { name: 'never', lifecycle: { Rules: [{ Status: 'Enabled', Transition: { Days: 1, StorageClass: 'COLD' } }] } },
      ],
    },
  ],
  [
    'no target',
    {
      buckets: [
        {
          name: 'never',
          notifications: {
            QueueConfigurations: [{ QueueArn: 'arn:minio:sqs::a:webhook', Events: ['s3:ObjectCreated:*'] }],
          },
        },
      ],
    },
  ],
])('mts apply refuses an invalid file before any change, with an error that contains "%s"', (message, file) =>
  expectRefusal('root', file, message),
);

it.each([
  ['removing its key', { accessKeys: [] }],
  ['replacing its secret', { accessKeys: [{ accessKey: 'deploy', user: 'admin', secretKey: 'new-secret' }] }],
  ['restricting its key', { accessKeys: [{ accessKey: 'deploy', user: 'admin', policy: policyOf('Allow', 's3:*') }] }],
  [
    'letting its key expire',
    { accessKeys: [{ accessKey: 'deploy', user: 'admin', expiration: new Date(Date.now() + 86_400_000) }] },
  ],
  [
    'a Deny of some addresses',
    {
      buckets: [
        {
          name: 'plain',
          policy: policyOf('Deny', 's3:*', {
            Principal: '*',
            Condition: { IpAddress: { 'aws:SourceIp': '127.0.0.0/8' } },
          }),
        },
      ],
    },
  ],
  ['disabling its user', { users: [{ accessKey: 'admin', status: 'disabled' }] }],
  ['disabling its group', { groups: [{ name: 'admins', status: 'disabled' }] }],
  ['leaving its group', { groups: [{ name: 'admins', members: [] }] }],
  ['narrowing its policy', { policies: [{ name: 'manage', policy: policyOf('Allow', 'admin:ExportIAM') }] }],
  ['a Deny in another policy', { policies: [{ name: 'readwrite', policy: policyOf('Deny', 'admin:*') }] }],
  ['a Deny in a bucket policy', { buckets: [{ name: 'plain', policy: policyOf('Deny', 's3:*', { Principal: '*' }) }] }],
])('mts apply does not lock the caller out by %s', (_, file) =>
  expectRefusal('deploy', { ...BASE, ...file }, 'would lock out deploy', '--prune', '--yes'),
);

it('mts apply lets the root user deny everything in a bucket, because that does not apply to them', async () => {
  const file = { buckets: [{ name: 'plain', policy: policyOf('Deny', 's3:*', { Principal: '*' }) }] };
  expect(await apply('root', file, '--dry-run')).toMatchObject({ code: 0, stderr: '' });
});

it('mts apply lets the caller extend its own permissions', async () => {
  const file = {
    users: [{ accessKey: 'admin', policies: ['readwrite', 'diagnostics'] }],
    groups: [{ name: 'more', members: ['admin'], policies: ['readonly'] }],
  };
  expect(await apply('deploy', file)).toMatchObject({ code: 0, stderr: '' });
});
