/**
 * Ensures that a version has only one copy, in a pool that is not being decommissioned. Second copies arise when MinIO
 * overwrites an object in another pool, or when a move is interrupted. Reads return the newest copy, but MinIO's next
 * move would write the older one over it.
 */
import { isStorageError } from '../../../shared/base/index.js';
import type { ErasureSet, Held } from '../../cluster/index.js';
import {
  mayBeSuperseded,
  NULL_VERSION_ID,
  sharesTierData,
  SYSTEM_VOLUME,
  type Version,
} from '../../../shared/format/index.js';
import { isClosedPool, setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { moveWritten } from '../transfer/move-key.js';
import { removeFrom } from '../commit/remove-from.js';

export interface Copy {
  readonly ref: ObjectRef;
  /** Where it is written. */
  readonly set: ErasureSet;
  /** undefined for a new id, which no pool can have. */
  readonly versionId: string | undefined;
  readonly lock: Held;
  /** The record that is written, if it can refer to data on a tier. */
  readonly record?: Version;
  /** True if a decommission is certain to find this version: it was in the pool before, as a version or an upload. */
  readonly staysInPool?: boolean;
  /** True if the caller has seen, under the lock, that no other pool has the key. */
  readonly isAlone?: boolean;
}

/** Writes a version, and removes what other pools have under its id. Throws what `write` throws. */
export async function writeOnlyCopy<T>(context: StoreContext, copy: Copy, write: () => Promise<T>): Promise<T> {
  const { ref, versionId, lock, record } = copy;
  if (context.deployment.pools.length === 1) return write();
  const looking = versionId === undefined || copy.isAlone === true ? [] : otherCopies(context, copy, versionId);
  const written = await write();
  const leaving = await context.leavingPools();
  // If a decommission of the pool began during this write, it may be past the key already, so move the version now.
  if (copy.staysInPool !== true && isClosedPool(leaving, copy.set.poolIndex)) {
    await moveWritten(context, copy, versionId);
    return written;
  }
  if (versionId === undefined) return written;
  const copies = await looking;
  const isChangeInSource = copy.staysInPool === true && leaving.has(copy.set.poolIndex);
  for (const set of setsOf(context, ref)) {
    const other = copies.find(({ queried: requested }) => requested.poolIndex === set.poolIndex)?.version;
    // After a change in a pool that objects are leaving, remove the ID from all other pools, even if the lookup found
    // no copy. An interrupted move can leave a copy on too few drives to be found, and recovery would complete that
    // copy with the old metadata.
    const mayHaveCopy = other !== undefined || (isChangeInSource && set.poolIndex !== copy.set.poolIndex);
    if (!mayHaveCopy) continue;
    if (other !== undefined && isRemovedLater(other, record)) {
      context.notices.replaced?.(set, ref.bucket, ref.key);
      continue;
    }
    try {
      const keepsTierData = record !== undefined && sharesTierData(record, other ?? record);
      await removeFrom(context, ref, set, versionId, lock, { keepsTierData });
    } catch (error) {
      // For a system document, fail if the older copy stays: it would be read whenever the new copy's pool is offline.
      const mayBeRead = ref.bucket === SYSTEM_VOLUME && other !== undefined && !leaving.has(set.poolIndex);
      if (!isStorageError(error) || mayBeRead) throw error;
      context.log.warn('an older copy in another pool could not be removed; reads return the newest copy', {
        bucket: ref.bucket,
        key: ref.key,
        pool: set.poolIndex + 1,
        reason: error.message,
      });
    }
  }
  return written;
}

/**
 * True for an overwritten null version, which is removed in the background (pools/replaced-copies.ts). A running
 * listing may have missed the new copy, and would omit the key if the old one disappeared now.
 */
function isRemovedLater(other: Version, record: Version | undefined): boolean {
  const isOlder = record === undefined || other.modTimeNs < record.modTimeNs;
  return other.versionId === NULL_VERSION_ID && mayBeSuperseded(other) && isOlder;
}

/** The copies of the version in the other pools that respond. */
async function otherCopies(
  context: StoreContext,
  { ref, set: own }: Copy,
  versionId: string,
): Promise<readonly FoundVersion[]> {
  const { bucket, key, path } = ref;
  const others = setsOf(context, ref).filter(({ poolIndex }) => poolIndex !== own.poolIndex);
  const found = await Promise.all(
    others.map((set) =>
      outcomeOf(findVersion({ set, bucket, key, versionId, volume: bucket, path, inline: false }, context.metaLatency)),
    ),
  );
  return found.flatMap((outcome) => (outcome.ok && outcome.value !== undefined ? [outcome.value] : []));
}
