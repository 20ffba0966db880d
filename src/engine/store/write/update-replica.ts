/** Applies a metadata-only change from a replication source to a version in place. */
import { updatedReplica, type ReplicaUpdate } from '../../../shared/bucket/index.js';
import type { StoreContext } from '../context.js';
import type { ObjectInfo, ReplicaUpdateOptions } from '../types.js';
import type { ChangeRecorder } from './change-recorder.js';
import { updateMetadata } from './update-metadata.js';

/** Throws what `updateMetadata` and the precondition throw, and also object-locked. */
export function updateReplica(
  context: StoreContext,
  bucket: string,
  key: string,
  { versionId, mayBypass, precondition, recorder }: ReplicaUpdateOptions & { readonly recorder: ChangeRecorder },
  update: ReplicaUpdate,
): Promise<ObjectInfo> {
  const updated = recorder.received.bind(recorder);
  return updateMetadata(context, bucket, key, { versionId, recorder: { updated } }, (current) => {
    precondition?.(current);
    const requesting = { nowMs: context.lockTime.earliestMs(), mayBypass };
    return updatedReplica(current, update, requesting, context.clock.nextModTimeNs());
  });
}
