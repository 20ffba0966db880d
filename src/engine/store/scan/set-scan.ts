/**
 * The scanner's task: one erasure set in one cycle. Each key is checked, counted, and passed to the hooks, through
 * which other features, such as replication, act on the keys that the scanner visits.
 */
import { errorMessage, isStorageError, type Clock } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Task } from '../../jobs/index.js';
import { isUnchecked } from '../repair/heal-items.js';
import { systemPrefixes } from '../repair/system-prefixes.js';
import type { HealItem } from '../repair/types.js';
import type { SetKey } from '../list/set-keys.js';
import { remainingRanges, walkRange, type RemainingRange } from '../list/walk-set.js';
import { countKey, emptyCount, type BucketCount } from './bucket-count.js';
import { DriveCheck, type DriveCheckOptions } from './drive-check.js';
import type { BucketScan, ScanVisitor } from './hooks.js';
import { isClockSuspect, type RunningCycle } from './scan-state.js';
import type { ScanStatistics } from './scan-statistics.js';
import { countSpace, measuring } from './set-space.js';
import type { ScanTotals } from './totals.js';
import type { Deployment } from '../../cluster/index.js';

export interface SetScanOptions extends DriveCheckOptions {
  readonly clock: Clock;
  readonly deployment: Deployment;
  /** Throws read-quorum. */
  readonly listBuckets: () => Promise<readonly string[]>;
  /** Opens the visitors of all hooks, including lifecycle expiration. */
  readonly visitorsOf?: ((scan: Omit<BucketScan, 'settings'>) => Promise<readonly ScanVisitor[]>) | undefined;
}

/** What this node has done in the current cycle. */
export interface ScanActivity {
  bucket: string;
  scanned: number;
  checked: number;
}

/** The counter of items to retry in another cycle, because a hook failed on them or their heal could not run. */
export const RETRY_COUNTER = 'retries';
/** The counter of keys whose bitrot check was due, but did not cover every drive. */
const UNVERIFIED_COUNTER = 'unverified';
const KEY_CONCURRENCY = 4;

export class SetScan {
  readonly #check: DriveCheck;

  constructor(
    private readonly options: SetScanOptions,
    private readonly task: Task<BucketCount[]>,
    private readonly cycle: RunningCycle,
    private readonly activity: ScanActivity,
    private readonly statistics: ScanStatistics,
    private readonly totals: ScanTotals,
  ) {
    this.#check = new DriveCheck(options, task.set, cycle.plan);
  }

  /** Throws read-quorum, aborted. */
  async run(): Promise<void> {
    const { task } = this;
    const ranges = [
      ...(await systemPrefixes(task.set)).map((prefix) => ({ bucket: SYSTEM_VOLUME, prefix })),
      ...(await this.options.listBuckets()).map((bucket) => ({ bucket })),
    ];
    for (const range of remainingRanges(task, ranges, 0)) {
      this.activity.bucket = range.bucket;
      if (range.bucket === SYSTEM_VOLUME) await this.#walk(range, [], undefined);
      else await this.#scanBucket(range);
    }
    const space = await countSpace(task, await this.options.listBuckets(), this.options.deployment);
    (task.state ??= []).push({ ...emptyCount(SYSTEM_VOLUME), space });
    if (task.counted(UNVERIFIED_COUNTER) === 0) this.#check.noteVerified();
  }

  async #scanBucket(range: RemainingRange): Promise<void> {
    const { task } = this;
    const { bucket } = range;
    const counts = (task.state ??= []);
    const count = counts.find((known) => known.bucket === bucket) ?? emptyCount(bucket);
    if (!counts.includes(count)) counts.push(count);
    const nowMs = this.options.clock.now();
    const visitors = await this.options.visitorsOf?.({
      bucket,
      set: task.set,
      nowMs,
      isClockSuspect: isClockSuspect(this.cycle, nowMs),
      signal: task.signal,
      fail: this.#retryLater,
      totals: this.totals,
    });
    this.totals.bucketsStarted++;
    this.totals.directories++;
    try {
      await this.#walk(range, visitors ?? [], count);
      this.totals.bucketsFinished++;
    } finally {
      for (const visitor of visitors ?? [])
        await visitor.end?.().catch((error: unknown) => this.#hookFailed(bucket, '', error));
    }
  }

  #walk(range: RemainingRange, visitors: readonly ScanVisitor[], count: BucketCount | undefined): Promise<void> {
    const { task, totals } = this;
    let lastKey = '';
    return walkRange(task, range, {
      concurrency: KEY_CONCURRENCY,
      measuring: count && measuring(task, count),
      work: async (key) => {
        const { clock } = this.options;
        const beganMs = clock.monotonicMs();
        const items = await this.#checkKey(range.bucket, key);
        if (items !== undefined) this.statistics.add('checks', items.length, beganMs);
        if (this.#check.isDeepDue(key.key) && items?.some(({ drives }) => drives.some(isUnchecked)) !== false)
          task.count(UNVERIFIED_COUNTER);
        const checkedMs = clock.monotonicMs();
        for (const visitor of visitors) {
          try {
            await visitor.visit(key);
          } catch (error) {
            this.#hookFailed(range.bucket, key.key, error);
          }
        }
        this.statistics.add('versions', key.versions.length, checkedMs);
        this.statistics.add('keys', 1, beganMs);
        return items;
      },
      commit: (key, items) => {
        this.activity.scanned++;
        if (count === undefined) return;
        const share = countKey(count, key, items);
        task.done(share);
        totals.objects++;
        totals.versions += share.objects;
        // Keys are sorted, so a prefix is new unless the previous key had it too.
        if (!lastKey.startsWith(key.key.slice(0, key.key.lastIndexOf('/') + 1))) totals.directories++;
        lastKey = key.key;
      },
    });
  }

  /**
   * Checks and heals the key. Returns undefined if no check of the key is due in this cycle, or if the heal could not
   * run.
   */
  async #checkKey(bucket: string, key: SetKey): Promise<readonly HealItem[] | undefined> {
    const { task } = this;
    const scan = this.#check.scanModeOf(key);
    if (scan === undefined) return undefined;
    this.activity.checked++;
    this.totals.checked++;
    try {
      const items = await this.#check.check(bucket, key, scan, task.signal);
      task.count('checked');
      for (const { outcome, versionId, reason } of items) {
        if (outcome === 'healed') task.count('healed');
        if (outcome === 'failed') task.fail({ bucket, key: key.key, versionId, reason });
      }
      await this.#check.countLosses(items);
      return items;
    } catch (error) {
      if (!isStorageError(error) || error.code === 'aborted') throw error;
      this.#retryLater({ bucket, key: key.key, reason: error.message });
      return undefined;
    }
  }

  readonly #retryLater: BucketScan['fail'] = (item) => {
    this.task.fail(item);
    this.task.count(RETRY_COUNTER);
  };

  #hookFailed(bucket: string, key: string, error: unknown): void {
    if (!this.task.signal.aborted) this.#retryLater({ bucket, key, reason: errorMessage(error) });
  }
}
