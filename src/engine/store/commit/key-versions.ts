/** The complete history of a key, for deletions that depend on its other versions. */
import { hasMarkedNullVersion, type XlVersionEntry } from '../../../shared/format/index.js';
import { setsOf, tracked, type ObjectRef, type StoreContext } from '../context.js';
import { versionsInSets } from '../read/merge-versions.js';

/**
 * The key's versions from all pools, newest first. A version is included if a quorum of its set's drives holds it.
 * Throws read-quorum if any pool has no read quorum.
 */
export async function keyVersions(context: StoreContext, ref: ObjectRef): Promise<readonly XlVersionEntry[]> {
  const sets = setsOf(context, ref);
  const read = (): Promise<readonly XlVersionEntry[]> => tracked(context, versionsInSets(sets, ref.bucket, ref.key));
  const versions = await read();
  // When an overwrite puts the new null version into another pool, the old null version stays for a while, marked as
  // superseded. A concurrent deletion removes both versions. This read may have seen the old version before the
  // deletion and the new version's pool after it, and would then return overwritten data as current. So read again if
  // the result has a superseded null version.
  return sets.length > 1 && hasMarkedNullVersion(versions) ? read() : versions;
}
