/** The API of background jobs. See docs/internals/jobs.md. */
import type { ErasureSet } from '../cluster/index.js';
import type { StoredSchema } from '../../shared/encoding/index.js';

/** An amount of work. `objects` counts versions. */
export interface Amount {
  readonly objects: number;
  readonly bytes: number;
}

export interface FailedItem {
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
  readonly reason: string;
}

/**
 * The last key up to which a task has processed its erasure set. For a task that goes through the set's keys several
 * times, `pass` numbers these passes from 0.
 */
export interface WalkPosition {
  readonly pass: number;
  readonly bucket: string;
  readonly prefix: string;
  readonly key: string;
}

/** One erasure set's part of a job. It runs on one node at a time, under a lease. */
export interface Task<State = unknown> {
  readonly set: ErasureSet;
  /** Aborts on cancellation, at shutdown, and when the lease is lost. */
  readonly signal: AbortSignal;
  /**
   * Part of the checkpoint, the stored progress from which an interrupted task continues. The code that iterates over
   * the keys, usually the store's `walkSet`, updates it. Undefined before the first key.
   */
  position: WalkPosition | undefined;
  /** Part of the checkpoint; any small JSON value. Undefined until it is first assigned. */
  state: State | undefined;
  /** Counts finished work. */
  done(amount: Partial<Amount>): void;
  /** Increments a counter that this kind of job defines, such as `deleteMarkers`. */
  count(name: string, by?: number): void;
  /** The value of a counter that `count` increments, including what the task counted before an interruption. */
  counted(name: string): number;
  /**
   * Reports the work that was left when the task last started or continued. Once every task has reported it, these
   * amounts and the work done before them replace `JobRequest.total`.
   */
  expect(remaining: Amount): void;
  /**
   * Records an item that was not processed. The job continues, and ends as `failed`. Returns false if the item is among
   * the recorded failures already, and so is not counted again.
   */
  fail(item: FailedItem, bytes?: number): boolean;
  /**
   * Pauses if a pause is due, so that foreground requests can use the drives. Call it between items, holding no lock.
   * Throws the StorageError `aborted` once `signal` has aborted.
   */
  pace(): Promise<void>;
  /**
   * Like `pace`, for items that run concurrently: pauses if a pause is due, then runs `work`. If `work` keeps running
   * during a pause, a later pause is longer.
   */
  paced<T>(work: () => Promise<T>): Promise<T>;
  /** Saves the checkpoint now. It is also saved every few seconds and when the task stops. */
  save(): Promise<void>;
}

export interface Job<Params = unknown> {
  readonly id: string;
  readonly params: Params;
}

/** The implementation of one kind of job. Every method may be called again after a crash, on any node. */
export interface JobKind<Params = unknown, State = unknown> {
  /**
   * These two schemas validate the stored `params` and `Task.state`. A task does not run if either fails its schema.
   */
  readonly paramsSchema?: StoredSchema<Params>;
  readonly stateSchema?: StoredSchema<State>;
  /**
   * Other kinds of job. This job's tasks wait while a job of such a kind is active that was started or resumed before
   * this job.
   */
  readonly waitsFor?: readonly string[];
  /**
   * If true, `Jobs.resume` ignores the saved positions and processes all current erasure sets from their first keys.
   * This is for jobs whose work can appear among the keys already passed, for example when a key moves to another pool.
   */
  readonly restartsOnResume?: boolean;
  /**
   * Called by `start` and `resume` before the job is recorded as running, while no other job can start. An error
   * rejects that call. Must not call `start`, `cancel` or `resume`.
   */
  begin?(job: Job<Params>): Promise<void>;
  /**
   * Does one set's work, continuing at the task's checkpoint. After a quorum error or a timeout it is called again.
   * Any other error fails the task.
   */
  run(task: Task<State>, job: Job<Params>): Promise<void>;
  /**
   * Called on one node when the job is ending and no task is running, before the final state in `status.state` is
   * stored. After a quorum error or a timeout it is called again. Any other error fails the job.
   */
  finish?(job: Job<Params>, status: JobStatus): Promise<void>;
}

export interface JobRequest<Params = unknown> {
  readonly kind: string;
  /** Any JSON value. It is stored unencrypted below `.minio.sys`, and is not part of a status. */
  readonly params: Params;
  /** One line for listings, such as the pool or bucket. */
  readonly description: string;
  /** The default is the kind and a random suffix. An ended job with the same ID is replaced. */
  readonly id?: string | undefined;
  /** One task runs for each. The default is all sets of the pools that are not decommissioned. */
  readonly sets?: readonly ErasureSet[] | undefined;
  /** At most one job with this value is active at a time. */
  readonly exclusive?: string | undefined;
  readonly startedBy?: string | undefined;
  /** An estimate, for the percentage and the ETA. */
  readonly total?: Partial<Amount> | undefined;
}

/** `completed` means that no item failed. */
export type JobState = 'running' | 'canceling' | 'completed' | 'failed' | 'canceled';

export interface TaskStatus {
  readonly poolIndex: number;
  readonly setIndex: number;
  readonly state: 'waiting' | 'running' | 'completed' | 'failed';
  /** The node that last ran the task. Empty if the task has not run yet, and on a single server. */
  readonly node: string;
  readonly done: Amount;
  readonly failed: Amount;
  readonly bucket: string;
  readonly key: string;
  /** Why it is waiting, or why it failed; otherwise empty. */
  readonly error: string;
}

export interface JobStatus {
  readonly id: string;
  readonly kind: string;
  readonly description: string;
  readonly state: JobState;
  readonly startedBy: string;
  readonly startedMs: number;
  readonly updatedMs: number;
  /** When any task last advanced. */
  readonly progressedMs?: number | undefined;
  readonly endedMs: number | undefined;
  readonly done: Amount;
  readonly failed: Amount;
  /** An estimate; 0 where it is unknown. */
  readonly total: Amount;
  /** The recent amount of work per second. */
  readonly rate: Amount;
  readonly etaMs: number | undefined;
  readonly counters: Readonly<Record<string, number>>;
  /** At most 100; `failed` counts all. */
  readonly failures: readonly FailedItem[];
  /** Why the job is waiting, or why it failed; otherwise empty. */
  readonly error: string;
  readonly tasks: readonly TaskStatus[];
}

/** The part of a status that is stored in the job index, the document that lists all jobs. */
export type JobHeader = Pick<
  JobStatus,
  'id' | 'kind' | 'description' | 'state' | 'startedBy' | 'startedMs' | 'endedMs' | 'total' | 'error'
>;

/**
 * Called on the node that starts, resumes or ends a job. `run` is an ID that is new for each start or resumption, and
 * is repeated in the call for the end that follows.
 */
export type JobListener = (run: string, status: JobStatus) => void;

export interface JobFilter {
  readonly kind?: string | undefined;
  /** Omits the jobs that ended before this time. */
  readonly activeAfterMs?: number | undefined;
}

/**
 * The jobs of a deployment. Every method works on any node. The methods throw JobError, quorum errors, and the
 * StorageError `state-unreadable` if a stored job document is corrupt or from a newer release.
 */
export interface Jobs {
  /** `load` is first called when a job of this kind is started or found. */
  register<Params, State>(kind: string, load: () => Promise<JobKind<Params, State>>): void;
  /** Resolves when the job is durable. */
  start<Params>(request: JobRequest<Params>): Promise<JobStatus>;
  /** Newest first. */
  list(filter?: JobFilter): Promise<JobStatus[]>;
  status(id: string): Promise<JobStatus>;
  /** The `params` that the job was started with. */
  params(id: string): Promise<unknown>;
  /**
   * Waits a few seconds for the tasks to stop and `finish` to return. If they take longer, returns the state
   * `canceling`.
   */
  cancel(id: string): Promise<JobStatus>;
  /**
   * Continues a canceled or failed job. Each task continues at its checkpoint, except that a task with failed items
   * processes its erasure set again from the beginning. See also `JobKind.restartsOnResume`.
   */
  resume(id: string): Promise<JobStatus>;
  /** Starts running tasks on this node. */
  open(): void;
  /** Checks for new work now, because another node has changed a job. */
  wake(): void;
  /** Stops this node's tasks and saves their checkpoints. */
  close(): Promise<void>;
}

export class JobError extends Error {
  override readonly name = 'JobError';

  constructor(
    readonly code: 'job-not-found' | 'job-conflict' | 'job-invalid',
    message: string,
  ) {
    super(message);
  }
}
