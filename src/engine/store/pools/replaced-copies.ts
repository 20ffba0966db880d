/**
 * When a key's pool is full, an overwrite of its null version goes to another pool. This file removes the replaced copy
 * from the old pool. That happens soon after the write, because if MinIO served these drives again, its bulk delete
 * would remove only one of the two copies. The scanner removes any copies that are missed.
 *
 * A lookup or listing that read the new pool before the overwrite, and the old pool after the removal, would find
 * neither copy. So a copy is removed only after every process has confirmed that its earlier reads have ended.
 */
import { errorMessage, forEachParallel, pause, withLimit, type Schedule } from '../../../shared/base/index.js';
import { NULL_VERSION_ID, hasMarkedNullVersion } from '../../../shared/format/index.js';
import { withCurrentDrives, type ErasureSet } from '../../cluster/index.js';
import { locate, lockName, objectRef, withLock, type ObjectRef, type StoreContext } from '../context.js';
import type { FoundVersion } from '../read/read-version.js';
import type { BucketScan, ScanVisitor } from '../scan/hooks.js';
import { removeReplacedCopy } from '../write/superseded.js';

/** The most keys that share one confirmation from the other processes. */
const BATCH_KEYS = 500;
const CONCURRENCY = 4;
/** How long overwrites are collected for one confirmation. */
const COLLECT_MS = 1000;
/** The most copies that wait for removal. Further copies are left to the scanner. */
const WAITING_MAX = 10_000;
/** How long a shutdown waits for the collected copies. */
const CLOSE_WAIT_MS = 3000;

type Scan = Pick<BucketScan, 'bucket' | 'set' | 'signal' | 'fail'>;

/** Resolves with true when no process has a read running that began before the call. */
type EndReads = () => Promise<boolean>;

interface Candidate {
  readonly ref: ObjectRef;
  readonly set: ErasureSet;
}

interface Removal extends Pick<Scan, 'signal' | 'fail'> {
  readonly context: StoreContext;
  readonly endReads: EndReads;
}

export function replacedCopiesHook(context: StoreContext, endReads: EndReads): (scan: Scan) => ScanVisitor | undefined {
  return ({ bucket, set, signal, fail }) => {
    if (context.deployment.pools.length === 1) return undefined;
    const batch: Candidate[] = [];
    const flush = (): Promise<void> => removeAll({ context, endReads, signal, fail }, batch.splice(0));
    return {
      visit: ({ key, versions }) =>
        hasMarkedNullVersion(versions) && batch.push({ ref: objectRef(bucket, key), set }) >= BATCH_KEYS
          ? flush()
          : undefined,
      end: flush,
    };
  };
}

/** The copies that this node's writes have just replaced. The scanner reports those that cannot be removed. */
export class ReplacedCopies {
  readonly #waiting: Candidate[] = [];
  readonly #closing = new AbortController();
  readonly #closed = new AbortController();
  #running: Promise<void> | undefined;

  constructor(
    private readonly context: StoreContext,
    private readonly endReads: EndReads,
    private readonly schedule: Schedule,
  ) {}

  readonly add = (set: ErasureSet, bucket: string, key: string): void => {
    if (this.#closing.signal.aborted || this.#waiting.length >= WAITING_MAX) return;
    this.#waiting.push({ ref: objectRef(bucket, key), set });
    this.#running ??= this.#run();
  };

  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#running !== undefined) await withLimit(this.#running, CLOSE_WAIT_MS);
    this.#closed.abort();
  }

  async #run(): Promise<void> {
    const { context, endReads } = this;
    const { signal } = this.#closed;
    do {
      if (this.#waiting.length < BATCH_KEYS) await pause(COLLECT_MS, this.#closing.signal, this.schedule);
      const batch = this.#waiting.splice(0, BATCH_KEYS);
      await removeAll({ context, endReads, signal, fail: () => undefined }, batch).catch((error: unknown) => {
        if (!signal.aborted)
          context.log.warn('overwritten objects stay in a full pool until the next scan cycle', {
            reason: errorMessage(error),
          });
      });
    } while (this.#waiting.length > 0 && !signal.aborted);
    this.#running = undefined;
  }
}

function newestCopy(context: StoreContext, ref: ObjectRef): Promise<FoundVersion | undefined> {
  return locate(context, { ...ref, versionId: NULL_VERSION_ID }, { inline: false, queryAll: true });
}

async function removeAll({ context, endReads, signal, fail }: Removal, batch: readonly Candidate[]): Promise<void> {
  const forEach = <T extends Candidate>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> =>
    forEachParallel(items, CONCURRENCY, async (item) => {
      if (signal.aborted) return;
      await work(item).catch((error: unknown) => {
        if (signal.aborted) throw error;
        fail({ bucket: item.ref.bucket, key: item.ref.key, reason: errorMessage(error) });
      });
    });
  /** Each replaced copy, with the pool that had the newer copy before the confirmation was requested. */
  const replaced: (Candidate & { readonly poolIndex: number })[] = [];
  await forEach(batch, async ({ ref, set }) => {
    const poolIndex = (await newestCopy(context, ref))?.set.poolIndex;
    if (poolIndex !== undefined && poolIndex !== set.poolIndex) replaced.push({ ref, set, poolIndex });
  });
  const [first] = replaced;
  if (first === undefined || signal.aborted) return;
  if (!(await endReads()))
    return fail({
      bucket: first.ref.bucket,
      key: '',
      reason: 'Overwritten objects keep their space in a full pool until all nodes respond',
    });
  await forEach(replaced, ({ ref, set, poolIndex }) =>
    withLock(
      context,
      lockName(ref),
      async (lock) => {
        const newest = await newestCopy(context, ref);
        if (newest?.set.poolIndex === poolIndex)
          await removeReplacedCopy(context, { ref, lock }, withCurrentDrives(set), newest);
      },
      signal,
    ),
  );
}
