/** The order of the changes that several sites make to one version. */
import { expect, it } from 'vitest';

import { updatedReplica } from '../../../src/shared/bucket/replica-update.js';
import {
  afterLocalChange,
  changeTimeNs,
  markedAsReplica,
  withChangeTime,
} from '../../../src/shared/bucket/replication-state.js';
import { lockOf, withLock } from '../../../src/shared/bucket/version-lock.js';

const MOD_TIME_NS = 1_700_000_000_000_000_000n;
const VERSION = { versionId: 'one', modTimeNs: MOD_TIME_NS, metaUser: new Map<string, string>() };

it.each([
  ['in the same millisecond', MOD_TIME_NS + 5_000_000_000n],
  ["with clocks that are behind the version's time", MOD_TIME_NS - 5_000_000_000n],
])('two sites end with the same tags after both change them %s', (_, nowNs) => {
  const replicated = { ...VERSION, metaSys: markedAsReplica(new Map(), MOD_TIME_NS) };
  const tagged = (tags: string) => ({
    ...replicated,
    metaUser: new Map([['X-Amz-Tagging', tags]]),
    metaSys: afterLocalChange(replicated, 'tags', nowNs, tags),
  });
  const received = (own: string, sent: string): string => {
    const update = { metaUser: new Map(), tags: sent, lock: {} };
    const changeTimesNs = { tags: changeTimeNs(tagged(sent), 'tags') };
    const { metaUser } = updatedReplica(
      tagged(own),
      { ...update, changeTimesNs },
      { nowMs: 0, mayBypass: false },
      nowNs,
    );
    return metaUser.get('X-Amz-Tagging') ?? '';
  };
  expect(received('state=a', 'state=b')).toBe(received('state=b', 'state=a'));
  expect(received('state=a', '')).toBe(received('', 'state=a'));
});

it.each([
  ['sets a legal hold', 'one', 'OFF', 'ON', 'ON'],
  ['releases no legal hold', 'one', 'ON', 'OFF', 'ON'],
  ['does not apply to a null version, which may be a later write', 'null', 'OFF', 'ON', 'OFF'],
] as const)(
  'a replicated change that a slow clock dates before the version itself can set a legal hold but never release one: it %s',
  (_, versionId, before, legalHold, after) => {
    const metaUser = withLock(new Map(), { legalHold: before });
    const update = { metaUser: new Map(), tags: undefined, lock: { legalHold } };
    const result = updatedReplica(
      { ...VERSION, versionId, metaUser, metaSys: new Map() },
      { ...update, changeTimesNs: { legalHold: MOD_TIME_NS - 5_000_000_000n } },
      { nowMs: 0, mayBypass: false },
      MOD_TIME_NS,
    );
    expect(lockOf(result.metaUser).legalHold).toBe(after);
  },
);

it('a replica ignores a release of its legal hold that is dated before the hold, even if a copy onto itself has made the version newer than both', () => {
  const metaSys = withChangeTime(new Map(), 'legalHold', MOD_TIME_NS - 1_000_000_000n);
  const update = { metaUser: new Map(), tags: undefined, lock: { legalHold: 'OFF' as const } };
  const result = updatedReplica(
    { ...VERSION, metaUser: withLock(new Map(), { legalHold: 'ON' }), metaSys },
    { ...update, changeTimesNs: { legalHold: MOD_TIME_NS - 5_000_000_000n } },
    { nowMs: 0, mayBypass: false },
    MOD_TIME_NS,
  );
  expect(lockOf(result.metaUser).legalHold).toBe('ON');
});

it.each([
  ['an earlier write leaves a null version as it is', 'null', -1_000_000n, ['new', 'new']],
  ['the same write applies, although a listing has truncated its time', 'null', -1n, ['sent', 'sent']],
  ['a later write applies', 'null', 1_000_000n, ['sent', 'sent']],
  ['a version with an ID applies, whatever its time', 'one', -1_000_000n, ['sent', 'sent']],
])(
  'a replicated metadata update is ignored only if it belongs to an earlier write of a null version: %s',
  (_, versionId, offsetNs, expected) => {
    const modTimeNs = MOD_TIME_NS + 500_000n;
    const names = ['X-Amz-Meta-State', 'X-Amz-Tagging'];
    const update = { metaUser: new Map([['X-Amz-Meta-State', 'sent']]), tags: 'sent', lock: {}, changeTimesNs: {} };
    const { metaUser } = updatedReplica(
      { versionId, modTimeNs, metaUser: new Map(names.map((name) => [name, 'new'])), metaSys: new Map() },
      { ...update, writtenNs: modTimeNs + offsetNs },
      { nowMs: 0, mayBypass: false },
      MOD_TIME_NS,
    );
    expect(names.map((name) => metaUser.get(name))).toEqual(expected);
  },
);
