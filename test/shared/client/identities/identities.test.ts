import { expect, it } from 'vitest';
import { Identities, ldapLogin } from '../../../../src/shared/client/identities/index.js';
import { sealPayload, unsealPayload, writeZip } from '../../../../src/shared/encoding/index.js';
import { answer, withServer, type ReceivedRequest, type Reply } from '../../../support/doubles/fake-server.js';

/** The secret key of the client that `withServer` creates. */
const SECRET = 'sk';

const sealed = async (value: unknown): Promise<Reply> => {
  const body = await sealPayload(SECRET, Buffer.from(JSON.stringify(value)));
  return (_asked, response) => void response.writeHead(200).end(body);
};
const opened = async (asked: ReceivedRequest | undefined): Promise<unknown> =>
  JSON.parse((await unsealPayload(SECRET, asked?.body ?? Buffer.alloc(0))).toString());

it("the IAM client encrypts a new user's secret key with the caller's secret key", async () => {
  await withServer([answer(404, '{"Code":"XMinioAdminNoSuchUser"}'), answer(200)], async (s3, asked) => {
    await new Identities(s3).users.add('alice', 'alice12345');
    expect(asked[1]).toMatchObject({ method: 'PUT', url: '/minio/admin/v3/add-user?accessKey=alice' });
    expect(asked[1]?.body.includes('alice12345')).toBe(false);
    expect(await opened(asked[1])).toEqual({ secretKey: 'alice12345', status: 'enabled' });
  });
});

it('the client edits an access key whose policy it may not read only on mts, because MinIO would drop the policy', async () => {
  const denial = (server: string): Reply => answer(403, '{"Code":"AccessDenied","Message":"Denied."}', { server });
  await withServer([denial('MinIO'), denial('mts'), answer(204)], async (s3, asked) => {
    const edit = (): Promise<void> => new Identities(s3).accessKeys.edit('app', { newStatus: 'on' });
    await expect(edit()).rejects.toThrow('admin:ListServiceAccounts');
    await edit();
    expect(asked.map(({ method }) => method)).toEqual(['GET', 'GET', 'POST']);
  });
});

it('the IAM client decrypts the encrypted list of users that the server returns', async () => {
  const users = { alice: { status: 'enabled', policyName: 'readwrite' } };
  await withServer([await sealed(users)], async (s3) => {
    expect(await new Identities(s3).users.list()).toEqual(users);
  });
});

it('the IAM client treats an already attached policy as success', async () => {
  const refusal = answer(400, '{"Code":"XMinioAdminPolicyChangeAlreadyApplied","Message":"no change"}');
  await withServer([refusal], async (s3, asked) => {
    const { policies } = new Identities(s3);
    expect(await policies.attach(['readwrite'], { user: 'alice' })).toEqual({ policiesAttached: ['readwrite'] });
    expect(asked[0]?.url).toBe('/minio/admin/v3/idp/builtin/policy/attach');
    expect(await opened(asked[0])).toEqual({ policies: ['readwrite'], user: 'alice' });
  });
});

it('the IAM client requests several users with a repeated parameter', async () => {
  await withServer([await sealed({ timestamp: '2026-05-04T12:00:00Z' })], async (s3, asked) => {
    await new Identities(s3).policies.entities({ user: ['bob', 'alice'], policy: undefined });
    expect(asked[0]?.url).toBe('/minio/admin/v3/idp/builtin/policy-entities?user=alice&user=bob');
  });
});

it("the IAM client lists only the caller's keys if listing those of others is denied", async () => {
  const refusal = answer(403, '{"Code":"AccessDenied","Message":"Access Denied."}');
  const own = { alice: { serviceAccounts: null, stsKeys: null } };
  await withServer([refusal, await sealed(own), refusal], async (s3, asked) => {
    const { accessKeys } = new Identities(s3);
    expect(await accessKeys.list('visible', 'all')).toEqual(own);
    expect(asked.map(({ url }) => url.split('?')[1])).toEqual(['all=true&listType=all', 'listType=all']);
    await expect(accessKeys.list('all', 'all')).rejects.toMatchObject({ code: 'AccessDenied' });
  });
});

it('the IAM client falls back from import-iam-v2 to import-iam, which returns no report, on an older server', async () => {
  const unknown = answer(426, '{"Code":"XMinioAdminVersionMismatch","Message":"not known"}');
  await withServer([unknown, answer(200)], async (s3, asked) => {
    expect(await new Identities(s3).import(writeZip([]))).toBeUndefined();
    expect(asked.map(({ url }) => url)).toEqual(['/minio/admin/v3/import-iam-v2', '/minio/admin/v3/import-iam']);
  });
});

it('after an IAM import, the client disables the groups and access keys that the archive marks as disabled', async () => {
  const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));
  const archive = writeZip([
    { name: 'iam-assets/groups.json', bytes: json({ away: { status: 'disabled' }, staff: { status: 'enabled' } }) },
    { name: 'iam-assets/svcaccts.json', bytes: json({ old: { status: 'off' }, lost: { status: 'off' } }) },
  ]);
  const report = { added: { groups: ['away', 'staff'], serviceAccounts: ['old'] } };
  await withServer(
    [answer(200, JSON.stringify(report)), answer(200), await sealed({ impliedPolicy: true }), answer(204)],
    async (s3, asked) => {
      expect(await new Identities(s3).import(archive)).toEqual(report);
      expect(asked.slice(1).map(({ url }) => url.replace('/minio/admin/v3/', ''))).toEqual([
        'set-group-status?group=away&status=disabled',
        'info-service-account?accessKey=old',
        'update-service-account?accessKey=old',
      ]);
      expect(await opened(asked[3])).toEqual({ newStatus: 'off' });
    },
  );
});

it('the IAM client encrypts identity provider settings, and reports whether they take effect immediately', async () => {
  await withServer([answer(200, '', { 'x-minio-config-applied': 'true' }), answer(200)], async (s3, asked) => {
    const { providers } = new Identities(s3);
    expect(await providers.add('openid', 'dex', 'client_id=x client_secret=abc')).toBe(true);
    expect(await providers.remove('ldap', '')).toBe(false);
    expect(asked.map(({ method, url }) => `${method} ${url}`)).toEqual([
      'PUT /minio/admin/v3/idp-config/openid/dex',
      'DELETE /minio/admin/v3/idp-config/ldap/_',
    ]);
    expect((await unsealPayload(SECRET, asked[0]!.body)).toString()).toBe('client_id=x client_secret=abc');
  });
});

it('logs in with an LDAP user name and password, and reports why a login fails', async () => {
  const granted = `<AssumeRoleWithLDAPIdentityResponse><AssumeRoleWithLDAPIdentityResult><Credentials>
    <AccessKeyId>TMP</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken>
    </Credentials></AssumeRoleWithLDAPIdentityResult></AssumeRoleWithLDAPIdentityResponse>`;
  const refused =
    '<ErrorResponse><Error><Code>AccessDenied</Code><Message>wrong password</Message></Error></ErrorResponse>';
  await withServer(
    [answer(200, granted), answer(403, refused)],
    async (s3, asked) => {
      expect(await ldapLogin(s3, 'ada', 'a&b')).toEqual({
        accessKey: 'TMP',
        secretKey: 'secret',
        sessionToken: 'token',
      });
      expect(asked[0]).toMatchObject({ method: 'POST', url: '/' });
      expect(asked[0]?.headers.authorization).toBeUndefined();
      expect(asked[0]?.body.toString()).toContain('LDAPUsername=ada&LDAPPassword=a%26b');
      await expect(ldapLogin(s3, 'ada', 'x')).rejects.toMatchObject({ message: 'wrong password' });
    },
    { accessKey: '', secretKey: '' },
  );
});
