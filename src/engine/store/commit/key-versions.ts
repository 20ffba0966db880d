/** The complete history of a key, for deletions that depend on its other versions. */
import { hasMarkedNullVersion, type XlVersionEntry } from '../../../shared/format/index.js';
import { setsOf, tracked, type ObjectRef, type StoreContext } from '../context.js';
import { versionsInSets } from '../read/merge-versions.js';

/** The versions that a quorum of drives holds, of all pools, newest first. Throws read-quorum if any pool lacks one. */
export async function keyVersions(context: StoreContext, ref: ObjectRef): Promise<readonly XlVersionEntry[]> {
  const sets = setsOf(context, ref);
  const read = (): Promise<readonly XlVersionEntry[]> => tracked(context, versionsInSets(sets, ref.bucket, ref.key));
  const versions = await read();
  // After an overwrite in another pool, the old null version stays for a while, marked as superseded. If the result has
  // such a version, read again: a concurrent deletion removes both, and this read may have seen the old one before its
  // removal and the newer one's pool afterwards.
  return sets.length > 1 && hasMarkedNullVersion(versions) ? read() : versions;
}
