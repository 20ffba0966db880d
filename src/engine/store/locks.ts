/**
 * Enforces S3 Object Lock: sets the retention and legal hold of new versions, and rejects changes that would remove or
 * replace a protected version.
 */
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
  // A replica gets exactly the retention and legal hold of its source, even if the retention has expired.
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

/** Returns `changed` with the retention and legal hold of `current`. */
export function keepingLock<T extends Pick<ObjectInfo, 'metaUser'>>(current: ObjectInfo, changed: T): T {
  return { ...changed, metaUser: withLock(changed.metaUser, lockOf(current.metaUser)) };
}

/**
 * Throws object-locked if a retention or legal hold protects the version. The caller holds the namespace lock of the
 * key, which excludes concurrent writes.
 */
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
