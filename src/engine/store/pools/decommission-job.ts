/**
 * The job that decommissions pools. It has one task for each erasure set. The pools' state is stored in `pool.bin`,
 * which MinIO reads and writes too; the job stores its own checkpoints and counters. A resize, the move to another
 * layout of drives, is a decommission of the old layout.
 *
 * Once every process knows that a pool takes no new objects, a write that still lands there moves its version to
 * another pool before it is acknowledged. Multipart uploads are moved before objects, so an upload that is completed in
 * the pool before it was moved becomes an object that the later walk of the keys finds.
 */
import { isStorageError, mapInOrder, StorageError } from '../../../shared/base/index.js';
import { allSets, isResizing, unmarkDrives, type ErasureSet, type Pool } from '../../cluster/index.js';
import {
  decommissionRecord,
  encodeDecommission,
  encodeObjectPath,
  isDecommissioning,
  msToNs,
  NO_DECOMMISSION,
  rebalancingPools,
  SYSTEM_VOLUME,
  ZERO_TIME_NS,
  type DecommissionRecord,
  type PoolState,
} from '../../../shared/format/index.js';
import { isTransient, type JobKind, type JobStatus, type Task } from '../../jobs/index.js';
import { inUse, isEmptiedPool } from '../context.js';
import { remainingRanges, walkRange } from '../list/walk-set.js';
import { isLossSettled } from '../losses/loss-list.js';
import { uploadsOfSet } from '../multipart/find-uploads.js';
import { outcomeOf } from '../outcomes.js';
import { storedBytes, type MoveOptions } from '../transfer/move-key.js';
import { moveUpload } from '../multipart/move-upload.js';
import { movableDirectory } from '../multipart/old-upload.js';
import { recentDriveInfo } from '../transfer/recent-drive-info.js';
import { alignBuckets } from './align-buckets.js';
import { Headroom } from './headroom.js';
import { capacityOf, countSet, noContents, usable } from './move-plan.js';
import { isToBeMoved, keysToMove, rangesToMove } from './pool-contents.js';
import { readNewestPoolList, readRebalance, updatePoolList } from './pool-list.js';
import { copyQueueFiles, onlineDrives } from './queue-files.js';
import {
  ATTEMPTS,
  MOVE_CONCURRENCY,
  SET_WALKERS,
  drainKey,
  isForLackOfSpace,
  prepareBuckets,
  propagateState,
  recordFailures,
  withAttempts,
  type Failure,
  type MoveContext,
} from './set-drain.js';
import { PoolError } from './types.js';

export interface DecommissionParams {
  /** The drive arguments of the pools. */
  readonly pools: readonly string[];
  /** True if planning ran out of time to count the objects. Each task then counts its set while it moves it. */
  readonly needsCount?: boolean | undefined;
}

/** The start time of the decommission that a task's checkpoint belongs to. */
type TaskState = string;

const UPLOAD_CONCURRENCY = 4;
const VERSION_REMEDY =
  'Bring offline drives back or replace them. If `mts cluster losses` lists the version, restore it, or give it up ' +
  'with `mts cluster losses --acknowledge`. Then start again';
const UPLOAD_REMEDY = 'Bring offline drives back, or abort the upload with `mts rm --incomplete`. Then start again';

const isUnreadable = ({ code }: StorageError): boolean => code === 'read-quorum';

export function isRunning({ decommission }: PoolState): boolean {
  return decommission !== undefined && !decommission.isComplete && !decommission.isFailed && !decommission.isCanceled;
}

export function decommissionJob(context: MoveContext): JobKind<DecommissionParams, TaskState> {
  return {
    paramsSchema: (v) => v.openFields({ pools: v.array(v.string()), needsCount: v.optional(v.boolean()) }),
    stateSchema: (v) => v.string(),
    waitsFor: SET_WALKERS,
    begin: ({ id, params }) => closePools(context, params.pools, context.adopting.has(id)),
    async run(task, { params }) {
      let isOver = false;
      const counting = params.needsCount === true ? outcomeOf(countWork(context, task, () => isOver)) : undefined;
      await drainSet(context, task).finally(() => {
        isOver = true;
        return counting;
      });
    },
    async finish({ params }, status) {
      const checked = await outcomeOf(status.state === 'completed' ? verifyEmpty(context, params) : Promise.resolve());
      if (!checked.ok && isTransient(checked.error)) throw checked.error;
      await recordEnd(context, params, checked.ok ? status : { ...status, state: 'failed' });
      if (!checked.ok) throw checked.error;
      // Start a scan now, because the status shows the new layout's fault tolerance only after its objects are counted.
      if (isResizing(context.deployment) && status.state === 'completed') await context.rescan();
    },
  };
}

/** Throws a PoolError unless these pools can be decommissioned now. */
export async function checkDecommission(context: MoveContext, names: readonly string[]): Promise<void> {
  if (rebalancingPools(await readRebalance(context)).length > 0)
    throw new PoolError('rebalance-running', 'A rebalance is running; stop it or wait for it to end');
  const pools = await readNewestPoolList(context);
  const running = pools.find(isRunning);
  if (running !== undefined)
    throw new PoolError('not-allowed', `Pool ${running.commandLine} is already being decommissioned`);
  const missing = names.find((name) => !pools.some(({ commandLine }) => commandLine === name));
  if (missing !== undefined) throw new PoolError('not-allowed', `Pool ${missing} is no longer part of the deployment`);
  if (pools.every((pool) => names.includes(pool.commandLine) || isDecommissioning(pool)))
    throw new PoolError('not-allowed', 'No active pool would remain to take the objects; add a pool first');
}

async function closePools(context: MoveContext, names: readonly string[], isAdopting: boolean): Promise<void> {
  const { deployment, clock } = context;
  if (isAdopting) {
    const named = (await readNewestPoolList(context)).filter(({ commandLine }) => names.includes(commandLine));
    if (!named.every(isRunning)) throw new PoolError('not-allowed', 'The decommission has ended');
    return;
  }
  await checkDecommission(context, names);
  // Decommissioning a pool again puts it back in use. Update its bucket directories first, or buckets that were deleted
  // since would reappear.
  const isReopened = ({ index, commandLine }: Pool): boolean =>
    names.includes(commandLine) && isEmptiedPool(context, index);
  await context.leavingPools();
  await alignBuckets(context, deployment.pools.filter(isReopened));
  const buckets = (await context.listBuckets()).map(({ name }) => name);
  const sizes = (await Promise.all(deployment.pools.map(capacityOf))).map(usable);
  const nowNs = msToNs(clock.now());
  let before: readonly PoolState[] | undefined;
  const close = (pool: PoolState): PoolState => {
    const { index, id, commandLine } = pool;
    // Clear the records that a canceled decommission left on the other pools: MinIO writes to no pool that has any
    // decommission record.
    if (!names.includes(commandLine))
      return isDecommissioning(pool) ? pool : { index, id, commandLine, lastUpdateNs: nowNs };
    const { totalBytes = 0, freeBytes = 0 } = sizes[index] ?? {};
    const queuedBuckets = [`${SYSTEM_VOLUME}/config`, `${SYSTEM_VOLUME}/buckets`, ...buckets];
    const record = { startedNs: nowNs, totalBytes, freeBytes, startFreeBytes: freeBytes, queuedBuckets };
    return { ...pool, lastUpdateNs: nowNs, decommission: encodeDecommission({ ...NO_DECOMMISSION, ...record }) };
  };
  try {
    await updatePoolList(context, 'every', (pools) => (before = pools).map(close));
  } catch (error) {
    await outcomeOf(updatePoolList(context, 'any', (pools) => before ?? pools));
    throw error;
  } finally {
    await context.announce();
  }
}

/**
 * Counts the set's versions and bytes, as the total for the task's progress, while they are being moved. Listing is
 * much faster than moving, so few keys leave before they are counted.
 */
async function countWork(context: MoveContext, task: Task<TaskState>, isOver: () => boolean): Promise<void> {
  const buckets = (await context.listBuckets()).map(({ name }) => name);
  const counts = noContents();
  if (await countSet(context, task.set, { buckets, counts, isOver }))
    task.expect({ objects: counts.versions, bytes: counts.bytes });
}

async function drainSet(context: MoveContext, task: Task<TaskState>): Promise<void> {
  const { set, signal } = task;
  const [pool] = (await readNewestPoolList(context)).filter(({ index }) => index === set.poolIndex);
  if (pool === undefined || !isDecommissioning(pool))
    throw new StorageError(
      'precondition-failed',
      `pool.bin no longer marks pool ${set.poolIndex + 1} for decommission`,
    );
  // Start over if the checkpoint is from an earlier decommission: the pool took new objects after that one was
  // canceled.
  const run = String(pool.decommission?.startedNs);
  if (task.state !== run) task.position = undefined;
  task.state = run;
  await propagateState(context, signal);

  const onMoved: MoveOptions['onMoved'] = (version) => task.done({ objects: 1, bytes: storedBytes(version) });
  const headroom = new Headroom(context);
  await headroom.refresh();
  // The first pass moves what it can; the second retries the rest and reports what stays.
  for (const [pass, attempts] of [1, ATTEMPTS].entries()) {
    if (pass < (task.position?.pass ?? 0)) continue;
    const report = (failures: readonly Failure[]): void =>
      recordFailures(task, pass === 0 ? failures.filter(isForLackOfSpace) : failures);
    const buckets = await prepareBuckets(context);
    for await (const failures of drainUploads(context, set, attempts, task)) report(failures);
    const options = { signal, attempts, onMoved, pace: () => task.pace(), infoOf: recentDriveInfo(context.clock) };
    for (const range of remainingRanges(task, await rangesToMove(context, set, buckets), pass)) {
      const { bucket } = range;
      await walkRange(task, range, {
        ...MOVE_CONCURRENCY,
        weightOf: (key) => headroom.weightOf(key),
        work: async ({ key, isSame }) => {
          if (!isToBeMoved(bucket, key)) return;
          // Versions without a quorum are not moved, so a heal must list them as lost before the pool is removed.
          if (!isSame) await context.notices.healNow(set, bucket, encodeObjectPath(key));
          const failures = await drainKey(context, { set, bucket, key }, options);
          report(pass === 0 ? failures : await unsettled(context, set, failures));
          await headroom.refresh();
        },
      });
    }
  }
}

/**
 * Returns the failures that keep the decommission from completing, and runs a heal that adds the unreadable versions to
 * the list of lost versions. A version whose loss the operator has acknowledged stays in the pool, and its failure is
 * dropped.
 */
async function unsettled(context: MoveContext, set: ErasureSet, failures: readonly Failure[]): Promise<Failure[]> {
  const left = failures.filter(({ error }) => !isUnreadable(error));
  const unreadable = failures.filter(({ error }) => isUnreadable(error));
  for (const failure of unreadable) {
    const path = encodeObjectPath(failure.key);
    if (await isLossSettled(context, { ...failure, path }, failure.modTimeNs ?? 0n)) continue;
    await context.notices.healNow(set, failure.bucket, path, 'deep');
    left.push({ ...failure, reason: `${failure.reason}. ${VERSION_REMEDY}` });
  }
  return left;
}

function drainUploads(
  context: MoveContext,
  set: ErasureSet,
  attempts: number,
  task?: Task<TaskState>,
): AsyncIterable<readonly Failure[]> {
  const signal = task?.signal;
  const move = (directory: string): Promise<readonly Failure[]> =>
    withAttempts(
      allSets(inUse(context)),
      { attempts, awaitsSpace: isResizing(context.deployment), signal },
      async () => {
        try {
          const movable = await movableDirectory(context, { set, directory });
          const bytes =
            movable === undefined ? undefined : await moveUpload(context, { set, directory: movable }, signal);
          if (bytes !== undefined) task?.done({ bytes });
          if (bytes !== undefined) task?.count('uploads');
          return [];
        } catch (error) {
          if (!isStorageError(error) || error.code === 'aborted' || error.code === 'timed-out') throw error;
          const reason = isUnreadable(error) ? `${error.message}. ${UPLOAD_REMEDY}` : error.message;
          return [{ bucket: SYSTEM_VOLUME, key: directory, reason, error, bytes: 0 }];
        }
      },
    );
  return mapInOrder(
    uploadsOfSet(context, set),
    UPLOAD_CONCURRENCY,
    ({ directory }) => task?.paced(() => move(directory)) ?? move(directory),
  );
}

/**
 * Moves whatever is still in the pools, and throws if something cannot be moved. Finished tasks do not prove that a
 * pool is empty: it can have taken new objects since, after a cancellation or while MinIO served it.
 */
async function verifyEmpty(context: MoveContext, { pools: names }: DecommissionParams): Promise<void> {
  const { pools } = context.deployment;
  const states = await readNewestPoolList(context);
  const sources = pools.filter(({ commandLine }) => names.includes(commandLine));
  const reopened = states.find((pool) => names.includes(pool.commandLine) && !isDecommissioning(pool));
  if (reopened !== undefined)
    throw new StorageError('precondition-failed', `pool.bin no longer marks ${reopened.commandLine} for decommission`);
  const buckets = await prepareBuckets(context);
  const refuse = ([failure]: readonly Failure[]): void => {
    if (failure === undefined) return;
    const { bucket, key, reason } = failure;
    throw new StorageError('precondition-failed', `${bucket}/${key} is still in the pool: ${reason}`);
  };
  for (const set of sources.flatMap(({ sets }) => sets)) {
    for await (const failures of drainUploads(context, set, ATTEMPTS)) refuse(failures);
    const keys = keysToMove(set, await rangesToMove(context, set, buckets));
    const { concurrency, weightOf } = MOVE_CONCURRENCY;
    const moves = mapInOrder(
      keys,
      concurrency,
      (key) => drainKey(context, { ...key, set }, { attempts: ATTEMPTS }),
      weightOf,
    );
    for await (const failures of moves) refuse(await unsettled(context, set, failures));
  }
  const staying = pools.filter(({ index }) => states[index] !== undefined && !isDecommissioning(states[index]));
  await copyQueueFiles(sources, staying);
  const isOneLayout = new Set(staying.map(({ isAdded }) => isAdded)).size === 1;
  if (isResizing(context.deployment) && isOneLayout) await unmarkDrives(onlineDrives(staying));
}

async function recordEnd(context: MoveContext, { pools: names }: DecommissionParams, job: JobStatus): Promise<void> {
  const isComplete = job.state === 'completed';
  const end = (pool: PoolState): PoolState => {
    if (pool.decommission === undefined || !names.includes(pool.commandLine) || !isRunning(pool)) return pool;
    const record = withProgress(decommissionRecord(pool.decommission), job, pool.index);
    const outcome = isComplete
      ? { isComplete, queuedBuckets: [], doneBuckets: [...record.doneBuckets, ...record.queuedBuckets] }
      : { isFailed: job.state === 'failed', isCanceled: job.state === 'canceled', startedNs: ZERO_TIME_NS };
    const lastUpdateNs = msToNs(context.clock.now());
    return { ...pool, lastUpdateNs, decommission: encodeDecommission({ ...record, ...outcome }) };
  };
  await updatePoolList(context, isComplete ? 'every' : 'any', (pools) => pools.map(end));
  await context.announce();
}

/** A running decommission's record, with the job's counters added to those that the record had before the job began. */
export function withProgress(record: DecommissionRecord, job: JobStatus, poolIndex: number): DecommissionRecord {
  const tasks = job.tasks.filter((task) => task.poolIndex === poolIndex);
  const sum = (kind: 'done' | 'failed', unit: 'objects' | 'bytes'): number =>
    tasks.reduce((total, task) => total + task[kind][unit], 0);
  return {
    ...record,
    movedVersions: record.movedVersions + sum('done', 'objects'),
    movedBytes: record.movedBytes + sum('done', 'bytes'),
    failedVersions: sum('failed', 'objects'),
    failedBytes: sum('failed', 'bytes'),
  };
}
