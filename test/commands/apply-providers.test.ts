// @module-tag system
/** `mts apply` with the credentials of an OpenID role or an LDAP user, whose policies and groups only the server knows. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { policyOf, statement } from '../shared/provision/file-of.js';
import { runMts, type Ended } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { LdapServer } from '../support/services/ldap-server.js';
import { OpenIdProvider } from '../support/services/openid-provider.js';
import { until } from '../support/wait.js';

/** Returns a function that applies a file with the temporary credentials of a login. */
async function loggedIn(
  { url }: ServerProcess,
  folder: string,
  login: Record<string, string>,
): Promise<(file: object) => Promise<Ended>> {
  const body = new URLSearchParams({ Version: '2011-06-15', ...login });
  const xml = await until(async () => {
    const response = await fetch(url, { method: 'POST', body });
    const text = await response.text();
    return response.ok && text;
  });
  const keys = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map(
    (name) => new RegExp(`<${name}>([^<]*)`).exec(xml)?.[1],
  );
  return (file) => {
    writeFileSync(join(folder, 'file'), JSON.stringify(file));
    return runMts(['apply', 't', join(folder, 'file')], { MC_HOST_t: url.replace('//', `//${keys.join(':')}@`) });
  };
}

it("a caller with an OpenID role can narrow another admin policy, but not the role's own, which would lock it out", async () => {
  using folder = temporaryFolder('apply-providers');
  await using provider = await OpenIdProvider.start({ ada: {} }, ['staff']);
  await using server = await ServerProcess.start([join(String(folder), 'drive')], {
    MINIO_CI_CD: '1',
    MINIO_IDENTITY_OPENID_CONFIG_URL: provider.settingsUrl,
    MINIO_IDENTITY_OPENID_CLIENT_ID: 'staff',
    MINIO_IDENTITY_OPENID_ROLE_POLICY: 'consoleAdmin',
  });
  const run = await loggedIn(server, String(folder), {
    Action: 'AssumeRoleWithWebIdentity',
    WebIdentityToken: (await provider.signIn('ada', 'staff')).token,
    RoleArn: `arn:minio:iam:::role/${createHash('sha1').update('staff').digest('base64url')}`,
  });
  const apply = (name: string, action: string): Promise<Ended> =>
    run({ policies: [{ name, policy: policyOf(statement('Allow', action)) }] });

  for (const action of ['admin:*', 'admin:ListUsers'])
    expect(await apply('helpdesk', action)).toMatchObject({ code: 0, stderr: '' });
  expect((await apply('consoleAdmin', 'admin:ListUsers')).stderr).toContain('would lock out');
});

it('mts apply refuses a bucket policy that denies an LDAP caller by name, group or condition', async () => {
  using folder = temporaryFolder('apply-providers');
  await using ldap = await LdapServer.start();
  const settings = Object.entries(ldap.settings).map(
    ([name, value]) => [`MINIO_IDENTITY_LDAP_${name.toUpperCase()}`, value] as const,
  );
  await using server = await ServerProcess.start([join(String(folder), 'drive')], {
    MINIO_CI_CD: '1',
    ...Object.fromEntries(settings),
  });
  const root = { MC_HOST_t: server.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  const attach = 'idp ldap policy attach t consoleAdmin --user uid=ada,ou=People,dc=example,dc=org'.split(' ');
  await until(async () => (await runMts(attach, root)).code === 0);
  const apply = await loggedIn(server, String(folder), {
    Action: 'AssumeRoleWithLDAPIdentity',
    LDAPUsername: 'ada',
    LDAPPassword: 'ada-secret',
  });
  const deny = (AWS: string, more = {}): Promise<Ended> => {
    const fields = { Principal: { AWS }, Resource: ['arn:aws:s3:::logs', 'arn:aws:s3:::logs/*'], ...more };
    return apply({ buckets: [{ name: 'logs', policy: policyOf(statement('Deny', 's3:*', fields)) }] });
  };

  for (const principal of ['ada', 'cn=readers,ou=groups,dc=example,dc=org'])
    expect((await deny(principal)).stderr).toContain('would lock out');
  expect((await deny('*', { Condition: { StringEquals: { 'ldap:username': 'ada' } } })).stderr).toContain(
    'would lock out',
  );
  expect(await deny('cn=others,ou=groups,dc=example,dc=org')).toMatchObject({ code: 0, stderr: '' });
});
