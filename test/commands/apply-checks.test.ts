/** What `mts apply` checks before its first write, and the files that it must accept, against a server. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startServer, type RunningServer } from '../../src/server/main/start-server.js';
import { writeZip } from '../../src/shared/encoding/index.js';
import { policyOf, statement } from '../shared/provision/file-of.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { request } from '../support/clients/requester.js';
import { temporaryFolder } from '../support/folders.js';

const folder = temporaryFolder('apply-checks');
const path = join(String(folder), 'file');
let server: RunningServer;

/** The secret key of each caller is its name with `-secret`. */
const mts = (caller: string, words: string, { url } = server, variables = {}): Promise<Ended> =>
  runMts(words.split(' '), { MC_HOST_t: url.replace('//', `//${caller}:${caller}-secret@`), ...variables });

function apply(caller: string, file: object, flags = ''): Promise<Ended> {
  writeFileSync(path, JSON.stringify(file));
  return mts(caller, `apply ${flags}t ${path}`);
}

async function applied(caller: string, file: object, flags = ''): Promise<Ended> {
  const ended = await apply(caller, file, flags);
  expect(ended.code, ended.stderr).toBe(0);
  return ended;
}

async function expectRefusal(caller: string, file: object, message: string): Promise<void> {
  const { stdout: before } = await mts('root', 'export t');
  const { code, stderr } = await apply(caller, file);
  expect(stderr).toContain(message);
  expect([code, (await mts('root', 'export t')).stdout]).toEqual([1, before]);
}

const user = (accessKey: string, ...policies: string[]): object => ({
  accessKey,
  secretKey: `${accessKey}-secret`,
  policies,
});
const allowing = (name: string, ...actions: string[]): object => ({
  name,
  policy: policyOf(...actions.map((action) => statement('Allow', action))),
});
const denying = (name: string, more: object): object => ({
  name,
  policy: policyOf({
    Effect: 'Deny',
    Principal: '*',
    Action: 's3:*',
    Resource: [`arn:aws:s3:::${name}`, `arn:aws:s3:::${name}/*`],
    ...more,
  }),
});
const statusOf = async (accessKey: string, { port } = server): Promise<number> =>
  (await request(port, { accessKey, secretKey: `${accessKey}-secret`, method: 'GET', target: '/', timeMs: Date.now() }))
    .status;

beforeAll(async () => {
  server = await startServer({ accessKey: 'root', secretKey: 'root-secret' });
});
afterAll(async () => {
  await server.close();
  folder[Symbol.dispose]();
});

describe("the caller's permissions", () => {
  const LEAD = ['ExportIAM', 'CreateUser', 'CreatePolicy', 'DeletePolicy', 'AttachUserOrGroupPolicy'].map(
    (name) => `admin:${name}`,
  );
  const S3 = ['s3:CreateBucket', 's3:ListBucket', 's3:Get*'];
  const NEW_USER = { users: [user('never')] };

  beforeAll(async () => {
    await applied('root', {
      policies: [allowing('lead', ...LEAD, ...S3), allowing('desk', 'admin:ExportIAM', 'admin:CreateUser', ...S3)],
      users: [user('lead', 'lead'), user('desk', 'desk'), user('app', 'readwrite')],
      groups: [{ name: 'team', members: [], policies: ['diagnostics'] }],
    });
  });

  it.each<[string, object]>([
    [
      'admin:AddUserToGroup',
      { users: [{ accessKey: 'app', secretKey: 'new-secret' }], groups: [{ name: 'team', members: ['app'] }] },
    ],
    ['admin:DisableUser', { buckets: [{ name: 'never' }], users: [{ accessKey: 'app', status: 'disabled' }] }],
    ['admin:ImportIAM', { users: [{ ...user('never', 'readonly'), status: 'disabled' }] }],
    [
      'admin:CreateServiceAccount',
      { ...NEW_USER, accessKeys: [{ accessKey: 'KEY', user: 'app', secretKey: 'key-secret' }] },
    ],
    ['s3:PutBucketTagging', { buckets: [{ name: 'never', tags: { a: 'b' } }] }],
    ['admin:SetBucketQuota', { buckets: [{ name: 'never', quota: { size: 1 } }] }],
  ])('are checked before the first write: %s', (action, file) => expectRefusal('lead', file, action));

  it('count as missing if the file itself revokes them before the step that needs them', () =>
    expectRefusal(
      'lead',
      {
        policies: [allowing('lead', ...LEAD.filter((action) => action !== 'admin:DeletePolicy'), ...S3)],
        users: [{ accessKey: 'app', secretKey: 'new-secret', policies: ['readonly'] }],
      },
      'admin:DeletePolicy',
    ));

  it('must cover those of a user whose secret key is set, unless the caller may attach policies', () =>
    expectRefusal('desk', { users: [user('never'), { accessKey: 'app', secretKey: 'new-secret' }] }, 'user app'));

  it('are not needed for a dry run, which names the missing ones', async () => {
    const { code, stderr } = await apply('desk', { groups: [{ name: 'never' }] }, '--dry-run --exit-code ');
    expect([code, stderr]).toEqual([2, expect.stringContaining('admin:AddUserToGroup')]);
  });

  it("need not include admin permissions for access keys if the file creates only the caller's own keys", () =>
    applied('desk', { accessKeys: [{ accessKey: 'OWN', user: 'desk', secretKey: 'OWN-secret' }] }));

  it('are checked even if the file has more buckets than fit into one permission check request', async () => {
    const buckets = Array.from({ length: 210 }, (_, index) => ({ name: `many-${index}` }));
    expect(await apply('lead', { buckets }, '--dry-run ')).toMatchObject({ code: 0, stderr: '' });
  });

  it('count as present if the file itself grants them before the step that needs them', () =>
    applied('lead', {
      policies: [allowing('lead', ...LEAD, ...S3, 'admin:AddUserToGroup')],
      groups: [{ name: 'team', members: ['app'] }],
    }));
});

describe('a caller whose credentials come from an identity provider', () => {
  beforeAll(async () => {
    await applied('root', { policies: [allowing('own', 'admin:*', 's3:*'), allowing('helpdesk', 'admin:*')] });
    const claims = { iss: 'provider', sub: 'pipeline', email: 'ci@example.com', policy: 'own' };
    const keys = { openid: { accessKey: 'openid', secretKey: 'openid-secret', parent: 'hash', claims, status: 'on' } };
    writeFileSync(path, writeZip([{ name: 'iam-assets/svcaccts.json', bytes: Buffer.from(JSON.stringify(keys)) }]));
    expect(await mts('root', `admin cluster iam import t ${path}`)).toMatchObject({ code: 0 });
  });

  it('can remove permissions from a policy that is not attached to the caller', () =>
    applied('openid', { policies: [allowing('helpdesk', 'admin:ListUsers')] }));

  it.each<[string, object]>([
    ['narrowing its policy', { policies: [allowing('own', 'admin:ExportIAM', 'admin:CreatePolicy')] }],
    ['a Deny of another of its names', { buckets: [denying('locked', { Principal: { AWS: 'ci@example.com' } })] }],
    [
      'a Deny of its claims',
      { buckets: [denying('locked', { Condition: { StringEquals: { 'jwt:sub': 'pipeline' } } })] },
    ],
  ])('cannot lock itself out by %s', (_, file) => expectRefusal('openid', file, 'would lock out openid'));

  it("can apply a bucket policy that denies all IP addresses except the caller's own", () =>
    applied('openid', {
      buckets: [denying('office', { Condition: { NotIpAddress: { 'aws:SourceIp': '127.0.0.0/8' } } })],
    }));
});

it('mts apply changes a user together with a bucket policy of more than half the size limit, or asks for a separate run if that cannot fit', async () => {
  const networks = (first: number): string[] =>
    Array.from(
      { length: 700 },
      (_, index) => `10.${100 + ((first + index) >> 7)}.${100 + ((first + index) & 127)}.0/24`,
    );
  const file = (first: number, policies: string[]): object => ({
    buckets: [denying('assets', { Condition: { NotIpAddress: { 'aws:SourceIp': networks(first) } } })],
    users: [user('reader', ...policies)],
  });
  await applied('root', file(0, []));
  await applied('root', file(1, ['readonly']));
  await applied('root', file(2, ['writeonly']));
  await applied('root', file(1000, ['writeonly', 'readonly']));
  await applied('root', file(2000, ['readonly']));
  await expectRefusal('root', file(3000, ['writeonly']), 'in a run of its own');
});

it.each([
  ['has passed', -86_400_000],
  ['is too near for the server', 300_000],
])(
  'mts apply revokes an access key whose declared expiration is too early to be stored, and applies the rest of the file: it %s',
  async (_, offsetMs) => {
    const file = (expiration: unknown, ...policies: string[]): object => ({
      users: [user('owner', ...policies)],
      accessKeys: [{ accessKey: 'ending', secretKey: 'ending-secret', user: 'owner', expiration }],
    });
    // The second case creates the removed key again.
    await applied('root', file('never', 'readwrite'), '--yes ');
    expect(await statusOf('ending')).toBe(200);
    const ended = file(new Date(Date.now() + offsetMs), 'readwrite', 'diagnostics');
    await applied('root', ended, offsetMs > 0 ? '--yes ' : '');
    expect(await statusOf('ending')).toBe(403);
    expect((await applied('root', ended)).stdout).toContain('No changes');
  },
);

it('mts apply needs a confirmation to replace a secret key which its user has changed, and says so', async () => {
  const file = { users: [user('person', 'readwrite')] };
  expect((await applied('root', file)).stderr).toBe('');
  await mts('person', 'admin user add t person chosen-secret');
  await expectRefusal('root', file, 'a confirmation is needed for user person');
  expect((await applied('root', file, '--yes ')).stderr).toMatch(/user person .* replaced/);
});

it('mts export writes a file that mts apply accepts on a server with another root user', async () => {
  const [first, second] = [
    await startServer({ accessKey: 'first', secretKey: 'first-secret' }),
    await startServer({ accessKey: 'second', secretKey: 'second-secret' }),
  ];
  try {
    const descriptions = ['${NAME}_$(x)_$$(y)', '$HOME', '{{name}}'];
    for (const [index, text] of descriptions.entries()) {
      const words = `admin user svcacct add t first --access-key key${index} --secret-key key${index}-secret`;
      expect(await mts('first', `${words} --description ${text}`, first)).toMatchObject({ code: 0 });
    }
    const { stdout } = await mts('first', 'export t', first);
    writeFileSync(path, stdout);
    const secrets = Object.fromEntries([0, 1, 2].map((index) => [`SECRET_KEY_KEY${index}`, `key${index}-secret`]));
    expect((await mts('first', `apply t ${path}`, first, secrets)).stdout).toContain('No changes');
    expect(await mts('second', `apply t ${path}`, second, secrets)).toMatchObject({ code: 0, stderr: '' });
    expect((await mts('second', 'export t', second)).stdout).toBe(stdout);
    expect(await statusOf('key0', second)).toBe(200);
  } finally {
    await Promise.all([first.close(), second.close()]);
  }
});

it('a provisioning file gives the root user its exported access keys at startup', async () => {
  const accessKeys = [{ accessKey: 'ofroot', secretKey: 'ofroot-secret', user: 'arn:aws:iam:::root' }];
  writeFileSync(path, JSON.stringify({ accessKeys }));
  const started = await startServer({ accessKey: 'third', secretKey: 'third-secret', apply: path });
  try {
    expect(await statusOf('ofroot', started)).toBe(200);
  } finally {
    await started.close();
  }
});

describe('SSH keys', () => {
  const newKey = (comment: string): string => {
    const raw = generateKeyPairSync('ed25519').publicKey.export({ format: 'der', type: 'spki' }).subarray(-32);
    return `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\vssh-ed25519\0\0\0 '), raw]).toString('base64')} ${comment}`;
  };
  const add = (text: string): Promise<Ended> => {
    writeFileSync(path, text);
    return mts('root', `admin user sshkey add t ada ${path}`);
  };

  beforeAll(() => applied('root', { users: [user('ada', 'readwrite')] }).then(() => undefined));

  it.each([
    ['line 2', `${newKey('a')}\nfrom="192.0.2.1" ${newKey('b')}`],
    ['line 1', '-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaA==\n-----END OPENSSH PRIVATE KEY-----'],
    ['no key', '# empty\n'],
  ])('are not added from a file with a problem: %s', async (message, text) => {
    expect(await add(text)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) as string });
    expect((await mts('root', 'admin user info t ada')).stdout).not.toContain('SSH');
  });

  it('are added from an authorized_keys file, and shown with their user', async () => {
    expect(await add(`# Ada\r\n${newKey('laptop')}\r\n\r\n  ${newKey('desktop')}\r\n`)).toMatchObject({ code: 0 });
    expect((await mts('root', 'admin user info t ada')).stdout).toMatch(
      /SSHKey: SHA256:.* laptop\nSSHKey: .* desktop\n/,
    );
    expect((await mts('root', 'admin user info --json t ada')).objects).toMatchObject([
      { sshKeys: [{ comment: 'laptop' }, { comment: 'desktop' }] },
    ]);
    expect(await mts('ada', 'admin user info t ada')).toMatchObject({ code: 0 });
  });
});
