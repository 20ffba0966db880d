/**
 * The tasks of one run of a job, as one node sees them. It decides which of them this node runs, and runs those.
 *
 * A job has one task per erasure set, and a node runs a task only while it holds the task's lease, a cluster-wide
 * lock. A task's record is its progress, which is saved as its checkpoint. A run is one start of a job, each resume
 * begins a new attempt, and a round is one of the periodic calls of `round`.
 */
import { setMaxListeners } from 'node:events';
import { errorMessage, errorStack, isStorageError } from '../../shared/base/index.js';
import type { ErasureSet } from '../cluster/index.js';
import type { StoredDocument, StoredSchema } from '../../shared/encoding/index.js';
import { JOBS_PREFIX, isTransient, tryLease, type JobContext } from './context.js';
import { checkpointDocument } from './documents.js';
import type { SetRecord } from './status.js';
import { TaskRun, newRecord, type TaskRecord } from './task.js';
import type { Throttle } from './throttle.js';
import type { Task } from './types.js';

export interface GroupSet {
  /** The set's indexes at the time when the job started. */
  readonly poolIndex: number;
  readonly setIndex: number;
  /** Undefined if the pool has been removed since. */
  readonly set: ErasureSet | undefined;
}

interface TaskGroupOptions<State> {
  /** The directory name in the paths of the checkpoints and in the names of the leases. */
  readonly name: string;
  readonly run: string;
  readonly attempt: number;
  readonly restartsOnResume?: boolean | undefined;
  readonly sets: readonly GroupSet[];
  readonly throttle: Throttle;
  readonly stateSchema: () => Promise<StoredSchema<State> | undefined>;
  /** False if the run has ended. Checked once a task's lease is held, because this node may have missed the end. */
  readonly isCurrent: () => Promise<boolean>;
  /** If true, this node tries to run any task, without first leaving some to their preferred nodes. */
  readonly isAlone?: boolean;
  /** Called before each checkpoint is written; false skips it. */
  readonly beforeSave?: (() => Promise<boolean>) | undefined;
  readonly work: (task: Task<State>) => Promise<void>;
  /** Called when a task of this node has ended. */
  readonly onEnded: () => void;
}

/** The most tasks of one job that one node runs concurrently. */
const TASKS_AT_ONCE = 4;
/** Rounds for which a task is left to its preferred node before another node tries to lease it. */
const TAKEOVER_ROUNDS = 5;

export const taskPath = (name: string, { poolIndex, setIndex }: Omit<GroupSet, 'set'>): string =>
  `${JOBS_PREFIX}${name}/${poolIndex}-${setIndex}.json`;

export class TaskGroup<State = unknown> {
  readonly #stopped = new AbortController();
  readonly #running = new Map<GroupSet, Promise<void>>();
  readonly #live = new Map<GroupSet, TaskRun<State>>();
  /** Ended tasks do not change within an attempt, so they are not read again. */
  readonly #ended = new Map<GroupSet, TaskRecord<State>>();
  /** The last record of each task that this node stopped. It is kept in memory in case it could not be saved. */
  readonly #last = new Map<GroupSet, TaskRecord<State>>();
  /** Why tasks could not start. Each reason is logged once. */
  readonly #reported = new Set<string>();
  #document: StoredDocument<TaskRecord<State>> | undefined;
  #rounds = 0;

  constructor(
    private readonly context: JobContext,
    readonly options: TaskGroupOptions<State>,
  ) {
    setMaxListeners(0, this.#stopped.signal);
  }

  /**
   * The current record of every task. A task whose checkpoint cannot be decoded is reported as not started, with the
   * reason as its `error`. Throws read-quorum.
   */
  records(): Promise<SetRecord<State>[]> {
    const ifUnreadable = (error: unknown): TaskRecord<State> => {
      if (!isStorageError(error, 'state-unreadable')) throw error;
      return { ...newRecord<State>(this.options.run, this.options.attempt), error: error.message };
    };
    return Promise.all(
      this.options.sets.map(async (one) => ({
        poolIndex: one.poolIndex,
        setIndex: one.setIndex,
        record: this.#live.get(one)?.record() ?? (await this.#read(one).catch(ifUnreadable)),
      })),
    );
  }

  /** Starts the tasks that this node should run. Returns all records if every task has ended. Throws read-quorum. */
  async round(): Promise<SetRecord<State>[] | undefined> {
    const { sets, isAlone = false } = this.options;
    await this.records();
    const open = sets.filter((one) => !this.#ended.has(one));
    if (open.length === 0) return this.records();
    const waiting = open.filter((one) => !this.#running.has(one));
    const own = waiting.filter((one) => isAlone || isPreferredHere(one.set, sets.indexOf(one)));
    const others = this.#rounds++ < TAKEOVER_ROUNDS ? [] : waiting.filter((one) => !own.includes(one));
    // Start at another task in each round. Otherwise the first tasks, if they are leased elsewhere or keep failing,
    // would fill `TASKS_AT_ONCE` every time, and the rest would never be tried.
    for (const one of [...rotated(own, this.#rounds - 1), ...rotated(others, this.#rounds)]) {
      if (this.#running.size >= TASKS_AT_ONCE || this.#stopped.signal.aborted) break;
      this.#running.set(
        one,
        this.#attempt(one).finally(() => {
          this.#running.delete(one);
          if (this.#ended.has(one)) this.options.onEnded();
        }),
      );
    }
    return undefined;
  }

  /** Stops this node's tasks and saves their checkpoints. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await Promise.all(this.#running.values());
  }

  /** True if no node holds the lease of any task. */
  async isIdle(): Promise<boolean> {
    const leases = await Promise.all(
      this.options.sets.map((one) => tryLease(this.context.locker, this.#leaseName(one))),
    );
    for (const lease of leases) lease?.release();
    return !leases.includes(undefined);
  }

  #leaseName(one: GroupSet): string {
    return `${taskPath(this.options.name, one)}.lease`;
  }

  async #checkpoints(): Promise<StoredDocument<TaskRecord<State>>> {
    return (this.#document ??= checkpointDocument(await this.options.stateSchema()));
  }

  /** Throws state-unreadable, read-quorum. */
  async #read(one: GroupSet): Promise<TaskRecord<State>> {
    const { name, run, attempt } = this.options;
    const ended = this.#ended.get(one);
    if (ended !== undefined) return ended;
    const stored = await this.context.objects.load(taskPath(name, one), await this.#checkpoints());
    const [latest = newRecord<State>(run, attempt)] = [this.#last.get(one), stored]
      .filter((record): record is TaskRecord<State> => record?.run === run)
      .sort((a, b) => b.updatedMs - a.updatedMs);
    let record = latest.attempt < attempt ? resumed(latest, this.options) : latest;
    if (one.set === undefined && record.phase !== 'ended')
      record = { ...record, phase: 'ended', error: `Pool ${one.poolIndex + 1} is no longer part of the deployment` };
    // While this node still runs the task, it does not count as ended, because its last checkpoint may be unsaved.
    if (record.phase === 'ended' && !this.#live.has(one)) this.#ended.set(one, record);
    return record;
  }

  /** Never rejects. */
  async #attempt(one: GroupSet): Promise<void> {
    const { context } = this;
    const { name, throttle, beforeSave } = this.options;
    const { signal } = this.#stopped;
    const { set } = one;
    const lease = await tryLease(context.locker, this.#leaseName(one), signal).catch(() => undefined);
    if (lease === undefined) return;
    try {
      const from = await this.#read(one);
      if (from.phase === 'ended' || set === undefined || !(await this.options.isCurrent())) return;
      const write = async (record: () => TaskRecord<State>): Promise<void> => {
        if ((await beforeSave?.()) === false) return;
        const document = await this.#checkpoints();
        await context.objects.write(taskPath(name, one), document.encode(record()), lease);
      };
      const task = new TaskRun({ ...context, set, lease, signal, throttle, from, write });
      this.#live.set(one, task);
      this.#last.delete(one);
      await this.#perform(task);
      const record = task.record();
      this.#last.set(one, record);
      await task.save().catch(() => undefined);
      if (record.phase === 'ended') this.#ended.set(one, record);
    } catch (error) {
      const reason = errorMessage(error);
      if (isTransient(error) || this.#reported.has(reason)) return;
      this.#reported.add(reason);
      context.log.warn('a background job cannot continue', { name, reason });
    } finally {
      this.#live.delete(one);
      lease.release();
    }
  }

  async #perform(task: TaskRun<State>): Promise<void> {
    try {
      await task.perform(() => this.options.work(task));
      // Work that returns early because of the signal is not complete.
      task.stop(task.signal.aborted ? 'interrupted' : 'ended');
    } catch (error) {
      if (task.signal.aborted) task.stop('interrupted');
      else task.stop(isTransient(error) ? 'interrupted' : 'ended', errorMessage(error) || 'unknown error');
      if (!task.signal.aborted && !isStorageError(error))
        this.context.log.error('a background job failed', {
          name: this.options.name,
          error: errorStack(error),
        });
    }
  }
}

/** The record that a task continues from after its job was resumed. */
function resumed<State>(
  record: TaskRecord<State>,
  { attempt, restartsOnResume }: TaskGroupOptions<State>,
): TaskRecord<State> {
  // Resuming retries the failed objects. The record lists only the most recent ones, so a task with failures starts
  // again from the beginning.
  if (record.failed.objects > 0) return newRecord(record.run, attempt);
  if (restartsOnResume === true) return { ...record, attempt, phase: 'interrupted', position: undefined, error: '' };
  const isComplete = record.phase === 'ended' && record.error === '';
  return { ...record, attempt, phase: isComplete ? 'ended' : 'interrupted', error: '' };
}

/**
 * True if this node should run the set's task. Sets are assigned round-robin to the nodes with online drives in them.
 */
function isPreferredHere(set: ErasureSet | undefined, ordinal: number): boolean {
  const hosts = (set?.drives ?? []).flatMap((drive) => {
    if (drive?.state !== 'online') return [];
    return drive.isLocal ? '' : (/\/\/([^/]+)/.exec(drive.endpoint)?.[1] ?? drive.endpoint);
  });
  const nodes = [...new Set(hosts)];
  return nodes.length === 0 || nodes[ordinal % nodes.length] === '';
}

function rotated<T>(items: readonly T[], by: number): T[] {
  const start = (by * TASKS_AT_ONCE) % Math.max(1, items.length);
  return [...items.slice(start), ...items.slice(0, start)];
}
