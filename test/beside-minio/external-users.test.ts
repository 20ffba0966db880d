// @module-tag exhaustive
/** The credentials that one server issued to OpenID and LDAP users are valid on the other. */
import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { LdapServer } from '../support/services/ldap-server.js';
import { OpenIdProvider } from '../support/services/openid-provider.js';
import { MINIO } from './servers.js';

const GROUP = 'cn=readers,ou=groups,dc=example,dc=org';

type Form = Readonly<Record<string, string>>;

const clientOf = (server: ServerProcess, accessKeyId: string, secretAccessKey: string, sessionToken = ''): S3Client =>
  new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) },
  });

const write = (client: S3Client): Promise<unknown> =>
  client.send(new PutObjectCommand({ Bucket: 'docs', Key: 'a', Body: 'a' }));

async function signIn(server: ServerProcess, form: Form): Promise<readonly [string, string, string]> {
  const body = new URLSearchParams({ Version: '2011-06-15', ...form });
  const xml = await (await fetch(server.url, { method: 'POST', body })).text();
  const valueOf = (name: string): string => new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1] ?? `no ${name} in ${xml}`;
  return [valueOf('AccessKeyId'), valueOf('SecretAccessKey'), valueOf('SessionToken')];
}

/** Starts each server in turn on the same drives. Each must accept its own users and those of the earlier servers. */
async function takeTurns(
  settings: Form,
  forms: readonly Form[],
  prepare: (server: ServerProcess) => Promise<void> = () => Promise.resolve(),
): Promise<void> {
  using folder = temporaryFolder('outsiders');
  const drives = [1, 2, 3, 4].map((number) => `${folder}/drive${number}`);
  for (const drive of drives) mkdirSync(drive);
  const known: (readonly [string, string, string])[] = [];
  for (const launch of [{ program: MINIO }, {}, { program: MINIO }]) {
    await using server = await ServerProcess.start(drives, { ...settings, MINIO_CI_CD: 'on' }, launch);
    if (known.length === 0) {
      await clientOf(server, ACCESS_KEY, SECRET_KEY).send(new CreateBucketCommand({ Bucket: 'docs' }));
      await prepare(server);
    }
    for (const form of forms) known.push(await signIn(server, form));
    for (const keys of known) await write(clientOf(server, ...keys));
    await server.end();
  }
  expect(known).toHaveLength(3 * forms.length);
}

it('OpenID credentials that mts or MinIO issued stay valid when the other serves the same drives, with policies from claims and from a role', async () => {
  await using provider = await OpenIdProvider.start({ ada: { policy: 'readwrite' } }, ['app', 'staff']);
  const of = (id: string, suffix = ''): Form => ({
    [`MINIO_IDENTITY_OPENID_CONFIG_URL${suffix}`]: provider.settingsUrl,
    [`MINIO_IDENTITY_OPENID_CLIENT_ID${suffix}`]: id,
    [`MINIO_IDENTITY_OPENID_CLIENT_SECRET${suffix}`]: `${id}-secret`,
  });
  const Action = 'AssumeRoleWithWebIdentity';
  const [app, staff] = [await provider.signIn('ada', 'app'), await provider.signIn('ada', 'staff')];
  const RoleArn = `arn:minio:iam:::role/${createHash('sha1').update('staff').digest('base64url')}`;
  await takeTurns({ ...of('app'), ...of('staff', '_STAFF'), MINIO_IDENTITY_OPENID_ROLE_POLICY_STAFF: 'readwrite' }, [
    { Action, WebIdentityToken: app.token },
    { Action, WebIdentityToken: staff.token, RoleArn },
  ]);
});

it('LDAP credentials that mts or MinIO issued stay valid when the other serves the same drives, with the policies of their groups', async () => {
  await using ldap = await LdapServer.start();
  const settings = Object.entries(ldap.settings).map(([key, value]) => [
    `MINIO_IDENTITY_LDAP_${key.toUpperCase()}`,
    value,
  ]);
  const forms = ['ada', 'zoë'].map((name) => ({
    Action: 'AssumeRoleWithLDAPIdentity',
    LDAPUsername: name,
    LDAPPassword: `${name}-secret`,
  }));
  await takeTurns(Object.fromEntries(settings) as Form, forms, async (server) => {
    await server.mts('idp', 'ldap', 'policy', 'attach', 'srv', 'readwrite', '--group', GROUP);
  });
});
