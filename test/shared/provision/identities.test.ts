/** The plans for users, groups, policies and access keys, against a fake server built from an IAM export. */
import { describe, expect, it } from 'vitest';
import { BUILT_IN_DOCUMENTS } from '../../../src/shared/policy/index.js';
import { applyPlan, exportServer, HOLD_POLICY, makePlan } from '../../../src/shared/provision/index.js';
import { fileOf, policyOf, statement } from './file-of.js';
import {
  READ,
  WRITE,
  NO_READ,
  NO_WRITE,
  DN,
  TOMORROW,
  ownKey,
  team,
  DISABLED,
  HELD,
  ann,
  bob,
  key,
  newKey,
  group,
  named,
  shown,
  serverWith,
  planOf,
  requestsOf,
  type Export,
} from './identity-server.js';

describe('--prune', () => {
  const removedBy = async (server: Export, file: object): Promise<string[]> =>
    (await planOf(server, file, { prunes: true })).changes.flatMap(({ action, name }) =>
      action === 'remove' ? name : [],
    );

  it('removes everything that the file does not declare, and asks for a confirmation of each', async () => {
    const { changes } = await planOf({ ...ownKey(), ...team('write') }, {}, { prunes: true });
    expect(changes.map(({ action, confirmation }) => `${action}: ${confirmation}`)).toEqual(
      Array(6).fill('remove: the file does not declare it'),
    );
    expect(changes.map(({ kind, name, fields }) => `${kind} ${name} ${shown(fields)}`)).toEqual([
      'policy deny []',
      'policy read []',
      'policy write []',
      'user ann [{field=policies before=[read]}]',
      'group team [{field=members before=[ann]},{field=policies before=[write]}]',
      'access key KEY [{field=user before=ann}]',
    ]);
  });

  it.each<[string, Export]>([
    ['an LDAP user', { stsuser_mappings: { [DN]: { policy: 'write, deny' } } }],
    ['an LDAP user of an older MinIO', { user_mappings: { [DN]: { policy: 'write,deny' } } }],
    ['an LDAP group', { group_mappings: { 'cn=staff,dc=example': { policy: 'write,deny' } } }],
  ])('keeps the policies of %s, including a Deny', async (_, server) => {
    expect(await removedBy(server, {})).toEqual(['read', 'ann']);
  });

  it.each<[string, Export, object, string[]]>([
    ['the policy of a declared user', {}, ann({}), ['deny', 'write']],
    ['the member and the policy of a declared group', team('deny'), group({ members: ['ann'] }), ['write']],
    ['the user of a declared access key', ownKey(), key({}), ['deny', 'write']],
    ['a declared policy', {}, named('deny', NO_READ), ['read', 'write', 'ann']],
    ['a built-in policy', { policies: { readonly: policyOf(READ) } }, ann({}), ['deny', 'write']],
    ['the key of an LDAP user', ownKey({ claims: { ldapUser: DN } }), ann({}), ['deny', 'write']],
    ['the key of an OpenID user', ownKey({ claims: { sub: 'eve' } }), ann({}), ['deny', 'write']],
    ['the key of site replication', { svcaccts: { 'site-replicator-0': {} } }, ann({}), ['deny', 'write']],
  ])('keeps what the file depends on or cannot declare: %s', async (_, server, file, removed) => {
    expect(await removedBy(server, file)).toEqual(removed);
  });

  it('takes a removed user out of a group that stays', async () => {
    const { changes } = await planOf(team('read'), group({}), { prunes: true });
    expect(changes.at(-1)?.fields).toEqual([{ field: 'members', before: ['ann'] }]);
  });
});

describe('the comparison of a provisioning file with the server', () => {
  const condition = (value: unknown): object => ({
    ...READ,
    Condition: { Bool: { 'aws:SecureTransport': [value] } },
  });

  it.each<[string, Export, object]>([
    ['omitted fields', { ...DISABLED, ...ownKey({ name: 'ci' }) }, { ...ann({}), ...key({}) }],
    ['the status "off"', ownKey({ status: 'off' }), key({ status: 'disabled' })],
    ['no attachment', { user_mappings: { ann: { policy: '' } } }, ann({ policies: [] })],
    ['the order of names', { user_mappings: { ann: { policy: 'write,read' } } }, ann({ policies: ['read', 'write'] })],
    ['a statement ID', {}, named('read', { ...READ, Sid: 'Read' })],
    [
      'the type of a condition value',
      { policies: { read: policyOf(condition(true)) } },
      named('read', condition('true')),
    ],
    ['an expiration in 1970', ownKey({ expiration: '1970-01-01T00:00:00Z' }), key({ expiration: 'never' })],
    ['a key that has expired later', ownKey({ expiration: '2002-01-01T00:00:00Z' }), key({ expiration: '2001-01-01' })],
    ['a key that has expired', ownKey({ expiration: '2001-01-01T00:00:00Z' }), key({ expiration: '2001-01-01' })],
    ['an empty session policy', ownKey({ sessionPolicy: { Version: '', Statement: null } }), key({ policy: {} })],
  ])('finds no change in %s', async (_, server, file) => {
    expect(await planOf(server, file)).toEqual({ changes: [], confirmations: [], warnings: [], steps: [] });
  });

  it.each<[Export, object, string]>([
    [{}, bob(), 'create bob [{field=secretKey after=(hidden, new)}]'],
    [{}, group({ status: 'disabled' }), 'create team [{field=status after=disabled}]'],
    [{}, group({}), 'create team []'],
    [DISABLED, ann({ status: 'enabled' }), 'update ann [{field=status before=disabled after=enabled}]'],
    [ownKey(), key({ expiration: TOMORROW }), `update KEY [{field=expiration after=${TOMORROW}}]`],
    [ownKey(), key({ name: 'never' }), 'update KEY [{field=name after=never}]'],
    [ownKey({ sessionPolicy: policyOf() }), key({ policy: {} }), 'update KEY [{field=policy before=[]}]'],
    [HELD, ann({}), `update ann [{field=hold before=${HOLD_POLICY}}]; remove ${HOLD_POLICY} []`],
  ])(
    'lists each change with its action, its name and the old and new values of its fields, without secrets (case %#)',
    async (server, file, text) => {
      const { changes } = await planOf(server, file);
      expect(changes.map(({ action, name, fields }) => `${action} ${name} ${shown(fields)}`).join('; ')).toBe(text);
    },
  );

  it('does not create an access key that has expired', async () => {
    expect(await planOf({}, newKey({ expiration: '2001-01-01' }))).toMatchObject({
      changes: [],
      warnings: ['Access key KEY is not created, because it expired at 2001-01-01T00:00:00Z.'],
    });
  });

  it.each<[string, Export, object]>([
    ['members: bob is not among the users of the file or the server; expected', {}, group({ members: ['bob'] })],
    ['policies: none is not among the policies', {}, group({ policies: ['none'] })],
    ['user: bob is not among the users', {}, newKey({ user: 'bob' })],
    ['secretKey: required, because KEY does not exist yet', {}, key({})],
    ['another user or access key has the name ann', {}, newKey({ accessKey: 'ann' })],
    ['another user or access key has the name KEY', ownKey({ claims: { sub: 'eve' } }), newKey()],
    ['root is the root user', {}, newKey({ accessKey: 'root' })],
    ['must not contain "=" or ","', {}, bob({ accessKey: DN })],
    ['accessKeys[0].expiration', ownKey(), key({ expiration: '9000-01-01' })],
    ['only the root user can give the root user', {}, newKey({ user: 'arn:aws:iam:::root' })],
  ])('refuses an invalid file with an error that contains "%s"', async (message, server, file) => {
    const credentials = { accessKey: message.startsWith('only the root') ? 'ann' : 'root' };
    await expect(planOf(server, file, { credentials })).rejects.toThrow(message);
  });

  it('gives the root user a new key only if the root user applies the file', async () => {
    expect((await planOf({}, newKey({ user: 'root' }))).changes).toHaveLength(1);
    await expect(planOf({}, newKey({ user: 'root' }), { credentials: { accessKey: 'ann' } })).rejects.toThrow(
      'root is not among the users',
    );
  });
});

describe('the admin requests that apply a file', () => {
  const CREATE_KEY = 'accessKeys.create {accessKey=KEY secretKey=key-secret targetUser=ann}';

  it.each<[string, Export, object, string[]]>([
    [
      'a new user',
      {},
      bob({ policies: ['read'] }),
      ['users.put bob bob-secret enabled', 'policies.replace [read] {user=bob}'],
    ],
    [
      'a new user, who cannot log in before the Deny of their group applies',
      { groups: { team: { members: [] } }, group_mappings: { team: { policy: 'deny' } } },
      { ...bob({ policies: ['read'] }), ...group({ members: ['bob'] }) },
      [
        'users.put bob RANDOM enabled',
        'policies.replace [read] {user=bob}',
        'groups.add team [bob]',
        'users.put bob bob-secret enabled',
      ],
    ],
    [
      'a new user, who cannot use the policies that were attached to the name before',
      { user_mappings: { bob: { policy: 'write' } } },
      bob({ policies: ['read'] }),
      ['users.put bob RANDOM enabled', 'policies.replace [read] {user=bob}', 'users.put bob bob-secret enabled'],
    ],
    ['a new secret key', {}, ann({ secretKey: 'new-secret' }), ['users.put ann new-secret enabled']],
    [
      'a user who is disabled before their policies change',
      {},
      ann({ status: 'disabled', policies: ['write'] }),
      ['users.setStatus ann disabled', 'import user_mappings ann {version=1 policy=write}'],
    ],
    [
      'a user who is enabled after their policies and secret key change',
      DISABLED,
      ann({ status: 'enabled', secretKey: 'new-secret', policies: ['write'] }),
      [
        'users.put ann new-secret disabled',
        'import user_mappings ann {version=1 policy=write}',
        'users.setStatus ann enabled',
      ],
    ],
    [
      'the end of an interrupted hold',
      HELD,
      ann({}),
      [`policies.create ${HOLD_POLICY}`, 'policies.replace [read] {user=ann}', `policies.remove ${HOLD_POLICY}`],
    ],
    ['a hold policy that no user has', { policies: HELD.policies }, ann({}), [`policies.remove ${HOLD_POLICY}`]],
    [
      'a new group, which has its policy and status before its members',
      {},
      group({ status: 'disabled', members: ['ann'], policies: ['write'] }),
      [
        'groups.add team []',
        'policies.replace [write] {group=team}',
        'groups.setStatus team disabled',
        'groups.add team [ann]',
      ],
    ],
    ['the policy of a group', team('read'), group({ policies: ['write'] }), ['policies.replace [write] {group=team}']],
    [
      'the policy of a disabled group',
      team('read', { status: 'disabled' }),
      group({ policies: ['write'] }),
      ['import group_mappings team {version=1 policy=write}'],
    ],
    [
      'a member whose user no longer exists',
      team('read', { members: ['gone'] }),
      group({ members: [] }),
      ['groups.remove team [gone]'],
    ],
    ['a new key', {}, newKey(), [CREATE_KEY]],
    [
      'a new key with restrictions',
      {},
      newKey({ name: 'ci', expiration: TOMORROW, policy: policyOf(READ) }),
      [
        `accessKeys.create {accessKey=KEY secretKey=key-secret name=ci expiration=${TOMORROW} targetUser=ann policy=[Allow s3:GetObject]}`,
      ],
    ],
    [
      'a new disabled key, whose secret is never valid',
      {},
      newKey({ status: 'disabled' }),
      [
        CREATE_KEY.replace('key-secret', 'RANDOM'),
        'accessKeys.edit KEY {newSecretKey=key-secret newStatus=off newPolicy={}}',
      ],
    ],
    [
      'a new key of a disabled user',
      DISABLED,
      newKey(),
      ['import svcaccts KEY {accessKey=KEY secretKey=key-secret parent=ann claims={} status=on}'],
    ],
    [
      'a key that keeps its policy while other fields change',
      ownKey({ sessionPolicy: policyOf(READ), name: 'old', expiration: TOMORROW }),
      key({ name: 'new', expiration: 'never' }),
      [
        'accessKeys.edit KEY {newStatus=on newPolicy=[Allow s3:GetObject] newName=new newExpiration=1970-01-01T00:00:00Z}',
      ],
    ],
    [
      'a key that is disabled before its user gets more permissions',
      ownKey(),
      { ...key({ status: 'disabled' }), ...named('read', READ, WRITE) },
      [
        'accessKeys.edit KEY {newStatus=off newPolicy={}}',
        'policies.create read [Allow s3:GetObject,Allow s3:PutObject]',
      ],
    ],
    [
      'a key that is enabled after its user has left a group',
      { ...ownKey({ status: 'off' }), ...team('write') },
      { ...key({ status: 'enabled' }), ...group({ members: [] }) },
      ['groups.remove team [ann]', 'accessKeys.edit KEY {newStatus=on newPolicy={}}'],
    ],
    ['a policy that changes alone', {}, named('deny', NO_WRITE), ['policies.create deny [Deny s3:PutObject]']],
    [
      'a policy whose new Deny comes first and whose old Deny ends last',
      {},
      { ...named('deny', NO_WRITE), ...newKey() },
      [
        'policies.create deny [Deny s3:GetObject,Deny s3:PutObject]',
        'policies.create deny [Deny s3:PutObject,Deny s3:GetObject]',
        CREATE_KEY,
        'policies.create deny [Deny s3:PutObject]',
      ],
    ],
    [
      'a policy with an invalid Allow of an older release, which the server would not take back',
      { policies: { write: policyOf(WRITE, statement('Allow', 's3:Unknown')) } },
      { ...named('write', NO_READ), ...newKey() },
      [
        'policies.create write [Allow s3:PutObject,Deny s3:GetObject]',
        'policies.create write [Deny s3:GetObject]',
        CREATE_KEY,
      ],
    ],
  ])('are ordered so that no step grants more than the old or the new state: %s', async (_, server, file, requests) => {
    const made = await requestsOf(server, file);
    expect(made.map((request) => request.replace(/(?<=in-progress) \[Deny.*/, ''))).toEqual(requests);
  });

  it('add thousands of members in parts, which fit the size limit of a request', async () => {
    const members = Array.from({ length: 1000 }, (_, index) => `user${index}`);
    const server = { ...team('read', { members: [] }), users: Object.fromEntries(members.map((name) => [name, {}])) };
    const parts = (await requestsOf(server, group({ members }))).map((request) => request.split(',').length);
    expect(parts).toEqual([400, 400, 200]);
  });

  it("keep a named policy within MinIO's size limit at every step, and the plan is refused if that is impossible", async () => {
    const denying = (first: number, count: number): object => ({
      ...NO_READ,
      Resource: Array.from({ length: count }, (_, index) => `arn:aws:s3:::logs/${first + index}`),
    });
    const [server, minio] = [{ policies: { deny: policyOf(denying(0, 600)) } }, { info: { services: {} } }];
    const { target } = serverWith(server, { minio });
    const sent: string[] = [];
    Object.assign(target.iam, { policies: { create: (_: string, text: string) => Promise.resolve(sent.push(text)) } });
    const { steps } = await makePlan(target, await fileOf({ ...named('deny', denying(1, 600)), ...bob() }));
    for (const step of steps) await step.run();
    expect(sent.map((text) => text.match(/logs/g)?.length)).toEqual([601, 601, 600]);
    await expect(planOf(server, named('deny', denying(0, 1000)), { minio })).rejects.toThrow('size limit');
    expect((await planOf(server, named('deny', denying(0, 1000)))).changes).toHaveLength(1);
  });

  it('disable a user before the removal, and remove policies last', async () => {
    const file = { policies: [{ name: 'write', policy: policyOf(WRITE) }] };
    expect(await requestsOf({ ...ownKey(), ...team('deny') }, file, { prunes: true })).toEqual([
      'users.setStatus ann disabled',
      'accessKeys.remove KEY',
      'users.remove ann',
      'groups.remove team []',
      'policies.remove deny',
      'policies.remove read',
    ]);
  });

  it('deny everything to a user while their old secret key could use new permissions', async () => {
    const server = { user_mappings: { ann: { policy: 'read,gone' } } };
    const [hold, ...others] = await requestsOf(server, ann({ secretKey: 'new-secret', policies: ['write'] }));
    expect(hold).toMatch(/^policies.create mts-apply-in-progress \[Deny admin:\*,.*Deny s3:\*/);
    expect(others).toEqual([
      `policies.replace [read,${HOLD_POLICY}] {user=ann}`,
      'users.put ann new-secret enabled',
      'policies.replace [write] {user=ann}',
      `policies.remove ${HOLD_POLICY}`,
    ]);
  });

  it.each([
    ['ann', true],
    ['bob', false],
  ])(
    'treat a key creation without a response as successful only if the key then exists for the right user: owner %s',
    async (parentUser, isAccepted) => {
      const responses = {
        'accessKeys.create': () => Promise.reject(new Error('no response')),
        'accessKeys.serviceAccount': () => Promise.resolve({ parentUser }),
      };
      expect(await requestsOf({}, newKey(), { responses }).then(() => 'accepted', String)).toBe(
        isAccepted ? 'accepted' : 'Error: Changing access key KEY failed: no response',
      );
    },
  );

  it('stop when the caller interrupts the run', async () => {
    const [{ target, requests }, file] = [serverWith({}), await fileOf(bob())];
    const interrupt = (): Promise<void> => Promise.reject(new Error('interrupted'));
    await expect(applyPlan(target, file, await makePlan(target, file), interrupt)).rejects.toThrow('interrupted');
    expect(requests).toEqual([]);
  });

  it('are followed by a comparison, which fails if the server has not stored a change', async () => {
    const [{ target }, file] = [serverWith({}), await fileOf(ann({ policies: [] }))];
    await expect(applyPlan(target, file, await makePlan(target, file), () => undefined)).rejects.toThrow(
      'The user ann still differs from the file (policies).',
    );
  });
});

describe('the temporary deny-all policy (hold) for a user', () => {
  const JOIN = group({ members: ['ann'], policies: ['write'] });

  it.each<[string, boolean, Export, object]>([
    ['one attachment replaces a Deny', false, {}, ann({ policies: ['deny'] })],
    ['a group with a Deny is joined', false, {}, group({ members: ['ann'], policies: ['deny'] })],
    ['only allowing policies come and go', false, {}, { ...ann({ policies: [] }), ...JOIN }],
    [
      'the name of a key and an attachment change',
      false,
      ownKey(),
      { ...key({ name: 'ci' }), ...ann({ policies: ['write'] }) },
    ],
    [
      'a disabled key and an attachment change',
      false,
      ownKey({ status: 'off' }),
      { ...key({ secretKey: 'new-secret' }), ...ann({ policies: ['write'] }) },
    ],
    ['a new policy with a Deny is attached', false, {}, { ...named('new', NO_WRITE), ...ann({ policies: ['new'] }) }],
    [
      'the secret key changes, and another member joins a group',
      false,
      team('deny'),
      {
        users: [
          { accessKey: 'ann', secretKey: 'new-secret' },
          { accessKey: 'bob', secretKey: 'bob-secret' },
        ],
        ...group({ members: ['ann', 'bob'] }),
      },
    ],
    [
      'a disabled user changes in several steps',
      false,
      DISABLED,
      ann({ secretKey: 'new-secret', policies: ['write'] }),
    ],
    ['a Deny is attached while a group is joined', true, {}, { ...ann({ policies: ['deny'] }), ...JOIN }],
    [
      'a group with a Deny is left while a policy is detached',
      true,
      team('deny'),
      { ...ann({ policies: [] }), ...group({ members: [] }) },
    ],
    [
      'the secret of a key and an attachment change',
      true,
      ownKey(),
      { ...key({ secretKey: 'new-secret' }), ...ann({ policies: ['write'] }) },
    ],
    [
      'the secret key and an attached policy change',
      true,
      {},
      { ...ann({ secretKey: 'new-secret' }), ...named('read', WRITE) },
    ],
    ['a policy is extended and detached', true, {}, { ...ann({ policies: [] }), ...named('read', READ, WRITE) }],
    [
      'a group is enabled while a policy is detached',
      true,
      team('write', { status: 'disabled' }),
      { ...ann({ policies: [] }), ...group({ status: 'enabled' }) },
    ],
    ['a group gets a policy while it is left', true, team(''), group({ members: [], policies: ['write'] })],
  ])(
    'is used only if no order of requests avoids granting too much in between: %s (needed: %s)',
    async (_, isHeld, server, file) => {
      expect((await planOf(server, file)).warnings).toEqual(
        isHeld ? [`All requests of user ann are denied until the run ends, by the policy ${HOLD_POLICY}.`] : [],
      );
    },
  );
});

describe('the export', () => {
  const exported = (server: Export): ReturnType<typeof exportServer> => exportServer(serverWith(server).target);

  it('is a provisioning file with sorted entries and one environment variable for each secret, without expired keys or dangling references', async () => {
    const { document, warnings } = await exported({
      policies: { readonly: BUILT_IN_DOCUMENTS['readonly']!, writeonly: policyOf(READ) },
      users: { 'a.b': {}, 'a-b': { status: 'disabled' } },
      user_mappings: { ann: { policy: 'gone,read' } },
      ...team('gone', { members: ['ann', 'gone'] }),
      svcaccts: {
        OLD: { parent: 'ann', expiration: '2001-01-01T00:00:00Z' },
        SOON: { parent: 'ann', expiration: TOMORROW },
        ALWAYS: { parent: 'ann' },
      },
    });
    expect(warnings).toEqual([]);
    expect(document).toEqual({
      policies: ['deny', 'read', 'write', 'writeonly'].map((name) => expect.objectContaining({ name }) as unknown),
      users: [
        { accessKey: 'a-b', secretKey: '$(env:SECRET_KEY_A_B)', status: 'disabled', policies: [] },
        { accessKey: 'a.b', secretKey: '$(env:SECRET_KEY_A_B_2)', status: 'enabled', policies: [] },
        { accessKey: 'ann', secretKey: '$(env:SECRET_KEY_ANN)', status: 'enabled', policies: ['read'] },
      ],
      groups: [{ name: 'team', status: 'enabled', members: ['ann'], policies: [] }],
      accessKeys: [
        { accessKey: 'ALWAYS', user: 'ann', secretKey: '$(env:SECRET_KEY_ALWAYS)', status: 'enabled' },
        {
          accessKey: 'SOON',
          user: 'ann',
          secretKey: '$(env:SECRET_KEY_SOON)',
          status: 'enabled',
          expiration: TOMORROW,
        },
      ],
    });
  });

  it.each<Export>([ownKey({ claims: { ldapUser: DN } }), { stsuser_mappings: { [DN]: { policy: 'read' } } }])(
    'warns that it omits the entries of external users: %j',
    async (server) => expect((await exported(server)).warnings).toEqual([expect.stringContaining('not exported')]),
  );

  it('is refused while a user has the temporary deny-all policy of a running or interrupted run', async () => {
    await expect(exported(HELD)).rejects.toThrow('is running or was interrupted');
  });
});
