/**
 * Replaces a version's record (its entry in xl.meta) with one that has new metadata. Part files are not touched; inline
 * data is written again with the record.
 */
import type { ObjectVersion } from '../../../shared/format/index.js';
import { lockName, objectRef, requireLocated, withLock, type StoreContext } from '../context.js';
import { objectInfo } from '../object-info.js';
import type { ChangeRecorder } from './change-recorder.js';
import type { ObjectInfo, ObjectStore } from '../types.js';
import { writeOnlyCopy } from './only-copy.js';
import { writeInPlace, type LockedVersion } from '../repair/write-in-place.js';

/** Throws what `ObjectStore.stat` throws, and also write-quorum. */
export async function updateMetadata(
  context: StoreContext,
  bucket: string,
  key: string,
  options: { readonly versionId?: string; readonly recorder?: Pick<ChangeRecorder, 'updated'> | undefined },
  change: Parameters<ObjectStore['updateMetadata']>[3],
): Promise<ObjectInfo> {
  const ref = objectRef(bucket, key, options.versionId);
  return withLock(context, lockName(ref), async (lock) => {
    const found = await requireLocated(context, ref, { inline: true, isForChange: true });
    const current = objectInfo(ref, found);
    const { metaUser, metaSys, modTimeNs } = await change(current);
    // Make a new modification time later than the old one, even if this node's clock is behind.
    const laterNs = modTimeNs !== undefined && modTimeNs <= current.modTimeNs ? current.modTimeNs + 1n : modTimeNs;
    const changed: ObjectVersion = { ...current, metaUser, metaSys, modTimeNs: laterNs ?? current.modTimeNs };
    const version = (await options.recorder?.updated(current, changed)) ?? changed;
    await rewriteVersion(context, { ref, found, lock }, version);
    return { ...current, ...version };
  });
}

/** Writes the new record of a version that was found with its inline data, under the object's lock. */
export async function rewriteVersion(
  context: StoreContext,
  locked: LockedVersion,
  version: ObjectVersion,
): Promise<void> {
  const { ref, found, lock } = locked;
  const { versionId } = version;
  const copy = { ref, set: found.set, lock, versionId, record: version, staysInPool: true };
  await writeOnlyCopy(context, copy, () => writeInPlace(context, locked, version));
}
