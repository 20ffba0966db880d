/** The marks that let a move be killed and canceled after any step. See docs/internals/pools.md. */
import { errorMessage, isStorageError } from '../../../shared/base/index.js';
import {
  hasSupersededMark,
  mayBeSuperseded,
  revisionOf,
  SYSTEM_VOLUME,
  withRevision,
  type Version,
} from '../../../shared/format/index.js';
import { isComplete, lockName, setsOf, withLock, type ObjectRef, type StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import { findIn, mark, unmark, type LockedKey } from './superseded-mark.js';

/**
 * Marks the version that is the latest in the source once `leaving` is gone. A lost version that takes no mark is skipped:
 * it cannot be read, and must not hold back the newer ones. Throws what a metadata update throws.
 */
export async function markNextOlder(
  context: StoreContext,
  key: LockedKey,
  leaving: FoundVersion,
  isIntact: (found: FoundVersion) => Promise<boolean>,
): Promise<void> {
  const { queried: set } = leaving;
  for (const versionId of olderIdsOf(leaving)) {
    let older: FoundVersion | undefined;
    try {
      older = await findIn(context, key.ref, set, versionId);
      if (older !== undefined && (await mark(context, key, set, versionId)) > 0) return;
    } catch (error) {
      const mayBeLost = isStorageError(error, 'read-quorum', 'write-quorum') && isComplete(set);
      if (!mayBeLost || (older !== undefined && (await isIntact(older)))) throw error;
    }
  }
}

/** The IDs of the older versions that any drive has, newest first. */
function olderIdsOf({ metas, version }: FoundVersion): Set<string> {
  const older = metas
    .flatMap((meta) => meta?.versions.map(({ header }) => header) ?? [])
    .filter(
      ({ isFreeVersion, versionId, modTimeNs }) =>
        !isFreeVersion && versionId !== version.versionId && modTimeNs <= version.modTimeNs,
    )
    .sort((a, b) => Number(b.modTimeNs - a.modTimeNs));
  return new Set(older.map(({ versionId }) => versionId));
}

/**
 * Marks a version before it gets a copy, because a write that follows a crash cannot mark it while its pool is offline.
 * Drives that have no space for the mark do not stop the move, which is what frees their space. Returns the record
 * to copy.
 */
export async function markBeforeCopy(
  context: StoreContext,
  key: LockedKey,
  { version, queried }: FoundVersion,
): Promise<Version> {
  // The server must be able to read its own documents while a pool is offline.
  if (key.ref.bucket === SYSTEM_VOLUME || mayBeSuperseded(version)) return version;
  const marked = (await mark(context, key, queried, version.versionId).catch(ignoreStorageError)) ?? 0;
  // The mark takes several revisions if a drive is offline, and the next change of the copy must still outrank it.
  const { number, replaced } = revisionOf(version);
  return marked > number + 1 ? withRevision(version, { number: marked - 1, replaced }) : version;
}

/** The IDs of the versions that may have a mark in the set of `found`. */
export function markedIdsOf({ metas }: FoundVersion): string[] {
  return metas.flatMap((meta) => meta?.versions.filter(hasSupersededMark) ?? []).map(({ header }) => header.versionId);
}

/** Removes the marks if only one pool has the key. A mark that stays is safe, so a failure does not fail the move. */
export async function unmarkIfReunited(
  context: StoreContext,
  ref: ObjectRef,
  versionIds: Iterable<string>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const unmarkIfAlone = async (key: LockedKey, versionId: string): Promise<boolean> => {
    const latest = await Promise.all(setsOf(context, ref).map((set) => findIn(context, ref, set, undefined)));
    const [only, ...others] = latest.filter((found) => found !== undefined);
    if (only === undefined || others.length > 0) return false;
    await unmark(context, key, only.queried, versionId);
    return true;
  };
  try {
    for (const versionId of versionIds)
      if (!(await withLock(context, lockName(ref), (lock) => unmarkIfAlone({ ref, lock }, versionId), signal))) return;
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
