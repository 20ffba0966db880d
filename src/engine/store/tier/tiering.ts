/**
 * Schedules tier work: for keys that requests or the scanner name, and for the journal. The journal (journal.ts) is the
 * stored list of tier work that must survive a crash; a sweep is one pass over it.
 */
import { setMaxListeners } from 'node:events';
import { errorMessage, isStorageError, type Schedule } from '../../../shared/base/index.js';
import { transitionsAtOnce } from '../../../shared/bucket/index.js';
import { encodeObjectPath, SYSTEM_VOLUME, tierOf } from '../../../shared/format/index.js';
import { PeriodicTask } from '../../jobs/index.js';
import { isComplete, objectRef, setsOf, type ObjectRef, type StoreContext } from '../context.js';
import type { SetKey } from '../list/set-keys.js';
import type { ScanHook } from '../scan/hooks.js';
import type { ObjectStore } from '../types.js';
import { dueActions, NO_TIER_RULES, tierRules, type TierRules } from './due.js';
import { JournalSweep } from './journal-sweep.js';
import { TierJournal } from './journal.js';
import { KeyQueue, type RetryReason } from './key-queue.js';
import { outage, processKey, recallKey, type KeyWorkContext, type TierFilter } from './key-work.js';
import { requestRestore } from './restore.js';
import { TierHealth } from './tier-health.js';
import type { RecallRequest, TierActivity, TierContext, TierEvent, Tiering, TransitionCount } from './types.js';

const HOUR_MS = 3_600_000;
/** Pauses between sweeps of the journal: while it has entries, and while it is empty. */
const SWEEP_SOON_MS = 5000;
const SWEEP_IDLE_MS = 60_000;
/** A sweep is followed by a pause of this many times its duration. */
const SWEEP_REST_FACTOR = 4;
const WARNING_PAUSE_MS = 10_000;

export interface TieringOptions extends Omit<TierContext, 'journal'> {
  readonly schedule: Schedule;
  /** Makes the scanner run another cycle. */
  readonly rescan: () => void;
  readonly onTierEvent?: ((event: TierEvent) => Promise<void>) | undefined;
  /** In a request worker: passes `notify` on to the node's process, which does the work. */
  readonly forwardTierWork?: Tiering['notify'] | undefined;
}

export class StoreTiering implements Tiering {
  readonly #context: StoreContext;
  readonly #tools: KeyWorkContext;
  readonly #queue: KeyQueue;
  readonly #sweep: JournalSweep;
  readonly #stopped = new AbortController();
  readonly #counts = new Map<string, TransitionCount>();
  #isStarted = false;
  readonly #sweeps: PeriodicTask;
  #sweepPauseMs = SWEEP_IDLE_MS;
  #warnings = { quietUntilMs: 0, suppressed: 0 };

  constructor(private readonly options: TieringOptions) {
    const { context, settings, schedule } = options;
    this.#context = context;
    this.#tools = {
      context,
      settings,
      journal: new TierJournal(context),
      health: new TierHealth(context),
      totals: {
        transitioning: 0,
        transitionedCurrent: 0,
        transitionedNoncurrent: 0,
        expiredCopiesCurrent: 0,
        expiredCopiesNoncurrent: 0,
        missed: 0,
      },
      onEvent: (event) => this.#recordEvent(event),
      onFailure: (ref, error) => this.#warn(ref, error),
    };
    setMaxListeners(0, this.#stopped.signal);
    this.#queue = new KeyQueue({
      schedule,
      process: (bucket, key, tierQueue) => this.#processQueued(bucket, key, tierQueue),
      onOverflow: () => {
        this.#tools.totals.missed++;
        options.rescan();
      },
    });
    this.#sweep = new JournalSweep(this.#tools, (bucket, key) => this.#queue.add(bucket, key));
    this.#sweeps = new PeriodicTask(
      schedule,
      () => this.#sweepPauseMs,
      (signal) => this.#sweepOnce(signal),
      (error) => {
        if (!isStorageError(error, 'read-quorum')) this.#warn({ bucket: SYSTEM_VOLUME, key: '' }, error);
      },
    );
  }

  start(): void {
    this.#isStarted = true;
    this.#sweeps.start();
  }

  notify(bucket: string, key: string): void {
    if (this.options.forwardTierWork !== undefined) return this.options.forwardTierWork(bucket, key);
    if (!this.#isStarted) return;
    if (key === '') this.#sweeps.wake();
    else this.#queue.add(bucket, key);
  }

  /** Wraps an operation of the store, so that the tier work it causes does not wait for the scanner. */
  following<Rest extends unknown[], Result>(
    change: 'write' | 'deletion',
    operation: (bucket: string, key: string, ...rest: Rest) => Promise<Result>,
  ): (bucket: string, key: string, ...rest: Rest) => Promise<Result> {
    return async (bucket, key, ...rest) => {
      const result = await operation(bucket, key, ...rest);
      const { transitions } = await this.#rulesOf(bucket);
      if (transitions.length === 0) return result;
      if (change === 'deletion' || transitionsAtOnce(transitions, key, this.#context.clock.now()))
        this.notify(bucket, key);
      return result;
    };
  }

  readonly requestRestore: ObjectStore['requestRestore'] = async (bucket, key, options) => {
    const { before, info } = await requestRestore(
      this.#context,
      objectRef(bucket, key, options.versionId),
      options.days,
    );
    if (before === 'local') return { before };
    try {
      if (before === 'remote') await this.#tools.journal.add({ kind: 'restore', bucket, key });
      if (info !== undefined) await options.onAccepted?.(info);
    } finally {
      // Queue the key even if its restore was already ongoing. This resumes a restore that MinIO left unfinished.
      if (before !== 'restored') this.notify(bucket, key);
    }
    return { before };
  };

  readonly scanHook: ScanHook = async ({ bucket, isClockSuspect, signal, fail }) => {
    if (this.#context.tiers === undefined || isClockSuspect) return undefined;
    const rules = await this.#rulesOf(bucket);
    const hasNoncurrent = rules.transitions.some((rule) => rule.noncurrentTransitions.length > 0);
    const process = async (key: string): Promise<void> => {
      const onFailure: KeyWorkContext['onFailure'] = (ref, error) => {
        this.#warn(ref, error);
        // `fail` causes another scan cycle, so do not call it for a tier that this server cannot use at all.
        if (!isStorageError(error, 'object-on-tier')) fail({ bucket, key, reason: errorMessage(error) });
      };
      const { health } = this.#tools;
      let skipped: RetryReason | undefined;
      // Skip the work for a failing tier, and leave the key to the queue's retries. Trying it here could stall the
      // scan.
      const filter: TierFilter = (operation, tier) => {
        if (!health.isFailing(operation, tier)) return true;
        skipped = outage(health, operation, tier);
        return false;
      };
      const retryReason = (await processKey({ ...this.#tools, onFailure }, { bucket, key }, filter, signal)) ?? skipped;
      if (retryReason === undefined) return;
      this.#queue.postpone(bucket, key, retryReason);
      if (!retryReason.isResolved()) fail({ bucket, key, reason: retryReason.name });
    };
    return {
      visit: (listed) => {
        // Process the key even if nothing seems due: another pool can have a newer version, which makes the listed
        // versions noncurrent.
        const mayBeNoncurrent =
          hasNoncurrent && this.#context.deployment.pools.length > 1 && listed.versions[0]?.header.usesDataDir === true;
        return mayBeNoncurrent || this.#hasWork(rules, listed) ? process(listed.key) : undefined;
      },
    };
  };

  #processQueued(bucket: string, key: string, tierQueue: string | undefined): Promise<RetryReason | undefined> {
    const filter: TierFilter = (operation, tier) => {
      if (this.#context.isIsolated === true && operation !== 'restore') return false;
      // Each tier has its own queue, and new keys start in a common queue (`tierQueue` is undefined). Only the common
      // queue adds keys to a tier's queue. Otherwise the queues of two tiers could pass a failing key back and forth.
      if (tierQueue === undefined) this.#queue.add(bucket, key, tier);
      return tier === tierQueue;
    };
    return processKey(this.#tools, { bucket, key }, filter, this.#stopped.signal);
  }

  #hasWork(rules: TierRules, { key, versions }: Pick<SetKey, 'key' | 'versions'>): boolean {
    try {
      return (
        versions.some(({ header }) => header.isFreeVersion) ||
        dueActions(this.#context, rules, key, versions).length > 0
      );
    } catch (error) {
      // One drive's record is corrupt; the scanner heals it.
      if (isStorageError(error, 'metadata-corrupt')) return false;
      throw error;
    }
  }

  recall(request: RecallRequest): Promise<void> {
    return recallKey(this.#tools, request).finally(this.options.rescan);
  }

  recentTransitions(): readonly TransitionCount[] {
    const hour = Math.floor(this.#context.clock.now() / HOUR_MS);
    for (const [name, count] of this.#counts) if (count.hour <= hour - 24) this.#counts.delete(name);
    return [...this.#counts.values()];
  }

  activity(): TierActivity {
    return { ...this.#tools.totals, queued: this.#queue.length };
  }

  async close(): Promise<void> {
    this.#isStarted = false;
    this.#stopped.abort();
    await Promise.all([this.#queue.close(), this.#sweeps.close()]);
  }

  async #rulesOf(bucket: string): Promise<TierRules> {
    if (bucket === SYSTEM_VOLUME) return NO_TIER_RULES;
    try {
      return tierRules(await this.options.settings.read(bucket));
    } catch (error) {
      // Treat unreadable rules as no rules. They are not reported here, because lifecycle expiration reports them.
      if (isStorageError(error)) return NO_TIER_RULES;
      throw error;
    }
  }

  async #recordEvent(event: TierEvent): Promise<void> {
    const { name, info } = event;
    if (name === 's3:ObjectTransition:Failed') this.#sweepSoon();
    if (name === 's3:ObjectTransition:Complete') {
      const [tier, hour] = [tierOf(info) ?? '', Math.floor(this.#context.clock.now() / HOUR_MS)];
      const slot = `${hour % 24} ${tier}`;
      const known = this.#counts.get(slot);
      const { size = 0, versions = 0, objects = 0 } = known?.hour === hour ? known : {};
      const added = { size: size + info.size, versions: versions + 1, objects: objects + Number(info.isLatest) };
      this.#counts.set(slot, { tier, hour, ...added });
      this.#tools.totals[info.isLatest ? 'transitionedCurrent' : 'transitionedNoncurrent']++;
      // Request a scan, so that the usage of each tier, which the scanner counts, includes this transition.
      this.options.rescan();
    }
    await this.options.onTierEvent?.(event);
  }

  #warn({ bucket, key }: Pick<ObjectRef, 'bucket' | 'key'>, error: unknown): void {
    const { clock, log, notices } = this.#context;
    if (isStorageError(error, 'tier-data-lost', 'read-quorum') && key !== '') {
      const ref = { bucket, key, path: encodeObjectPath(key) };
      for (const set of setsOf(this.#context, ref).filter(isComplete)) notices.damaged(set, bucket, ref.path, 'deep');
    }
    const { quietUntilMs, suppressed } = this.#warnings;
    if (clock.monotonicMs() < quietUntilMs) return void this.#warnings.suppressed++;
    this.#warnings = { quietUntilMs: clock.monotonicMs() + WARNING_PAUSE_MS, suppressed: 0 };
    const reason = errorMessage(error);
    log.warn('a transition, restore or remote deletion failed', {
      bucket,
      key,
      reason,
      ...(suppressed > 0 && { suppressed }),
    });
  }

  #sweepSoon(): void {
    if (this.#sweepPauseMs === SWEEP_IDLE_MS) this.#sweeps.wake();
  }

  async #sweepOnce(signal: AbortSignal): Promise<void> {
    const { clock, tiers, isIsolated } = this.#context;
    const startedMs = clock.monotonicMs();
    if (tiers === undefined || isIsolated === true || (await tiers.configured()).size === 0) return;
    const remaining = await this.#sweep.run(signal);
    const restMs = Math.min((clock.monotonicMs() - startedMs) * SWEEP_REST_FACTOR, HOUR_MS);
    this.#sweepPauseMs = remaining === 0 ? SWEEP_IDLE_MS : Math.max(SWEEP_SOON_MS, restMs);
  }
}
