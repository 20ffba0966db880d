/** Applies a change without data to all drives of a set: a version removal or a delete marker. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { deleteQuorum, type ErasureSet, type Held } from '../../cluster/index.js';
import { together, type OneChange, type VersionChange } from '../../drive/index.js';
import { encodeVersion, withRevision, type DeleteMarker, type Version } from '../../../shared/format/index.js';
import { isEmptiedPool, locate, setForMarker, type ObjectRef, type StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import { revisionSteps } from './revisions.js';
import { SEVERAL_MAX, takesSeveral } from './several.js';
import { runTransaction, type TransactionRequest, type TransactionResult } from './transaction.js';

const UNCHANGED: TransactionResult = { committed: [], missed: [], unreachable: [], changed: false };

/** Removes one version or several from one set; a no-op for those that are absent. Throws write-quorum. */
export async function removeFrom(
  context: StoreContext,
  ref: ObjectRef,
  set: ErasureSet,
  versionIds: string | readonly string[],
  lock: Held,
  { isDeletion, ...options }: Pick<TransactionRequest, 'keepsTierData'> & { readonly isDeletion?: true } = {},
): Promise<Pick<TransactionResult, 'changed'>> {
  const removals = [versionIds]
    .flat()
    .map((versionId): OneChange => ({ kind: 'remove', versionId, ...(isDeletion && { isDeletion }) }));
  try {
    return await changeEach(context, ref, set, lock, removals, options);
  } catch (error) {
    // Ignore a failure in a decommissioned pool, whose drives may be permanently offline.
    if (!isStorageError(error) || !isEmptiedPool(context, set.poolIndex)) throw error;
    return UNCHANGED;
  }
}

/** Makes changes of different versions in as few transactions as the set's drives allow. Throws write-quorum. */
export async function changeEach(
  context: StoreContext,
  ref: ObjectRef,
  set: ErasureSet,
  lock: Held,
  changes: readonly OneChange[],
  options: Pick<TransactionRequest, 'isInPlace' | 'keepsTierData'> = {},
): Promise<Pick<TransactionResult, 'changed'>> {
  const size = changes.length > 1 && (await takesSeveral(set.drives)) ? SEVERAL_MAX : 1;
  let changed = false;
  for (let start = 0; start < changes.length; start += size) {
    const change = together(changes.slice(start, start + size));
    if ((await changeOnAll(context, ref, set, lock, () => change, options)).changed) changed = true;
  }
  return { changed };
}

/**
 * Writes a delete marker, replacing any version with the same version ID in the set. The marker keeps the mod time that
 * the caller gave it, even if the key has newer versions. Throws write-quorum.
 *
 * @param found the version that has the marker's ID, from a lookup on all drives
 */
export async function replaceWithMarker(
  context: StoreContext,
  ref: ObjectRef,
  found: FoundVersion | undefined,
  marker: DeleteMarker,
  lock: Held,
  options: Pick<TransactionRequest, 'keepsTierData'> = {},
): Promise<void> {
  const set = found?.queried ?? (await setForMarker(context, ref));
  const isInPlace = found?.version.kind === 'delete-marker';
  for (const step of markerSteps(found, marker))
    await changeOnAll(context, ref, set, lock, () => step, { ...options, isInPlace });
}

/**
 * The changes of `replaceWithMarker`, each for its own transaction. There is normally one. If an existing marker is
 * changed in place while drives lag or are offline, its current record is first written again (see `revisionSteps`).
 */
export function markerSteps(found: FoundVersion | undefined, marker: DeleteMarker): OneChange[] {
  const records =
    found?.version.kind === 'delete-marker'
      ? revisionSteps<Version>(found, found.version, marker).map((step) => withRevision(step.version, step))
      : [marker];
  return records.map((record) => ({ kind: 'put', entry: encodeVersion(record, { shardIndex: 1 }) }));
}

/** Throws write-quorum, and what a transaction throws. */
export async function changeOnAll(
  context: StoreContext,
  ref: ObjectRef,
  set: ErasureSet,
  lock: Held,
  change: (newestModTimeNs: bigint | undefined) => VersionChange,
  more: Pick<TransactionRequest, 'modTimeNs' | 'isNeeded' | 'isInPlace' | 'keepsTierData'> = {},
): Promise<TransactionResult> {
  const request = {
    volume: ref.bucket,
    ...ref,
    id: context.random.uuid(),
    drives: set.drives,
    changes: (newestModTimeNs: bigint | undefined) => {
      const same = change(newestModTimeNs);
      return set.drives.map((drive) =>
        drive === undefined ? new StorageError('drive-not-found', 'This slot has no drive') : same,
      );
    },
    ...more,
    quorum: deleteQuorum(set.size),
    lock,
    what: `Deleting ${ref.key}`,
  };
  try {
    return await runTransaction(context.driveQueues, request, context.log);
  } catch (error) {
    // Deleting a key that does not exist must succeed on full drives too. Normally each drive first stages the delete
    // marker (writes it to `tmp`) and reports whether it has the key, and `isNeeded` drops the marker if the key does
    // not exist. Full drives cannot stage the marker, so look the key up instead.
    if (!isStorageError(error, 'storage-full') || more.isNeeded === undefined) throw error;
    const found = await locate(context, { ...ref, versionId: undefined }, { inline: false });
    if (found !== undefined || more.isNeeded([{ changed: true }])) throw error;
    return UNCHANGED;
  }
}
