/** Object lock enforcement for all version changes: the lock of new versions, and which versions are protected. */
import { StorageError } from '../../shared/base/index.js';
import {
  changedLock,
  defaultRetention,
  isLocked,
  lockOf,
  lockText,
  withLock,
  type BucketSettings,
} from '../../shared/bucket/index.js';
import { locate, type ObjectRef, type StoreContext } from './context.js';
import type { LockTime } from './lock-time.js';
import type { FoundVersion } from './read/read-version.js';
import type { ObjectInfo, PutOptions } from './types.js';

type NewObject = Pick<PutOptions, 'metaUser' | 'lock' | 'origin'>;

/**
 * A new object's metadata, with the requested lock and the bucket's default retention. Throws lock-unavailable,
 * retention-past.
 */
export function newMetadata(
  bucket: string,
  settings: BucketSettings,
  { metaUser, lock, origin }: NewObject,
  time: LockTime,
): NewObject['metaUser'] {
  if (lock !== undefined) requireLocks(bucket, settings);
  if (!settings.objectLockEnabled) return metaUser;
  // A replica has exactly the lock of its source, even one that has ended.
  if (origin?.isReplica === true) return withLock(metaUser, lock ?? {});
  const wanted = changedLock({}, lock ?? {}, { nowMs: time.earliestMs() });
  return withLock(metaUser, { ...wanted, retention: wanted.retention ?? defaultRetention(settings, time.latestMs()) });
}

/** Throws lock-unavailable. */
export function requireLocks(bucket: string, { objectLockEnabled }: BucketSettings): void {
  if (objectLockEnabled) return;
  throw new StorageError(
    'lock-unavailable',
    `Objects in the bucket ${bucket} cannot be locked because object lock is not enabled for it.`,
    { bucket },
  );
}

/** The changed metadata, with the version's current lock preserved. */
export function keepingLock<T extends Pick<ObjectInfo, 'metaUser'>>(current: ObjectInfo, changed: T): T {
  return { ...changed, metaUser: withLock(changed.metaUser, lockOf(current.metaUser)) };
}

/** Throws object-locked if the version is protected. The caller holds the object's lock. */
export function rejectIfLocked(
  { lockTime }: Pick<StoreContext, 'lockTime'>,
  { bucket, key }: ObjectRef,
  found: FoundVersion | undefined,
  mayBypass?: boolean,
): void {
  if (found?.version.kind !== 'object') return;
  const { versionId, metaUser } = found.version;
  const lock = lockOf(metaUser);
  if (!isLocked(lock, { nowMs: lockTime.earliestMs(), mayBypass })) return;
  throw new StorageError('object-locked', `The version ${versionId} of ${bucket}/${key} is ${lockText(lock)}.`, {
    bucket,
    key,
    versionId,
  });
}

/** Like `rejectIfLocked`, for the version that a write with this ID would replace. */
export async function rejectIfReplacingLocked(context: StoreContext, ref: ObjectRef, versionId: string): Promise<void> {
  rejectIfLocked(context, ref, await locate(context, { ...ref, versionId }, { inline: false }));
}
