/** Applies a change without data to all drives of a set: a version removal or a delete marker. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { deleteQuorum, type ErasureSet, type Held } from '../../cluster/index.js';
import type { VersionChange } from '../../drive/index.js';
import { encodeVersion, withRevision, type DeleteMarker, type Version } from '../../../shared/format/index.js';
import { isEmptiedPool, locate, setForMarker, type ObjectRef, type StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import { revisionSteps } from './revisions.js';
import { runTransaction, type TransactionRequest, type TransactionResult } from './transaction.js';

const UNCHANGED: TransactionResult = { committed: [], missed: [], unreachable: [], changed: false };

/** Removes a version from one set; a no-op if it is absent. Throws write-quorum. */
export function removeFrom(
  context: StoreContext,
  ref: ObjectRef,
  set: ErasureSet,
  versionId: string,
  lock: Held,
  options: Pick<TransactionRequest, 'keepsTierData'> = {},
): Promise<TransactionResult> {
  return changeOnAll(context, ref, set, lock, () => ({ kind: 'remove', versionId }), options).catch(
    (error: unknown) => {
      // No deletion depends on a decommissioned pool.
      if (!isStorageError(error) || !isEmptiedPool(context, set.poolIndex)) throw error;
      return UNCHANGED;
    },
  );
}

/**
 * Writes a marker with its own time in place of whatever has its ID in the set. Throws write-quorum.
 *
 * @param found what has its ID, from a lookup on all drives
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
  const records = isInPlace
    ? revisionSteps<Version>(found, found.version, marker).map((step) => withRevision(step.version, step))
    : [marker];
  for (const record of records) {
    const entry = encodeVersion(record, { shardIndex: 1 });
    await changeOnAll(context, ref, set, lock, () => ({ kind: 'put', entry }), { ...options, isInPlace });
  }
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
    // Full drives cannot even stage a marker for a key that they lack, although it would then be dropped.
    if (!isStorageError(error, 'storage-full') || more.isNeeded === undefined) throw error;
    const found = await locate(context, { ...ref, versionId: undefined }, { inline: false });
    if (found !== undefined || more.isNeeded([{ changed: true }])) throw error;
    return UNCHANGED;
  }
}
