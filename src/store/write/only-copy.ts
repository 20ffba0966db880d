/**
 * One copy of a version. MinIO writes over an object in any pool and leaves the older copy where it was; and where it stops while it empties or
 * balances pools, two hold the same version. The newest is read, but when MinIO next moves the older one it writes it over the newest.
 */
import { isStorageError } from '../../base/index.js';
import type { ErasureSet, LockHandle } from '../../cluster/index.js';
import { sharesTierData, type Version } from '../../format/index.js';
import { setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { removeFrom } from './remove-from.js';

export interface Copy {
  readonly ref: ObjectRef;
  /** Where it is written. */
  readonly set: ErasureSet;
  /** undefined for a new id, which no pool can have. */
  readonly versionId: string | undefined;
  readonly lock: LockHandle;
  /** The record that is written, if it can refer to data on a tier. */
  readonly record?: Version;
}

/** Writes a version, and removes what other pools have under its id. Throws what `write` throws. */
export async function writeOnlyCopy<T>(context: StoreContext, copy: Copy, write: () => Promise<T>): Promise<T> {
  const { ref, versionId, lock, record } = copy;
  if (versionId === undefined || context.deployment.pools.length === 1) return write();
  const looking = otherCopies(context, copy, versionId);
  const written = await write();
  for (const { asked: set, version } of await looking) {
    try {
      const keepsTierData = record !== undefined && sharesTierData(record, version);
      await removeFrom(context, ref, set, versionId, lock, { keepsTierData });
    } catch (error) {
      if (!isStorageError(error)) throw error;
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
