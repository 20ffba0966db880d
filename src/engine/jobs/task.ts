/**
 * A running task: its checkpoint, progress, failed items and throttle.
 *
 * A task is one erasure set's part of a background job. Its checkpoint is the stored `TaskRecord`.
 */
import { setMaxListeners } from 'node:events';
import { StorageError } from '../../shared/base/index.js';
import type { ErasureSet, Held } from '../cluster/index.js';
import type { JobContext } from './context.js';
import type { Throttle } from './throttle.js';
import { PeriodicTask } from './timers.js';
import type { Amount, FailedItem, Task, WalkPosition } from './types.js';

/** The stored form of a task. */
export interface TaskRecord<State = unknown> {
  /**
   * The unique ID that the job got when it was started. A record with another `run` belongs to an earlier job and is
   * ignored.
   */
  readonly run: string;
  /** How often the job had been resumed when this was saved. */
  readonly attempt: number;
  /**
   * `ended`: the work returned, or failed with the message in `error`. `interrupted`: the work has yet to start or
   * continue.
   */
  readonly phase: 'running' | 'interrupted' | 'ended';
  readonly node: string;
  readonly updatedMs: number;
  /** When the work last advanced. `updatedMs` does not show this, because a task that hangs still saves checkpoints. */
  readonly progressedMs?: number | undefined;
  readonly position?: WalkPosition | undefined;
  readonly state?: State | undefined;
  readonly done: Amount;
  readonly failed: Amount;
  readonly rate: Amount;
  /** The task's whole amount of work, finished or not. It is set once the work has called `expect`. */
  readonly total?: Amount | undefined;
  readonly counters: Readonly<Record<string, number>>;
  readonly failures: readonly FailedItem[];
  readonly error: string;
}

export const NOTHING: Amount = { objects: 0, bytes: 0 };
export const FAILURES_MAX = 100;
const REASON_LENGTH_MAX = 500;
/** Checkpoints are saved every tenth of the task's running time, within these bounds. */
const SAVE_MIN_MS = 1000;
const SAVE_MAX_MS = 5000;
/** The reported rate is an average over the last one to two intervals of this length. */
const RATE_INTERVAL_MS = 30_000;

export function newRecord<State>(run: string, attempt = 0): TaskRecord<State> {
  const progress = { done: NOTHING, failed: NOTHING, rate: NOTHING, counters: {}, failures: [] };
  return { run, attempt, phase: 'interrupted', node: '', updatedMs: 0, error: '', ...progress };
}

export function plus(a: Amount, { objects = 0, bytes = 0 }: Partial<Amount>): Amount {
  return { objects: a.objects + objects, bytes: a.bytes + bytes };
}

interface TaskRunOptions<State> extends Pick<JobContext, 'clock' | 'schedule' | 'node'> {
  readonly set: ErasureSet;
  readonly lease: Held;
  readonly signal: AbortSignal;
  readonly throttle: Throttle;
  /** The checkpoint to continue from. */
  readonly from: TaskRecord<State>;
  /** Saves a checkpoint. It must serialize `record()` without awaiting in between, because `state` keeps changing. */
  readonly write: (record: () => TaskRecord<State>) => Promise<void>;
}

interface Sample {
  readonly atMs: number;
  readonly done: Amount;
}

export class TaskRun<State = unknown> implements Task<State> {
  readonly set: ErasureSet;
  readonly signal: AbortSignal;
  position: WalkPosition | undefined;
  state: State | undefined;
  #done: Amount;
  #failed: Amount;
  #total: Amount | undefined;
  readonly #counters: Map<string, number>;
  readonly #failures: FailedItem[];
  #samples: readonly [Sample, Sample];
  #phase: TaskRecord['phase'] = 'running';
  #error = '';
  #paces = 0;
  #progress: { readonly marks: readonly unknown[]; readonly atMs: number } | undefined;
  /**
   * The total length of the throttle's pauses when this task last started working. If that total has grown since, the
   * task kept working during a pause.
   */
  #pausedMs: number;
  #saving: Promise<void> = Promise.resolve();
  readonly #waiting = new Set<() => void>();

  constructor(private readonly options: TaskRunOptions<State>) {
    const { set, lease, signal, from, clock } = options;
    this.set = set;
    this.#pausedMs = options.throttle.pausedMs;
    this.signal = AbortSignal.any([signal, lease.signal]);
    // Every item in progress may add a listener, which would trigger Node's leak warning.
    setMaxListeners(0, this.signal);
    this.position = from.position;
    this.state = from.state;
    this.#done = from.done;
    this.#failed = from.failed;
    this.#total = from.total;
    this.#counters = new Map(Object.entries(from.counters));
    this.#failures = [...from.failures];
    const sample = { atMs: clock.monotonicMs(), done: from.done };
    this.#samples = [sample, sample];
  }

  done(amount: Partial<Amount>): void {
    this.#done = plus(this.#done, amount);
  }

  count(name: string, by = 1): void {
    this.#counters.set(name, (this.#counters.get(name) ?? 0) + by);
  }

  counted(name: string): number {
    return this.#counters.get(name) ?? 0;
  }

  expect(remaining: Amount): void {
    this.#total = plus(this.options.from.done, remaining);
  }

  fail({ bucket, key, versionId, reason }: FailedItem, bytes = 0): boolean {
    // Count each item once: the items after the checkpoint are processed again when a task continues.
    if (this.#failures.some((known) => known.key === key && known.bucket === bucket && known.versionId === versionId))
      return false;
    this.#failed = plus(this.#failed, { objects: 1, bytes });
    this.#failures.push({ bucket, key, versionId, reason: reason.slice(0, REASON_LENGTH_MAX) });
    if (this.#failures.length > FAILURES_MAX) this.#failures.shift();
    return true;
  }

  async pace(): Promise<void> {
    const { throttle } = this.options;
    this.#paces++;
    throttle.charge(this.#pausedMs);
    await this.#pause();
    this.#pausedMs = throttle.pausedMs;
  }

  async paced<T>(work: () => Promise<T>): Promise<T> {
    const { throttle } = this.options;
    await this.#pause();
    const since = (this.#pausedMs = throttle.pausedMs);
    const paces = this.#paces;
    const result = await work();
    // Tell the throttle about the pauses during which this work kept running, so that a later pause makes up for them.
    // If the work called `pace`, the time up to its last call has been reported already.
    throttle.charge(this.#paces === paces ? since : this.#pausedMs);
    return result;
  }

  async #pause(): Promise<void> {
    const pause = this.signal.aborted ? undefined : this.options.throttle.pause();
    if (pause !== undefined)
      await new Promise<void>((resolve) => {
        this.#waiting.add(resolve);
        void pause.then(() => {
          this.#waiting.delete(resolve);
          resolve();
        });
      });
    if (this.signal.aborted) throw new StorageError('aborted', 'The job was stopped');
  }

  save(): Promise<void> {
    const saved = this.#saving.then(() => this.options.write(() => this.record()));
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  record(): TaskRecord<State> {
    const { from, node, clock } = this.options;
    return {
      run: from.run,
      attempt: from.attempt,
      phase: this.#phase,
      node,
      updatedMs: clock.now(),
      progressedMs: this.#progressedMs(),
      position: this.position,
      state: this.state,
      done: this.#done,
      failed: this.#failed,
      ...(this.#total !== undefined && { total: this.#total }),
      rate: this.#phase === 'running' ? this.#rate() : NOTHING,
      counters: Object.fromEntries(this.#counters),
      failures: [...this.#failures],
      error: this.#error,
    };
  }

  /**
   * Runs `work` and saves checkpoints meanwhile. A failed save does not stop the work: the drives may be full, and the
   * work may be what frees space on them.
   */
  async perform(work: () => Promise<void>): Promise<void> {
    const { clock, schedule, throttle } = this.options;
    const beganMs = clock.monotonicMs();
    const saver = new PeriodicTask(
      schedule,
      () => Math.min(Math.max((clock.monotonicMs() - beganMs) / 10, SAVE_MIN_MS), SAVE_MAX_MS),
      () => this.save(),
      () => undefined,
    );
    const endPauses = (): void => this.#waiting.forEach((resolve) => resolve());
    this.signal.addEventListener('abort', endPauses);
    const leave = throttle.enter();
    saver.start({ isDelayed: true });
    try {
      await work();
    } finally {
      leave();
      this.signal.removeEventListener('abort', endPauses);
      await saver.close();
    }
  }

  /** Records how the task stopped. The caller then saves it. */
  stop(phase: 'interrupted' | 'ended', error = ''): void {
    this.#phase = phase;
    this.#error = error;
  }

  #progressedMs(): number {
    const marks = [this.#done, this.#failed, this.position, this.#paces];
    if (this.#progress?.marks.every((mark, index) => mark === marks[index]) !== true)
      this.#progress = { marks, atMs: this.options.clock.now() };
    return this.#progress.atMs;
  }

  #rate(): Amount {
    const atMs = this.options.clock.monotonicMs();
    if (atMs - this.#samples[1].atMs >= RATE_INTERVAL_MS)
      this.#samples = [this.#samples[1], { atMs, done: this.#done }];
    const [since] = this.#samples;
    const seconds = Math.max(atMs - since.atMs, 1) / 1000;
    return {
      objects: (this.#done.objects - since.done.objects) / seconds,
      bytes: (this.#done.bytes - since.done.bytes) / seconds,
    };
  }
}
