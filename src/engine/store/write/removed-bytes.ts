/** How many bytes a write or a deletion frees, for bucket quotas. */
import { locate, type ObjectRef, type StoreContext } from '../context.js';

export interface RemovalObserver {
  /** Called with the stored size of the version that was deleted or overwritten. Costs one more metadata read. */
  readonly onRemoved?: ((bytes: number) => void) | undefined;
}

/** The stored size of a version; 0 for a delete marker and for a version that does not exist. Throws read-quorum. */
export async function storedBytes(context: StoreContext, ref: ObjectRef): Promise<number> {
  const version = (await locate(context, ref, { inline: false }))?.version;
  return version?.kind === 'object' ? version.size : 0;
}

/**
 * Runs a change that deletes or overwrites the version with this ID, and then passes that version's size to
 * `onRemoved`. The caller holds the object's lock.
 */
export function reportingRemoval<T>(
  context: StoreContext,
  { ref, versionId }: { readonly ref: ObjectRef; readonly versionId: string | undefined },
  { onRemoved }: RemovalObserver,
  change: () => Promise<T>,
): Promise<T> {
  if (onRemoved === undefined || versionId === undefined) return change();
  return storedBytes(context, { ...ref, versionId }).then(async (bytes) => {
    const result = await change();
    onRemoved(bytes);
    return result;
  });
}
