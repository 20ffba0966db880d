/** PutObjectRetention and PutObjectLegalHold: a metadata update that the current retention must allow. */
import { afterLocalChange, changedLock, lockOf, withLock, type VersionLock } from '../../../shared/bucket/index.js';
import { msToNs } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import type { ChangeRecorder } from './change-recorder.js';
import type { ObjectInfo, SetLockOptions } from '../types.js';
import { updateMetadata } from './update-metadata.js';

/** Throws what `updateMetadata` throws, and also retention-past and object-locked. */
export function setLock(
  context: StoreContext,
  bucket: string,
  key: string,
  { mayBypass, precondition, ...options }: SetLockOptions & { readonly recorder?: ChangeRecorder },
  change: VersionLock,
): Promise<ObjectInfo> {
  return updateMetadata(context, bucket, key, options, async (current) => {
    await precondition?.(current);
    const { metaUser } = current;
    const lock = changedLock(lockOf(metaUser), change, { nowMs: context.lockTime.earliestMs(), mayBypass });
    let { metaSys } = current;
    for (const property of ['retention', 'legalHold'] as const)
      if (property in change)
        metaSys = afterLocalChange({ ...current, metaSys }, property, msToNs(context.clock.now()));
    return { metaUser: withLock(metaUser, lock), metaSys };
  });
}
