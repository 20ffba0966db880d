/** Revocations that take effect at another time than the file states, or on another site than the one that got it. */
import { describe, expect, it } from 'vitest';
import { minioPolicy } from '../../../src/shared/policy/index.js';
import { policyOf } from './file-of.js';
import {
  ann,
  bob,
  DISABLED,
  group,
  key,
  named,
  ownKey,
  planOf,
  READ,
  requestsOf,
  team,
  WRITE,
} from './identity-server.js';

describe('an expiration of an access key that is too early for the server to accept', () => {
  it.each([
    [10, expect.stringContaining('before its expiration') as string],
    [-10, undefined],
  ])(
    'removes the key, and needs a confirmation only if the expiration is still in the future: in %i minutes',
    async (minutes, confirmation) => {
      const expiration = new Date(Date.now() + minutes * 60_000).toISOString();
      expect((await planOf(ownKey(), key({ expiration }))).changes).toMatchObject([{ action: 'remove', confirmation }]);
    },
  );
});

describe('provisioning a MinIO site that cannot reach a peer site', () => {
  const [ONLINE, OFFLINE] = [{ peers: ['two'] }, { peers: ['two'], obstacle: 'MinIO cannot reach site two' }];
  const server = { ...ownKey(), ...team('write') };
  const run = (file: object, states: object[], prunes = false): Promise<string[]> =>
    requestsOf(server, file, {
      prunes,
      minio: { info: { services: { ldap: {} } }, isSite: true },
      responses: { 'sites.reach': () => Promise.resolve(states.shift()) },
    });

  it.each([
    ann({ status: 'disabled' }),
    ann({ secretKey: 'another-secret' }),
    ann({ policies: [] }),
    ann({ policies: ['read', 'deny'] }),
    group({ members: [] }),
    group({ status: 'disabled' }),
    key({ policy: policyOf(READ) }),
    key({ status: 'disabled' }),
    named('read', WRITE),
    { groups: [{ name: 'blocked', members: ['ann'], policies: ['deny'] }] },
    { groups: [{ name: 'blocked', members: ['ann'], status: 'disabled' }] },
  ])('refuses a file that takes access away, and changes nothing: %j', (file) =>
    expect(run(file, [OFFLINE])).rejects.toThrow(/Nothing was changed.*site two/),
  );

  it('refuses to prune', () => expect(run(ann({}), [OFFLINE], true)).rejects.toThrow('Nothing was changed'));

  it.each([bob(), ann({ policies: ['read', 'write'] }), key({ description: 'new' }), named('read', READ, WRITE)])(
    'applies a file that takes no access away: %j',
    async (file) => expect(await run(file, [OFFLINE])).not.toEqual([]),
  );

  it('fails if the peer is lost during the run', () =>
    expect(run(ann({ policies: [] }), [ONLINE, OFFLINE])).rejects.toThrow('may not be in force on all sites'));
});

describe('an access key that is already disabled on a MinIO site', () => {
  const run = (responses: Record<string, object>): Promise<string[]> =>
    requestsOf(ownKey({ status: 'off' }), key({ status: 'disabled' }), {
      minio: { info: { services: { ldap: {} } }, isSite: true },
      responses: Object.fromEntries(Object.entries(responses).map(([name, one]) => [name, () => Promise.resolve(one)])),
    });
  const differing = (name: string): Record<string, object> => ({
    'sites.status': { UserStats: { [name]: { one: { UserInfoMismatch: true }, two: { UserInfoMismatch: true } } } },
  });

  it('is disabled again if a peer has another status', async () =>
    expect(await run(differing('KEY'))).toEqual([expect.stringMatching(/^accessKeys.edit KEY .*newStatus=off/)]));

  it('is not changed if the sites differ only in another access key', async () =>
    expect(await run(differing('OTHER'))).toEqual([]));

  it('fails the run if a peer is offline', () =>
    expect(run({ 'sites.reach': { peers: ['two'], obstacle: 'offline' } })).rejects.toThrow('Start the missing site'));
});

describe('a disabled user of a MinIO site', () => {
  const options = {
    minio: { info: { services: { ldap: {} } }, isSite: true },
  };

  it('keeps a record of the removal of their last policy, so that no peer restores it', async () => {
    expect(await requestsOf(DISABLED, ann({ policies: [] }), options)).toEqual([
      'import user_mappings ann {version=1 policy=,}',
      'users.awaitPeerPolicies [ann] {isRequired=true}',
    ]);
  });

  it('has their policies compared with those on the peer sites, even if this site already matches the file', async () => {
    const file = ann({ status: 'disabled', policies: ['read'] });
    expect(await requestsOf(DISABLED, file, options)).toEqual(['users.awaitPeerPolicies [ann] {isRequired=false}']);
    expect(await requestsOf(DISABLED, file, { minio: { ...options.minio, isSite: false } })).toEqual([]);
    expect(await requestsOf(DISABLED, file)).toEqual([]);
  });

  it('has their policies compared with those on the peer sites before the first write of a run that enables them', async () => {
    const [first, ...writes] = await requestsOf(DISABLED, ann({ status: 'enabled', policies: ['write'] }), options);
    expect(first).toBe('users.awaitPeerPolicies [ann] {isRequired=false}');
    expect(writes.at(-1)).toBe('users.put ann ann-secret enabled');
  });

  it('is compared with the peers in one request for 200 users, not in one request for each', async () => {
    const names = Array.from({ length: 200 }, (_, index) => `user-${index}`);
    const server = { users: Object.fromEntries(names.map((name) => [name, DISABLED.users.ann])) };
    const file = { users: names.map((accessKey) => ({ accessKey, status: 'disabled' })) };
    expect(await requestsOf(server, file, options)).toEqual([expect.stringContaining('user-199')]);
  });

  it.each([[['write']], [['read', 'deny']]])(
    'is not enabled together with a loss of permissions if they have an active access key, because the peers may still have the former policies: %j',
    async (policies) => {
      const file = ann({ status: 'enabled', policies });
      await expect(planOf({ ...DISABLED, ...ownKey() }, file, options)).rejects.toThrow('access key KEY');
      expect((await planOf({ ...DISABLED, ...ownKey({ status: 'off' }) }, file, options)).changes).toHaveLength(1);
      expect((await planOf({ ...DISABLED, ...ownKey() }, file)).changes).toHaveLength(1);
    },
  );

  it('can be enabled together with a gain of permissions, even if they have an active access key', async () => {
    const file = ann({ status: 'enabled', policies: ['read', 'write'] });
    expect((await planOf({ ...DISABLED, ...ownKey() }, file, options)).changes).toHaveLength(1);
  });
});

it.each([
  ['Deny', 'Resource', '*secret*'],
  ['Allow', 'NotResource', '*secret*'],
  ['Allow', 'Resource', 'secret*'],
])(
  'a resource with a leading wildcard is sent to MinIO in the form that grants less: %s with %s',
  (Effect, field, pattern) => {
    const { Statement } = minioPolicy(policyOf({ Effect, Action: 's3:GetObject', [field]: '*secret*' }), false);
    expect(Statement).toMatchObject([{ [field]: [`arn:aws:s3:::${pattern}`] }]);
  },
);

describe('empty text in a policy for MinIO, as an unset variable of a template leaves it', () => {
  it.each([{ Condition: '' }, { Action: 'kms:*', Resource: '' }])(
    'is refused where MinIO would read it as no restriction: %j',
    (fields) => {
      expect(() => minioPolicy(policyOf({ ...READ, ...fields }), false)).toThrow('must not be empty');
    },
  );

  it('is dropped from a field that restricts nothing', () => {
    expect(minioPolicy(policyOf({ ...READ, Sid: '' }), false).Statement[0]).not.toHaveProperty('Sid');
  });
});
