/** What a site sends of an identity, and what it does about the differences that it finds on a peer. */
import { describe, expect, it } from 'vitest';

import { updateAccessKey, type IdentityKind } from '../../../../src/server/iam/index.js';
import { confirmRevocation } from '../../../../src/server/sites/identities/confirm.js';
import { healIdentities, ownIdentities } from '../../../../src/server/sites/identities/heal.js';
import { prevails } from '../../../../src/server/sites/identities/precedence.js';
import { sendIdentity } from '../../../../src/server/sites/identities/send.js';
import { FORWARDED, type Entry } from '../../../../src/server/sites/outbox.js';
import { timeMs, wireTime } from '../../../../src/server/sites/state.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { failureOf, NOW_MS, type Scripted, SECRET, type Kind, type Message } from './scripted.js';
import { changesBy, documentOf, group, key, POLICY, populated, receive, team, temporary, user } from './identities.js';

describe('a delivery', () => {
  const deliver = (site: Scripted, id: string, entry: Partial<Entry> = {}): Promise<string> => {
    const [kind, name] = id.split('/') as [IdentityKind, string];
    return failureOf(
      sendIdentity(
        site.context,
        site.peer,
        { kind, name, atMs: 2000, ...entry } as Entry,
        documentOf(site, kind, name),
      ),
    );
  };
  /** The values that matter of each message, and its time. */
  const sent = ({ client }: Scripted): string =>
    client.put.mock.calls
      .map(([, { updatedAt, mts: _mts, ...item }]) => {
        const words = JSON.stringify(item).match(
          /crSvcAcc\w+|is(?:DeleteReq|Remove|Group)(?=":true)|(?<=[sS]tatus":")\w+|(?<="members":\[)[^\]]+|(?<="policy":)(?:null|"\w*")|userType":1|1970-01-01T00:00:00Z/g,
        );
        return `${(words ?? []).join(' ').replace(/crSvcAcc|"/g, '')}@${timeMs(updatedAt as string)}`;
      })
      .join('; ');
  const REMOVED = { removedMs: 1500 };

  it.each<[Kind, string, Partial<Entry>, string]>([
    ['mts', 'policy/none', {}, 'null@2000'],
    ['minio', 'policy/reads', {}, '@2000'],
    ['minio', 'user/ada', {}, 'enabled@2000'],
    ['minio', 'user/off', {}, 'disabled@0'],
    ['mts', 'user/off', {}, 'disabled@2000'],
    ['minio', 'user/none', {}, 'isDeleteReq@0'],
    ['minio', 'user/none', { detail: FORWARDED }, 'isDeleteReq@2000'],
    ['mts', 'user/none', REMOVED, 'isDeleteReq@1500'],
    ['mts', 'user/ada', { ...REMOVED, detail: FORWARDED }, 'isDeleteReq@1500; enabled@2000'],
    ['mts', 'user/ada', { removedMs: 1501 }, 'enabled@2000'],
    ['minio', 'user/ada', REMOVED, 'isDeleteReq@1500; enabled@2000'],
    ['minio', 'user/ada', { ...REMOVED, detail: FORWARDED }, 'enabled@2000'],
    ['mts', 'attachedToUser/ada', REMOVED, 'reads@2000'],
    ['mts', 'attachedToOutsider/none', REMOVED, 'userType:1 @2000'],
    ['mts', 'attachedToGroup/cn=a', {}, 'userType:1 isGroup @2000'],
    ['mts', 'group/team', {}, 'ada enabled@2000'],
    ['mts', 'group/none', {}, 'enabled isRemove@2000'],
    ['minio', 'accessKey/key', REMOVED, 'Create on 1970-01-01T00:00:00Z@2000'],
    ['mts', 'accessKey/none', {}, 'Delete@2000'],
    ['mts', 'accessKey/closed', {}, 'Create off@2000'],
    ['minio', 'accessKey/closed', {}, 'Create off@0; Update off@0'],
  ])('to %s of %s with %j is %s', async (kind, id, entry, expected) => {
    const site = await populated(kind);
    for (const item of [
      user('off', 'disabled'),
      key('Create', { accessKey: 'closed', status: 'off', expiration: wireTime(4e12) }),
    ])
      await receive(site, item);
    site.tombstones.set(id, REMOVED);
    expect([await deliver(site, id, entry), sent(site)]).toEqual(['', expected]);
    const document = documentOf(site, ...(id.split('/') as [IdentityKind, string]));
    expect(site.client.put.mock.lastCall![1]['mts']).toMatchObject({
      from: 'self',
      ...REMOVED,
      createdMs: document && (expect.any(Number) as number),
    });
  });

  it.each<[Kind, string, Error[], string, string]>([
    ['mts', 'user/none', [s3Error(404, 'not found')], 'isDeleteReq', ''],
    ['mts', 'user/none', [s3Error(500, 'failed')], 'isDeleteReq', 'failed'],
    ['mts', 'user/none', [new Error('not found')], 'isDeleteReq', 'not found'],
    ['mts', 'user/ada', [s3Error(404, 'not found')], 'enabled', 'not found'],
    ['mts', 'accessKey/key', [s3Error(400, 'exists')], 'Create', 'exists'],
    ['minio', 'accessKey/key', [new Error('reset')], 'Create', 'reset'],
    ['minio', 'accessKey/key', [s3Error(400, 'taken by another user')], 'Create Delete Create', ''],
    ['minio', 'accessKey/key', [s3Error(400, 'exists'), s3Error(400, 'too near')], 'Create Update Update', ''],
  ])('to %s of %s that fails (%#)', async (kind, id, errors, requests, failure) => {
    const site = await populated(kind);
    for (const error of errors) site.client.put.mockRejectedValueOnce(error);
    expect([
      await deliver(site, id),
      sent(site)
        .match(/(?<=^|; )\w+/g)!
        .join(' '),
    ]).toEqual([failure, requests]);
  });

  it.each<[string, Message | undefined, Partial<Entry>, string]>([
    ['team', undefined, {}, '@0; ada disabled@0'],
    [
      'team',
      { members: ['ada', 'bob'], status: 'disabled', updatedAt: wireTime(3000) },
      {},
      'bob isRemove@0; ada disabled@0',
    ],
    ['team', { members: ['bob'], updatedAt: wireTime(3000) }, { detail: FORWARDED }, ''],
    ['team', { status: 'enabled', updatedAt: wireTime(3000) }, {}, 'ada disabled@0'],
    ['team', { status: 'disabled', updatedAt: wireTime(2001) }, {}, ''],
    ['team', { status: 'disabled', updatedAt: wireTime(2000) }, {}, 'ada disabled@0'],
    ['none', { updatedAt: wireTime(3000) }, {}, 'isRemove@0'],
    ['none', undefined, {}, 'isRemove@0'],
  ])('of the group %s to a MinIO that has %j is the difference', async (name, remote, entry, expected) => {
    const site = await populated('minio');
    await receive(site, group({ groupStatus: 'disabled' }));
    site.info = { GroupDescMap: { [name]: remote } };
    await deliver(site, `group/${name}`, entry);
    expect([sent(site), site.queued]).toEqual([expected, '']);
  });

  it("of a user's removal to MinIO renews the pending changes of the user's groups that it makes look older", async () => {
    const site = await populated('minio');
    site.client.call.mockResolvedValue('{"memberOf":["idle","older","newer"]}');
    site.info = { GroupDescMap: { older: { updatedAt: wireTime(5) }, newer: { updatedAt: wireTime(6) } } };
    for (const name of ['older', 'newer']) site.entries.set(`p group/${name}`, { atMs: 5 });
    await deliver(site, 'user/ada');
    expect(site.queued).toBe('p group/older@5, p group/newer@5');
    await deliver(site, 'user/none');
    expect(site.queued).toBe(`p group/older@${NOW_MS + 1}, p group/newer@5`);
    site.client.call.mockRejectedValueOnce(s3Error(404, 'none')).mockRejectedValueOnce(s3Error(503, 'busy'));
    expect([await deliver(site, 'user/none'), await deliver(site, 'user/none')]).toEqual(['', 'busy']);
  });

  it('of temporary credentials or their revocation has that effect on the receiver, until they expire', async () => {
    const [site, other] = [await populated('minio'), await populated()];
    await receive(site, key('Update', { expiration: wireTime(4e12) }));
    await receive(site, { ...temporary(), mts: { groups: ['cn=a'] } });
    const passOn = (): Promise<string> => changesBy(other, () => receive(other, site.client.put.mock.calls.pop()![1]));
    await deliver(site, 'temporary/sts');
    expect(await passOn()).toBe('+temporary cn=a');
    site.nowMs = 4e12;
    for (const id of ['temporary/sts', 'accessKey/key']) await deliver(site, id);
    expect(sent(site)).toBe('Delete@2000');
    site.identityFiles.clear();
    await deliver(site, 'temporary/sts', { detail: 'ada' });
    expect(await passOn()).toBe('-temporary cn=a');
  });
});

it.each<[Kind, string, Message, boolean]>([
  ['minio', 'user/ada', { UserInfoMap: { ada: {} } }, false],
  ['minio', 'user/off', { UserInfoMap: { off: { status: 'enabled' } } }, true],
  ['minio', 'user/off', { UserInfoMap: { off: { status: 'disabled' } } }, false],
  ['minio', 'user/none', { UserInfoMap: { none: { status: 'disabled' } } }, true],
  ['minio', 'user/none', {}, false],
  ['minio', 'accessKey/none', {}, true],
  ['mts', 'accessKey/none', {}, false],
  ['minio', 'accessKey/key', { UserInfoMap: { key: {} } }, true],
  ['mts', 'accessKey/key', {}, false],
  ['minio', 'policy/none', { Policies: { none: { policy: {}, updatedAt: wireTime(1) } } }, true],
  ['minio', 'policy/none', { Policies: { none: { policy: {} } } }, false],
  ['minio', 'policy/reads', { Policies: { reads: { policy: {}, updatedAt: wireTime(1) } } }, false],
  ['minio', 'group/none', { GroupDescMap: { none: {} } }, false],
  ['minio', 'group/none', { GroupDescMap: { none: { status: 'disabled' } } }, true],
  ['minio', 'group/team', { GroupDescMap: { team: { status: 'enabled', members: ['ada'] } } }, false],
  ['minio', 'group/team', { GroupDescMap: { team: { status: 'disabled', members: ['ada', 'bob'] } } }, true],
  ['minio', 'group/off', { GroupDescMap: { off: { status: 'enabled' } } }, true],
  ['minio', 'attachedToUser/ada', { UserPolicies: { ada: { policy: 'reads,more' } } }, true],
  ['minio', 'attachedToUser/ada', { UserPolicies: { ada: { policy: 'reads' } } }, false],
  ['minio', 'attachedToGroup/none', { GroupPolicies: { none: { policy: 'reads' } } }, true],
  ['minio', 'attachedToOutsider/none', { GroupPolicies: { none: { policy: 'reads' } } }, false],
])('finds that %s still grants more for %s with %j: %s', async (peerKind, id, info, grantsMore) => {
  const site = await populated(peerKind);
  for (const item of [
    user('off', 'disabled'),
    key('Update', { status: 'off' }),
    group({ group: 'off', groupStatus: 'disabled' }),
  ])
    await receive(site, item);
  site.info = info;
  const [kind, name] = id.split('/') as [IdentityKind, string];
  expect(
    await failureOf(confirmRevocation(site.context, site.peer, { kind, name }, documentOf(site, kind, name))),
  ).toMatch(grantsMore ? /did not apply/ : /^$/);
  const isListed = peerKind === 'minio' && id === 'accessKey/key';
  expect(site.client.info.mock.calls.some(([, query]) => 'users' in query!)).toBe(isListed);
});

describe('healing', () => {
  const at = (ms: number): Message => ({ updatedAt: wireTime(ms) });
  const BUILT_IN = Object.fromEntries(['readonly', 'readwrite', 'writeonly'].map((name) => [name, { policy: {} }]));
  const SAME: Record<string, Message> = {
    Policies: { ...BUILT_IN, reads: { policy: POLICY } },
    UserInfoMap: { ada: {}, bob: {}, key: {} },
    GroupDescMap: { team: { members: ['ada'] } },
    UserPolicies: { ada: { policy: 'reads' } },
    GroupPolicies: { team: { policy: 'reads' } },
  };
  /** The peer has the same identities, apart from `differences`. */
  async function heal(site: Scripted, differences: Record<string, Message> = {}): Promise<string> {
    const accounts = [...ownIdentities(await site.context.changes.directory(), 'root', NOW_MS, SECRET)].filter(
      ({ kind }) => /^(user|accessKey)$/.test(kind),
    );
    const same: typeof SAME = {
      ...SAME,
      mtsAccounts: site.peer.epoch ? Object.fromEntries(accounts.map((one) => [one.name, one])) : {},
    };
    site.info = Object.fromEntries(Object.entries(same).map(([name, all]) => [name, { ...all, ...differences[name] }]));
    const changes = await changesBy(site, async () =>
      expect(await healIdentities(site.context, site.state, site.peer)).toBe(true),
    );
    expect(site.log.warn).not.toHaveBeenCalled();
    return changes + site.queued.replaceAll(FORWARDED, 'F');
  }
  const otherTeam = (ms: number): Record<string, Message> => ({
    GroupDescMap: { team: { members: ['bob'], ...at(ms) } },
  });

  it.each<[Kind, Record<string, Message>, string]>([
    ['minio', {}, ''],
    ['mts', {}, ''],
    ['minio', otherTeam(999), 'p group/team@1000'],
    ['minio', otherTeam(1000), team('true,bob')],
    ['old', otherTeam(1001), ''],
    ['mts', otherTeam(999), 'p group/team@1000 F'],
    ['mts', otherTeam(1001), ''],
    ['minio', { UserInfoMap: { bob: undefined } }, 'p user/bob@1000'],
    ['mts', { UserInfoMap: { bob: undefined } }, 'p user/bob@1000 F'],
    [
      'minio',
      { UserInfoMap: { bob: { status: 'disabled' }, key: { status: 'off' } } },
      '-user bob true; -accessKey key true; +user bob false; +accessKey key false',
    ],
    ['mts', { mtsAccounts: { bob: { kind: 'user', atMs: 999, content: 'other secret' } } }, 'p user/bob@1000 F'],
    ['minio', { UserPolicies: { ada: { policy: '', ...at(2000) } } }, 'p attachedToUser/ada@1000'],
    [
      'minio',
      { UserPolicies: { ada: { policy: 'a', ...at(2000) } }, GroupPolicies: { team: { policy: 'b', ...at(2000) } } },
      '-attachedToUser ada reads; -attachedToGroup team reads; +attachedToUser ada a; +attachedToGroup team b',
    ],
    ['minio', { Policies: { reads: { policy: {}, ...at(2000) } } }, '-policy reads'],
  ])('with %s that has %j', async (kind, differences, expected) => {
    expect(await heal(await populated(kind), differences)).toBe(expected);
  });

  it('removes what MinIO has had and lacks, unless a change is pending or it only omits a key', async () => {
    const site = await populated('minio');
    await heal(site);
    const missing = { UserInfoMap: { bob: undefined, key: undefined } };
    site.entries.set('p user/bob', { atMs: 1 });
    expect(await heal(site, missing)).toBe('p user/bob@1');
    site.entries.clear();
    expect(await heal(site, missing)).toBe('-user bob true');
    site.client.call.mockRejectedValue(s3Error(404, ''));
    expect(await heal(site, missing)).toBe('-accessKey key true');
  });

  it('sends MinIO a key that was extended after it had expired there', async () => {
    const site = await populated('minio');
    expect(await receive(site, key('Update', { expiration: wireTime(NOW_MS + 86_400_000) }))).toBe('');
    site.nowMs += 2 * 86_400_000;
    await heal(site);
    const expires = { ms: site.nowMs + 86_400_000 };
    await site.context.changes.make((draft) => updateAccessKey(draft, 'key', { expires }));
    site.client.call.mockRejectedValue(s3Error(404, ''));
    expect(await heal(site, { UserInfoMap: { key: undefined } })).toMatch(/^p accessKey\/key@/);
  });

  it('neither enables a user on the word of MinIO, nor sends it what another site is to send', async () => {
    const site = await populated('minio', ['p', 'q']);
    for (const item of [user('bob', 'disabled'), user('new')]) await receive(site, item, 2000, { from: 'q' });
    expect(await heal(site)).toBe('');
  });

  it('takes no listing without the built-in policies, and logs a failure of one identity', async () => {
    const site = await populated('minio');
    site.info = { Policies: { readonly: { policy: {} }, readwrite: { policy: {} } } };
    expect([await healIdentities(site.context, site.state, site.peer), site.queued]).toEqual([false, '']);
    site.info = { ...SAME, GroupDescMap: { team: { members: ['nobody'], ...at(2000) } } };
    expect([await healIdentities(site.context, site.state, site.peer), site.log.warn.mock.calls.length]).toEqual([
      true,
      1,
    ]);
  });

  it('repeats to mts the removals that it has missed', async () => {
    const site = await populated();
    const ids = [
      'policy/old',
      'user/old',
      'group/old',
      'attachedToGroup/old',
      'attachedToUser/old',
      'attachedToOutsider/outsider',
    ];
    for (const id of [
      ...ids,
      'policy/readonly',
      'group/unset',
      'attachedToUser/unset',
      'attachedToGroup/unset',
      'user/bob',
    ])
      site.tombstones.set(id, { removedMs: 500 });
    const [old, unset] = [{ policy: 'reads' }, { policy: '' }];
    const account = (atMs: number): Message => ({ kind: 'user', atMs, content: '' });
    const queued = await heal(site, {
      Policies: { old: { policy: {}, ...at(1) } },
      mtsAccounts: { old: account(1), unknown: account(1), bob: account(2000) },
      GroupDescMap: { old: { status: 'enabled' }, unset: {} },
      GroupPolicies: { old, unset },
      UserPolicies: { old, unset, outsider: { ...old, userType: 1 } },
    });
    expect(queued.split(', ')).toEqual(['p user/bob@1000 F', ...ids.map((id) => `p ${id}@500 F`)]);
  });

  it('ends a refusal once both sites are equal, which a listing cannot prove for a user', async () => {
    const site = await populated('minio');
    for (const [kind, name] of [
      ['group', 'team'],
      ['user', 'ada'],
      ['user', 'none'],
      ['policy', 'readonly'],
    ] as const)
      site.context.problems.noteRefusal({ kind, name, label: '', reason: '', revision: '', senders: ['p'] });
    await heal(site);
    expect(site.context.problems.refusals().map(({ name }) => name)).toEqual(['ada', 'readonly']);
  });
});

it('prefers the later identity, then the shorter, then the first in order', () => {
  const order = [
    { atMs: 2, content: 'zz' },
    { atMs: 1, content: 'z' },
    { atMs: 1, content: 'aa' },
    { atMs: 1, content: 'ab' },
  ];
  for (const [i, one] of order.entries())
    expect(order.map((other) => prevails(one, other))).toEqual(order.map((_, j) => i < j));
});
