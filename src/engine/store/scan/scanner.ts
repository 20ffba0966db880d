/**
 * Scan cycles. One node, the leader, decides when a cycle is due and publishes its result. Each erasure set is a task
 * (set-scan.ts) that any node can run and that continues at its checkpoint after an interruption.
 *
 * The change mark (change-mark.ts) is a value that differs after a write. Comparing it with the last cycle's tells
 * whether there is anything new to scan.
 */
import { isStorageError, pause, StorageError, type Random } from '../../../shared/base/index.js';
import { allSets, type Held } from '../../cluster/index.js';
import { decodeUsageJson, encodeUsageJson, type BucketUsage } from '../../../shared/format/index.js';
import {
  PeriodicTask,
  TaskGroup,
  jobStatus,
  tryLease,
  type Amount,
  type JobContext,
  type JobStatus,
  type SetRecord,
  type Throttle,
} from '../../jobs/index.js';
import type { DataUsage, ScannerStatus } from './types.js';
import { outcomeOf } from '../outcomes.js';
import { bucketCountsSchema, usageOf, type BucketCount } from './bucket-count.js';
import { changeMark, isSingleNode } from './change-mark.js';
import { DEEP_STEPS } from './drive-check.js';
import type { Inventory } from './inventory.js';
import { USAGE_PATH } from './last-count.js';
import {
  DAY_MS,
  NOTHING_SCANNED,
  canResume,
  clockSuspectUntil,
  readScanState,
  writeScanState,
  type RunningCycle,
  type ScanState,
} from './scan-state.js';
import { ScanStatistics } from './scan-statistics.js';
import { RETRY_COUNTER, SetScan, type ScanActivity, type SetScanOptions } from './set-scan.js';
import { countsToKeep } from './set-space.js';
import { noScanTotals } from './totals.js';
import type { Documents } from '../documents.js';

export interface ScanTiming {
  /** A fixed pause between cycles, whether or not anything changed. */
  readonly cycleMs: number | undefined;
  /**
   * Both apply without `cycleMs`. `pollMs` is how often to look for changes. `restFactor` is the pause before changes
   * start another cycle, as a multiple of the last cycle's duration.
   */
  readonly pollMs: number;
  readonly restFactor: number;
}

export interface ScannerOptions extends JobContext, SetScanOptions {
  readonly objects: Documents;
  readonly random: Random;
  readonly inventory: Inventory;
  readonly throttle: Throttle;
  readonly timing: () => ScanTiming;
  /** The number of changes that this node has made since it started. */
  readonly changes: () => number;
  /** Wakes the scanners of the other nodes. */
  readonly announce: () => Promise<void>;
  readonly onFailure: (error: unknown) => void;
}

type ScanGroup = TaskGroup<BucketCount[]>;
type ScanRecords = readonly SetRecord<BucketCount[]>[];

const SCANNER_JOB = 'scanner';
/** Bitrot hashes are checked in steps of an hour. */
const DEEP_STEP_MS = 3_600_000;
/** Without changes, the scanner looks for bitrot and manual changes twice a day. */
const IDLE_CYCLE_MS = 12 * 3_600_000;
const TASK_POLL_MS = 2000;
/**
 * A node that scans alone saves no checkpoint until it has scanned this many keys. Scanning fewer keys again after an
 * interruption costs less than saving a checkpoint.
 */
const CHECKPOINT_KEYS_MIN = 200;
const HISTORY_MAX = 16;

const dayOf = (ms: number): number => Math.floor(ms / DAY_MS);

export class Scanner {
  readonly #loop: PeriodicTask;
  readonly #statistics: ScanStatistics;
  #lock: Held | undefined;
  #state: ScanState = NOTHING_SCANNED;
  #usage: DataUsage = { lastUpdateMs: undefined, buckets: new Map() };
  /** The cycle that this node takes part in. */
  #current: { readonly cycle: RunningCycle; readonly group: ScanGroup } | undefined;
  #activity: ScanActivity = { bucket: '', scanned: 0, checked: 0 };
  readonly #totals = noScanTotals();
  #isRequested = false;
  #startedMs: number | undefined;
  #seenChanges = '';
  #seenParities = 0;
  #tookMs = 0;
  /** Why the stored state cannot be used, as last logged. */
  #unreadable = '';
  /** Aborted to end the current wait, so that the tasks are checked at once. */
  #woken = new AbortController();

  constructor(private readonly options: ScannerOptions) {
    const { schedule, timing, onFailure } = options;
    this.#statistics = new ScanStatistics(options.clock);
    const pauseMs = (): number => timing().cycleMs ?? timing().pollMs;
    this.#loop = new PeriodicTask(schedule, pauseMs, (signal) => this.#round(signal), onFailure);
  }

  start(): void {
    this.#loop.start();
  }

  /** Called when another node has started or finished a cycle, or has ended a task. */
  wake(): void {
    this.#woken.abort();
    if (!this.#isLeader) this.#loop.wake();
  }

  /** If this node leads, it starts a cycle without resting first. */
  rescan(): void {
    this.#isRequested = this.#isLeader;
    this.#loop.wake();
  }

  /** Saves the checkpoints, and lets another node lead. */
  async close(): Promise<void> {
    await this.#loop.close();
    this.#lock?.release();
    this.#lock = undefined;
  }

  status(): ScannerStatus {
    const { cycle, finishedMs, history } = this.#state;
    return {
      isLeader: this.#isLeader,
      isRunning: this.#current !== undefined,
      cycle,
      startedMs: this.#startedMs,
      finishedMs: finishedMs === 0 ? undefined : finishedMs,
      history,
      ...this.#activity,
      operations: this.#statistics.report(),
      totals: { ...this.#totals },
    };
  }

  usage(): DataUsage {
    return this.#usage;
  }

  /** The cycle in progress, else the last one; undefined before the first. Throws read-quorum. */
  async job(): Promise<JobStatus | undefined> {
    const current = this.#current;
    if (current !== undefined) return this.#statusOf(current.cycle, await current.group.records());
    const stored = await outcomeOf(this.#isLeader ? Promise.resolve(this.#state) : readScanState(this.options.objects));
    if (!stored.ok) {
      if (!isStorageError(stored.error, 'state-unreadable')) throw stored.error;
      return this.#stoppedStatus(stored.error.message);
    }
    const { running, last } = stored.value;
    return running === undefined ? last : this.#statusOf(running, await this.#groupOf(running, false).records());
  }

  /** Loads the last result from the drives, if they have a quorum. */
  async loadLastResult(): Promise<void> {
    await outcomeOf(this.#load());
  }

  async #round(signal: AbortSignal): Promise<void> {
    try {
      if (!this.#isLeader) await this.#follow(signal);
      const lock = await this.#lead(signal);
      if (lock === undefined) return;
      await this.options.inventory.history.record();
      await this.#load();
      if (this.#resumable !== undefined || (await this.#isDue()))
        await this.#runCycle(AbortSignal.any([signal, lock.signal]));
    } catch (error) {
      if (!(error instanceof StorageError) || signal.aborted) throw error;
      if (error.code === 'state-unreadable') this.#resign(error.message);
      else this.options.log.warn('the scanner stopped and will restart later', { reason: error.message });
    } finally {
      this.#current = undefined;
      this.#activity.bucket = '';
    }
  }

  /** Leaves the scan to a node that can read the state. */
  #resign(reason: string): void {
    this.#lock?.release();
    this.#lock = undefined;
    if (reason !== this.#unreadable)
      this.options.log.error('the scanner is stopped: nothing expires, and usage is not counted', { reason });
    this.#unreadable = reason;
  }

  get #leaderLock(): Held {
    if (this.#lock === undefined) throw new StorageError('aborted', 'This node no longer leads the scan');
    return this.#lock;
  }

  get #isLeader(): boolean {
    return this.#lock?.signal.aborted === false;
  }

  /** True if no other node has a share in the scan. */
  get #isOnlyNode(): boolean {
    const { deployment } = this.options;
    return allSets(deployment).length === 1 || isSingleNode(deployment);
  }

  get #layout(): string {
    return this.options.deployment.pools.map(({ commandLine }) => commandLine).join(' ');
  }

  get #resumable(): RunningCycle | undefined {
    const { running } = this.#state;
    return running !== undefined && canResume(running, this.#layout, this.options.clock.now()) ? running : undefined;
  }

  /**
   * Becomes or stays the leader. The lock is kept between cycles, because the last cycle's change mark is only in the
   * leader's memory.
   */
  async #lead(signal: AbortSignal): Promise<Held | undefined> {
    if (this.#isLeader) return this.#lock;
    this.#lock?.release();
    this.#lock = undefined;
    this.#lock = await tryLease(this.options.locker, 'leader.lock', signal);
    return this.#lock;
  }

  /** Takes part in a cycle that another node began. */
  async #follow(signal: AbortSignal): Promise<void> {
    await this.loadLastResult();
    const cycle = this.#resumable;
    if (cycle === undefined || this.#isOnlyNode) return;
    await this.#participate(cycle, this.#groupOf(cycle, false), signal, () => this.#isStored(cycle));
    this.#current = undefined;
  }

  async #isDue(): Promise<boolean> {
    const { clock, timing, deployment, changes } = this.options;
    const { finishedMs } = this.#state;
    const idleMs = clock.now() - finishedMs;
    return (
      timing().cycleMs !== undefined ||
      this.#seenParities !== this.options.inventory.history.length ||
      idleMs >= IDLE_CYCLE_MS ||
      this.#isRequested ||
      // The clock was set back.
      idleMs < 0 ||
      // Objects expire at midnight UTC, so scan again if the last cycle started before midnight, even if it ended
      // after.
      dayOf(clock.now()) > dayOf(this.#startedMs ?? finishedMs) ||
      (idleMs >= this.#tookMs * timing().restFactor && (await changeMark(deployment, changes)) !== this.#seenChanges)
    );
  }

  async #runCycle(signal: AbortSignal): Promise<void> {
    const { clock, deployment, changes, announce, inventory } = this.options;
    const beganMs = clock.monotonicMs();
    const resumed = this.#resumable;
    this.#seenParities = inventory.history.length;
    const cycle = resumed ?? { ...this.#newCycle(), parityFrom: await inventory.nextParityFrom() };
    const mark = await changeMark(deployment, changes);
    // Other nodes take part only if the cycle could be stored. If the drives are too full for that, the leader scans
    // alone, because lifecycle expiration may be what frees space.
    const isShared = !this.#isOnlyNode && (await outcomeOf(this.#store(cycle))).ok;
    if (isShared) await announce();
    const records = await this.#participate(cycle, this.#groupOf(cycle, !isShared), signal, () =>
      Promise.resolve(true),
    );
    if (records === undefined) return;
    this.#tookMs = clock.monotonicMs() - beganMs;
    const { error, counters } = await this.#publish(cycle, records);
    await announce();
    // Clearing the saved change mark makes another cycle due. Do so if this cycle has left work: it failed, has items
    // to retry, or was resumed and so has not seen the changes to keys before its checkpoints.
    if (resumed !== undefined || error !== '' || counters[RETRY_COUNTER] !== undefined) this.#seenChanges = '';
    // In a cluster, compute the change mark again: it includes the drives' free space, which the scanner's own writes
    // have changed.
    else this.#seenChanges = isSingleNode(deployment) ? mark : await changeMark(deployment, changes);
  }

  #newCycle(): RunningCycle {
    this.#isRequested = false;
    const { clock, random, log } = this.options;
    const before = this.#state;
    const nowMs = clock.now();
    const deepMs = before.deepMs === 0 ? nowMs : before.deepMs;
    const hours = Math.max(0, Math.floor((nowMs - deepMs) / DEEP_STEP_MS));
    // If only MinIO has scanned so far, the time of the last cycle is that of its usage count.
    const lastMs = before.finishedMs || (this.#usage.lastUpdateMs ?? 0);
    return {
      run: random.uuid(),
      startedMs: nowMs,
      plan: { cycle: before.cycle, firstDeep: before.deepStep, deepCount: Math.min(hours, DEEP_STEPS) },
      deepMs: deepMs + hours * DEEP_STEP_MS,
      doubtMs: clockSuspectUntil(lastMs, before.doubtMs, nowMs, log),
      layout: this.#layout,
    };
  }

  /** @param isOnlyNode this node runs every task, and stores the cycle only once a checkpoint is worth keeping */
  #groupOf(cycle: RunningCycle, isOnlyNode: boolean): ScanGroup {
    const { options } = this;
    const isWorthStoring = async (): Promise<boolean> => {
      if (this.#state.running?.run !== cycle.run && this.#activity.scanned < CHECKPOINT_KEYS_MIN) return false;
      await this.#store(cycle);
      return true;
    };
    return new TaskGroup(options, {
      name: SCANNER_JOB,
      run: cycle.run,
      attempt: 0,
      sets: allSets(options.deployment).map((set) => ({ poolIndex: set.poolIndex, setIndex: set.setIndex, set })),
      throttle: options.throttle,
      stateSchema: () => Promise.resolve(bucketCountsSchema),
      isAlone: isOnlyNode,
      beforeSave: isOnlyNode ? isWorthStoring : undefined,
      isCurrent: async () => isOnlyNode || this.#isStored(cycle),
      work: async (task) => {
        if (options.inUse?.().pools.some(({ index }) => index === task.set.poolIndex) === false) return;
        await new SetScan(options, task, cycle, this.#activity, this.#statistics, this.#totals).run();
      },
      onEnded: () => {
        this.#woken.abort();
        if (!isOnlyNode) void options.announce();
      },
    });
  }

  /**
   * Runs this node's tasks. Returns the records (progress and counts) of all sets once every task has ended, or
   * undefined if the cycle is no longer the current one.
   */
  async #participate(
    cycle: RunningCycle,
    group: ScanGroup,
    signal: AbortSignal,
    isCurrent: () => Promise<boolean>,
  ): Promise<ScanRecords | undefined> {
    if (this.#startedMs !== cycle.startedMs) this.#activity = { bucket: '', scanned: 0, checked: 0 };
    this.#current = { cycle, group };
    this.#startedMs = cycle.startedMs;
    const wake = (): void => {
      void group.stop();
      this.#woken.abort();
    };
    signal.addEventListener('abort', wake);
    try {
      do {
        if (signal.aborted) throw new StorageError('aborted', 'The scan was stopped');
        this.#woken = new AbortController();
        const records = await group.round();
        if (records !== undefined) return records;
        await pause(TASK_POLL_MS, this.#woken.signal, this.options.schedule);
      } while (await isCurrent());
      return undefined;
    } finally {
      signal.removeEventListener('abort', wake);
      await group.stop();
    }
  }

  /** Stores the usage count and the end of the cycle. If a task has failed, the previous usage count is kept. */
  async #publish(cycle: RunningCycle, records: ScanRecords): Promise<JobStatus> {
    const { clock, log, listBuckets, deployment, inventory } = this.options;
    const nowMs = clock.now();
    const before = this.#state;
    const last = this.#statusOf(cycle, records, nowMs);
    if (last.error !== '') {
      log.warn('the scanner stopped and will restart later', { reason: last.error });
      await this.#writeState({ ...before, running: undefined, last });
      return last;
    }
    const buckets = new Set(await listBuckets());
    const sets = records.map(({ poolIndex, setIndex, record }) => ({
      id: deployment.pools[poolIndex]?.sets[setIndex]?.id ?? '',
      countedMs: cycle.startedMs,
      parityFrom: cycle.parityFrom ?? 0,
      ...countsToKeep(record.state ?? [], buckets),
    }));
    await inventory.save(sets, this.#leaderLock);
    const counts = sets.flatMap((set) => set.buckets);
    await this.#writeUsage(usageOf([...buckets], counts));
    await this.#writeState({
      cycle: before.cycle + 1,
      finishedMs: nowMs,
      deepMs: cycle.deepMs,
      deepStep: (cycle.plan.firstDeep + cycle.plan.deepCount) % DEEP_STEPS,
      doubtMs: clockSuspectUntil(cycle.startedMs, undefined, nowMs, log) ?? cycle.doubtMs,
      last,
      history: [...(before.history ?? []), nowMs].slice(-HISTORY_MAX),
    });
    return last;
  }

  #statusOf({ plan, startedMs }: RunningCycle, records: ScanRecords, endedMs?: number): JobStatus {
    const header = {
      id: SCANNER_JOB,
      kind: SCANNER_JOB,
      description: `scan cycle ${plan.cycle + 1}`,
      startedMs,
      endedMs,
      total: totalOf(this.#usage),
    };
    return jobStatus(header, records, this.options.clock.now());
  }

  #stoppedStatus(error: string): JobStatus {
    const nowMs = this.options.clock.now();
    const header = { id: SCANNER_JOB, kind: SCANNER_JOB, description: 'stopped', total: totalOf(this.#usage) };
    return jobStatus({ ...header, state: 'failed', startedMs: nowMs, endedMs: nowMs, error }, [], nowMs);
  }

  async #isStored({ run }: RunningCycle): Promise<boolean> {
    return (await readScanState(this.options.objects)).running?.run === run;
  }

  async #store(cycle: RunningCycle): Promise<void> {
    if (this.#state.running?.run !== cycle.run) await this.#writeState({ ...this.#state, running: cycle });
  }

  async #load(): Promise<void> {
    // Read the state first. The usage is written before the state, so it is then at least as new as the state.
    const state = await outcomeOf(readScanState(this.options.objects));
    if (!state.ok && !isStorageError(state.error, 'state-unreadable')) throw state.error;
    const usage = await outcomeOf(this.options.objects.load(USAGE_PATH, { decode: decodeUsageJson }));
    if (usage.ok) this.#usage = usage.value ?? this.#usage;
    else if (!isStorageError(usage.error, 'metadata-corrupt')) throw usage.error;
    if (!state.ok) throw state.error;
    this.#state = state.value;
    this.#unreadable = '';
    await this.options.inventory.load(state.value.finishedMs);
  }

  async #writeState(state: ScanState): Promise<void> {
    await writeScanState(this.options.objects, state, this.#leaderLock);
    this.#state = state;
  }

  async #writeUsage(buckets: ReadonlyMap<string, BucketUsage>): Promise<void> {
    const usage = { lastUpdateMs: this.options.clock.now(), buckets };
    const encode = (counts: typeof buckets): Uint8Array => encodeUsageJson({ lastUpdateMs: 0, buckets: counts });
    const isSame = Buffer.compare(encode(buckets), encode(this.#usage.buckets)) === 0;
    this.#usage = usage;
    if (!isSame) await this.options.objects.write(USAGE_PATH, encodeUsageJson(usage), this.#leaderLock);
  }
}

/** All versions and delete markers, and their bytes, as last counted. */
export function totalOf({ buckets }: DataUsage): Amount {
  let objects = 0;
  let bytes = 0;
  for (const usage of buckets.values()) {
    objects += usage.versions + usage.deleteMarkers;
    bytes += usage.size;
  }
  return { objects, bytes };
}
