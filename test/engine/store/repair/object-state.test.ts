/** The state of each version on each drive, and the action that follows from it. */
import { expect, it } from 'vitest';

import { entryShardIndex, type XlVersionEntry } from '../../../../src/shared/format/index.js';
import { classifyVersion } from '../../../../src/engine/store/repair/classify.js';
import { changeFor, inlineStreams } from '../../../../src/engine/store/repair/heal-version.js';
import {
  partShapes,
  stateOfSizes,
  versionStates,
  type MetaResponse,
} from '../../../../src/engine/store/repair/object-state.js';
import type { AgreedState, SurveyedVersion } from '../../../../src/engine/store/repair/survey.js';
import {
  erasureOf,
  freeEntry,
  internal,
  markerEntry,
  objectEntry,
  ON_TIER,
} from '../../../support/doubles/scripted-drive.js';

type Response = readonly XlVersionEntry[] | 'absent' | 'healing' | 'corrupt' | 'offline' | 'unknown';

function responseOf(held: Response): MetaResponse {
  if (typeof held !== 'string') return { kind: 'meta', meta: { versions: held, inline: new Map() } };
  return held === 'absent' || held === 'healing'
    ? { kind: 'absent', isProof: held === 'absent' }
    : { kind: held, reason: '' };
}

const [one, two, free] = [objectEntry(1), objectEntry(2), freeEntry(3)];
const retagged = objectEntry(1, { metaUser: new Map([['tag', 'a']]) });
const rewritten = objectEntry(1, { modTimeNs: 5n });

it.each<[Response[], string[]]>([
  [[[one], [one], 'absent', 'corrupt'], ['1 agreed: ok ok missing corrupt']],
  [[[one], [one], [one], [retagged]], ['1 agreed: ok ok ok outdated']],
  [[[one], [one], [retagged], 'offline'], ['1 undecided: ok ok ok offline']],
  [[[one], [one], [retagged], 'unknown'], ['1 undecided: ok ok ok unknown']],
  [[[one], [one], [retagged], 'absent'], ['1 agreed: ok ok outdated missing']],
  [[[one], 'absent', 'absent', 'offline'], ['1 dangling: ok missing missing offline']],
  [[[one], 'absent', 'healing', 'healing'], ['1 undecided: ok missing missing missing']],
  [
    [[one], [two, one], [one], [one]],
    ['2 dangling: missing ok missing missing', '1 agreed: ok ok ok ok'],
  ],
  [
    [
      [two, one],
      [rewritten, two],
      [rewritten, two],
      [rewritten, two],
    ],
    ['1 agreed: outdated ok ok ok', '2 agreed: ok ok ok ok'],
  ],
  [[[free], 'absent', 'absent', 'absent'], ['3 agreed: ok missing missing missing']],
  [
    [[free], [objectEntry(1, { metaSys: internal(ON_TIER) })], 'absent', 'absent'],
    ['1 dangling: missing ok missing missing'],
  ],
])(
  "a heal classifies each version as agreed, undecided or dangling, and each drive's copy as ok, missing, outdated or corrupt (case %#)",
  (held, expected) => {
    const states = [...versionStates(held.map(responseOf))];
    expect(states.map(({ versionId, kind, metas }) => `${versionId.at(-1)} ${kind}: ${metas.join(' ')}`)).toEqual(
      expected,
    );
  },
);

function surveyed(held: readonly Response[], more: Partial<SurveyedVersion> = {}): SurveyedVersion {
  return { state: [...versionStates(held.map(responseOf))][0]!, storage: 'parts', data: [], shards: [], ...more };
}

const ALL = [[one], [one], [one], [one]];

it.each<[Response[], Partial<SurveyedVersion>, string]>([
  [ALL, {}, 'ok'],
  [[[one], [one], 'offline', 'unknown'], {}, 'ok'],
  [[[one], [one], [one], 'absent'], {}, 'healable'],
  [[[markerEntry(1)], [markerEntry(1)], 'absent', 'corrupt'], { intactCount: 0 }, 'healable'],
  [ALL, { data: ['ok', 'corrupt'] }, 'healable'],
  [ALL, { isContradictory: true }, 'failed'],
  [[[one], [one], [one], [retagged]], { data: ['ok', 'missing', 'missing'], intactCount: 1 }, 'dangling'],
  [ALL, { data: ['ok', 'missing', 'missing', 'corrupt'], intactCount: 1 }, 'failed'],
  [ALL, { data: ['ok', 'missing', 'missing', 'offline'], intactCount: 1 }, 'failed'],
  [[[one], 'absent', 'absent', 'corrupt'], {}, 'dangling'],
  [[[one], 'absent', 'absent', 'unknown'], {}, 'failed'],
  [[[one], 'healing', 'healing', 'healing'], {}, 'failed'],
])('a heal treats a version as dangling only if no drive can complete it (case %#)', (held, more, outcome) => {
  const version = surveyed(held, more);
  expect(classifyVersion(version, { responses: held.map(responseOf), versions: [version] }, 4).outcome).toBe(outcome);
});

it('the reason for a dangling version says how many drives have it', () => {
  const version = surveyed([[one], 'absent', 'absent', 'absent']);
  expect(classifyVersion(version, { responses: [], versions: [] }, 4).reason).toContain('only 1 of 4 drives');
});

it('a heal treats an empty part file as present, and a part file of another wrong size as corrupted', () => {
  const shapes = [0, 9].map((fileSizeBytes) => ({ number: 1, fileSizeBytes, pieceSizeBytes: 9 }));
  expect(
    [
      [0, 9],
      [0, 8],
      [0, -1],
    ].map((sizes) => stateOfSizes(sizes, shapes)),
  ).toEqual(['ok', 'corrupt', 'missing']);
});

it('a heal gives a drive with a corrupt inline shard the shard that the distribution assigns to it, and keeps an intact shard that is numbered by slot', () => {
  const entry = objectEntry(1, { erasure: { ...erasureOf(2, 2), distribution: [2, 3, 4, 1] } });
  const shards = [0, 1].map((source) => ({ source, inline: Uint8Array.of(10 + source) })) as never;
  const written = (more: Partial<SurveyedVersion>): unknown => {
    const version = surveyed([[entry], [entry], [entry], [entry]], { shards, ...more });
    const streams = new Map([1, 2, 3, 4].map((shard) => [shard - 1, Uint8Array.of(shard)]));
    const change = changeFor(version, version.state as AgreedState, 1, streams);
    return [entryShardIndex(change.entry), change.inline?.[0]];
  };
  expect(written({ data: ['ok', 'corrupt'] })).toEqual([3, 3]);
  expect(written({ data: ['ok', 'ok'], isNumberedBySlot: true })).toEqual([2, 11]);
});

it.each<[XlVersionEntry, Partial<SurveyedVersion>]>([
  [one, { storage: 'parts', shards: [{}] as never }],
  [one, { storage: 'inline' }],
  [objectEntry(1, { size: 0 }), { storage: 'inline', shards: [{}] as never }],
])('a heal rebuilds no inline shards for a version without inline data (%#)', (entry, more) => {
  const version = surveyed([[entry], [entry], [entry], [entry]], more);
  expect(inlineStreams(version, version.state as AgreedState, [0])).toEqual(new Map());
});

it('a heal copies a delete marker unchanged to a drive that lacks it', () => {
  const marker = markerEntry(1);
  const version = surveyed([[marker], [marker], 'absent', 'absent']);
  expect(changeFor(version, version.state as AgreedState, 2, new Map())).toEqual({ kind: 'put', entry: marker });
});

it('the expected size of a part file includes a 32-byte hash for each block, unless the part has a single whole-file hash', () => {
  const parts = [{ size: 10 }, { size: 10, fileHash: {} }];
  const shapes = partShapes({ erasure: erasureOf(2, 2), parts } as never);
  expect(shapes.map(({ fileSizeBytes }) => fileSizeBytes)).toEqual([32 + 5, 5]);
});
