// @module-tag system
/** Temporary credentials for users of a real OpenID provider and a real LDAP directory. */
import { createHash } from 'node:crypto';
import { CreateBucketCommand, GetObjectCommand, PutObjectCommand, type S3Client } from '@aws-sdk/client-s3';
import { AssumeRoleWithWebIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Directory, type Values } from '../../../src/server/iam/index.js';
import { LdapServer } from '../../support/services/ldap-server.js';
import { OpenIdProvider } from '../../support/services/openid-provider.js';
import { openApi, type ApiFixture } from '../../support/servers/api-fixture.js';

const PEOPLE = {
  ada: { policy: 'own-folder,deleted', preferred_username: 'ada-l' },
  eve: { policy: 'deleted' },
  bob: { policy: 'own-folder,no-credentials' },
};

const allow = (Action: string, Resource: string): object => ({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: [Action], Resource: [`arn:aws:s3:::${Resource}`] }],
});
const POLICIES: Readonly<Record<string, object>> = {
  'own-folder': allow('s3:*', 'docs/${jwt:preferred_username}/*'),
  'no-credentials': {
    Version: '2012-10-17',
    Statement: [
      {
        Effect: 'Deny',
        Action: ['sts:AssumeRoleWithWebIdentity'],
        Condition: { NumericGreaterThan: { 'sts:DurationSeconds': 900 } },
      },
    ],
  },
  reads: allow('s3:GetObject', 'docs/*'),
  writes: allow('s3:PutObject', 'docs/${ldap:username}/*'),
};

let provider: OpenIdProvider;
let ldap: LdapServer;
let api: ApiFixture;
beforeAll(async () => {
  [provider, ldap] = await Promise.all([OpenIdProvider.start(PEOPLE, ['app', 'staff']), LdapServer.start()]);
  const directory = new Directory();
  for (const [name, Policy] of Object.entries(POLICIES)) directory.learn(`policies/${name}/policy.json`, { Policy });
  directory.learn('policydb/groups/cn=readers,ou=groups,dc=example,dc=org.json', { policy: 'reads' });
  directory.learn('policydb/sts-users/uid=ada,ou=People,dc=example,dc=org.json', { policy: 'writes' });
  const valuesOf =
    (values: Readonly<Record<string, string>>): Values =>
    (name) =>
      values[name] ?? '';
  const client = (id: string): Record<string, string> => ({
    config_url: provider.settingsUrl,
    client_id: id,
    client_secret: `${id}-secret`,
  });
  const openId = new Map([
    ['_', valuesOf(client('app'))],
    ['STAFF', valuesOf({ ...client('staff'), role_policy: 'reads' })],
    ['BROKEN', valuesOf({ client_id: 'broken' })],
  ]);
  const sources = { openId, ldap: valuesOf(ldap.settings), certificates: valuesOf({}) };
  api = await openApi({ directory, realTime: true, sources });
  await api.client().send(new CreateBucketCommand({ Bucket: 'docs' }));
  await api.client().send(new PutObjectCommand({ Bucket: 'docs', Key: 'a', Body: 'a' }));
});
afterAll(async () => {
  await api.close();
  await provider[Symbol.asyncDispose]();
  await ldap[Symbol.asyncDispose]();
});

const valueOf = (xml: string, name: string): string => new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1] ?? '';

/** Sends an STS request, with its parameters in a form body or in the query. */
async function ask(parameters: Record<string, string>, isForm = true): Promise<{ status: number; xml: string }> {
  const text = new URLSearchParams({ Version: '2011-06-15', ...parameters }).toString();
  const response = await fetch(`http://127.0.0.1:${api.port}/${isForm ? '' : `?${text}`}`, {
    method: 'POST',
    ...(isForm && { body: text, headers: { 'content-type': 'application/x-www-form-urlencoded' } }),
  });
  return { status: response.status, xml: await response.text() };
}

async function clientFor(parameters: Record<string, string>, isForm = true): Promise<S3Client> {
  const { status, xml } = await ask(parameters, isForm);
  expect(status, xml).toBe(200);
  const [accessKeyId, secretAccessKey, sessionToken] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map((name) =>
    valueOf(xml, name),
  );
  return api.client({
    credentials: { accessKeyId: accessKeyId!, secretAccessKey: secretAccessKey!, sessionToken: sessionToken! },
  });
}

/** Tests whether the client may read, write inside `folder`, and write outside it. */
async function rightsOf(client: S3Client, folder: string): Promise<string> {
  const may = (command: GetObjectCommand | PutObjectCommand): Promise<boolean> =>
    client.send(command).then(
      () => true,
      ({ name }: { name: string }) => (expect(name).toBe('AccessDenied'), false),
    );
  const write = (Key: string): PutObjectCommand => new PutObjectCommand({ Bucket: 'docs', Key, Body: 'b' });
  return [
    (await may(new GetObjectCommand({ Bucket: 'docs', Key: 'a' }))) && 'reads',
    (await may(write(`${folder}/b`))) && 'writes',
    (await may(write('b'))) && 'writes elsewhere',
  ]
    .filter(Boolean)
    .join(', ');
}

const login = (name: string, password = `${name}-secret`): Record<string, string> => ({
  Action: 'AssumeRoleWithLDAPIdentity',
  LDAPUsername: name,
  LDAPPassword: password,
});

describe('a user of an OpenID provider', () => {
  it('has the policies that the token names, which can refer to its claims', async () => {
    const { token } = await provider.signIn('ada', 'app');
    const sts = new STSClient({ endpoint: `http://127.0.0.1:${api.port}`, region: 'us-east-1', maxAttempts: 1 });
    const answer = await sts.send(
      new AssumeRoleWithWebIdentityCommand({
        RoleArn: 'arn:aws:iam::1:role/any',
        RoleSessionName: 'any',
        WebIdentityToken: token,
      }),
    );
    expect(answer.SubjectFromWebIdentityToken).toBe('ada');
    const minutes = (answer.Credentials!.Expiration!.getTime() - Date.now()) / 60_000;
    expect(minutes, 'as long as the token').toBeGreaterThan(58);
    expect(minutes).toBeLessThanOrEqual(60);
    for (const [Action, name, isForm] of [
      ['AssumeRoleWithWebIdentity', 'WebIdentityToken', true],
      ['AssumeRoleWithClientGrants', 'Token', false],
    ] as const)
      expect(await rightsOf(await clientFor({ Action, [name]: token }, isForm), 'ada-l')).toBe('writes');
  });

  it('gets the policies of the provider’s role if the provider is configured with a role', async () => {
    const { token } = await provider.signIn('eve', 'staff');
    const Action = 'AssumeRoleWithWebIdentity';
    const RoleArn = `arn:minio:iam:::role/${createHash('sha1').update('staff').digest('base64url')}`;
    expect((await ask({ Action, WebIdentityToken: token })).xml).toContain('not issued for this server');
    expect(await rightsOf(await clientFor({ Action, WebIdentityToken: token, RoleArn }), 'eve')).toBe('reads');
  });

  it('gains no permission by sending a claim, such as preferred_username, as a query parameter', async () => {
    const { token } = await provider.signIn('bob', 'app');
    const client = await clientFor({ Action: 'AssumeRoleWithWebIdentity', WebIdentityToken: token });
    client.middlewareStack.add(
      (next) => (asked) => {
        (asked.request as { query: Record<string, string> }).query['preferred_username'] = 'bob';
        return next(asked);
      },
      { step: 'build' },
    );
    expect(await rightsOf(client, 'bob')).toBe('');
  });

  it('gets no credentials if none of the policies in the token exists, or if a policy denies the requested duration', async () => {
    const Action = 'AssumeRoleWithWebIdentity';
    const [eve, bob] = await Promise.all(['eve', 'bob'].map((name) => provider.signIn(name, 'app')));
    const none = await ask({ Action, WebIdentityToken: eve!.token });
    expect([none.status, valueOf(none.xml, 'Code')]).toEqual([400, 'InvalidParameterValue']);
    expect((await ask({ Action, WebIdentityToken: bob!.token, DurationSeconds: '900' })).status).toBe(200);
    const denied = await ask({ Action, WebIdentityToken: bob!.token, DurationSeconds: '901' });
    expect([denied.status, valueOf(denied.xml, 'Code')]).toEqual([403, 'AccessDenied']);
  });
});

describe('a user of an LDAP directory', () => {
  it('gets the policies of the user and their groups, which a session policy can restrict', async () => {
    expect(await rightsOf(await clientFor(login('ada')), 'ada')).toBe('reads, writes');
    expect(await rightsOf(await clientFor(login('zoë')), 'zoë')).toBe('reads');
    const Policy = JSON.stringify(POLICIES['reads']);
    expect(await rightsOf(await clientFor({ ...login('ada'), Policy }, false), 'ada')).toBe('reads');
  });

  it('gets no credentials without a policy, the correct password and a valid duration', async () => {
    for (const [parameters, code] of [
      [login('eve'), 'InvalidParameterValue'],
      [login('ada', 'eve-secret'), 'InvalidParameterValue'],
      [login('ada', ''), 'MissingParameter'],
      [{ ...login('ada'), DurationSeconds: '899' }, 'InvalidParameterValue'],
      [{ ...login('ada'), Policy: '{}' }, 'InvalidParameterValue'],
      [{ ...login('ada'), TokenRevokeType: 'x'.repeat(257) }, 'InvalidParameterValue'],
    ] as const) {
      const { status, xml } = await ask(parameters);
      expect([status, valueOf(xml, 'Code')], xml).toEqual([400, code]);
    }
  });
});

it('STS answers SlowDown after repeated wrong LDAP passwords', async () => {
  const statuses: number[] = [];
  for (let attempt = 0; attempt < 10 && !statuses.includes(503); attempt++)
    statuses.push((await ask(login('nobody', 'guess'))).status);
  expect([...statuses.slice(0, 3), statuses.at(-1)]).toEqual([400, 400, 400, 503]);
});

it('STS logs each refused request with the reason, and without secrets', async () => {
  await ask({ Action: 'AssumeRoleWithWebIdentity', WebIdentityToken: 'x.y.z' });
  await ask({ Action: 'AssumeRoleWithCertificate' });
  await ask(login('ada', 'eve-secret'));
  const said = api.warnings.join('\n');
  expect(said).toContain('the bind failed for uid=ada,ou=People,dc=example,dc=org');
  expect(said).not.toMatch(/eve-secret|x\.y\.z/);
  expect(api.errors).toEqual([expect.stringContaining('identity_openid:BROKEN is misconfigured')]);
});
