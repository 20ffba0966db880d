/** What a site makes of two states of an identity, of which either can be its own. */
import { describe, expect, it } from 'vitest';

import type { IdentityKind } from '../../../../src/server/iam/index.js';
import { confirmRevocation } from '../../../../src/server/sites/identities/confirm.js';
import {
  POLICY as DOCUMENT,
  STATUS,
  joinTimes,
  timesOfEdit,
} from '../../../../src/server/sites/identities/grant-times.js';
import { merged } from '../../../../src/server/sites/identities/merge.js';
import { documentOf, group, mapping, POLICY, populated, receive } from './identities.js';
import { failureOf, type Message } from './scripted.js';

type Edit = readonly [item: Message, grantTimes: Record<string, number>];

const members = (names: string[], groupStatus = 'enabled'): Message => group({ members: names, groupStatus }, true);
const allowing = (...Action: string[]): object => ({ ...POLICY, Statement: [{ ...POLICY.Statement[0], Action }] });
const reads = (policy: object | null): Message => ({ type: 'policy', name: 'reads', policy });

describe.each(['earlier', 'later'])('if this site has made the %s change', (first) => {
  it.each<[string, IdentityKind, string, Edit, Edit, object, boolean]>([
    [
      'a removed member stays removed',
      'group',
      'team',
      [members([]), { '-ada': 2000 }],
      [members(['ada', 'bob']), { '+bob': 3000 }],
      { members: ['bob'] },
      true,
    ],
    [
      'a member can be added again',
      'group',
      'team',
      [members([]), { '-ada': 2000 }],
      [members(['ada']), { '+ada': 3000 }],
      { members: ['ada'] },
      false,
    ],
    [
      'a group stays disabled',
      'group',
      'team',
      [members(['ada'], 'disabled'), { [`-${STATUS}`]: 2000 }],
      [members(['ada', 'bob']), { '+bob': 3000 }],
      { status: 'disabled', members: ['ada', 'bob'] },
      true,
    ],
    [
      'the later of two additions wins',
      'attachedToUser',
      'ada',
      [mapping('ada', 'reads,x'), { '+x': 2000 }],
      [mapping('ada', 'reads,y'), { '+y': 3000 }],
      { policy: 'reads,y' },
      false,
    ],
    [
      'the last policy stays detached',
      'attachedToUser',
      'ada',
      [mapping('ada', ''), { '-reads': 2000 }],
      [mapping('ada', 'reads,y'), { '+y': 3000 }],
      { policy: 'y' },
      true,
    ],
    [
      'two narrowings of a policy both hold',
      'policy',
      'reads',
      [reads(allowing('s3:Get*', 's3:PutObject')), { [`-${DOCUMENT}`]: 2000 }],
      [reads(allowing('s3:GetObject', 's3:DeleteObject')), { [`-${DOCUMENT}`]: 3000 }],
      { Policy: allowing('s3:GetObject') },
      true,
    ],
    [
      'a narrowing grants nothing of a removed policy',
      'policy',
      'reads',
      [reads(null), { [`-${DOCUMENT}`]: 2000 }],
      [reads(POLICY), { [`-${DOCUMENT}`]: 3000 }],
      { Policy: { Statement: [{ Effect: 'Deny' }] } },
      true,
    ],
  ])('%s', async (_, kind, name, earlier, later, expected, isResent) => {
    const site = await populated('mts', ['p', 'q']);
    const arrivals = [[earlier, 2000] as const, [later, 3000] as const];
    const [own, sent] = first === 'earlier' ? arrivals : arrivals.toReversed();
    expect(await receive(site, own![0][0], own![1])).toBe('');
    site.entries.set(`p ${kind}/${name}`, { kind, name, atMs: own![1], grantTimes: own![0][1] });
    expect(await receive(site, sent![0][0], sent![1], { from: 'p', grantTimes: sent![0][1] })).toBe('');
    expect(documentOf(site, kind, name)).toMatchObject(expected);
    for (const peer of ['p', 'q']) expect(site.queued.includes(`${peer} ${kind}/${name}@3001`)).toBe(isResent);
  });
});

it.each([{}, { from: 'p' }])(
  'lets a site without grant times repeat a grant after its revocation (%o)',
  async (sender) => {
    const site = await populated('mts', ['p', 'q']);
    await receive(site, members([]), 2000, { from: 'q', grantTimes: { '-ada': 2000 } });
    site.entries.clear();
    await receive(site, members(['ada']), 3000, sender);
    await receive(site, members([]), 2000, { from: 'q', grantTimes: { '-ada': 2000 } });
    expect(documentOf(site, 'group', 'team')?.['members']).toEqual(['ada']);
  },
);

it.each([
  ['minio', {}],
  ['old', { from: 'p' }],
] as const)('keeps a revocation that a site without grant times has not been sent (%s)', async (kind, sender) => {
  const site = await populated(kind);
  await receive(site, members([]), 2000);
  site.entries.set('p group/team', { atMs: 2000, grantTimes: { '-ada': 2000 } });
  await receive(site, members(['ada', 'bob']), 3000, sender);
  expect(documentOf(site, 'group', 'team')?.['members']).toEqual(['bob']);
  expect(site.queued).toBe('p group/team@3001');
});

it('passes on the time of a grant, which a third site may have revoked earlier', async () => {
  const site = await populated('mts', ['p', 'q']);
  await receive(site, members(['ada', 'bob']), 3000, { from: 'p', grantTimes: { '+bob': 3000 } });
  expect(site.entries.get('q group/team')).toMatchObject({ detail: 'forwarded', grantTimes: { '+bob': 3000 } });
});

it('queues a revocation for a third site, and keeps it against a change that site has made meanwhile', async () => {
  const site = await populated('mts', ['p', 'q']);
  await receive(site, members([]), 2000, { from: 'p', grantTimes: { '-ada': 2000 } });
  expect(site.entries.get('q group/team')).toMatchObject({ detail: 'forwarded', grantTimes: { '-ada': 2000 } });
  await receive(site, members(['ada', 'bob']), 3000, { from: 'q', grantTimes: { '+bob': 3000 } });
  expect(documentOf(site, 'group', 'team')?.['members']).toEqual(['bob']);
});

it('keeps a later grant when the revoking site returns with the revocation still queued', async () => {
  const site = await populated('mts', ['p', 'q']);
  await receive(site, members([]), 2000, { from: 'p', grantTimes: { '-ada': 2000 } });
  await receive(site, members(['ada']), 3000, { from: 'p', grantTimes: { '+ada': 3000 } });
  // This site adds a member, which joins the entry for the revoking site.
  const { grantTimes } = site.entries.get('q group/team')!;
  await receive(site, members(['ada', 'bob']), 4000);
  site.entries.set('q group/team', { atMs: 4000, grantTimes: { ...grantTimes, '+bob': 4000 } });
  await receive(site, members([]), 2000, { from: 'q', grantTimes: { '-ada': 2000 } });
  expect(documentOf(site, 'group', 'team')?.['members']).toEqual(['ada', 'bob']);
});

it('keeps a later grant when an outdated revocation arrives again', async () => {
  const site = await populated('mts', ['p', 'q']);
  await receive(site, members(['ada']), 3000, { from: 'p', grantTimes: { '+ada': 3000 } });
  await receive(site, members([]), 2000, { from: 'q', grantTimes: { '-ada': 2000 } });
  expect(documentOf(site, 'group', 'team')?.['members']).toEqual(['ada']);
});

it('keeps an SSH key removed when another site adds one', async () => {
  const withKeys = (...sshKeys: string[]): Message => ({ credentials: { secretKey: 'a-secret-key' }, sshKeys });
  const edit = async (after: Message, atMs: number) => ({
    document: after,
    times: await timesOfEdit({ kind: 'user', before: withKeys('old'), after }, atMs),
  });
  const [earlier, later] = [await edit(withKeys(), 2000), await edit(withKeys('old', 'new'), 3000)];
  expect((await merged('user', later, earlier, () => Promise.resolve(false))).document).toEqual(withKeys('new'));
});

it('keeps the times of a very large group within a message, those of revocations first', async () => {
  const after = { members: Array.from({ length: 100_000 }, (_, index) => `member-${index}`) };
  const times = joinTimes(await timesOfEdit({ kind: 'group', before: {}, after }, 2000), { '-ada': 1000 })!;
  expect(times['-ada']).toBe(1000);
  expect(JSON.stringify(times).length).toBeLessThan(1024 * 1024);
});

it('keeps a narrowed policy queued until a peer of release 0.5 shows it', async () => {
  const site = await populated('old');
  const change = { kind: 'policy', name: 'reads', grantTimes: { [`-${DOCUMENT}`]: 2000 } } as const;
  const confirm = (policy: object): Promise<string> => {
    site.info = { Policies: { reads: { policy } } };
    return failureOf(confirmRevocation(site.context, site.peer, change, documentOf(site, 'policy', 'reads')));
  };
  expect(await confirm(allowing('s3:*'))).toContain('did not apply it');
  expect(await confirm(POLICY)).toBe('');
});
