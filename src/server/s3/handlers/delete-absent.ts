/**
 * Deletes an object that has not been replicated to this server yet. The deletion is recorded, so that it reaches the
 * replication targets that hold the object.
 */
import { isCatchingUp, keptMarkerMetadata, keyVersioning } from '../../../shared/bucket/index.js';
import { msToNs } from '../../../shared/format/index.js';
import type { DeleteOptions, DeleteResult } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import type { S3Context } from '../handler.js';
import { unarrivedCopies } from './unarrived.js';

/** Lifecycle rules leave the delete marker this long, so that the version that it hides can arrive first. */
const MARKER_KEPT_MS = 7 * 24 * 3_600_000;

/**
 * Like `store.delete`, but also records the deletion of an object that is absent here and may still arrive.
 * @throws S3Error ServiceUnavailable if the version is not here, and its lock or a condition would have to be checked
 */
export async function deleteEverywhere(
  context: S3Context,
  bucket: string,
  key: string,
  options: DeleteOptions,
): Promise<DeleteResult> {
  const { store, clock } = context;
  const { versionId } = options;
  let isAbsent = false;
  const result = await store.delete(bucket, key, { ...options, onAbsent: () => (isAbsent = true) });
  if (!isAbsent) return result;
  const settings = await store.bucketSettings(bucket);
  const unarrived = await unarrivedCopies(context, { bucket, key, versionId });
  const isIncomplete = isCatchingUp(settings);
  if (unarrived.length === 0 && !isIncomplete) return result;
  if (options.precondition !== undefined || (versionId !== undefined && settings.objectLockEnabled))
    throw new S3Error(
      'ServiceUnavailable',
      `${bucket}/${key} may not have been replicated to this site yet, so its lock, tags and ETag cannot be checked. ` +
        'Try again later, or delete it on the site that has it.',
    );
  if (versionId !== undefined || keyVersioning(settings, key) !== 'enabled')
    return store.delete(bucket, key, { ...options, replicatesIfAbsent: true });
  const nowMs = clock.now();
  // Date the marker after every version that it must hide. The other site's clock may be ahead, and it reports times in
  // whole seconds.
  const aheadMs = unarrived.map(({ modifiedMs = 0 }) => (modifiedMs > nowMs ? modifiedMs + 1000 : 0));
  const modTimeNs = aheadMs.some(Boolean) ? msToNs(Math.max(...aheadMs)) : clock.nextModTimeNs();
  // Keep lifecycle rules from removing the marker before the version arrives. That is unnecessary while the bucket is
  // still receiving another site's existing objects (`isCatchingUp`), because lifecycle rules do not run then.
  const metaSys = isIncomplete ? new Map() : keptMarkerMetadata(msToNs(nowMs + MARKER_KEPT_MS));
  return store.delete(bucket, key, { marker: { modTimeNs, metaSys } });
}
