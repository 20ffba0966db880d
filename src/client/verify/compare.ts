/** Merges the listings of two buckets and compares each version that both have. Memory does not grow with the buckets. */
import { compareKeys } from '../../base/index.js';
import { differingFacts } from './facts.js';
import type { Described, Difference, ListedKey, ListedVersion, Side, VerifyLine } from './types.js';

const CONCURRENCY = 16;

export interface Comparison {
  readonly source: Side;
  readonly target: Side;
  readonly withBytes: boolean;
  /** False for a key of which the target may have versions that the source lacks. */
  readonly isMirrored: (key: string) => boolean;
}

interface Pair {
  readonly key: string;
  readonly own: ListedVersion | undefined;
  readonly copy: ListedVersion | undefined;
}

type Verdict = 'same' | 'sealed' | 'outside' | 'gone' | Pick<Difference, 'difference' | 'fields' | 'reason'>;

/** Throws what the listings throw. */
export async function* compareBuckets(comparison: Comparison): AsyncGenerator<VerifyLine, void> {
  const totals = { versions: 0, differences: 0, outsideRules: 0, sealed: 0 };
  for await (const batch of batches(pairs(comparison))) {
    const verdicts = await Promise.all(batch.map((pair) => judge(comparison, pair).catch(unreadable)));
    for (const [index, { key, own, copy }] of batch.entries()) {
      const verdict = verdicts[index];
      if (verdict === 'outside') totals.outsideRules++;
      else if (verdict !== 'gone') totals.versions++;
      if (verdict === 'sealed') totals.sealed++;
      if (typeof verdict !== 'object') continue;
      totals.differences++;
      const { versionId = '', isDeleteMarker = false } = own ?? copy ?? {};
      yield { ...verdict, key, versionId, isDeleteMarker };
    }
  }
  yield { totals };
}

function unreadable(error: unknown): Verdict {
  return { difference: 'unreadable', reason: error instanceof Error ? error.message : String(error) };
}

async function* batches(all: AsyncIterable<Pair>): AsyncGenerator<Pair[], void> {
  const batch: Pair[] = [];
  for await (const pair of all) if (batch.push(pair) === CONCURRENCY) yield batch.splice(0);
  yield batch;
}

async function* pairs({ source, target }: Comparison): AsyncGenerator<Pair, void> {
  const [sourceKeys, targetKeys] = [source.keys()[Symbol.asyncIterator](), target.keys()[Symbol.asyncIterator]()];
  const next = async (keys: AsyncIterator<ListedKey>): Promise<ListedKey | undefined> =>
    (await keys.next()).value as ListedKey | undefined;
  let [here, there] = [await next(sourceKeys), await next(targetKeys)];
  while (here !== undefined || there !== undefined) {
    const order = here === undefined ? 1 : there === undefined ? -1 : compareKeys(here.key, there.key);
    const { key = '' } = (order <= 0 ? here : there) ?? {};
    const copies = new Map((order >= 0 ? there : undefined)?.versions.map((copy) => [copy.versionId, copy]));
    for (const own of (order <= 0 ? here?.versions : undefined) ?? []) {
      const id = own.targetVersionId ?? own.versionId;
      yield { key, own, copy: copies.get(id) };
      copies.delete(id);
    }
    for (const copy of copies.values()) yield { key, own: undefined, copy };
    if (order <= 0) here = await next(sourceKeys);
    if (order >= 0) there = await next(targetKeys);
  }
}

/** What only one listing shows is looked up again: it may have been written or replicated in between. */
async function judge(
  { source, target, withBytes, isMirrored }: Comparison,
  { key, own, copy }: Pair,
): Promise<Verdict> {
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
  const fields = differingFacts(here, there).filter((name) => !(isPlain && (name === 'etag' || name === 'kmsKey')));
  return fields.length === 0 ? 'same' : { difference: 'different', fields };
}

const LISTED_NAMES = { isDeleteMarker: 'type', size: 'size', modifiedMs: 'time' } as const;

/** An object whose deletion awaits replication responds like a delete marker. */
function isPresent(found: Described, { isDeleteMarker }: ListedVersion): boolean {
  return found !== 'absent' && (found === 'marker') === isDeleteMarker;
}
