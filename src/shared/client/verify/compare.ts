/**
 * Merges the listings of two buckets and compares each version that both have. Memory does not grow with the buckets.
 *
 * A marker is a delete marker. It hides the next older object version of its key. A version's copy is the version with
 * the same ID on the target. A folder object is an empty object whose key ends in `/`.
 */
import { errorMessage, mapInOrder, mergeByKey } from '../../base/index.js';
import { ConnectionError } from '../errors.js';
import { CAUSES, unreadable } from './causes.js';
import { differingFields } from '../versions/fields.js';
import { MUTABLE_FIELDS, withRepair } from './repair.js';
import type {
  CompareFields,
  Described,
  Difference,
  ListedVersion,
  Pair,
  RepairPlanner,
  Side,
  Totals,
  VerifyLine,
  VerifyOptions,
} from './types.js';

export const CONCURRENCY = 16;

export interface Comparison extends Pick<VerifyOptions, 'repair'> {
  readonly source: Side;
  readonly target: Side;
  readonly withBytes: boolean;
  /** False for a key of which the target may have versions that the source lacks. */
  readonly isMirrored: (key: string) => boolean;
  /**
   * If true, delete markers that hide the same version count as equal even if their IDs differ, because each side's
   * lifecycle rules create their own markers.
   */
  readonly matchesMarkersByPosition?: boolean;
  /** The two buckets belong to sites that replicate with each other. */
  readonly isJoined?: boolean;
  readonly planRepair?: RepairPlanner;
}

type Counts = { -readonly [Name in keyof Totals]: Totals[Name] };

type Outcome = 'same' | 'sealed' | 'outside' | 'gone' | Omit<Difference, 'key' | 'versionId' | 'isDeleteMarker'>;

/** Yields each difference, then the totals. Throws if either bucket cannot be listed. */
export async function* compareBuckets(comparison: Comparison): AsyncGenerator<VerifyLine, void> {
  const totals: Counts = { versions: 0, differences: 0, outsideRules: 0, sealed: 0 };
  yield* differences(comparison, pairs(comparison), totals);
  try {
    for await (const line of differences(comparison, unlistedPairs(comparison), totals))
      yield line.reason === CAUSES.missing.reason ? { ...line, reason: CAUSES.unlisted.reason } : line;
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
  const compared = mapInOrder(all, CONCURRENCY, async (pair) => {
    const outcome = await comparePair(comparison, pair).catch((error: unknown) => unreadable(errorMessage(error)));
    if (typeof outcome !== 'object') return outcome;
    const { versionId = '', isDeleteMarker = false } = pair.own ?? pair.copy ?? {};
    const line: Difference = { ...outcome, key: pair.key, versionId, isDeleteMarker };
    // Plan no repair for a version that is being deleted, because sending it again would undo the deletion.
    const plan = line.reason === CAUSES.deleting.reason ? undefined : comparison.planRepair;
    return withRepair(line, comparison.repair, () => plan?.(line, pair));
  });
  for await (const outcome of compared) {
    if (outcome === 'outside') totals.outsideRules++;
    else if (outcome !== 'gone') totals.versions++;
    if (outcome === 'sealed') totals.sealed++;
    if (typeof outcome !== 'object') continue;
    if (outcome.isLoss) totals.differences++;
    yield outcome;
  }
}

async function* pairs({ source, target, matchesMarkersByPosition }: Comparison): AsyncGenerator<Pair, void> {
  const merged = mergeByKey(
    ["The source's listing", source.keys()],
    ["The target's listing", target.keys()],
    ({ key }) => key,
  );
  for await (const [key, here, there] of merged) {
    const [owns, listed] = [here?.versions ?? [], there?.versions ?? []];
    const matched = matchesMarkersByPosition === true ? withMatchedMarkers(owns, listed) : listed;
    const copies = new Map(matched.map((copy) => [copy.versionId, copy]));
    const redundant = new Set([
      ...equivalentMarkers(owns, matched),
      ...(matchesMarkersByPosition === true
        ? [...redundantMarkers(owns, matched), ...redundantMarkers(matched, owns)]
        : []),
    ]);
    for (const own of owns) {
      const id = own.targetVersionId ?? own.versionId;
      yield { key, own, copy: copies.get(id), isRedundant: redundant.has(own) };
      copies.delete(id);
    }
    for (const copy of copies.values()) yield { key, own: undefined, copy, isRedundant: redundant.has(copy) };
  }
}

/**
 * Makes delete markers with different IDs compare as equal. Returns the target's versions (`copies`), in which each
 * marker that the source lacks is replaced with a marker of the source that hides the same version.
 */
function withMatchedMarkers(owns: readonly ListedVersion[], copies: readonly ListedVersion[]): ListedVersion[] {
  const unmatched = (
    versions: readonly ListedVersion[],
    others: readonly ListedVersion[],
  ): Map<string, ListedVersion> => {
    const ids = new Set(others.map(({ versionId }) => versionId));
    const markers = [...hiddenBy(versions)].filter(([{ versionId }]) => !ids.has(versionId));
    return new Map(markers.map(([marker, hidden]) => [hidden, marker]));
  };
  const ownMarkers = unmatched(owns, copies);
  const matches = new Map([...unmatched(copies, owns)].map(([hidden, copy]) => [copy, ownMarkers.get(hidden)]));
  return copies.map((copy) => matches.get(copy) ?? copy);
}

/** Maps each marker to the ID of the version that it hides, or to `''` if it hides none. */
function hiddenBy(versions: readonly ListedVersion[]): Map<ListedVersion, string> {
  const byMarker = new Map<ListedVersion, string>();
  let hidden = '';
  for (const version of versions.toReversed())
    if (version.isDeleteMarker) byMarker.set(version, hidden);
    else hidden = version.versionId;
  return byMarker;
}

/** The markers in `versions` that `others` has too, with the same ID and hiding the same version. Times may differ. */
function equivalentMarkers(versions: readonly ListedVersion[], others: readonly ListedVersion[]): ListedVersion[] {
  const hiddenThere = new Map([...hiddenBy(others)].map(([{ versionId }, hidden]) => [versionId, hidden]));
  return [...hiddenBy(versions)].flatMap(([marker, hidden]) =>
    hiddenThere.get(marker.versionId) === hidden ? [marker] : [],
  );
}

/**
 * The delete markers that only `versions` has, and that change nothing: `others` has another marker that hides the same
 * version, or the marker is older than every object version on both sides.
 */
function redundantMarkers(versions: readonly ListedVersion[], others: readonly ListedVersion[]): ListedVersion[] {
  const ids = new Set(others.map(({ versionId }) => versionId));
  const hiddenThere = new Set(hiddenBy(others).values());
  const oldestMs = others.findLast(({ isDeleteMarker }) => !isDeleteMarker)?.modifiedMs ?? Infinity;
  return [...hiddenBy(versions)].flatMap(([marker, hidden]) =>
    !ids.has(marker.versionId) && (hidden === '' ? marker.modifiedMs < oldestMs : hiddenThere.has(hidden))
      ? [marker]
      : [],
  );
}

async function* unlistedPairs({ source }: Comparison): AsyncGenerator<Pair, void> {
  for await (const { key, versions } of source.unlistedKeys?.() ?? [])
    for (const own of versions) yield { key, own, copy: undefined };
}

/**
 * Compares a version with its copy. A version that only one side listed is looked up again on both sides, because it
 * may have been replicated or deleted since the listing.
 */
async function comparePair(comparison: Comparison, { key, own, copy, isRedundant = false }: Pair): Promise<Outcome> {
  const { source, target, withBytes, isMirrored } = comparison;
  if (own === undefined) {
    if (copy === undefined || !isMirrored(key)) return 'outside';
    const has = async (side: Side): Promise<boolean> =>
      isPresent(await side.describe(key, copy.versionId, false), copy);
    if ((await has(source)) || !(await has(target))) return 'gone';
    return { difference: 'extra', ...CAUSES[isRedundant ? 'marker' : 'extra'] };
  }
  if (copy === undefined && own.isOptional === true) return 'outside';
  const isPlain = own.targetVersionId !== undefined;
  const listed = (['isDeleteMarker', 'size', 'modifiedMs'] as const)
    .filter((name) => copy !== undefined && own[name] !== copy[name] && !(isPlain && name === 'modifiedMs'))
    .map((name) => LISTED_NAMES[name]);
  const different = (fields: readonly string[]): Outcome => ({
    difference: 'different',
    fields,
    ...CAUSES[causeOf(fields, own, copy)],
  });
  if (isRedundant && listed.join() === 'time') return { difference: 'different', fields: listed, ...CAUSES.marker };
  const isRewrittenFolder =
    listed.join() === 'time' && key.endsWith('/') && own.versionId === 'null' && !own.isDeleteMarker;
  if (listed.length > 0 && !isRewrittenFolder) return different(listed);
  if (copy?.isDeleteMarker === true) return 'same';
  const [here, there] = await Promise.all([
    source.describe(key, own.versionId, withBytes),
    own.targetVersionId === ''
      ? ('absent' as const)
      : target.describe(key, own.targetVersionId ?? own.versionId, withBytes),
  ]);
  if (!isPresent(here, own)) return 'gone';
  if (!isPresent(there, own)) {
    const cause = there === 'marker' ? 'deleting' : here === 'sealed' ? 'sealed' : 'missing';
    return { difference: 'missing', ...CAUSES[isRedundant ? 'marker' : cause] };
  }
  if (typeof here !== 'object' || typeof there !== 'object') {
    if (here !== there) return different(['encryption']);
    return here === 'sealed' ? 'sealed' : 'same';
  }
  // A plain S3 target, which assigns its own version IDs, also computes its own ETags and uses its own KMS keys.
  const ignored = isPlain ? ['etag', 'kmsKey'] : [];
  // MinIO shows a random ETag for an encrypted folder object.
  if (copy?.size === 0) ignored.push('etag');
  const all = differingFields(here, there).filter((name) => !ignored.includes(name));
  const isOriginal = !isPlain && all.includes('encryption') && (await isUnencryptedOriginal(comparison, here, there));
  const harmless = ['storageClass', ...(isOriginal ? ['encryption', 'kmsKey'] : [])];
  const fields = all.filter((name) => !harmless.includes(name));
  if (fields.length > 0) return different([...listed, ...fields]);
  if (all.length + listed.length === 0) return 'same';
  return {
    difference: 'different',
    fields: [...listed, ...all],
    ...CAUSES[isRewrittenFolder ? 'folder' : isOriginal ? 'encrypted' : 'storageClass'],
  };
}

/**
 * True if the target's version is unencrypted and is the original, of which the source holds a replica. The replication
 * status alone does not show that: an original also gets the status REPLICA when a change of its tags or lock is
 * replicated to it. But default encryption applies to every replica that arrives, so in a bucket with default
 * encryption an unencrypted version is an original.
 */
async function isUnencryptedOriginal(
  { target, isJoined }: Comparison,
  here: CompareFields,
  there: CompareFields,
): Promise<boolean> {
  if (there['encryption']) return false;
  if (there['status'] !== 'REPLICA') return here['status'] === 'REPLICA' || isJoined === true;
  return isJoined === true && (await target.encryptsByDefault?.()) === true;
}

function causeOf(fields: readonly string[], own: ListedVersion, copy: ListedVersion | undefined): keyof typeof CAUSES {
  if (own.versionId === 'null' && fields.includes('time'))
    return (copy?.modifiedMs ?? 0) > own.modifiedMs ? 'replaced' : 'outdated';
  return fields.every((name) => MUTABLE_FIELDS.includes(name)) ? 'outdated' : 'content';
}

const LISTED_NAMES = { isDeleteMarker: 'type', size: 'size', modifiedMs: 'time' } as const;

/**
 * True if the lookup found a version of the listed kind, object or marker. An object whose deletion awaits replication
 * responds like a delete marker, and so counts as absent.
 */
function isPresent(found: Described, { isDeleteMarker }: ListedVersion): boolean {
  return found !== 'absent' && (found === 'marker') === isDeleteMarker;
}
