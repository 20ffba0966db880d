/**
 * The checks before a provisioning run first writes: for temporary deny-all policies (holds) that an interrupted run
 * left, for LDAP, and for the caller's own access.
 */
import { describe, expect, it } from 'vitest';
import { checkBucketLockout } from '../../../src/shared/provision/identities/lockout.js';
import { HOLD_POLICY, type Plan } from '../../../src/shared/provision/index.js';
import { policyOf, statement } from './file-of.js';
import {
  READ,
  WRITE,
  NO_READ,
  MANAGE,
  DN,
  TOMORROW,
  NEXT_WEEK,
  ownKey,
  team,
  HELD,
  ann,
  bob,
  key,
  newKey,
  group,
  named,
  serverWith,
  planOf,
  requestsOf,
  type Export,
} from './identity-server.js';

describe('the temporary deny-all policy (hold) that an interrupted run left on a user', () => {
  const LEAVE = group({ members: [], policies: ['write'] });

  it('stays if the file does not declare that user', async () => {
    expect(await planOf(HELD, named('write', WRITE))).toMatchObject({
      changes: [],
      steps: [],
      warnings: [expect.stringContaining('user ann')],
    });
    expect(await requestsOf(HELD, group({ members: ['ann'] }))).toEqual([
      'groups.add team []',
      'groups.add team [ann]',
    ]);
  });

  it("is not deleted when another user's hold ends", async () => {
    const server = {
      ...HELD,
      users: { bob: { secretKey: 'bob-secret' } },
      user_mappings: { ...HELD.user_mappings, bob: { policy: HOLD_POLICY } },
    };
    expect((await requestsOf(server, bob())).slice(1)).toEqual(['policies.replace [] {user=bob}']);
  });

  it('is removed from a user that the file does not declare only if the file is the one whose interrupted run attached it', async () => {
    const [marker = ''] = /mts-apply-in-progress-\w+/.exec((await requestsOf(team(''), LEAVE)).join()) ?? [];
    const server = {
      ...team('write', { members: [] }),
      policies: { ...HELD.policies, [marker]: policyOf(NO_READ) },
      user_mappings: { ann: { policy: `read,${HOLD_POLICY},${marker}` } },
    };
    expect(await requestsOf(server, named('write', WRITE))).toEqual([]);
    for (const file of [LEAVE, ann({})])
      expect((await requestsOf(server, file)).slice(-3)).toEqual([
        'policies.replace [read] {user=ann}',
        `policies.remove ${HOLD_POLICY}`,
        `policies.remove ${marker}`,
      ]);
  });
});

describe('provisioning a MinIO server that uses LDAP', () => {
  const minio = { info: { services: { ldap: { status: 'online' } } } };

  it.each<[string, Export, object]>([
    ['users[0]', {}, ann({ policies: ['write'] })],
    ['groups[0]', team('read'), group({ policies: ['write'] })],
    ['accessKeys[0]', {}, newKey()],
  ])(
    'refuses a change that MinIO would apply to an LDAP name instead of a built-in one: %s',
    async (place, server, file) => {
      await expect(planOf(server, file, { minio })).rejects.toThrow(`${place}: MinIO uses LDAP`);
      expect((await planOf(server, file, { minio: { info: { services: { ldap: {} } } } })).changes).toHaveLength(1);
    },
  );

  it('is assumed if the server does not report whether it uses LDAP, so a change of a user is refused', async () => {
    await expect(planOf({}, ann({ policies: [] }), { minio: {} })).rejects.toThrow('admin:ServerInfo');
  });

  it('accepts changes of policies, new access keys of the root user, and changes of existing access keys', async () => {
    const keys = [
      { accessKey: 'KEY', user: 'ann', status: 'disabled' },
      { accessKey: 'NEW', user: 'root', secretKey: 'new-secret' },
    ];
    const file = { ...ann({ policies: ['read'] }), ...named('write', READ), accessKeys: keys };
    expect((await planOf(ownKey(), file, { minio })).changes).toHaveLength(3);
  });
});

describe('the caller who applies a file', () => {
  const FROM_OFFICE = { ...MANAGE, Condition: { IpAddress: { 'aws:SourceIp': ['192.0.2.0/24'] } } };
  const ADMIN = {
    policies: { manage: policyOf(MANAGE), spare: policyOf(MANAGE) },
    user_mappings: { ann: { policy: 'manage' } },
  };
  const token = (claims: object): string =>
    [{ alg: 'HS512' }, claims, ''].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const CALLERS = {
    user: { accessKey: 'ann' },
    key: { accessKey: 'KEY' },
    session: { accessKey: 'TEMPORARY', sessionToken: token({ parent: 'ann' }) },
    ldap: { accessKey: 'TEMPORARY', sessionToken: token({ parent: DN, ldapUser: DN }) },
    root: { accessKey: 'root' },
  };
  type Row = [string, keyof typeof CALLERS, Export, object];
  const planAs = (caller: Row[1], server: Export, file: object): Promise<Plan> =>
    planOf({ ...ADMIN, ...server }, file, { credentials: CALLERS[caller] });

  it.each<Row>([
    ['the secretKey of ann would change', 'user', {}, ann({ secretKey: 'new-secret' })],
    ['the status of ann would change', 'session', {}, ann({ status: 'disabled' })],
    ['the status of KEY would change', 'key', ownKey(), key({ status: 'disabled' })],
    ['the key would expire earlier', 'key', ownKey({ expiration: NEXT_WEEK }), key({ expiration: TOMORROW })],
    ['they could lose admin:ExportIAM.', 'user', {}, named('manage', FROM_OFFICE)],
    [
      'they could lose admin:CreateUser.',
      'session',
      {},
      named('manage', MANAGE, statement('Deny', 'admin:CreateUser')),
    ],
    ['they could lose admin:ExportIAM.', 'ldap', {}, named('spare', READ)],
    ['they could lose admin:ExportIAM.', 'key', ownKey({ claims: { sub: 'eve' } }), named('spare', READ)],
    [
      'they could lose admin:ExportIAM during the change',
      'user',
      {},
      { ...ann({ policies: [] }), ...group({ members: ['ann'], policies: ['spare'] }) },
    ],
    [
      'the permissions of ann cannot be changed in one step',
      'user',
      {},
      { ...ann({ policies: ['manage', 'deny'] }), ...group({ members: ['ann'] }) },
    ],
    ['a group of ann would be disabled', 'user', {}, group({ members: ['ann'], status: 'disabled' })],
  ])('is refused a change that would lock them out: %s (caller: %s)', async (reason, caller, server, file) => {
    await expect(planAs(caller, server, file)).rejects.toThrow(`whose credentials apply it: ${reason}`);
  });

  it('is checked for a lockout against the policies that the server reports for them, if their LDAP groups are unknown', async () => {
    const server = {
      policies: { manage: policyOf(MANAGE, READ), spare: policyOf(MANAGE, WRITE) },
      group_mappings: { 'cn=a,dc=example': { policy: 'manage' }, 'cn=b,dc=example': { policy: 'spare' } },
    };
    const options = { credentials: CALLERS.ldap, minio: { account: policyOf(MANAGE, READ) } };
    expect((await planOf(server, named('spare', READ), options)).changes).toHaveLength(1);
    await expect(planOf(server, named('manage', READ), options)).rejects.toThrow('would lock out');
  });

  it('is checked against their attached policies before any change if the server is MinIO, which cannot simulate requests', async () => {
    const server = { policies: { read: policyOf(statement('Allow', 'admin:CreateUser')) } };
    const options = { credentials: CALLERS.user, minio: {} };
    expect(await requestsOf(server, bob(), options)).toEqual(['users.put bob bob-secret enabled']);
    await expect(requestsOf(server, bob({ policies: ['write'] }), options)).rejects.toThrow(
      'admin:AttachUserOrGroupPolicy',
    );
  });

  it.each<[string, object]>([
    ['its login name', { Principal: { AWS: ['Eve'] } }],
    ['its DN', { Principal: { AWS: [DN] } }],
    ['a group that it may be in', { Principal: { AWS: ['cn=a,dc=example'] } }],
    ['its ldap:user', { Principal: '*', Condition: { StringEquals: { 'ldap:user': [DN] } } }],
  ])(
    'is refused a bucket policy that could lock them out, if they are an LDAP user and the server cannot simulate the request: a Deny that matches %s',
    async (_, more) => {
      const server = { group_mappings: { 'cn=a,dc=example': { policy: 'read' } } };
      const { target } = serverWith(server, { credentials: CALLERS.ldap });
      const check = (part: object): Promise<void> =>
        checkBucketLockout(target, new Map([['logs', [{ ...statement('Deny', 's3:*'), ...part }]]]), undefined);
      await expect(check(more)).rejects.toThrow('could deny them');
      await check({ Principal: { AWS: ['other'] } });
    },
  );

  it('cannot remove their own user with --prune', async () => {
    await expect(planOf(ADMIN, {}, { credentials: CALLERS.user, prunes: true })).rejects.toThrow(
      'ann would be removed',
    );
  });

  it.each<Row>([
    ['replace its policy in one request', 'user', {}, ann({ policies: ['spare'] })],
    ['change a policy that it does not have', 'user', {}, named('spare', READ)],
    [
      'keep a condition that it has',
      'user',
      { policies: { manage: policyOf(FROM_OFFICE) } },
      named('manage', FROM_OFFICE, READ),
    ],
    ['extend the lifetime of its key', 'key', ownKey({ expiration: TOMORROW }), key({ expiration: NEXT_WEEK })],
    ['restrict its key to the admin API', 'key', ownKey(), key({ policy: policyOf(MANAGE) })],
    ['change a policy without admin actions', 'ldap', {}, named('read', WRITE)],
    ['change any policy', 'root', {}, named('manage', READ)],
  ])('may make a change that does not lock them out: %s (caller: %s)', async (_, caller, server, file) => {
    expect((await planAs(caller, server, file)).changes).toHaveLength(1);
  });
});
