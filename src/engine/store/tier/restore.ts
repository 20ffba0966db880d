/**
 * Brings the data of a version back from its tier: for some days (RestoreObject) or permanently (a recall).
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { DAY_MS, midnightAfter } from '../../../shared/bucket/index.js';
import {
  tierLocation,
  restoreState,
  tierOf,
  withoutRestoredCopy,
  withoutTier,
  withRestore,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { lockName, requireLocated, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { objectInfo } from '../object-info.js';
import { openObject } from '../get.js';
import { importVersion } from '../write/import-version.js';
import type { ByteRange, ObjectInfo, RestoreResult } from '../types.js';
import { updateMetadata } from '../write/update-metadata.js';
import { keepRecordOnly } from './record-only.js';

type VersionRef = ObjectRef & { readonly versionId: string };

/** Marks the restore as ongoing, or gives a restored copy a new expiry date. Throws as `updateMetadata` does. */
export async function requestRestore(
  context: StoreContext,
  { bucket, key, versionId }: ObjectRef,
  days: number,
): Promise<RestoreResult & { readonly info?: ObjectInfo }> {
  let before: RestoreResult['before'] = 'local';
  try {
    const info = await updateMetadata(context, bucket, key, versionId === undefined ? {} : { versionId }, (current) => {
      before = tierOf(current) === undefined ? 'local' : (restoreState(current)?.kind ?? 'remote');
      if (before === 'restored') return restored(context, current, days);
      if (before !== 'remote') throw new StorageError('precondition-failed', 'There is nothing to change');
      return { ...current, metaUser: withRestore(current.metaUser, { days, nowMs: context.clock.now() }) };
    });
    return { before, info };
  } catch (error) {
    if (isStorageError(error, 'precondition-failed')) return { before };
    throw error;
  }
}

function restored<V extends ObjectVersion>(
  { clock, lifecycleDayMs = DAY_MS }: StoreContext,
  version: V,
  days: number,
): V {
  const nowMs = clock.now();
  const expiryMs = midnightAfter(nowMs, days, lifecycleDayMs);
  return { ...version, metaUser: withRestore(version.metaUser, { days, nowMs, expiryMs }) };
}

/**
 * Copies a version's data from its tier to the drives. A permanent copy also leaves a free version, so that the remote
 * data is deleted later. Returns undefined if the version changed or needs no copy. Throws tier-away, tier-data-lost,
 * object-on-tier, and what reads and writes throw.
 */
export async function copyFromTier(
  context: StoreContext,
  { bucket, key, versionId }: VersionRef,
  { isPermanent, signal }: { readonly isPermanent: boolean; readonly signal: AbortSignal },
): Promise<ObjectInfo | undefined> {
  const opened = await openObject(context, bucket, key, { versionId, signal });
  const { object } = tierLocation(opened.info);
  const onDrives = (current: ObjectInfo): ObjectInfo => {
    const state = restoreState(current);
    if (tierOf(current) !== undefined && tierLocation(current).object === object) {
      if (isPermanent) return withoutTier(restored(context, current, 1));
      if (state?.kind === 'ongoing') return restored(context, current, state.days);
    }
    throw new StorageError('precondition-failed', `${bucket}/${key} changed while it was being restored`);
  };
  try {
    let version = onDrives(opened.info);
    const read = (range: ByteRange): AsyncIterable<Uint8Array> => opened.read(range);
    await importVersion(
      context,
      { bucket, key, version, read },
      { signal, inPlace: (now) => (version = onDrives(now)) },
    );
    return version;
  } catch (error) {
    if (isStorageError(error, 'precondition-failed')) return undefined;
    throw error;
  } finally {
    opened.close();
  }
}

/**
 * Removes a restored copy that has expired, or the `ongoing` state of a restore that failed. The data on the tier
 * stays.
 */
export function dropRestore(context: StoreContext, ref: VersionRef, kind: 'ongoing' | 'restored'): Promise<void> {
  return withLock(context, lockName(ref), async (lock) => {
    const found = await requireLocated(context, ref, { inline: false, isForChange: true });
    const info = objectInfo(ref, found);
    const state = restoreState(info);
    if (state?.kind !== kind || (state.kind === 'restored' && !(state.expiryMs <= context.clock.now()))) return;
    await keepRecordOnly(context, { ref, found, lock }, withoutRestoredCopy(info));
  });
}
