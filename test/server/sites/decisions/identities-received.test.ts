/** What a site does with each identity that it receives. */
import { describe, expect, it } from 'vitest';

import { sessionPolicyOf, tokenClaims } from '../../../../src/server/iam/index.js';
import { pathOf } from '../../../../src/server/iam/index.js';
import { FORWARDED, type Entry } from '../../../../src/server/sites/outbox.js';
import { SKEW_MS, wireTime } from '../../../../src/server/sites/state.js';
import { NOW_MS, type Message } from './scripted.js';
import {
  changesBy,
  group,
  key,
  knownTo,
  mapping,
  NO_TEAM,
  noUser,
  POLICY,
  populated,
  receive,
  team,
  temporary,
  user,
} from './identities.js';

describe('a received identity', () => {
  it.each<[Message, string, RegExp?]>([
    [{ type: 'policy', name: 'reads', policy: null }, '-policy reads'],
    [user('bob', 'disabled'), '-user bob true; +user bob false'],
    [user('bob', 'disabled', ''), '-user bob true; +user bob false'],
    [user('bob', '', ''), '', /status is missing/],
    [{ type: 'iam-user', iamUser: null }, '', /iamUser is missing/],
    [noUser('nobody'), ''],
    [
      noUser('ada'),
      '-user ada true; -group team true,ada; -attachedToUser ada reads; -accessKey key true; +group team true',
    ],
    [mapping('..', ''), '', /name/],
    [group({ members: ['bob'] }), team('true,ada,bob')],
    [group({ members: ['bob'] }, true), team('true,bob')],
    [group({ members: ['nobody'], groupStatus: 'disabled' }), team('false,ada'), /does not exist/],
    [group({ members: ['ada'], isRemove: true }), team('true')],
    [group({ group: 'none', members: ['ada'], isRemove: true }), ''],
    [group({ members: ['ada'], isRemove: true }, true), NO_TEAM],
    [group({ isRemove: true }), NO_TEAM],
    [mapping('ada', ''), '-attachedToUser ada reads'],
    [mapping('nobody', 'reads'), '', /user "nobody" does not exist/],
    [mapping('nobody', 'reads', { userType: 1 }), '+attachedToOutsider nobody reads'],
    [mapping('none', 'reads', { isGroup: true }), '', /group "none" does not exist/],
    [mapping('cn=a', 'reads', { isGroup: true }), '+attachedToGroup cn=a reads'],
    [key('Delete'), '-accessKey key true'],
    [key('Update', { status: 'off' }), '-accessKey key true; +accessKey key false'],
    [key('Update', { accessKey: 'none' }), '', /does not exist/],
    ...[
      key('Delete', { accessKey: 'site-replicator-0' }),
      key('Create', { accessKey: 'root' }),
      key('Create', { accessKey: 'new', parent: 'root' }),
      temporary({}, { parentUser: 'root' }),
    ].map((item): [Message, string, RegExp] => [item, '', /root user or to site/]),
    [key('Create', { accessKey: 'new', parent: 'nobody' }), '', /does not exist/],
    [key('Create', { accessKey: 'new', parent: 'nobody', claims: { sub: 'a' } }), '+accessKey new true'],
    [key('Create', { accessKey: 'new', parent: 'cn=a' }), '+accessKey new true'],
    [key('Create', { claims: { sessionPolicy: '!' } }), '', /is not a policy/],
    [temporary({}, { parentPolicyMapping: 'readwrite' }), '+temporary'],
    [
      temporary({ sub: 'a' }, { parentUser: 'outsider', parentPolicyMapping: 'reads' }),
      '+attachedToOutsider outsider reads; +temporary',
    ],
    [temporary({ ldapUser: 'cn=a', ldapUsername: 'a' }), '+temporary cn=looked-up'],
    [{ ...temporary({ ldapUser: 'cn=a', ldapUsername: 'a' }), mts: { groups: ['cn=sent'] } }, '+temporary cn=sent'],
    [temporary({ ldapUser: 'cn=a' }), '+temporary'],
    [temporary({ exp: NOW_MS / 1000 }), ''],
    [temporary({ mtsRevoked: true }), ''],
    [temporary({}, { parentUser: 'nobody' }), '', /does not exist/],
    [temporary({ sub: 'a' }, { parentUser: '..' }), '', /name/],
    ...['bob', 'key'].map((accessKey): [Message, string, RegExp] => [
      temporary({}, { accessKey }),
      '',
      /is a user or an access key/,
    ]),
    ...[{ accessKey: 'other' }, { parent: 'bob' }, { 'sa-policy': '' }, { exp: 0 }].map(
      (claims): [Message, string, RegExp] => [temporary(claims), '', /was not issued/],
    ),
    [temporary({}, {}, 'another secret'), '', /was not issued/],
  ])('changes only what it names (%#)', async (item, expected, refusal = /^$/) => {
    const site = await populated();
    expect(await changesBy(site, async () => expect(await receive(site, item)).toMatch(refusal))).toBe(expected);
  });

  it('keeps the fields of an access key that an update omits, and none of them if it is created again', async () => {
    const site = await populated();
    const fields = async (): Promise<object> => {
      const account = (await site.context.changes.directory()).accessKeys.get('key')!;
      return {
        ...account,
        policy: sessionPolicyOf(account.sessionToken),
        sub: tokenClaims(account.sessionToken)['sub'],
      };
    };
    const given = { name: 'name', description: 'text', secretKey: 'another-secret', groups: ['cn=a'] };
    await receive(
      site,
      key('Create', {
        ...given,
        status: 'off',
        expiration: wireTime(4e12),
        claims: { sub: 'a', sessionPolicy: btoa(JSON.stringify(POLICY)) },
      }),
    );
    await receive(site, key('Update', { expiration: null }));
    expect(await fields()).toMatchObject({ ...given, isEnabled: false, expiresMs: 4e12, policy: POLICY, sub: 'a' });
    await receive(site, key('Create', { expiration: wireTime(0) }));
    expect(await fields()).toMatchObject({ isEnabled: true, expiresMs: undefined, policy: undefined, sub: undefined });
  });

  const FROM = { from: 'p' };
  it.each<[string, Message, number, Message, Partial<Entry> | undefined, boolean | RegExp]>([
    ['is older', user('bob', 'disabled'), 999, {}, undefined, false],
    ['is as old', user('bob', 'disabled'), 1000, {}, undefined, true],
    ['has no time', user('bob', 'disabled'), 0, {}, undefined, true],
    ['is within the clock skew', user('bob', 'disabled'), NOW_MS + SKEW_MS, {}, undefined, true],
    ['is from the future', user('bob', 'disabled'), NOW_MS + SKEW_MS + 1, {}, undefined, /in the future/],
    ['is an older removal', noUser('bob'), 999, { ...FROM, removedMs: 999 }, undefined, false],
    [
      'concerns a user who was removed here',
      user('new'),
      2000,
      { ...FROM, createdMs: 1500 },
      { removedMs: 1500 },
      false,
    ],
    ['concerns the successor of that user', user('new'), 2000, { ...FROM, createdMs: 1501 }, { removedMs: 1500 }, true],
    ['knows of that removal', user('new'), 2000, { ...FROM, createdMs: 1, removedMs: 1500 }, { removedMs: 1500 }, true],
    ['has no creation time', user('new'), 2000, FROM, { removedMs: 1500 }, true],
    ['is of an unknown site', user('new'), 2000, { from: 'other', createdMs: 1 }, { removedMs: 1500 }, true],
  ])('that %s', async (_, item, atMs, mts, tombstone, expected) => {
    const site = await populated();
    if (tombstone) site.tombstones.set('user/new', tombstone);
    const changes = await changesBy(site, async () =>
      expect(await receive(site, item, atMs, mts)).toMatch(expected instanceof RegExp ? expected : /^$/),
    );
    expect(changes !== '').toBe(expected === true);
  });

  it('yields to a pending change, but an unseen removal wins against later changes and is passed on', async () => {
    const site = await populated('mts', ['p', 'q']);
    await receive(site, user('bob', 'disabled'), 3000, FROM);
    expect(await knownTo(site)).toEqual(['user/bob']);
    site.overrides.mockResolvedValue(true);
    site.entries.set('p user/bob', { atMs: 3000 });
    expect(await changesBy(site, () => receive(site, user('bob'), 4000, FROM))).toBe('');
    expect(await changesBy(site, () => receive(site, noUser('bob'), 2000, { ...FROM, removedMs: 2000 }))).toBe(
      '-user bob false',
    );
    expect([site.queued, await knownTo(site)]).toEqual([`q user/bob@2000 ${FORWARDED}`, []]);
    expect(site.tombstones.get('user/bob')).toMatchObject({ removedMs: 2000, replaces: true });
    site.entries.set('p user/bob', { removedMs: 2000 });
    expect(await receive(site, user('bob'), 5000, FROM)).toContain('still on its way');
  });

  it.each<[Message, Message, string[], boolean, string]>([
    [mapping('ada', ''), {}, ['p', 'q'], true, 'pq'],
    [mapping('ada', ''), {}, ['p'], true, ''],
    [mapping('bob', ''), {}, ['p', 'q'], false, ''],
    [mapping('bob', ''), FROM, ['p', 'q'], true, 'q'],
    [temporary({ mtsRevoked: true }), FROM, ['p', 'q'], true, ''],
  ])(
    'that is a removal leaves a tombstone, and goes to third sites (%#)',
    async (item, mts, peers, hasTombstone, to) => {
      const site = await populated('mts', peers);
      await receive(site, temporary(), 1000);
      await receive(site, item, 2000, mts);
      expect([site.tombstones.size > 0, [...site.entries.keys()].map(([peer]) => peer).join('')]).toEqual([
        hasTombstone,
        to,
      ]);
    },
  );

  it('from MinIO is never refused: a foreign one is logged, and an invalid one is reported', async () => {
    const site = await populated('minio');
    for (const item of [mapping('nobody', 'reads'), key('Update', { accessKey: 'none' }), user('new')])
      expect(await receive(site, item, 2000, {}, true)).toBe('');
    expect([site.context.problems.refusals('p'), await knownTo(site)]).toMatchObject([
      [{ kind: 'accessKey', name: 'none' }],
      ['user/new'],
    ]);
    expect(site.log.warn).toHaveBeenCalledTimes(2);
    expect(await receive(site, mapping('nobody', 'reads'), 2000, FROM, true)).toContain('does not exist');
  });
});

it("lets no peer replace or remove an access key of this site's root user", async () => {
  const site = await populated();
  await site.context.changes.make(async (draft) => {
    const path = pathOf.accessKey('key');
    await draft.write(path, JSON.parse(JSON.stringify(await draft.read(path)).replace('"ada"', '"root"')) as never);
  });
  for (const change of ['Create', 'Delete'] as const)
    expect(await receive(site, key(change))).toContain('root user or to site');
});
