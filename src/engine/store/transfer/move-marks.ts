/**
 * While a key is moved from one pool (the source) to another (the destination), its versions are in both. The versions
 * that may not be the latest get a "superseded" mark, a flag in their metadata. A read that finds a marked version
 * needs all pools to respond, so it never returns old data while the pool with the latest version is offline. The marks
 * are set so that this holds even if a move is killed after any step and then canceled. See docs/internals/pools.md.
 */
import { errorMessage, inSlices, isStorageError } from '../../../shared/base/index.js';
import {
  hasSupersededMark,
  mayBeSuperseded,
  revisionOf,
  SYSTEM_VOLUME,
  withoutSupersededMark,
  withRevision,
  withSupersededMark,
  type Version,
} from '../../../shared/format/index.js';
import { SEVERAL_MAX, takesSeveral, VERSIONS_PER_TURN } from '../commit/several.js';
import { isComplete, lockName, setsOf, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { olderIdsOf, otherVersion } from '../read/other-versions.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { findIn, mark, markFound, markRevisionOf, unmark, type LockedKey } from './superseded-mark.js';

/** Consecutive versions of a key in one set, from one lookup, newest first. */
export type Batch = readonly [FoundVersion, ...FoundVersion[]];

/**
 * Marks the version that will be the latest in the source once the versions in `leaving` are gone. A lost version that
 * cannot be marked is skipped: it cannot be read, and must not hold back the newer ones. Throws what a metadata update
 * throws.
 */
export async function markNextOlder(
  context: StoreContext,
  key: LockedKey,
  leaving: Batch,
  isIntact: (found: FoundVersion) => Promise<boolean>,
): Promise<void> {
  const [{ queried: set }] = leaving;
  const olderIds = olderIdsOf(leaving[0]);
  for (const { version } of leaving) olderIds.delete(version.versionId);
  for (const versionId of olderIds) {
    let older: FoundVersion | undefined;
    try {
      older = await findIn(context, key.ref, set, versionId);
      if (older !== undefined && (await mark(context, key, set, versionId))) return;
    } catch (error) {
      const mayBeLost = isStorageError(error, 'read-quorum', 'write-quorum') && isComplete(set);
      if (!mayBeLost || (older !== undefined && (await isIntact(older)))) throw error;
    }
  }
}

/**
 * Marks the source's versions before they are copied, because after a crash a later write could not mark them if their
 * pool is offline. Returns the records to copy. If the batch has only one version, a storage error is ignored: the
 * source may be too full for the mark, and the move is what frees space. For several versions, throws what a metadata
 * update throws.
 *
 * In the destination, every version of the batch except the first (the newest) keeps the mark. The reason is that after
 * a crash both pools can have the whole batch. A later change of the first version, of its tags for example, removes
 * one of its two copies. In the pool that loses its copy, the second version would then look like the latest.
 *
 * @param isSuperseded true if a version that is newer than the batch stays outside the destination. The copy of the
 * first version then keeps the mark too.
 */
export async function markBeforeCopy(
  context: StoreContext,
  key: LockedKey,
  [first, ...others]: Batch,
  isSuperseded: boolean,
): Promise<Version[]> {
  // A system document gets no mark, because the server must be able to read it while a pool is offline.
  const needsMark = key.ref.bucket !== SYSTEM_VOLUME && !mayBeSuperseded(first.version);
  let isMarked = needsMark;
  await markFound(context, key, needsMark ? [first, ...others] : others).catch((error: unknown) => {
    if (others.length > 0) throw error;
    ignoreStorageError(error);
    isMarked = false;
  });
  const records = [copyOf(first.version, isMarked ? markRevisionOf(first) : 0, isSuperseded)];
  for await (const found of inSlices(others, VERSIONS_PER_TURN))
    records.push(copyOf(found.version, markRevisionOf(found), true));
  return records;
}

/**
 * The record for the destination. Of two copies of a version, reads use the one with the higher revision number (a
 * counter of metadata changes), or the unmarked one if the numbers are equal. Marking has raised the source's number to
 * `markRevision`, by more than one if a drive was offline. So the copy's number is raised just enough that the next
 * change of the copy wins over the source.
 */
function copyOf(version: Version, markRevision: number, hasMark: boolean): Version {
  const record = hasMark ? withSupersededMark(version) : withoutSupersededMark(version);
  const least = hasMark ? markRevision : markRevision - 1;
  if (least <= 0) return record;
  const { number, replaced } = revisionOf(version);
  return least > number ? withRevision(record, { number: least, replaced }) : record;
}

/** The IDs of the versions that may have a mark in the set of `found`. */
export function markedIdsOf({ metas }: FoundVersion): string[] {
  return metas.flatMap((meta) => meta?.versions.filter(hasSupersededMark) ?? []).map(({ header }) => header.versionId);
}

const ALL_FOR_CHANGE = { inline: true, isForChange: true, withAllData: true } as const;

/** Removes the marks if only one pool has the key. A mark that stays is safe, so a failure does not fail the move. */
export async function unmarkIfReunited(
  context: StoreContext,
  ref: ObjectRef,
  versionIds: readonly string[],
  signal: AbortSignal | undefined,
): Promise<void> {
  let done = 0;
  const unmarkNext = async (key: LockedKey): Promise<void> => {
    const latest = await Promise.all(setsOf(context, ref).map((set) => findIn(context, ref, set, undefined)));
    const [only, ...others] = latest.filter((found) => found !== undefined);
    if (only === undefined || others.length > 0) return void (done = versionIds.length);
    const first = await findVersion(
      { ...ref, ...ALL_FOR_CHANGE, set: only.queried, volume: ref.bucket, versionId: versionIds[done++] },
      context.metaLatency,
    );
    if (first === undefined) return;
    const batch = [first];
    const hasMore = done < versionIds.length && (await takesSeveral(first.queried.drives));
    for await (const versionId of inSlices(
      hasMore ? versionIds.slice(done, done + SEVERAL_MAX - 1) : [],
      VERSIONS_PER_TURN,
    )) {
      const found = otherVersion(first, versionId);
      if (found === 'unclear') break;
      if (found !== 'absent') batch.push(found);
      done++;
    }
    await unmark(context, key, batch);
  };
  try {
    while (done < versionIds.length)
      await withLock(context, lockName(ref), (lock) => unmarkNext({ ref, lock }), signal);
  } catch (error) {
    ignoreStorageError(error);
    context.log.warn('a moved version keeps its superseded mark; reading it as the latest version requires all pools', {
      bucket: ref.bucket,
      key: ref.key,
      reason: errorMessage(error),
    });
  }
}

function ignoreStorageError(error: unknown): undefined {
  if (!isStorageError(error) || error.code === 'aborted') throw error;
  return undefined;
}
