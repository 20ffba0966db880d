import { expect, it } from 'vitest';

import { chooseSides, type InspectedSite, type SiteHistory } from '../../../src/shared/client/join/index.js';

interface Facts {
  /** Each letter is a site. */
  readonly group?: string;
  readonly peers?: SiteHistory['peers'];
  readonly isEmpty?: boolean;
  readonly isMinio?: boolean;
}

function sidesOf(facts: Readonly<Record<string, Facts>>, returning: readonly string[] = []): string {
  const sites = Object.entries(facts).map(([name, { group = '', peers = {}, isEmpty, isMinio }]) => ({
    name,
    deploymentID: name,
    group: [...group].map((id) => ({ name: id, deploymentID: id })),
    buckets: isEmpty ? [] : [{ name: 'docs' }],
    history: isMinio ? undefined : { peers },
  }));
  const { members, joiners } = chooseSides(sites as unknown as InspectedSite[], returning);
  return [
    ...members.map(({ name }) => name),
    ...joiners.map(({ name, isReturning }) => `${isReturning ? 'returning' : 'new'} ${name}`),
  ].join(', ');
}

it.each<[string, Record<string, Facts>, string[]?]>([
  ['a, new b', { a: {}, b: {} }],
  ['b, new a', { a: { isEmpty: true }, b: { isMinio: true } }],
  ['a, returning b', { a: { peers: { b: 'stayed' } }, b: { peers: { a: '' } } }],
  ['a, returning b', { a: { isMinio: true }, b: { peers: { a: 'left' } } }],
  ['a, returning b', { a: { peers: { b: '' } }, b: { peers: { a: '' }, isEmpty: true } }],
  ['b, returning a', { a: { peers: { b: 'stayed' } }, b: { peers: { a: 'left' } } }, ['a']],
  [
    'b, a, returning c',
    { a: { group: 'ab', isMinio: true }, b: { group: 'ab', peers: { x: 'stayed' } }, c: { peers: { x: 'left' } } },
  ],
])(
  'when sites are added to site replication, each is classified as an existing member, a new site or a former member that returns: %s (case %#)',
  (expected, facts, returning = []) => {
    expect(sidesOf(facts, returning)).toBe(expected);
  },
);

it.each<[string, Record<string, Facts>]>([
  ['unclear', { a: { peers: { b: '' } }, b: { peers: { a: '' } } }],
  ['unclear', { a: { peers: { b: 'stayed' } }, b: { peers: { a: 'stayed' } } }],
  ['unclear', { a: { peers: { '*': '' } }, b: { isMinio: true } }],
  ['unclear', { a: { peers: { b: '' }, isEmpty: true }, b: { isMinio: true } }],
  ['but was removed', { a: { group: 'ab', peers: { c: 'left' } }, b: { group: 'ab' }, c: { peers: { a: 'stayed' } } }],
  [
    'b no longer replicates with a',
    { a: { group: 'abc' }, b: { group: 'bc' }, c: { group: 'bc' }, d: { isEmpty: true } },
  ],
  ['remove b --all', { a: { peers: { b: 'stayed' } }, b: { group: 'ab' } }],
  ['one site at a time', { a: {}, b: {}, c: {} }],
])(
  'adding sites to site replication is refused if it is unclear which are members, or their combination is unsupported, with an error that contains "%s" (case %#)',
  (reason, facts) => {
    expect(() => sidesOf(facts)).toThrow(reason);
  },
);
