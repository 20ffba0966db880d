/** The work that decommission and rebalance share: moving the keys of one erasure set to other pools. */
import { isStorageError, pause, StorageError, type Schedule } from '../../../shared/base/index.js';
import { isResizing, majorityOf, type ErasureSet } from '../../cluster/index.js';
import { encodeObjectPath } from '../../../shared/format/index.js';
import type { FailedItem, Jobs, Task } from '../../jobs/index.js';
import { setsOf, type StoreContext } from '../context.js';
import { healBucket } from '../repair/heal-bucket.js';
import type { SetKey } from '../list/set-keys.js';
import { moveKey, storedBytes, type MoveOptions } from '../transfer/move-key.js';
import type { BucketInfo } from '../types.js';
import { listedBytes } from './pool-contents.js';
import { STATE_AGE_MAX_MS } from './pool-states.js';

export interface MoveContext extends StoreContext {
  readonly jobs: Jobs;
  readonly schedule: Schedule;
  readonly listBuckets: () => Promise<readonly BucketInfo[]>;
  /** Makes every process reload the state of the pools. False if one of them did not confirm it. */
  readonly announce: () => Promise<boolean>;
  /** Makes the scanner recount the data usage soon. */
  readonly rescan: () => Promise<void>;
  /** IDs of the jobs that this node is starting in order to continue a recorded decommission or rebalance. */
  readonly adopting: Set<string>;
}

/**
 * How many small keys of one set are moved at a time. Concurrent moves share messages to the drives and directory
 * syncs. Doubling this number doubles the time spent in garbage collection.
 */
const KEY_CONCURRENCY = 32;
/** The same limit for large keys, which gain nothing from shared messages and each hold stripes in memory. */
const LARGE_KEY_CONCURRENCY = 8;
const LARGE_BYTES = 1024 * 1024;
/** Attempts before a failure is final. With their pauses, they take longer than it takes to notice an offline node. */
export const ATTEMPTS = 3;
const RETRY_PAUSE_MS = 700;
/** Extra wait for requests that read the earlier state of the pools just before their cached copy expired. */
const EXPIRY_MARGIN_MS = 2000;

/**
 * Kinds of jobs that walk one set at a time. They would miss a key that is moved into a part of a set that they have
 * already walked, so a decommission or rebalance waits for such a job that was started before it.
 */
export const SET_WALKERS = ['replication-resync'];

export interface Failure extends FailedItem {
  readonly bytes: number;
  readonly error: StorageError;
  /** The mod time of the version. */
  readonly modTimeNs?: bigint;
}

/** How many keys a walk moves at a time. */
export const MOVE_CONCURRENCY = {
  concurrency: KEY_CONCURRENCY,
  /**
   * How many of the `concurrency` moves a key counts as. A larger key counts as more.
   *
   * @param bytesMax limits the total size of the keys that are moved at a time
   */
  weightOf: ({ versions }: SetKey, bytesMax = Infinity): number => {
    const bytes = listedBytes(versions) + 1;
    return Math.ceil(
      Math.max(Math.min(bytes / LARGE_BYTES, 1) / LARGE_KEY_CONCURRENCY, bytes / bytesMax) * KEY_CONCURRENCY,
    );
  },
} as const;

/** Resolves when no process works with an earlier state of the pools. Throws aborted. */
export async function propagateState(context: MoveContext, signal?: AbortSignal): Promise<void> {
  if (!(await context.announce())) {
    await pause(STATE_AGE_MAX_MS + EXPIRY_MARGIN_MS, signal, context.schedule);
    if (signal?.aborted === true) throw new StorageError('aborted', 'The operation was stopped');
  }
}

/** Creates each bucket's directory in the sets that lack it, such as those of a new pool. Returns the bucket names. */
export async function prepareBuckets(context: MoveContext): Promise<string[]> {
  const names = (await context.listBuckets()).map(({ name }) => name);
  for (const name of names) await healBucket(context, name, { isDryRun: false, remove: false });
  return names;
}

/**
 * Moves a key out of the set, and returns the failures of the versions that could not be moved. Throws a transient
 * error, after which the job waits and continues, if drives or locks are unavailable.
 */
export function drainKey(
  context: StoreContext,
  { set, bucket, key }: { readonly set: ErasureSet; readonly bucket: string; readonly key: string },
  options: MoveOptions & { readonly attempts: number },
): Promise<readonly Failure[]> {
  const ref = { bucket, key, path: encodeObjectPath(key) };
  return withAttempts(
    [set, ...setsOf(context, ref)],
    { ...options, awaitsSpace: isResizing(context.deployment) },
    async () => {
      try {
        return (await moveKey(context, ref, set, options)).map(({ version, error }) => {
          const { versionId, modTimeNs } = version;
          return { bucket, key, versionId, modTimeNs, reason: error.message, error, bytes: storedBytes(version) };
        });
      } catch (error) {
        if (isStorageError(error, 'bucket-not-found')) return [];
        if (!isStorageError(error, 'read-quorum')) throw error;
        return [{ bucket, key, reason: error.message, error, bytes: 0 }];
      }
    },
  );
}

interface Attempts {
  readonly attempts: number;
  /**
   * Retry if the destination is full. In a resize, the old and the new layout of drives can be on the same disks, so
   * that other moves free space.
   */
  readonly awaitsSpace?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Repeats `move` until it reports no failures or the attempts are used up, and returns its last failures. Throws
 * write-quorum if `move` has failed and one of the sets has too few drives online.
 */
export async function withAttempts(
  sets: readonly ErasureSet[],
  { attempts, awaitsSpace = false, signal }: Attempts,
  move: () => Promise<readonly Failure[]>,
): Promise<readonly Failure[]> {
  for (let attempt = 1; ; attempt++) {
    const failures = await move();
    if (failures.length === 0) return failures;
    const offline = sets.find(
      ({ drives, size }) => drives.filter((drive) => drive?.state === 'online').length < majorityOf(size),
    );
    if (offline !== undefined)
      throw new StorageError(
        'write-quorum',
        `Too few drives of set ${offline.setIndex + 1} in pool ${offline.poolIndex + 1} are online`,
      );
    if (failures.some(isForLackOfSpace) ? !awaitsSpace || attempt >= ATTEMPTS : attempt >= attempts) return failures;
    await pause(RETRY_PAUSE_MS, signal);
  }
}

/** Records the failures. Throws if the destination is full, because the remaining objects would fail too. */
export function recordFailures(task: Task, failures: readonly Failure[]): void {
  for (const failure of failures) task.fail(failure, failure.bytes);
  const full = failures.find(isForLackOfSpace);
  if (full !== undefined)
    throw new StorageError('storage-full', `${full.reason}. Free some space or add a pool, then start again`);
}

export function isForLackOfSpace({ error }: Failure): boolean {
  return error.code === 'storage-full';
}
