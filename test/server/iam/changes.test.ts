/** Two servers on the same drives, each with its own in-memory copy of the identities. */
import { describe, expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import {
  addAccessKey,
  adoptRoot,
  attachPolicies,
  Authority,
  Changes,
  detachPolicies,
  exportIdentities,
  Identities,
  Grantor,
  importIdentities,
  joinGroup,
  leaveGroup,
  putPolicy,
  putUser,
  readArchiveFile,
  removePolicy,
  removeUser,
  setGroupStatus,
  setUserStatus,
  updateAccessKey,
  type ArchiveKind,
  type Draft,
  type IdentityArchive,
  type IamDocuments,
} from '../../../src/server/iam/index.js';
import { NO_SOURCES } from '../../support/doubles/no-sources.js';
import type { Held } from '../../../src/engine/cluster/index.js';
import { heldLock } from '../../support/doubles/held-lock.js';

const NOW = Date.parse('2026-06-01T00:00:00Z');
const ROOT = { accessKey: 'root', secretKey: 'root-secret' };
const clock = { now: () => NOW };
const READS = { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource: '*' }] };
const FOR_EVER = { groups: [], claims: {} };

async function validated(files: object): Promise<IdentityArchive> {
  const parts = Object.entries(files).map(([kind, entries]) =>
    readArchiveFile(kind as ArchiveKind, JSON.stringify(entries)),
  );
  return (await Promise.all(parts)).reduce((archive, part) => ({ ...archive, ...part }), {});
}

interface Server {
  readonly identities: Identities;
  readonly authority: Authority;
  readonly change: <T>(work: (draft: Draft) => Promise<T>) => Promise<T>;
}

/** Servers that share simulated drives, on which every call is asynchronous. */
function openServers(
  count: number,
  onStep: () => void = () => undefined,
): { readonly drives: Map<string, Uint8Array>; readonly servers: readonly Server[] } {
  const drives = new Map<string, Uint8Array>();
  let busy: Promise<unknown> = Promise.resolve();
  const moment = (): Promise<void> => new Promise<void>((resolve) => setImmediate(resolve)).then(onStep);
  const documents: IamDocuments = {
    async *list(folder) {
      await moment();
      for (const [path, bytes] of drives)
        if (path.startsWith(folder)) yield { path, tag: Buffer.from(bytes).toString() };
    },
    read: (path) => moment().then(() => drives.get(path)),
    write: (path, bytes) => moment().then(() => void drives.set(path, bytes)),
    remove: (path) => moment().then(() => void drives.delete(path)),
  };
  const all = Array.from({ length: count }, () => new Identities(documents, silentLog));
  const servers = all.map((identities): Server => {
    const changes = new Changes({
      identities,
      documents,
      root: ROOT.accessKey,
      clock,
      refresh: async () => void (await identities.refresh()),
      exclusively: <T>(work: (lock: Held) => Promise<T>) => {
        const done = busy.then(() => work(heldLock()));
        busy = done.catch(() => undefined);
        return done;
      },
      announce: async (paths) => {
        // Another process loads the documents of one notification in any order.
        for (const other of all.filter((one) => one !== identities))
          for (const path of paths.toSorted().toReversed()) await other.learn([path]);
      },
    });
    const authority = new Authority(ROOT, identities, clock, () => NO_SOURCES);
    return { identities, authority, change: (work) => changes.make(work) };
  });
  return { drives, servers };
}

const importAs = ({ authority, change }: Server, archive: Parameters<typeof validated>[0]) =>
  change(async (draft) => {
    const root = new Grantor(authority, draft, authority.requester(ROOT.accessKey, '', { isLocal: false }), () => true);
    return importIdentities(draft, await validated(archive), root);
  });

const mayRead = ({ authority }: Server, accessKey: string): boolean => {
  const who = authority.requester(accessKey, '', { isLocal: false });
  return (
    authority.decide(who, { action: 's3:GetObject', bucket: 'docs', key: 'a', conditionValues: () => undefined }) ===
    'allowed'
  );
};

describe('a change of identities', () => {
  it('takes effect on every server once it is acknowledged', async () => {
    const { servers } = openServers(3);
    const [first, second, third] = servers as [Server, Server, Server];
    await first.change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    await second.change((draft) => putPolicy(draft, 'reads', READS));
    await third.change((draft) => attachPolicies(draft, { user: 'alice' }, ['reads']));
    const { accessKey } = await first.change((draft) => addAccessKey(draft, { ...FOR_EVER, user: 'alice' }));
    for (const server of servers) {
      expect([mayRead(server, 'alice'), mayRead(server, accessKey)]).toEqual([true, true]);
    }

    await second.change((draft) => detachPolicies(draft, { user: 'alice' }, ['reads']));
    for (const server of servers) expect(mayRead(server, accessKey)).toBe(false);
    await third.change((draft) => setUserStatus(draft, 'alice', false));
    for (const { authority } of servers) expect(() => authority.secretOf('alice')).toThrow('disabled');
    await first.change((draft) => removeUser(draft, 'alice'));
    for (const { authority } of servers)
      expect([authority.secretOf('alice'), authority.secretOf(accessKey)]).toEqual([undefined, undefined]);
  });

  it('does not overwrite concurrent changes', async () => {
    const { servers } = openServers(2);
    const names = Array.from({ length: 30 }, (_, index) => `user${index}`);
    await Promise.all(
      names.map((name, index) =>
        servers[index % 2]!.change(async (draft) => {
          await putUser(draft, name, { secretKey: 'long-enough', isEnabled: true });
          await joinGroup(draft, 'all', [name]);
        }),
      ),
    );
    for (const { identities } of servers)
      expect([...identities.directory().groups.get('all')!.members].sort()).toEqual([...names].sort());
  });

  it('that a server was not notified of is found by its next refresh', async () => {
    const { drives, servers } = openServers(2);
    const [first, second] = servers as [Server, Server];
    await second.identities.load();
    await first.change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    drives.set('groups/staff/members.json', Buffer.from('{"members":["alice"]}'));
    expect(await second.identities.refresh()).toContain('groups/staff/members.json');
    expect(second.identities.directory().groupsOf('alice')).toEqual(['staff']);
    drives.delete('users/alice/identity.json');
    expect(second.authority.secretOf('alice')).toBe('alice-secret');
    expect(await second.identities.refresh()).toEqual(['users/alice/identity.json']);
    expect(second.authority.secretOf('alice')).toBeUndefined();
  });

  it('is refused with a hint if it would leave dangling references', async () => {
    const { drives, servers } = openServers(1);
    const { change } = servers[0]!;
    await change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    await change((draft) => putPolicy(draft, 'reads', READS));
    await change((draft) => attachPolicies(draft, { user: 'alice' }, ['reads']));
    await change((draft) => joinGroup(draft, 'staff', ['alice']));
    await change((draft) =>
      addAccessKey(draft, { ...FOR_EVER, user: 'alice', accessKey: 'app', secretKey: 'app-secret' }),
    );
    const before = new Map(drives);

    const refusals: readonly [why: string, work: (draft: Draft) => Promise<unknown>][] = [
      ['attached to alice; detach it first', (draft) => removePolicy(draft, 'reads')],
      ['still has a member', (draft) => leaveGroup(draft, 'staff', [])],
      ['user does not exist: "nobody"', (draft) => joinGroup(draft, 'staff', ['nobody'])],
      ['policy does not exist: "none"', (draft) => attachPolicies(draft, { user: 'alice' }, ['none'])],
      ['already attached', (draft) => attachPolicies(draft, { user: 'alice' }, ['reads'])],
      ['app is already an access key', (draft) => putUser(draft, 'app', { secretKey: 'long-enough', isEnabled: true })],
      [
        'already exists',
        (draft) => addAccessKey(draft, { ...FOR_EVER, user: 'alice', accessKey: 'app', secretKey: 'app-secret' }),
      ],
      ['root user', (draft) => putUser(draft, 'root', { secretKey: 'long-enough', isEnabled: true })],
      ['root user', (draft) => removeUser(draft, 'root')],
      ['secret key must have 8', (draft) => putUser(draft, 'bob', { secretKey: 'short', isEnabled: true })],
      [
        'not a valid user name',
        (draft) => putUser(draft, '../groups/x', { secretKey: 'long-enough', isEnabled: true }),
      ],
      ['must not contain "=" or ","', (draft) => putUser(draft, 'a=b', { secretKey: 'long-enough', isEnabled: true })],
      ['must not contain "=" or ","', (draft) => joinGroup(draft, 'readers,writers', ['alice'])],
      [
        'must not contain ","',
        (draft) => addAccessKey(draft, { ...FOR_EVER, user: 'alice', accessKey: 'a,b', secretKey: 'app-secret' }),
      ],
      ['at least one statement', (draft) => putPolicy(draft, 'nothing', { ...READS, Statement: [] })],
      [
        'Statement[0].Action: unknown action "s3:Fly"',
        (draft) =>
          putPolicy(draft, 'flies', { ...READS, Statement: [{ Effect: 'Allow', Action: 's3:Fly', Resource: '*' }] }),
      ],
      ['between 15 minutes and 365 days', (draft) => updateAccessKey(draft, 'app', { expires: { ms: NOW + 1000 } })],
    ];
    for (const [why, work] of refusals) await expect(change(work), why).rejects.toThrow(why);
    expect(drives).toEqual(before);
  });

  it('can remove a policy that OpenID or certificate logins have used, but not one that is attached to an LDAP user', async () => {
    const { change, authority, identities } = openServers(1).servers[0]!;
    await change((draft) => putPolicy(draft, 'reads', READS));
    for (const user of ['n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg', 'tls:reads', 'tls:role=reads'])
      await authority.issueExternal(
        { ...FOR_EVER, user, policies: ['reads'] },
        { seconds: '', policy: '', revokeType: '' },
      );
    const externalUser = 'uid=bob,dc=example';
    await change((draft) => attachPolicies(draft, { externalUser }, ['reads']));
    await expect(change((draft) => removePolicy(draft, 'reads'))).rejects.toThrow(
      `attached to ${externalUser}; detach`,
    );
    await change((draft) => detachPolicies(draft, { externalUser }, ['reads']));
    await change((draft) => removePolicy(draft, 'reads'));
    expect(identities.directory().policy('reads')).toBeUndefined();
  });

  it('stores attached policies in a canonical order', async () => {
    const { servers } = openServers(1);
    const { change, identities } = servers[0]!;
    await change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    for (const name of ['writeonly', 'readonly'])
      await change((draft) => attachPolicies(draft, { user: 'alice' }, [name]));
    expect(identities.directory().userAttachments.get('alice')?.policies).toEqual(['readonly', 'writeonly']);
  });

  it('accepts the names that MinIO accepts', async () => {
    const { servers } = openServers(1);
    const { change, authority } = servers[0]!;
    await change((draft) => putUser(draft, '名前', { secretKey: 'long-enough', isEnabled: true }));
    for (const accessKey of ['team/app+1', 'app=1'])
      await change((draft) => addAccessKey(draft, { ...FOR_EVER, user: '名前', accessKey, secretKey: 'app-secret' }));
    expect(['名前', 'team/app+1', 'app=1'].map((key) => authority.secretOf(key))).toEqual([
      'long-enough',
      'app-secret',
      'app-secret',
    ]);
  });

  it('transfers the access keys of a previous root name to the root user', async () => {
    const { servers } = openServers(1);
    const server = servers[0]!;
    // Simulates an access key that was created while the root user had that name.
    await server.change((draft) =>
      addAccessKey(draft, { ...FOR_EVER, user: 'boss', accessKey: 'app', secretKey: 'app-secret' }),
    );
    expect(mayRead(server, 'app')).toBe(false);
    expect(await server.change((draft) => adoptRoot(draft, 'boss'))).toBe(1);
    expect(mayRead(server, 'app')).toBe(true);
    expect(await server.change((draft) => adoptRoot(draft, 'boss'))).toBe(0);
  });

  it('does not give the root user the access keys of another user', async () => {
    const { drives, servers } = openServers(1);
    const { change } = servers[0]!;
    await change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    await change((draft) => addAccessKey(draft, { ...FOR_EVER, user: 'alice' }));
    const external = { 'uid=bob,dc=example': { ldapUser: 'uid=bob,dc=example' }, 'tls:app': { iss: 'Example CA' } };
    for (const [user, claims] of Object.entries(external))
      await change((draft) => addAccessKey(draft, { user, groups: [], claims }));
    const before = new Map(drives);
    for (const user of ['alice', ...Object.keys(external)])
      await expect(change((draft) => adoptRoot(draft, user))).rejects.toMatchObject({ code: 'identity-refused' });
    expect(drives).toEqual(before);
  });

  it('imports the identities of another deployment, and reports those that it could not', async () => {
    const [there, here] = [openServers(1).servers[0]!, openServers(1).servers[0]!];
    await there.change((draft) => putUser(draft, 'alice', { secretKey: 'alice-secret', isEnabled: true }));
    await there.change((draft) => putUser(draft, 'bob', { secretKey: 'bob-secret', isEnabled: false }));
    await there.change((draft) => putPolicy(draft, 'reads', READS));
    await there.change((draft) => joinGroup(draft, 'staff', ['alice']));
    await there.change((draft) => attachPolicies(draft, { group: 'staff' }, ['reads']));
    const key = { ...FOR_EVER, user: 'alice', accessKey: 'app', secretKey: 'app-secret' };
    await there.change((draft) => addAccessKey(draft, key));
    const archive = exportIdentities(there.identities.directory());

    for (const time of ['first', 'again']) {
      const imported = await importAs(here, archive);
      expect(
        imported.filter(({ outcome }) => outcome !== 'added'),
        time,
      ).toEqual([]);
    }
    expect(mayRead(here, 'app')).toBe(true);
    expect(() => here.authority.secretOf('bob')).toThrow('disabled');

    const faulty = { users: { root: { secretKey: 'long-enough' } }, groups: { staff: { members: ['nobody'] } } };
    const refused = await importAs(here, faulty);
    expect(refused.map(({ name, outcome }) => [name, (outcome as { failure: string }).failure])).toEqual([
      ['root', expect.stringContaining('root user')],
      ['staff', expect.stringContaining('user does not exist: "nobody"')],
    ]);
  });

  const DENIES = { ...READS, Statement: [{ ...READS.Statement[0], Effect: 'Deny' }] };
  const user = { secretKey: 'a-secret-key', status: 'enabled' };
  /** Alice is denied by her own policy, Bob by his group, and Carol by nothing. */
  const RESTRICTED = {
    policies: { reads: READS, denies: DENIES },
    users: { alice: user, bob: user, carol: user },
    groups: { readers: { members: ['alice', 'carol'] }, denied: { members: ['bob'] } },
    svcaccts: { 'key-of-bob': { parent: 'bob', secretKey: 'a-secret-key' } },
    user_mappings: { alice: { policy: 'denies' }, bob: { policy: 'reads' } },
    group_mappings: { readers: { policy: 'reads' }, denied: { policy: 'denies' } },
  };
  const readersOn = (server: Server): string[] =>
    ['alice', 'bob', 'carol', 'key-of-bob'].filter(
      (name) => server.identities.directory().account(name)?.isEnabled === true && mayRead(server, name),
    );

  it('never lets a server grant what the imported archive denies, even midway through the import', async () => {
    const readers = new Set<string>();
    let watched: readonly Server[] = [];
    const { servers } = openServers(2, () => watched.flatMap(readersOn).forEach((name) => readers.add(name)));
    await Promise.all(servers.map(({ identities }) => identities.load()));
    watched = servers;
    expect((await importAs(servers[0]!, RESTRICTED)).filter(({ outcome }) => outcome !== 'added')).toEqual([]);
    expect([...readers]).toEqual(['carol']);
    for (const { authority } of servers)
      for (const name of ['alice', 'bob', 'key-of-bob']) expect(authority.secretOf(name)).toBe('a-secret-key');
  });

  it.each([
    ['attachment', 'alice', { user_mappings: { ...RESTRICTED.user_mappings, alice: { policy: 'denies,absent' } } }],
    ['group', 'bob', { groups: { ...RESTRICTED.groups, denied: { members: ['bob', 'nobody'] } } }],
    [
      "group's attachment",
      'bob',
      { group_mappings: { ...RESTRICTED.group_mappings, denied: { policy: 'denies,absent' } } },
    ],
  ])('leaves a new user disabled whose %s was not imported', async (_, name, fault) => {
    const [server] = openServers(1).servers as [Server];
    const imported = await importAs(server, { ...RESTRICTED, ...fault });
    expect(imported.filter(({ kind, outcome }) => kind === 'users' && outcome !== 'added')).toMatchObject([
      { name, outcome: { failure: expect.stringContaining('stored but disabled') as string } },
    ]);
    expect(readersOn(server)).toEqual(['carol']);
    expect((await importAs(server, RESTRICTED)).filter(({ outcome }) => outcome !== 'added')).toEqual([]);
    expect(server.authority.secretOf(name)).toBe('a-secret-key');
  });

  it('imports a user as enabled if attaching their only policy fails, because that user has no permissions', async () => {
    const [server] = openServers(1).servers as [Server];
    const imported = await importAs(server, { users: { alice: user }, user_mappings: { alice: { policy: 'absent' } } });
    expect(imported.map(({ outcome }) => outcome === 'added')).toEqual([true, false]);
  });

  it('refuses an imported access key whose owner is another access key of the archive', async () => {
    const [server] = openServers(1).servers as [Server];
    const keyOf = (parent: string): object => ({ parent, secretKey: 'a-secret-key' });
    const imported = await importAs(server, { svcaccts: { inner: keyOf('outer'), outer: keyOf('root') } });
    expect(imported.filter(({ outcome }) => outcome === 'added').map(({ name }) => name)).toEqual(['outer']);
  });

  it('writes the entries of an import concurrently', async () => {
    const { servers, drives } = openServers(1);
    let turns = 0;
    const count = (): void => void (drives.size < 200 && ++turns < 1000 && setImmediate(count));
    count();
    const users = Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`user${n}`, user]));
    await importAs(servers[0]!, { users });
    // Each drive call takes one turn of the event loop.
    expect([drives.size, turns < 50]).toEqual([200, true]);
  });

  it('imports the policies of disabled groups and of LDAP groups', async () => {
    const [there, here] = [openServers(1).servers[0]!, openServers(1).servers[0]!];
    const ofLdap = 'cn=staff,dc=example,dc=com';
    await there.change((draft) => joinGroup(draft, 'away', []));
    await there.change((draft) => attachPolicies(draft, { group: 'away' }, ['readonly']));
    await there.change((draft) => setGroupStatus(draft, 'away', false));
    await there.change((draft) => attachPolicies(draft, { externalGroup: ofLdap }, ['readonly']));
    const archive = exportIdentities(there.identities.directory());
    for (const time of ['first', 'again']) {
      const imported = await importAs(here, archive);
      expect(
        imported.filter(({ kind, outcome }) => kind === 'group_mappings' && outcome !== 'added'),
        time,
      ).toEqual([]);
    }
    const { groups, groupAttachments } = here.identities.directory();
    expect([groups.get('away')?.isEnabled, groupAttachments.get('away')?.policies]).toEqual([false, ['readonly']]);
    expect(groupAttachments.get(ofLdap)?.policies).toEqual(['readonly']);
    const unknown = { group_mappings: { nobody: { policy: 'readonly' } } };
    expect(await importAs(here, unknown)).toMatchObject([
      { outcome: { failure: expect.stringContaining('group does not exist: "nobody"') as string } },
    ]);
  });

  it('restricts an access key, and restores the full permissions of its user', async () => {
    const { servers } = openServers(1);
    const server = servers[0]!;
    const { change } = server;
    const nothing = { Version: '2012-10-17', Statement: [{ Effect: 'Deny', Action: 's3:*', Resource: '*' }] };
    await change((draft) =>
      addAccessKey(draft, { ...FOR_EVER, user: 'root', accessKey: 'app', secretKey: 'app-secret', policy: nothing }),
    );
    expect(mayRead(server, 'app')).toBe(false);
    await change((draft) => updateAccessKey(draft, 'app', { secretKey: 'other-secret' }));
    expect([mayRead(server, 'app'), server.authority.secretOf('app')]).toEqual([false, 'other-secret']);
    await change((draft) => updateAccessKey(draft, 'app', { policy: {} }));
    expect(mayRead(server, 'app')).toBe(true);
  });
});

describe('the console sessions of a disabled user', () => {
  const ADA = { secretKey: 'ada-secret', isEnabled: true };
  const USER = 'users/ada/identity.json';

  /** The second server issues a console session and other temporary credentials. The first server knows of neither. */
  async function withSession(): Promise<{ drives: Map<string, Uint8Array>; one: Server; works: () => boolean[] }> {
    const { drives, servers } = openServers(2);
    const [one, other] = servers as [Server, Server];
    await Promise.all(servers.map(({ identities }) => identities.load()));
    await one.change((draft) => putUser(draft, 'ada', ADA));
    const issued = await Promise.all(
      ['console', ''].map((revokeType) =>
        other.authority.issueTemporary('ada', { seconds: '', policy: '', revokeType }),
      ),
    );
    return {
      drives,
      one,
      works: () => issued.map(({ accessKey }) => other.authority.secretOf(accessKey) !== undefined),
    };
  }

  it.each<[string, (server: Server) => Promise<unknown>]>([
    ['its status', ({ change }) => change((draft) => setUserStatus(draft, 'ada', true))],
    ['a replacement', ({ change }) => change((draft) => putUser(draft, 'ada', ADA))],
    ['an import', (server) => importAs(server, { users: { ada: { secretKey: ADA.secretKey, status: 'enabled' } } })],
  ])(
    'end on every server when the user is enabled again through %s, while other temporary credentials stay valid',
    async (_, enable) => {
      const { one, works } = await withSession();
      await enable(one);
      expect(works(), 'the user was not disabled').toEqual([true, true]);
      await one.change((draft) => setUserStatus(draft, 'ada', false));
      await enable(one);
      expect(works()).toEqual([false, true]);
    },
  );

  it('end even if the server that enables the user has missed that the user was disabled', async () => {
    const { drives, one, works } = await withSession();
    drives.set(USER, Buffer.from(String(drives.get(USER)).replace('"on"', '"off"')));
    await one.change((draft) => setUserStatus(draft, 'ada', true));
    expect(works()).toEqual([false, true]);
  });

  it('keep the user disabled while one of them cannot be read', async () => {
    const { drives, one } = await withSession();
    await one.change((draft) => setUserStatus(draft, 'ada', false));
    drives.get = (path) => {
      if (path.startsWith('sts/')) throw new Error('too few drives');
      return Map.prototype.get.call(drives, path) as Uint8Array | undefined;
    };
    await expect(one.change((draft) => setUserStatus(draft, 'ada', true))).rejects.toThrow('cannot be ended');
    expect(String(drives.get(USER))).toContain('"off"');
  });
});
