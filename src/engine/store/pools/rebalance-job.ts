/**
 * The job that evens out the pools' free space. As in MinIO, the amount to move is fixed at the start and progress is
 * counted in `rebalance.bin`, so mts and MinIO can each continue a rebalance that the other began.
 *
 * The job has one task for each erasure set of a source pool. Raw bytes are bytes on the drives, including parity.
 */
import { StorageError } from '../../../shared/base/index.js';
import {
  IDLE_POOL,
  ZERO_TIME_NS,
  msToNs,
  rebalancingPools,
  type PoolRebalance,
  type Rebalance,
} from '../../../shared/format/index.js';
import { PeriodicTask, type JobKind, type JobStatus, type Task } from '../../jobs/index.js';
import { remainingRanges, walkRange } from '../list/walk-set.js';
import { reportUnreadable } from '../losses/failed-reads.js';
import type { SetKey } from '../list/set-keys.js';
import { storedBytes, type MoveOptions } from '../transfer/move-key.js';
import { recentDriveInfo } from '../transfer/recent-drive-info.js';
import { isRunning } from './decommission-job.js';
import { listedBytes } from './pool-contents.js';
import { readNewestPoolList, readRebalance, updateRebalance } from './pool-list.js';
import {
  SET_WALKERS,
  ATTEMPTS,
  MOVE_CONCURRENCY,
  drainKey,
  prepareBuckets,
  propagateState,
  recordFailures,
  type Failure,
  type MoveContext,
} from './set-drain.js';
import { PoolError } from './types.js';

export interface RebalanceParams {
  readonly id: string;
  /** By pool index: the raw bytes that this job has to move; -1 for a pool that is not a source. */
  readonly remainingBytes: readonly number[];
  /**
   * The target share of free space and the pools' capacities for a new rebalance. Absent if the job continues a
   * rebalance from `rebalance.bin`, such as one that MinIO began.
   */
  readonly goal?: StartingPoint | undefined;
}

interface StartingPoint {
  readonly freeGoal: number;
  readonly capacities: readonly { readonly totalBytes: number; readonly freeBytes: number }[];
}

/** The raw bytes that a task has moved. */
type TaskState = number;

const SAVE_EVERY_MS = 2000;

/** Ends a walk early. */
class GoalReached extends Error {}

export function rebalanceJob(context: MoveContext): JobKind<RebalanceParams, TaskState> {
  return {
    waitsFor: SET_WALKERS,
    paramsSchema: (v) =>
      v.openFields({
        id: v.string(),
        remainingBytes: v.array(v.number()),
        goal: v.optional(
          v.openFields({
            freeGoal: v.number(),
            capacities: v.array(v.openFields({ totalBytes: v.number(), freeBytes: v.number() })),
          }),
        ),
      }),
    stateSchema: (v) => v.number(),
    begin: ({ id, params }) => begin(context, params, context.adopting.has(id)),
    run: (task, { params }) => rebalanceSet(context, task, params),
    finish: ({ params }, { state }) => recordRebalanceEnd(context, params.id, state),
  };
}

/** The raw bytes that still have to leave a pool. */
export function remainingBytes({ freeGoal }: Rebalance, pool: PoolRebalance): number {
  return Math.max(0, Math.round(pool.initialTotalBytes * freeGoal - pool.initialFreeBytes - pool.bytes));
}

/** Throws a PoolError unless a rebalance can start now. */
export async function checkRebalance(context: MoveContext): Promise<void> {
  const running = (await readNewestPoolList(context)).find(isRunning);
  if (running !== undefined)
    throw new PoolError('not-allowed', `Pool ${running.commandLine} is being decommissioned; wait for that to end`);
  if (rebalancingPools(await readRebalance(context)).length > 0)
    throw new PoolError('rebalance-running', 'A rebalance is already running');
}

async function begin(context: MoveContext, params: RebalanceParams, isAdopting: boolean): Promise<void> {
  const { id, goal } = params;
  const current = await readRebalance(context);
  if (isAdopting && current?.id === id && rebalancingPools(current).length > 0) return;
  // An ended rebalance cannot be resumed, because writes since then have changed what there is to move.
  if (
    goal === undefined ||
    (await context.jobs.list({ kind: 'rebalance' })).some((job) => job.id === rebalanceJobId(id))
  )
    throw new PoolError('not-allowed', 'A rebalance that has ended cannot be resumed; start a new one');
  await checkRebalance(context);
  const queuedBuckets = (await context.listBuckets()).map(({ name }) => name);
  const startedNs = msToNs(context.clock.now());
  const pools = goal.capacities.map(({ totalBytes, freeBytes }, index): PoolRebalance => {
    const pool = { ...IDLE_POOL, initialTotalBytes: totalBytes, initialFreeBytes: freeBytes, queuedBuckets };
    const isParticipating = (params.remainingBytes[index] ?? 0) > 0;
    return isParticipating ? { ...pool, isParticipating, startedNs, status: 'Started' } : pool;
  });
  await updateRebalance(context, () => ({ id, stoppedNs: ZERO_TIME_NS, freeGoal: goal.freeGoal, pools }));
  await context.announce();
}

export function rebalanceJobId(id: string): string {
  return `rebalance-${id.slice(0, 8)}`;
}

async function rebalanceSet(context: MoveContext, task: Task<TaskState>, params: RebalanceParams): Promise<void> {
  const { set, signal } = task;
  const progress = new SetProgress(context, task, params);
  const stored = await readRebalance(context);
  if (stored?.id === params.id && stored.pools[set.poolIndex]?.status === 'Completed') return;
  progress.follow(stored);
  await propagateState(context, signal);
  const ranges = (await prepareBuckets(context)).map((bucket) => ({ bucket }));
  const saver = new PeriodicTask(
    context.schedule,
    SAVE_EVERY_MS,
    () => progress.save(),
    // Ignore a failed save: the counts are kept for the next one.
    () => undefined,
  );
  saver.start({ isDelayed: true });
  try {
    for (const range of remainingRanges(task, ranges, 0))
      await walkRange(task, range, { ...MOVE_CONCURRENCY, work: (key) => progress.move(range.bucket, key) });
  } catch (error) {
    if (!(error instanceof GoalReached)) throw error;
  } finally {
    await saver.close();
    await progress.save();
  }
}

/** Moves keys until the set has moved its equal share of the pool's excess bytes, or the pool has reached its goal. */
class SetProgress {
  readonly #shareBytes: number;
  readonly #infoOf: MoveOptions['infoOf'];
  #poolRemainingBytes = 0;
  /** The keys in progress, with their raw bytes. */
  readonly #moving = new Map<Promise<unknown>, number>();
  #unsaved = { objects: 0, versions: 0, bytes: 0 };
  #stop: StorageError | undefined;

  constructor(
    private readonly context: MoveContext,
    private readonly task: Task<TaskState>,
    private readonly params: RebalanceParams,
  ) {
    const { poolIndex } = task.set;
    const setCount = context.deployment.pools[poolIndex]?.sets.length ?? 1;
    this.#shareBytes = (params.remainingBytes[poolIndex] ?? 0) / setCount;
    this.#infoOf = recentDriveInfo(context.clock);
  }

  follow(rebalance: Rebalance | undefined): void {
    const { poolIndex } = this.task.set;
    const pool = rebalance?.pools[poolIndex];
    if (pool !== undefined && rebalance?.id === this.params.id && rebalancingPools(rebalance).includes(poolIndex))
      this.#poolRemainingBytes = remainingBytes(rebalance, pool);
    else
      this.#stop = new StorageError('precondition-failed', 'rebalance.bin no longer marks this rebalance as running');
  }

  async move(bucket: string, { key, versions }: SetKey): Promise<void> {
    const { context, task } = this;
    const { set, signal } = task;
    if (this.#stop !== undefined) throw this.#stop;
    const leftBytes = (): number =>
      Math.min(this.#shareBytes - (task.state ?? 0), this.#poolRemainingBytes - this.#unsaved.bytes);
    // If the moves in progress would reach the goal, wait for them before deciding: this key is needed only if one of
    // them fails.
    while (this.#moving.size > 0 && leftBytes() <= [...this.#moving.values()].reduce((sum, bytes) => sum + bytes, 0))
      await Promise.allSettled(this.#moving.keys());
    if (leftBytes() <= 0) throw new GoalReached();
    const options = { signal, attempts: ATTEMPTS, onMoved: this.#count, pace: () => task.pace(), infoOf: this.#infoOf };
    const moving: Promise<readonly Failure[]> = drainKey(context, { set, bucket, key }, options).finally(() =>
      this.#moving.delete(moving),
    );
    this.#moving.set(moving, (listedBytes(versions) * set.size) / (set.size - set.defaultParity));
    const failures = await moving;
    reportUnreadable(context, set, failures);
    recordFailures(task, failures);
  }

  async save(): Promise<void> {
    const { context, task, params } = this;
    const saving = { ...this.#unsaved };
    const add = (pool: PoolRebalance): PoolRebalance => ({
      ...pool,
      bucket: task.position?.bucket ?? '',
      key: task.position?.key ?? '',
      objects: pool.objects + saving.objects,
      versions: pool.versions + saving.versions,
      bytes: pool.bytes + saving.bytes,
    });
    const saved = await updateRebalance(context, (current) =>
      current?.id !== params.id || saving.versions === 0
        ? current
        : { ...current, pools: current.pools.map((pool, index) => (index === task.set.poolIndex ? add(pool) : pool)) },
    );
    for (const field of ['objects', 'versions', 'bytes'] as const) this.#unsaved[field] -= saving[field];
    this.follow(saved);
  }

  readonly #count: NonNullable<MoveOptions['onMoved']> = (version, isLatest) => {
    const bytes = storedBytes(version);
    const { dataShards = 1, parityShards = 0 } = version.kind === 'object' ? version.erasure : {};
    const rawBytes = Math.round((bytes * (dataShards + parityShards)) / dataShards);
    this.task.done({ objects: 1, bytes });
    this.task.state = (this.task.state ?? 0) + rawBytes;
    this.#unsaved.objects += Number(isLatest);
    this.#unsaved.versions++;
    this.#unsaved.bytes += rawBytes;
  };
}

/**
 * Records the end of the rebalance for all source pools at once. If one pool were marked as finished earlier, it would
 * receive objects from the other pools while processes with a cached state still read it as a source, and those reads
 * could miss an object that is moving.
 */
export async function recordRebalanceEnd(context: MoveContext, id: string, state: JobStatus['state']): Promise<void> {
  const endedNs = msToNs(context.clock.now());
  const status = state === 'completed' ? 'Completed' : state === 'failed' ? 'Failed' : 'Stopped';
  const end = (pool: PoolRebalance): PoolRebalance => (pool.status === 'Started' ? { ...pool, status, endedNs } : pool);
  await updateRebalance(context, (current) => {
    if (current?.id !== id || rebalancingPools(current).length === 0) return current;
    // Without a stop time, MinIO regards a failed rebalance as running and refuses a decommission.
    return { ...current, stoppedNs: status === 'Completed' ? ZERO_TIME_NS : endedNs, pools: current.pools.map(end) };
  });
  await context.announce();
}
