/** Reports the reads that fail although every drive is online. */
import { isStorageError } from '../../../shared/base/index.js';
import { setFor, type ErasureSet } from '../../cluster/index.js';
import { encodeObjectPath } from '../../../shared/format/index.js';
import { isComplete, type StoreContext } from '../context.js';

/**
 * Queues a heal of each key that a background job could not read for lack of a quorum, if all drives of the set are
 * online. The heal adds the versions that it cannot restore to the list of lost versions.
 */
export function reportUnreadable(
  { notices }: Pick<StoreContext, 'notices'>,
  set: ErasureSet,
  failures: readonly { readonly bucket: string; readonly key: string; readonly error: unknown }[],
): void {
  for (const { bucket, key, error } of isComplete(set) ? failures : [])
    if (isStorageError(error, 'read-quorum')) notices.damaged(set, bucket, encodeObjectPath(key), 'deep');
}

/** Wraps a read so that a read-quorum error with all drives online queues a heal of the key. The error is rethrown. */
export function reportingUnreadable<Args extends readonly unknown[], Result>(
  { deployment, notices }: StoreContext,
  read: (...args: Args) => Promise<Result>,
): (...args: Args) => Promise<Result> {
  const report = (error: unknown): never => {
    if (isStorageError(error, 'read-quorum') && error.bucket !== undefined && error.key !== undefined) {
      const path = encodeObjectPath(error.key);
      for (const set of deployment.pools.map((pool) => setFor(pool, path)))
        if (isComplete(set)) notices.damaged(set, error.bucket, path, 'normal');
    }
    throw error;
  };
  return (...args) => read(...args).catch(report);
}
