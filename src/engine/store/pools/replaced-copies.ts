/**
 * The scanner frees the space of null versions that an overwrite in another pool has replaced. A lookup or listing may
 * have read that pool before the overwrite, so a copy is removed only after every process has confirmed that all its
 * earlier reads have ended.
 */
import { errorMessage } from '../../../shared/base/index.js';
import { NULL_VERSION_ID, hasMarkedNullVersion } from '../../../shared/format/index.js';
import { locate, lockName, objectRef, withLock, type ObjectRef, type StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import type { BucketScan, ScanVisitor } from '../scan/hooks.js';
import { removeReplacedCopy } from '../write/superseded.js';

/** So many keys share one confirmation. */
const BATCH_KEYS = 500;

type Scan = Pick<BucketScan, 'bucket' | 'set' | 'signal' | 'fail'>;

interface Replaced {
  readonly ref: ObjectRef;
  /** The pool that had the newer copy before the confirmation. */
  readonly poolIndex: number;
}

/** @param endReads resolves with true when no process has a read running that began before the call */
export function replacedCopiesHook(
  context: StoreContext,
  endReads: () => Promise<boolean>,
): (scan: Scan) => ScanVisitor | undefined {
  return (scan) => {
    if (context.deployment.pools.length === 1) return undefined;
    const batch: Replaced[] = [];
    const flush = (): Promise<void> => removeAll(context, scan, batch.splice(0), endReads);
    const nominate = async (ref: ObjectRef): Promise<void> => {
      const newest = await newestCopy(context, ref);
      if (newest === undefined || newest.set.poolIndex === scan.set.poolIndex) return;
      if (batch.push({ ref, poolIndex: newest.set.poolIndex }) >= BATCH_KEYS) await flush();
    };
    return {
      visit: ({ key, versions }) =>
        hasMarkedNullVersion(versions) ? nominate(objectRef(scan.bucket, key)) : undefined,
      end: flush,
    };
  };
}

function newestCopy(context: StoreContext, ref: ObjectRef): Promise<FoundVersion | undefined> {
  return locate(context, { ...ref, versionId: NULL_VERSION_ID }, { inline: false, queryAll: true });
}

async function removeAll(
  context: StoreContext,
  { bucket, set, signal, fail }: Scan,
  batch: readonly Replaced[],
  endReads: () => Promise<boolean>,
): Promise<void> {
  if (batch.length === 0 || signal.aborted) return;
  if (!(await endReads()))
    return fail({
      bucket,
      key: '',
      reason: 'Overwritten objects keep their space in a full pool until all nodes respond',
    });
  for (const { ref, poolIndex } of batch)
    await withLock(
      context,
      lockName(ref),
      async (lock) => {
        const newest = await newestCopy(context, ref);
        if (newest?.set.poolIndex === poolIndex) await removeReplacedCopy(context, { ref, lock }, set, newest);
      },
      signal,
    ).catch((error: unknown) => {
      if (signal.aborted) throw error;
      fail({ bucket, key: ref.key, reason: errorMessage(error) });
    });
}
