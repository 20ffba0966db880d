/** The complete history of a key, for deletions that depend on its other versions. */
import type { XlVersionEntry } from '../../../shared/format/index.js';
import { setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { agreedVersions } from '../read/merge-versions.js';
import { mergedVersions } from '../same-version.js';

/** The versions that a quorum of drives holds, of all pools, newest first. Throws read-quorum if any pool lacks one. */
export async function keyVersions(context: StoreContext, ref: ObjectRef): Promise<readonly XlVersionEntry[]> {
  const byPool = await Promise.all(setsOf(context, ref).map((set) => agreedVersions(set, ref.bucket, ref.key)));
  return mergedVersions(byPool);
}
