/** Merges the listings of two buckets and compares each version that both have. Memory does not grow with the buckets. */
import { compareKeys, errorMessage, mapInOrder } from '../../base/index.js';
import { ConnectionError } from '../errors.js';
import { differingFields } from './fields.js';
import type { Described, Difference, ListedKey, ListedVersion, Side, Totals, VerifyLine } from './types.js';

export const CONCURRENCY = 16;
const UNLISTED = 'the source does not list it, because a part of its path is an object too';

export interface Comparison {
  readonly source: Side;
  readonly target: Side;
  readonly withBytes: boolean;
  /** False for a key of which the target may have versions that the source lacks. */
  readonly isMirrored: (key: string) => boolean;
  /** Delete markers above the same version count as equal, because each side's lifecycle rules create their own. */
  readonly matchesMarkersByPosition?: boolean;
}

interface Pair {
  readonly key: string;
  readonly own: ListedVersion | undefined;
  readonly copy: ListedVersion | undefined;
}

type Counts = { -readonly [Name in keyof Totals]: Totals[Name] };

type Outcome = 'same' | 'sealed' | 'outside' | 'gone' | Pick<Difference, 'difference' | 'fields' | 'reason'>;

/** Throws what the listings throw. */
export async function* compareBuckets(comparison: Comparison): AsyncGenerator<VerifyLine, void> {
  const totals: Counts = { versions: 0, differences: 0, outsideRules: 0, sealed: 0 };
  yield* differences(comparison, pairs(comparison), totals);
  try {
    for await (const line of differences(comparison, unlistedPairs(comparison), totals))
      yield line.difference === 'missing' ? { ...line, reason: UNLISTED } : line;
  } catch (error) {
    if (error instanceof ConnectionError || (error as Error).name === 'AbortError') throw error;
    totals.unsearched = errorMessage(error);
  }
  yield { totals };
}

async function* differences(
  comparison: Comparison,
  all: AsyncIterable<Pair>,
  totals: Counts,
): AsyncGenerator<Difference, void> {
  const compared = mapInOrder(all, CONCURRENCY, async (pair) => ({
    ...pair,
    outcome: await comparePair(comparison, pair).catch(unreadable),
  }));
  for await (const { key, own, copy, outcome } of compared) {
    if (outcome === 'outside') totals.outsideRules++;
    else if (outcome !== 'gone') totals.versions++;
    if (outcome === 'sealed') totals.sealed++;
    if (typeof outcome !== 'object') continue;
    totals.differences++;
    const { versionId = '', isDeleteMarker = false } = own ?? copy ?? {};
    yield { ...outcome, key, versionId, isDeleteMarker };
  }
}

function unreadable(error: unknown): Outcome {
  return { difference: 'unreadable', reason: errorMessage(error) };
}

async function* pairs({ source, target, matchesMarkersByPosition }: Comparison): AsyncGenerator<Pair, void> {
  const [sourceKeys, targetKeys] = [source.keys()[Symbol.asyncIterator](), target.keys()[Symbol.asyncIterator]()];
  const next = async (keys: AsyncIterator<ListedKey>): Promise<ListedKey | undefined> =>
    (await keys.next()).value as ListedKey | undefined;
  let [here, there] = [await next(sourceKeys), await next(targetKeys)];
  while (here !== undefined || there !== undefined) {
    const order = here === undefined ? 1 : there === undefined ? -1 : compareKeys(here.key, there.key);
    const { key = '' } = (order <= 0 ? here : there) ?? {};
    const owns = (order <= 0 ? here?.versions : undefined) ?? [];
    const listed = (order >= 0 ? there?.versions : undefined) ?? [];
    const matched = matchesMarkersByPosition === true ? withMatchedMarkers(owns, listed) : listed;
    const copies = new Map(matched.map((copy) => [copy.versionId, copy]));
    for (const own of owns) {
      const id = own.targetVersionId ?? own.versionId;
      yield { key, own, copy: copies.get(id) };
      copies.delete(id);
    }
    for (const copy of copies.values()) yield { key, own: undefined, copy };
    if (order <= 0) here = await next(sourceKeys);
    if (order >= 0) there = await next(targetKeys);
  }
}

/** Replaces each marker that only the target has with one that only the source has above the same version. */
function withMatchedMarkers(owns: readonly ListedVersion[], copies: readonly ListedVersion[]): ListedVersion[] {
  const unmatched = (
    versions: readonly ListedVersion[],
    others: readonly ListedVersion[],
  ): Map<string, ListedVersion> => {
    const ids = new Set(others.map(({ versionId }) => versionId));
    const byHidden = new Map<string, ListedVersion>();
    let hidden = '';
    for (const version of versions.toReversed())
      if (!version.isDeleteMarker) hidden = version.versionId;
      else if (!ids.has(version.versionId)) byHidden.set(hidden, version);
    return byHidden;
  };
  const ownMarkers = unmatched(owns, copies);
  const matches = new Map([...unmatched(copies, owns)].map(([hidden, copy]) => [copy, ownMarkers.get(hidden)]));
  return copies.map((copy) => matches.get(copy) ?? copy);
}

async function* unlistedPairs({ source }: Comparison): AsyncGenerator<Pair, void> {
  for await (const { key, versions } of source.unlistedKeys?.() ?? [])
    for (const own of versions) yield { key, own, copy: undefined };
}

/** What only one listing shows is looked up again: it may have been written or replicated in between. */
async function comparePair(
  { source, target, withBytes, isMirrored }: Comparison,
  { key, own, copy }: Pair,
): Promise<Outcome> {
  if (own === undefined) {
    if (copy === undefined || !isMirrored(key)) return 'outside';
    return isPresent(await source.describe(key, copy.versionId, false), copy) ? 'gone' : { difference: 'extra' };
  }
  if (copy === undefined && own.isOptional === true) return 'outside';
  const isPlain = own.targetVersionId !== undefined;
  const listed = (['isDeleteMarker', 'size', 'modifiedMs'] as const).filter(
    (name) => copy !== undefined && own[name] !== copy[name] && !(isPlain && name === 'modifiedMs'),
  );
  if (listed.length > 0) return { difference: 'different', fields: listed.map((name) => LISTED_NAMES[name]) };
  if (copy?.isDeleteMarker === true) return 'same';
  const [here, there] = await Promise.all([
    source.describe(key, own.versionId, withBytes),
    own.targetVersionId === ''
      ? ('absent' as const)
      : target.describe(key, own.targetVersionId ?? own.versionId, withBytes),
  ]);
  if (!isPresent(here, own)) return 'gone';
  if (!isPresent(there, own)) return { difference: 'missing' };
  if (typeof here !== 'object' || typeof there !== 'object') {
    if (here !== there) return { difference: 'different', fields: ['encryption'] };
    return here === 'sealed' ? 'sealed' : 'same';
  }
  // Other services compute their own ETags and use their own keys.
  const fields = differingFields(here, there).filter((name) => !(isPlain && (name === 'etag' || name === 'kmsKey')));
  return fields.length === 0 ? 'same' : { difference: 'different', fields };
}

const LISTED_NAMES = { isDeleteMarker: 'type', size: 'size', modifiedMs: 'time' } as const;

/** An object whose deletion awaits replication responds like a delete marker. */
function isPresent(found: Described, { isDeleteMarker }: ListedVersion): boolean {
  return found !== 'absent' && (found === 'marker') === isDeleteMarker;
}
