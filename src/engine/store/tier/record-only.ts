/**
 * Replaces a version's record in xl.meta with one whose data is only on a tier. The same transaction removes the
 * version's data from the drives.
 */
import type { Held } from '../../cluster/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import type { ObjectRef, StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import { StagedCopy } from '../transfer/staged-copy.js';
import { writeOnlyCopy } from '../write/only-copy.js';

/** The caller holds the object's lock. Throws write-quorum. */
export async function keepRecordOnly(
  context: StoreContext,
  { ref, found, lock }: { readonly ref: ObjectRef; readonly found: FoundVersion; readonly lock: Held },
  record: ObjectVersion,
): Promise<void> {
  const set = found.queried;
  const read = (): never => {
    throw new Error('assertion failed: the record says that its data is only on a tier');
  };
  const copy = await StagedCopy.stage(context, { ref, set }, { version: record, read });
  await writeOnlyCopy(context, { ref, set, lock, versionId: record.versionId, record }, () => copy.commit(lock));
}
