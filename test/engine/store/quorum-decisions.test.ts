/** The read quorums of special kinds of version, and what a quorum decision reports to reads and heals. */
import { describe, expect, it } from 'vitest';

import { StorageError } from '../../../src/shared/base/index.js';
import { lockOf, withLock, type Retention } from '../../../src/shared/bucket/index.js';
import {
  withRevision,
  type ObjectVersion,
  type XlVersionEntry,
  decodeVersion,
  encodeVersion,
} from '../../../src/shared/format/index.js';
import {
  decideFreeVersion,
  decideVersion,
  hasNewerVersion,
  heldVersions,
  notFoundError,
  requireWriteQuorum,
  skipsListedVersion,
  splitOf,
  versionsOfError,
  type AgreedVersion,
  type DriveVersions,
} from '../../../src/engine/store/quorum.js';
import { mergeVersions } from '../../../src/engine/store/read/merge-versions.js';
import { latestRecord } from '../../../src/engine/store/record-order.js';
import {
  erasureOf,
  freeEntry,
  internal,
  markerEntry,
  objectEntry,
  ON_TIER,
  uuid,
} from '../../support/doubles/scripted-drive.js';

const [old, young] = [objectEntry(1), objectEntry(2)];
const PURGED = { metaSys: internal({ purgestatus: 'PENDING' }) };
const WIDE = { erasure: erasureOf(6, 2) };
const corrupt = (entry: XlVersionEntry): XlVersionEntry => ({ ...entry, record: Uint8Array.of(0xc1) });
const tagged = (tag: string, changes: Partial<ObjectVersion> = {}): XlVersionEntry =>
  objectEntry(1, { metaUser: new Map([['tag', tag]]), ...changes });

/** Builds drive responses from pairs of a response and a count: `drives([a], 2, 'absent', 1)` gives three responses. */
const drives = (...runs: readonly (DriveVersions | number)[]): DriveVersions[] =>
  runs.flatMap((say, index) =>
    typeof say === 'number' ? [] : Array.from({ length: runs[index + 1] as number }, () => say),
  );
const textOf = ({ version, slots }: AgreedVersion): string => `${version.modTimeNs} on ${slots.join('')}`;

function decided(responses: readonly DriveVersions[]): string {
  const decision = decideVersion(responses, undefined);
  if (decision.kind === 'found') return textOf(decision.agreed);
  return decision.kind === 'absent' && !decision.isFinal ? 'absent so far' : decision.kind;
}

it.each([
  ['a tiered object', objectEntry(1, { ...WIDE, metaSys: internal(ON_TIER) }), 5],
  ['a version whose deletion awaits replication', objectEntry(1, { ...WIDE, ...PURGED }), 4],
  ['an empty object', objectEntry(1, { ...WIDE, size: 0 }), 4],
  ['a delete marker', markerEntry(1), 4],
  ['an object with data', objectEntry(1, WIDE), 6],
])(
  'with 6+2 shards, a read needs 6 drives for an object with data, 5 for a tiered object and 4 for a version without data: %s',
  (_, entry, quorum) => {
    const kindWith = (count: number): string =>
      decideVersion(drives([entry], count, 'unknown', 8 - count), undefined).kind;
    expect([kindWith(quorum), kindWith(quorum - 1)]).toEqual(['found', 'unknown']);
  },
);

it.each<[string, DriveVersions[], string]>([
  ['no drive has it', drives('absent', 3, 'unknown', 1), 'absent'],
  ['two drives may still have it', drives('absent', 2, 'unknown', 2), 'absent so far'],
  ['a second drive may still have it', drives([old], 1, 'absent', 2, 'unknown', 1), 'absent so far'],
  ['only a free version exists', drives([freeEntry(3)], 4), 'absent'],
  ['a free version is the newest', drives([freeEntry(3), old], 4), '1 on 0123'],
  [
    'a deletion awaits replication on one drive',
    drives([objectEntry(1, PURGED)], 1, 'absent', 1, 'unknown', 2),
    'absent so far',
  ],
  ['one record is corrupted', drives([corrupt(old)], 1, [old], 3), '1 on 0123'],
  ['all records are corrupted', drives([corrupt(old)], 4), 'unknown'],
  ['a newer record is corrupted on its only drive', drives([corrupt(young), old], 1, [old], 3), '1 on 0123'],
  ['one drive has another size', drives([tagged('a', { size: 11 })], 1, [tagged('b')], 2, 'absent', 1), '1 on 12'],
  [
    'one drive has it compressed',
    drives([objectEntry(1, { metaSys: internal({ compression: 's2' }) })], 1, [old], 3),
    '1 on 123',
  ],
  ['no two drives have the same size', [[tagged('a', { size: 11 })], [tagged('b')], 'unknown', 'unknown'], 'unknown'],
  [
    'an empty object has two distributions',
    drives(
      [tagged('a', { size: 0, erasure: { ...erasureOf(2, 2), distribution: [2, 3, 4, 1] } })],
      1,
      [tagged('b', { size: 0 })],
      3,
    ),
    '1 on 0123',
  ],
])(
  'a key is found or reported absent only if the responses of the drives prove it, and is otherwise undecided: %s',
  (_, responses, expected) => {
    expect(decided(responses)).toBe(expected);
  },
);

it('the quorum decision takes the greater ID of two versions with the same time', () => {
  const twin = objectEntry(2, { modTimeNs: 1n });
  for (const held of [
    [old, twin],
    [twin, old],
  ])
    expect(decideVersion(drives(held, 4), undefined)).toMatchObject({ agreed: { version: { versionId: uuid(2) } } });
});

it('the quorum decision keeps a free version (the record that tiered data must be deleted) if any drive has it, unless a drive still uses that data', () => {
  const free = freeEntry(3);
  const decide = (...responses: DriveVersions[]): unknown => decideFreeVersion(responses, uuid(3))?.slots;
  expect(decide('unknown', [free, old], [freeEntry(4)], [markerEntry(3)])).toEqual([1]);
  expect(decide([free], [free], [objectEntry(1, { metaSys: internal(ON_TIER) }), old])).toBeUndefined();
});

it.each<[DriveVersions[], boolean, boolean]>([
  [drives([old], 4), false, false],
  [drives('absent', 4), false, false],
  [drives([young], 3, [old], 1), false, false],
  [drives([young, old], 1, [old], 3), true, false],
  [drives([young], 1, 'absent', 3), true, false],
  [drives([young], 1, 'unknown', 3), false, false],
  [drives([objectEntry(2, WIDE)], 4, 'absent', 4), true, true],
  [drives([objectEntry(2, WIDE), objectEntry(1, WIDE)], 4, [objectEntry(1, WIDE)], 4), true, true],
])(
  'the quorum decision notices if some drives have a newer version than the one it chose, and whether a listing would show that version (case %#)',
  (responses, hasNewer, isListed) => {
    const decision = decideVersion(responses, undefined);
    expect(hasNewerVersion(responses, undefined, decision)).toBe(hasNewer);
    expect(skipsListedVersion(responses, undefined, decision)).toBe(isListed);
  },
);

it('the quorum decision reports that drives are split between versions only if a write quorum of them responds and disagrees', () => {
  const split = (...responses: DriveVersions[]): unknown => splitOf(responses, undefined);
  expect(split([old], [old], [old], 'unknown')).toBeUndefined();
  expect(split([old], [young], 'unknown', 'unknown')).toBeUndefined();
  const splits = [[young], 'absent' as const, [objectEntry(1, { size: 11 })], [old, objectEntry(0)]].map((third) =>
    split([old], [old], third, 'unknown'),
  );
  expect(new Set([...splits, undefined]).size).toBe(5);
});

it('the quorum decision lists every version on any drive for salvage, the most complete copy first', () => {
  const responses = drives([young, tagged('a', { size: 11 })], 1, [tagged('b')], 2, 'unknown', 1);
  expect(heldVersions(responses).map(textOf)).toEqual(['2 on 0', '1 on 12', '1 on 0']);
});

it('the quorum decision accepts only a missing file or bucket as proof that a drive lacks an object', () => {
  const codes = ['file-not-found', 'volume-not-found', 'drive-unformatted'] as const;
  expect(codes.map((code) => versionsOfError(new StorageError(code, '')))).toEqual(['absent', 'absent', 'unknown']);
});

it("errors distinguish a missing object from a missing version, and explain a key that conflicts with another object's file", () => {
  const errors = [undefined, 'null', uuid(1)].map((versionId) => notFoundError({ bucket: 'b', key: 'k', versionId }));
  expect(errors.map(({ code, message }) => `${code}: ${message.split(' ', 2)[1]}`)).toEqual([
    'object-not-found: object',
    'version-not-found: null',
    'version-not-found: version',
  ]);
  const outcomes = [{ ok: false, error: new StorageError('file-exists', '') }] as const;
  expect(() => requireWriteQuorum(outcomes, 1, 'Writing', { bucket: 'b', key: 'k' })).toThrow('conflicts with a file');
});

it('a listing of versions omits free versions (records of tiered data to delete), and a deleted version that awaits replication if fewer than half of the drives have it', () => {
  const purged = objectEntry(2, PURGED);
  expect(mergeVersions(drives([freeEntry(3), old], 4))).toEqual([old]);
  expect(mergeVersions([[purged, old], [old], 'unknown', 'unknown'])).toEqual([old]);
  expect(mergeVersions(drives([purged], 2, 'absent', 2))).toEqual([purged]);
  expect(mergeVersions(drives([purged], 1, [young], 1, 'absent', 2, 'unknown', 2))).toEqual([]);
  expect(mergeVersions(drives([purged], 1, [objectEntry(2, { modTimeNs: 1n })], 3))).toEqual([]);
});

describe('conflicting metadata records of a version whose order is unknown', () => {
  const latest = (...entries: XlVersionEntry[]): [unknown, unknown] => {
    const chosen = latestRecord(entries, 4);
    return [(chosen?.version as ObjectVersion | undefined)?.metaUser.get('tag'), chosen?.isDisputed];
  };
  const numbered = (tag: string): XlVersionEntry =>
    encodeVersion(withRevision(decodeVersion(tagged(tag)), { number: 1, replaced: [] }), { shardIndex: 1 });
  const [a, b] = [tagged('a'), tagged('b')];

  it('are marked as disputed unless a majority of drives has one of them, or all come from the same failed change', () => {
    expect(latest(b, a, a, a)).toEqual(['a', undefined]);
    expect(latest(b, a, a)).toEqual(['a', true]);
    expect(latest(numbered('b'), numbered('a'), numbered('a'))).toEqual(['a', undefined]);
    expect(latest(b, numbered('a'))).toEqual(['a', true]);
    expect(latest(a, corrupt(b))).toEqual(['a', undefined]);
    expect(latest(corrupt(a))).toEqual([undefined, undefined]);
  });

  it('resolve to the longest governance retention if the only compliance retention among them has expired', () => {
    const retained = (retention: Retention): XlVersionEntry =>
      objectEntry(1, { metaUser: withLock(new Map(), { retention }) });
    const longer = { mode: 'GOVERNANCE', untilMs: Date.UTC(2200, 0) } as const;
    const entries = [
      retained({ mode: 'COMPLIANCE', untilMs: 1000 }),
      retained({ ...longer, untilMs: 2000 }),
      retained(longer),
    ];
    expect(lockOf((latestRecord(entries, 4)!.version as ObjectVersion).metaUser)).toEqual({ retention: longer });
  });
});
