/**
 * Starts, cancels and resumes jobs, and runs this node's share of them.
 *
 * A job has one task per erasure set, and a `TaskGroup` runs the tasks of one job. A checkpoint is a task's saved
 * progress. The index is the stored list of all jobs, which each node reads in periodic rounds. A run is one start of a
 * job, and each resume begins a new attempt of that run.
 */
import { errorMessage, isStorageError, pause, StorageError, type Random } from '../../shared/base/index.js';
import { allSets } from '../cluster/index.js';
import { isTransient, tryLease, JOBS_PREFIX, type JobContext } from './context.js';
import { paramsDocument, type JobEntry } from './documents.js';
import { changeIndex, isActive, paramsPath, readIndex, refuseOtherSets, setsOf } from './job-index.js';
import { hasFailed, jobStatus, type SetRecord } from './status.js';
import { TaskGroup } from './task-group.js';
import { NOTHING, plus } from './task.js';
import type { Throttle } from './throttle.js';
import { PeriodicTask } from './timers.js';
import {
  JobError,
  type Job,
  type JobFilter,
  type JobKind,
  type JobListener,
  type JobRequest,
  type JobStatus,
  type Jobs,
} from './types.js';

const IDLE_POLL_MS = 10_000;
const ACTIVE_POLL_MS = 2000;
const CANCEL_WAIT_MS = 10_000;
const CANCEL_POLL_MS = 100;
const ACTIVE_MAX = 100;
const ENDED_CACHE_MAX = 200;
const DESCRIPTION_LENGTH_MAX = 500;

export class JobManager implements Jobs {
  readonly #kinds = new Map<string, () => Promise<JobKind>>();
  /** The task groups of active jobs, by run ID. */
  readonly #groups = new Map<string, TaskGroup>();
  /**
   * The `#advance` calls in progress, by run ID. A round does not await them, so that a job whose `finish` is slow
   * delays no other job.
   */
  readonly #advancing = new Map<string, Promise<void>>();
  /** The statuses of ended jobs, by run and attempt. They cannot change, so their checkpoints are read only once. */
  readonly #ended = new Map<string, JobStatus>();
  readonly #runner: PeriodicTask;
  #isRoundMissed = false;
  /** The last failure that was logged. An unreadable index fails every round in the same way. */
  #reported = '';

  constructor(
    private readonly context: JobContext & {
      readonly random: Random;
      /** Wakes the job runners of the other nodes. They also poll, so a lost message only causes a delay. */
      readonly announce: () => Promise<void>;
      readonly onJob?: JobListener | undefined;
    },
    private readonly throttle: Throttle,
  ) {
    this.#runner = new PeriodicTask(
      context.schedule,
      () => (this.#groups.size === 0 ? IDLE_POLL_MS : ACTIVE_POLL_MS),
      () => this.#round(),
      (error) => this.#report(error),
    );
  }

  register<Params, State>(kind: string, load: () => Promise<JobKind<Params, State>>): void {
    let loaded: Promise<JobKind<Params, State>> | undefined;
    this.#kinds.set(kind, () => (loaded ??= load()));
  }

  async start<Params>(request: JobRequest<Params>): Promise<JobStatus> {
    const { context } = this;
    const { random, clock } = context;
    const { kind, params, exclusive } = request;
    const implementation = await this.#kind(kind);
    const run = random.uuid();
    const entry: JobEntry = {
      id: request.id ?? `${kind}-${run.slice(0, 8)}`,
      kind,
      description: request.description.slice(0, DESCRIPTION_LENGTH_MAX),
      state: 'running',
      startedBy: request.startedBy ?? '',
      startedMs: clock.now(),
      endedMs: undefined,
      total: plus(NOTHING, request.total ?? {}),
      error: '',
      run,
      attempt: 0,
      exclusive,
      restartsOnResume: implementation.restartsOnResume,
      ...this.#placement(request.sets),
    };
    await this.#change(async (entries, lock) => {
      refuseConflicts(entries, entry);
      await implementation.begin?.({ id: entry.id, params });
      await context.objects.write(paramsPath(run), paramsDocument().encode({ params }), lock);
      return entry;
    });
    context.log.info(`job ${entry.id} started`, { description: entry.description });
    this.#tell(entry, []);
    return this.#status(entry);
  }

  async list({ kind, activeAfterMs = 0 }: JobFilter = {}): Promise<JobStatus[]> {
    const statuses: JobStatus[] = [];
    for (const entry of await readIndex(this.context))
      if ((kind === undefined || entry.kind === kind) && (entry.endedMs ?? Infinity) >= activeAfterMs)
        statuses.push(await this.#status(entry));
    return statuses.sort((a, b) => b.startedMs - a.startedMs);
  }

  async status(id: string): Promise<JobStatus> {
    return this.#status(find(await readIndex(this.context), id));
  }

  async params(id: string): Promise<unknown> {
    return (await this.#job(find(await readIndex(this.context), id))).params;
  }

  async cancel(id: string): Promise<JobStatus> {
    let entry = await this.#change((entries) => {
      const found = find(entries, id);
      if (found.state === 'canceling' || found.state === 'canceled') return found;
      if (found.state !== 'running') throw new JobError('job-conflict', `Job ${id} has already ${found.state}`);
      return { ...found, state: 'canceling' };
    });
    for (let waitedMs = 0; entry.state === 'canceling' && waitedMs < CANCEL_WAIT_MS; waitedMs += CANCEL_POLL_MS) {
      await pause(CANCEL_POLL_MS, undefined);
      entry = find(await readIndex(this.context), id);
    }
    return this.#status(entry);
  }

  async resume(id: string): Promise<JobStatus> {
    const entry = await this.#change(async (entries) => {
      const found = find(entries, id);
      if (found.state !== 'canceled' && found.state !== 'failed')
        throw new JobError('job-conflict', `Job ${id} is ${found.state}; only a canceled or failed job can be resumed`);
      refuseConflicts(entries, found);
      const kind = await this.#kind(found.kind);
      const restarts = kind.restartsOnResume === true;
      if (!restarts) refuseOtherSets(this.context.deployment, found);
      await kind.begin?.(await this.#job(found));
      const walk = restarts ? { restartsOnResume: true, ...this.#placement(undefined) } : {};
      return { ...found, ...walk, state: 'running', endedMs: undefined, error: '', attempt: found.attempt + 1 };
    });
    this.#tell(entry, []);
    return this.#status(entry);
  }

  open(): void {
    this.#runner.start();
  }

  wake(): void {
    this.#runner.wake();
  }

  async close(): Promise<void> {
    await this.#runner.close();
    await Promise.all(this.#advancing.values());
    await Promise.all([...this.#groups.values()].map((group) => group.stop()));
  }

  #tell(entry: JobEntry, records: readonly SetRecord[]): void {
    this.context.onJob?.(`${entry.run}/${entry.attempt}`, jobStatus(entry, records, this.context.clock.now()));
  }

  #placement(chosen: JobRequest['sets']): Pick<JobEntry, 'pools' | 'sets'> {
    const { deployment, inUse } = this.context;
    const sets = chosen ?? allSets(inUse?.() ?? deployment);
    return {
      pools: deployment.pools.map(({ commandLine }) => commandLine),
      sets: sets.map(({ poolIndex, setIndex }) => [poolIndex, setIndex]),
    };
  }

  async #change(change: Parameters<typeof changeIndex>[1]): Promise<JobEntry> {
    const entry = await changeIndex(this.context, change);
    this.wake();
    await this.context.announce();
    return entry;
  }

  async #kind(kind: string): Promise<JobKind> {
    const load = this.#kinds.get(kind);
    if (load === undefined) throw new JobError('job-invalid', `This server does not support jobs of kind "${kind}"`);
    return load();
  }

  async #job(entry: JobEntry): Promise<Job> {
    const { id } = entry;
    const stored = await this.#readParams(entry);
    if (stored === undefined)
      throw new JobError('job-invalid', `The definition of job ${id} is missing; start it again`);
    return { id, params: stored.params };
  }

  async #readParams({ kind, run }: JobEntry): Promise<{ readonly params?: unknown } | undefined> {
    const implementation = await this.#kinds.get(kind)?.();
    return this.context.objects.load(paramsPath(run), paramsDocument(implementation?.paramsSchema));
  }

  /**
   * The entry to report in the job's status. If an active job's stored parameters cannot be decoded, the job waits
   * instead of failing, and the returned entry has the reason as its `error`.
   */
  async #header(entry: JobEntry): Promise<JobEntry> {
    try {
      if (isActive(entry)) await this.#readParams(entry);
      return entry;
    } catch (error) {
      return isStorageError(error, 'state-unreadable') ? { ...entry, error: error.message } : entry;
    }
  }

  async #status(entry: JobEntry): Promise<JobStatus> {
    const known = this.#groups.get(entry.run);
    const group = known?.options.attempt === entry.attempt ? known : this.#group(entry);
    const key = `${entry.run}/${entry.attempt}`;
    const status =
      this.#ended.get(key) ?? jobStatus(await this.#header(entry), await group.records(), this.context.clock.now());
    if (this.#ended.size >= ENDED_CACHE_MAX) this.#ended.clear();
    if (status.endedMs !== undefined) this.#ended.set(key, status);
    return status;
  }

  #group(entry: JobEntry): TaskGroup {
    const { context, throttle } = this;
    const { run, attempt } = entry;
    return new TaskGroup(context, {
      name: run,
      run,
      attempt,
      restartsOnResume: entry.restartsOnResume,
      sets: setsOf(context.deployment, entry),
      throttle,
      stateSchema: async () => (await this.#kinds.get(entry.kind)?.())?.stateSchema,
      isCurrent: async () => {
        // If the job's parameters cannot be decoded, throw here, before the task starts. The task then does not fail,
        // but waits until the document is repaired or a node with a newer release can read it.
        await this.#readParams(entry);
        const entries = await readIndex(context);
        return entries.some((one) => one.run === run && one.attempt === attempt && one.state === 'running');
      },
      work: async (task) => {
        const kind = await this.#kind(entry.kind);
        if (kind.waitsFor !== undefined) requireTurn(await readIndex(context), entry, kind.waitsFor);
        return kind.run(task, await this.#job(entry));
      },
      onEnded: () => this.wake(),
    });
  }

  async #round(): Promise<void> {
    const entries = await readIndex(this.context).catch((error: unknown) => {
      if (!isStorageError(error, 'state-unreadable')) throw error;
      // Without the index, any job may have been canceled, so stop all of them.
      this.#report(error);
      return [];
    });
    // Skip jobs of a kind that this node does not know. Nodes with a newer release run them.
    const active = entries.filter((entry) => isActive(entry) && this.#kinds.has(entry.kind));
    for (const [run, group] of this.#groups) {
      if (active.some((entry) => entry.run === run && entry.attempt === group.options.attempt)) continue;
      await group.stop();
      this.#groups.delete(run);
    }
    for (const entry of active) {
      const { run } = entry;
      if (this.#advancing.has(run)) {
        this.#isRoundMissed = true;
        continue;
      }
      const group = this.#groups.get(run) ?? this.#group(entry);
      this.#groups.set(run, group);
      const advanced = this.#advance(entry, group).catch((error: unknown) => this.#report(error));
      this.#advancing.set(
        run,
        advanced.finally(() => {
          this.#advancing.delete(run);
          if (this.#isRoundMissed) this.wake();
          this.#isRoundMissed = false;
        }),
      );
    }
  }

  async #advance(entry: JobEntry, group: TaskGroup): Promise<void> {
    if (entry.state === 'canceling') {
      await group.stop();
      if (await group.isIdle()) await this.#finish(entry, await group.records());
      return;
    }
    const records = await group.round();
    if (records !== undefined) await this.#finish(entry, records);
  }

  async #finish(entry: JobEntry, records: readonly SetRecord[]): Promise<void> {
    const { context } = this;
    const lease = await tryLease(context.locker, `${JOBS_PREFIX}${entry.run}/finish.lease`);
    if (lease === undefined) return;
    try {
      const current = (await readIndex(context)).find(({ run }) => run === entry.run);
      if (current?.state !== entry.state || current.attempt !== entry.attempt) return;
      const outcome = records.some(({ record }) => hasFailed(record)) ? 'failed' : 'completed';
      const endedMs = context.clock.now();
      let ended: JobEntry = { ...entry, state: entry.state === 'canceling' ? 'canceled' : outcome, endedMs };
      try {
        await (await this.#kind(entry.kind)).finish?.(await this.#job(entry), jobStatus(ended, records, endedMs));
      } catch (error) {
        if (isTransient(error)) throw error;
        ended = { ...ended, state: 'failed', error: errorMessage(error) };
      }
      const { done, failed, error } = jobStatus(ended, records, endedMs);
      // Store the error in the index too: on full drives, the checkpoint that has it may not have been saved.
      await this.#change(async () => {
        await lease.check();
        return ended.state === 'failed' ? { ...ended, error } : ended;
      });
      this.#tell(ended, records);
      const fields = { done: done.objects, failed: failed.objects, ...(error !== '' && { reason: error }) };
      if (ended.state === 'failed') context.log.warn(`job ${entry.id} failed; see mts admin jobs status`, fields);
      else context.log.info(`job ${entry.id} ${ended.state}`, fields);
    } finally {
      lease.release();
    }
  }

  /**
   * Logs an error. Skips transient errors such as a missing quorum, which are logged where they are detected, and
   * repetitions of the same state-unreadable error.
   */
  #report(error: unknown): void {
    const reason = errorMessage(error);
    if (isTransient(error) || (isStorageError(error, 'state-unreadable') && reason === this.#reported)) return;
    this.#reported = reason;
    this.context.log.warn('running background jobs failed', { reason });
  }
}

function find(entries: readonly JobEntry[], id: string): JobEntry {
  const entry = entries.find((one) => one.id === id);
  if (entry === undefined) throw new JobError('job-not-found', `There is no job with the ID ${JSON.stringify(id)}`);
  return entry;
}

/**
 * Throws timed-out, which makes the task wait, if an earlier job of one of `kinds` is active. All nodes see the same
 * order in the index, so two jobs never wait for each other.
 */
function requireTurn(entries: readonly JobEntry[], { run }: JobEntry, kinds: readonly string[]): void {
  const earlier = entries.slice(entries.findIndex((one) => one.run === run) + 1);
  const other = earlier.find((one) => isActive(one) && kinds.includes(one.kind));
  if (other !== undefined)
    throw new StorageError(
      'timed-out',
      `Waiting for job ${other.id} (${other.description}) to end, because keys could be missed while both run`,
    );
}

function refuseConflicts(entries: readonly JobEntry[], { id, exclusive }: JobEntry): void {
  const active = entries.filter(isActive);
  const other = active.find((one) => one.id === id || (exclusive !== undefined && one.exclusive === exclusive));
  if (other !== undefined)
    throw new JobError('job-conflict', `Job ${other.id} (${other.description}) is still ${other.state}`);
  if (active.length >= ACTIVE_MAX)
    throw new JobError('job-conflict', `${ACTIVE_MAX} jobs are already running; wait for one to end, or cancel one`);
}
