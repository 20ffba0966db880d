/**
 * Writes the "superseded" mark: a flag in a version's metadata that says that another pool may have a newer version of
 * the key. A read that finds it needs all pools to respond. The caller holds the key's lock.
 *
 * A version's revision number rises when its metadata is changed in place, and tells which of two copies is newer.
 */
import { isStorageError, Slots } from '../../../shared/base/index.js';
import {
  mayBeSuperseded,
  revisionOf,
  withoutSupersededMark,
  withSupersededMark,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import type { ErasureSet, Held } from '../../cluster/index.js';
import { revisionSteps } from '../commit/revisions.js';
import { isEmptiedPool, type ObjectRef, type StoreContext } from '../context.js';
import { agreedVersions } from '../read/merge-versions.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { writeInPlace, writeRecords, type RecordUpdate } from '../repair/write-in-place.js';

export interface LockedKey {
  readonly ref: ObjectRef;
  readonly lock: Held;
}

/**
 * When the drives are full, marks are written one at a time. A write to a full drive needs one of that drive's
 * preallocated spare files. Concurrent writes could each hold a spare file on one drive while they wait for one on
 * another drive, until all of them fail.
 */
const oneAtATime = new Slots(1);

/** Marks the version with this ID. Returns false if it does not exist. */
export function mark(context: StoreContext, key: LockedKey, set: ErasureSet, id: string): Promise<boolean> {
  return inTurnIfFull(async () => {
    const found = await findIn(context, key.ref, set, id, true);
    if (found !== undefined) await rewrite(context, key, [marking(found)]);
    return found !== undefined;
  });
}

/**
 * Marks versions that one lookup has found with their data. Pass several only if `takesSeveral` is true for the set's
 * drives.
 */
export function markFound(context: StoreContext, key: LockedKey, versions: readonly FoundVersion[]): Promise<void> {
  return inTurnIfFull(() => rewrite(context, key, versions.map(marking)));
}

/**
 * The update that marks a version. An existing mark is written again, because a failed attempt may have left it on too
 * few drives. Its revision number is not raised then: an interrupted move may have left a copy in another pool, and a
 * change that only this copy received must remain the newer one.
 */
function marking(found: FoundVersion): RecordUpdate {
  return { found, next: withSupersededMark(found.version), keepsRevision: mayBeSuperseded(found.version) };
}

/** The number of the revision that the version has once it is marked. */
export function markRevisionOf(found: FoundVersion): number {
  const { version } = found;
  if (mayBeSuperseded(version)) return revisionOf(version).number;
  return revisionSteps(found, version, version).at(-1)?.number ?? 0;
}

function inTurnIfFull<T>(write: () => Promise<T>): Promise<T> {
  if (!oneAtATime.isIdle) return oneAtATime.run(write);
  return write().catch((error: unknown) => {
    if (!isStorageError(error, 'storage-full')) throw error;
    return oneAtATime.run(write);
  });
}

/**
 * Removes the marks from `versions`, which must meet the same conditions as for `markFound`. The caller has seen, under
 * the lock, that no other pool has the key.
 */
export function unmark(context: StoreContext, key: LockedKey, versions: readonly FoundVersion[]): Promise<void> {
  const marked = versions.filter(({ version }) => mayBeSuperseded(version));
  const updates = marked.map((found) => ({ found, next: withoutSupersededMark(found.version) }));
  return rewrite(context, key, updates);
}

function rewrite(context: StoreContext, key: LockedKey, updates: readonly RecordUpdate[]): Promise<void> {
  const [only] = updates;
  if (updates.length > 1 || only?.next.kind !== 'object') return writeRecords(context, key, updates);
  const { found, next, keepsRevision } = only;
  return writeInPlace(context, { ref: key.ref, lock: key.lock, found, keepsRevision }, next);
}

/**
 * In a pool that objects are being moved out of, marks the newest version for which `isSuperseded` is true. The mark is
 * needed only if the move is canceled: while the move runs, reads never rely on that pool alone. A storage error is
 * therefore ignored.
 */
export async function markInSource(
  context: StoreContext,
  key: LockedKey,
  set: ErasureSet,
  isSuperseded: (header: XlVersionEntry['header']) => boolean,
): Promise<void> {
  const { bucket, key: name } = key.ref;
  try {
    const newest = (await agreedVersions(set, bucket, name)).find(({ header }) => isSuperseded(header));
    if (newest !== undefined) await mark(context, key, set, newest.header.versionId);
  } catch (error) {
    if (!isStorageError(error)) throw error;
  }
}

/**
 * Looks a version up in one set. A missing bucket directory, as in a new pool, or a failure of a decommissioned pool
 * counts as "not found".
 */
export function findIn(
  context: StoreContext,
  { bucket, key, path }: ObjectRef,
  set: ErasureSet,
  versionId: string | undefined,
  isForChange = false,
): Promise<FoundVersion | undefined> {
  const query = { set, bucket, key, versionId, volume: bucket, path, inline: isForChange, isForChange };
  return findVersion(query, context.metaLatency).catch((error: unknown) => {
    if (!isStorageError(error, 'bucket-not-found') && !isEmptiedPool(context, set.poolIndex)) throw error;
    return undefined;
  });
}
