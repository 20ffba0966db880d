/**
 * Ensures that a version is stored in only one pool, and that this pool is not being decommissioned. A copy is what one
 * pool stores under the version's ID. A second copy arises when MinIO overwrites an object in another pool, or when a
 * move between pools (by a decommission or rebalance) is interrupted. Reads return the newest copy, but if MinIO later
 * moved the older copy, it would overwrite the newer one.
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
  /** The erasure set that the version is written to. */
  readonly set: ErasureSet;
  /** undefined for a new id, which no pool can have. */
  readonly versionId: string | undefined;
  readonly lock: Held;
  /** The metadata of the version that is written. Required if the version can refer to data on a tier. */
  readonly record?: Version;
  /**
   * True if the version, or its multipart upload, was in the pool before this write. A decommission of the pool is then
   * certain to find the version, so the write need not move it.
   */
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
  // If a decommission of the pool began during this write, its scan may have passed this key already and would leave
  // the version behind. So move the version to another pool here.
  if (copy.staysInPool !== true && isClosedPool(leaving, copy.set.poolIndex)) {
    await moveWritten(context, copy, versionId);
    return written;
  }
  if (versionId === undefined) return written;
  const copies = await looking;
  const isChangeInSource = copy.staysInPool === true && leaving.has(copy.set.poolIndex);
  for (const set of setsOf(context, ref)) {
    const other = copies.find(({ queried: requested }) => requested.poolIndex === set.poolIndex)?.version;
    // If an existing version was changed in a pool that is being decommissioned or rebalanced, remove its ID from all
    // other pools, even if the lookup found no copy. An interrupted move can leave a copy on too few drives to be
    // found, and crash recovery would complete that copy with the old metadata.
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
      // For one of the server's own files in the system volume, such as an IAM document, fail if the older copy stays:
      // that copy would be read whenever the new copy's pool is offline.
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
 * True if `other` is an overwritten null version that is flagged as superseded (see superseded.ts). It is removed
 * later, in the background (pools/replaced-copies.ts): a running listing may have missed the new copy, and would omit
 * the key if the old copy disappeared at once.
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
