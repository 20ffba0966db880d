/**
 * How sites decide who the primary is. Each promotion starts a numbered term, and a site's standing records its term
 * and the changes that it has. A site is "in doubt" if the standings of two sites conflict.
 */
import { expect, it } from 'vitest';

import {
  contains,
  counted,
  leading,
  NO_STANDING,
  observed,
  reaching,
  unsharedSubjects,
} from '../../../src/server/sites/primary/standing.js';
import type { Standing, Term } from '../../../src/server/sites/primary/standing.js';

const termOf = (number: number, leader: string, more: Partial<Term> = {}): Term => ({
  ...NO_STANDING.term,
  number,
  id: `${leader}${number}`,
  leader,
  ...more,
});

/** The standing of the site `self` after it has seen the standing of the site `id`. */
const seeing = (own: Standing, self: string, id: string, theirs: Standing): Standing =>
  observed(own, self, { id, product: 'mts', published: { ...theirs, position: theirs.runs.at(-1), heldAccounts: 0 } });

function afterChanges(standing: Standing, run: string, count: number): Standing {
  let next = counted(standing, 'subject', run);
  for (let left = count - 1; left > 0; left--) next = counted(next, 'subject', undefined);
  return next;
}

const copyOf = (leader: Standing): Standing => ({
  ...reaching(seeing(NO_STANDING, 'b', 'a', leader), leader.runs),
  copied: leader.copied,
});

const backup = afterChanges(leading(NO_STANDING, termOf(1, 'a')), 'first', 2);
const later = counted(backup, 'subject', undefined);

it.each([0, 1, 5])(
  'both a primary that was restored from a backup and its follower detect the restore, even after %i further changes',
  (count) => {
    const restored = seeing(count === 0 ? backup : afterChanges(backup, 'second', count), 'a', 'b', copyOf(later));
    expect([restored.doubt, seeing(copyOf(later), 'b', 'a', restored).doubt]).toEqual(['restored', 'restored']);
  },
);

it('a primary that was only restarted reports no conflict, however far its follower is behind', () => {
  expect(seeing(afterChanges(later, 'second', 500), 'a', 'b', copyOf(backup)).doubt).toBeUndefined();
});

it('a site follows the primary of a later term (promotion number), but reports a conflict if the peer names this site as that primary, or if both are primary in the same term', () => {
  const promoted = leading(copyOf(later), termOf(2, 'b'));
  expect(seeing(later, 'a', 'b', promoted)).toMatchObject({ term: { leader: 'b' }, doubt: undefined });
  expect(seeing(copyOf(later), 'b', 'a', promoted).doubt).toBe('restored');
  expect(seeing(leading(later, termOf(2, 'a')), 'a', 'b', promoted).doubt).toBe('two-primaries');
});

it('a site that is promoted to primary counts only completely copied changes of the former primary as its own, and none after a forced takeover from MinIO', () => {
  const { runs } = leading(reaching(copyOf(backup), later.runs), termOf(2, 'b', { forced: 2 }));
  expect([backup, later].map((one) => contains(runs, one.runs.at(-1)))).toEqual([true, false]);
  const besideMinio = { ...later, term: termOf(1, 'a', { source: 'minio' }) };
  expect(contains(leading(besideMinio, termOf(2, 'a', { forced: 2 })).runs, backup.runs.at(-1))).toBe(false);
});

it('lists the changes that a new primary lacks only if the former primary has a complete record of them', () => {
  const shared = afterChanges(leading(NO_STANDING, termOf(1, 'a')), 'run', 2);
  const follower = { ...reaching({ ...NO_STANDING, term: shared.term }, shared.runs), copied: shared.copied };
  const { runs } = leading(follower, termOf(2, 'b', { forced: 2 }));
  const ahead = counted(counted(shared, 'first', undefined), 'second', 'restarted');
  expect(unsharedSubjects(ahead, runs)).toEqual(['first', 'second']);
  expect(unsharedSubjects(afterChanges(ahead, 'long', 99), runs)).toBeUndefined();
  expect(unsharedSubjects(ahead, leading(NO_STANDING, termOf(2, 'b')).runs)).toBeUndefined();
  // The record of a former leader says nothing about what it has copied since.
  const later = afterChanges(leading(follower, termOf(2, 'b')), 'other', 1);
  const following = { ...reaching({ ...ahead, term: later.term }, later.runs), copied: later.copied };
  expect(unsharedSubjects(following, leading(leading(follower, later.term), termOf(3, 'c')).runs)).toBeUndefined();
});
