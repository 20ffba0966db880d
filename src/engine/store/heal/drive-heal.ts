/**
 * The rebuild of a drive that is new, was erased, or missed too many writes. Its progress is saved in MinIO's healing
 * tracker, a file on the drive itself, so saving needs no write quorum and MinIO can continue the rebuild. Until the
 * tracker is marked finished, an object's absence from the drive does not show that the object does not exist.
 *
 * The rebuild heals the buckets that are queued in the tracker, and the multipart uploads in progress. It then compares
 * the drive's listing of all buckets and system objects with those of the other drives, and heals what still differs.
 *
 * A drive is "complete" if it is online and not marked for a rebuild. The heal journal is each drive's list of objects
 * that other drives have missed; its entries are retried in the background.
 */
import {
  errorMessage,
  mapInOrder,
  StorageError,
  type Clock,
  type Log,
  type Random,
  type Schedule,
  type StorageErrorCode,
} from '../../../shared/base/index.js';
import { halfOf, type ErasureSet, type Locker } from '../../cluster/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME, encodeObjectPath, msToNs, type HealingTracker } from '../../../shared/format/index.js';
import { TaskRun, newRecord, tryLease, type Task, type TaskRecord, type Throttle } from '../../jobs/index.js';
import type { SetKey } from '../list/set-keys.js';
import { walkRange, type RemainingRange } from '../list/walk-set.js';
import type { FoundUpload } from '../multipart/find-uploads.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { describeOutOfSpace, capacityOf, describeTooSmall } from './drive-capacity.js';
import { driveOf, type DriveProblems } from './drive-problems.js';
import type { HealQueue } from '../repair/heal-queue.js';
import { isHealableUpload } from '../multipart/heal-upload.js';
import { systemPrefixes } from '../repair/system-prefixes.js';
import { isSmall } from './small-keys.js';
import { NOTHING, tally, withoutUnchanged, type Tally } from './tally.js';
import { counted, freshTracker, readTracker, writeTracker } from './tracker-file.js';
import type { HealFailure, HealItem } from '../repair/types.js';

export interface DriveHealOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly locker: Locker;
  readonly schedule: Schedule;
  readonly node: string;
  readonly throttle: Throttle;
  /** The number of keys that are healed concurrently. Large keys are also limited by the concurrency of `queue`. */
  readonly workers: () => number;
  readonly queue: HealQueue;
  readonly problems: DriveProblems;
  /** Newest first. Throws read-quorum. */
  readonly listBuckets: () => Promise<readonly string[]>;
  readonly healBucket: (bucket: string) => Promise<HealItem>;
  readonly heal: (set: ErasureSet, volume: string, path: string, signal: AbortSignal) => Promise<HealItem[]>;
  /** Throws read-quorum. */
  readonly uploadsOf: (set: ErasureSet) => AsyncIterable<FoundUpload>;
  readonly healUpload: (set: ErasureSet, directory: string, signal: AbortSignal) => Promise<HealItem[]>;
  /** Called when the drive has all data, before it is marked healthy. */
  readonly onRebuilt: (set: ErasureSet, slot: number, drive: Drive) => Promise<void>;
  /**
   * Notifies the other nodes. It is called after the tracker is marked finished and before this node marks the drive
   * healthy, so that once this node reports the drive as healthy, the other nodes do too.
   */
  readonly onHealthy: () => Promise<void>;
  /** The totals to heal, from the last usage count. */
  readonly total: () => { readonly objects: number; readonly bytes: number };
}

const FAILURES_MAX = 100;
/** System data is healed first, under the names that MinIO uses in its trackers. */
const SYSTEM_QUEUE = [`${SYSTEM_VOLUME}/config`, `${SYSTEM_VOLUME}/buckets`];

const OLD_UPLOAD = 'MinIO began this multipart upload before 2023; complete or abort it';

interface Sources {
  readonly drives: readonly Drive[];
  /**
   * Set if fewer than half of the set's drives are complete. The first object that cannot be healed then ends the
   * rebuild with this error.
   */
  readonly shortage?: StorageError;
}

export class DriveHeal {
  readonly failures: HealFailure[] = [];
  #tracker: HealingTracker | undefined;
  #task: TaskRun | undefined;
  /**
   * True if the rebuild has found a lost system object, such as a user or a bucket's settings, whose loss has not been
   * acknowledged with `mts cluster losses --acknowledge`.
   */
  #lacksDocuments = false;

  constructor(
    private readonly options: DriveHealOptions,
    private readonly set: ErasureSet,
    private readonly slot: number,
    private readonly drive: Drive,
  ) {}

  get tracker(): HealingTracker | undefined {
    return this.#tracker;
  }

  get record(): TaskRecord | undefined {
    return this.#task?.record();
  }

  /**
   * True if the rebuild finished. False if it must be retried later, for example because another drive of the set is
   * being healed, drives went offline, or this drive is full. Throws aborted.
   */
  async run(signal: AbortSignal): Promise<boolean> {
    const { locker, log, problems } = this.options;
    const { set } = this;
    // One drive of a set at a time, whichever node owns it.
    const lease = await tryLease(locker, `new-drive-healing/${set.poolIndex}/${set.setIndex}`, signal);
    if (lease === undefined) return false;
    const task = new TaskRun({ ...this.options, set, lease, signal, from: newRecord(''), write: () => this.#save() });
    this.#task = task;
    try {
      await this.#begin();
      if (!problems.isBlocked(this.drive))
        log.info(`healing drive ${this.drive.endpoint}`, {
          drive: this.drive.endpoint,
          queued: this.#known.queuedBuckets.length,
        });
      await this.#checkCapacity();
      await task.perform(async () => {
        await this.#healQueued(task);
        await this.#healUploads(task);
        await this.#compare(task);
      });
      await this.#finish();
      task.stop('ended');
      return true;
    } catch (error) {
      task.stop('interrupted', errorMessage(error));
      if (!(error instanceof StorageError)) throw error;
      if (this.drive.state === 'online') await this.#save().catch(() => undefined);
      if (signal.aborted) throw error;
      if (error.code === 'drive-full' || error.code === 'file-access-denied') {
        const capacity = error.code === 'drive-full' ? await capacityOf(this.set, this.drive) : undefined;
        problems.block(this.drive, {
          kind: error.code === 'drive-full' ? 'full' : 'denied',
          reason: capacity === undefined ? error.message : describeOutOfSpace(this.drive, capacity),
        });
        return false;
      }
      log.warn(`healing of drive ${this.drive.endpoint} was interrupted and will resume later: ${error.message}`, {
        drive: this.drive.endpoint,
      });
      return false;
    } finally {
      lease.release();
    }
  }

  get #known(): HealingTracker {
    if (this.#tracker === undefined) throw new Error('assertion failed: a heal begins with its tracker');
    return this.#tracker;
  }

  get #largeWorkers(): number {
    return Math.min(this.options.workers(), this.options.queue.concurrency);
  }

  async #begin(): Promise<void> {
    const { clock, random, listBuckets, total } = this.options;
    const { drive, set, slot } = this;
    let tracker = (await readTracker(drive)) ?? freshTracker(set, slot, drive, clock);
    if (tracker.isFinished) tracker = freshTracker(set, slot, drive, clock);
    if (tracker.healId === '') tracker = { ...tracker, healId: random.uuid() };
    if (tracker.queuedBuckets.length === 0 && tracker.healedBuckets.length === 0) {
      const { objects, bytes } = total();
      tracker = {
        ...tracker,
        queuedBuckets: [...SYSTEM_QUEUE, ...(await listBuckets())],
        counters: new Map([
          ['ObjectsTotalCount', objects],
          ['ObjectsTotalSize', bytes],
        ]),
      };
    } else tracker = counted(tracker, { RetryAttempts: 1 });
    this.#tracker = tracker;
    await this.#save();
  }

  /** Warns up front if the drive cannot hold the counted data. It is still rebuilt as far as possible. */
  async #checkCapacity(): Promise<void> {
    const { set, drive } = this;
    const capacity = await capacityOf(set, drive);
    if (capacity === undefined) return;
    const needsBytes = Math.min(capacity.requiredBytes, this.options.total().bytes / (set.size - set.defaultParity));
    const reason = needsBytes > capacity.totalBytes ? describeTooSmall(drive, capacity) : undefined;
    if (reason !== undefined && !this.options.problems.isBlocked(drive))
      this.options.problems.block(drive, { kind: 'small', reason });
  }

  async #healQueued(task: Task): Promise<void> {
    for (let name = this.#known.queuedBuckets[0]; name !== undefined; name = this.#known.queuedBuckets[0]) {
      const [volume = '', prefix = ''] = name.startsWith(`${SYSTEM_VOLUME}/`)
        ? [SYSTEM_VOLUME, `${name.slice(SYSTEM_VOLUME.length + 1)}/`]
        : [name];
      if (volume !== SYSTEM_VOLUME)
        this.#stopIfBlocked([await this.options.healBucket(volume)], ['file-access-denied']);
      const from = this.#known.bucket === name ? this.#known.object : '';
      this.#tracker = { ...this.#known, bucket: name, object: from };
      await this.#healKeys(task, { pass: 0, bucket: volume, prefix, from });
      const { queuedBuckets, healedBuckets } = this.#known;
      this.#tracker = {
        ...this.#known,
        queuedBuckets: queuedBuckets.slice(1),
        healedBuckets: [...healedBuckets, name],
        object: '',
      };
      await task.save();
    }
  }

  async #healKeys(task: Task, range: RemainingRange): Promise<void> {
    const sources = await this.#sources();
    if (sources === undefined) return;
    const concurrency = this.options.workers();
    // Start no more large keys than the heal queue runs at once. The throttle slows the rebuild by pausing before
    // further keys are started, so keys that already waited in the queue would be healed during those pauses.
    const largeWeight = Math.max(1, concurrency / this.options.queue.concurrency);
    await walkRange(task, range, {
      concurrency,
      weightOf: (key) => (isSmall(key) ? 1 : largeWeight),
      drives: sources.drives,
      work: (key) => this.#healKey(task, range.bucket, key, sources.shortage),
      commit: ({ key }, result) => {
        this.#count(task, result);
        this.#tracker = { ...this.#known, object: key };
      },
    });
  }

  /** Heals the multipart uploads. This needs no checkpoint, because parts that the drive has are not copied again. */
  async #healUploads(task: Task): Promise<void> {
    const { set } = this;
    const { uploadsOf, healUpload, queue } = this.options;
    if ((await this.#sources()) === undefined) return;
    const results = mapInOrder(uploadsOf(set), this.#largeWorkers, async ({ directory, version, isUnreadable }) => {
      const name = { volume: SYSTEM_VOLUME, path: directory };
      if (version === undefined && !isUnreadable) return NOTHING;
      if (version !== undefined && !isHealableUpload(version))
        return tally({ bucket: SYSTEM_VOLUME, object: directory, versionId: '', reason: OLD_UPLOAD }, this.slot);
      const work = (): Promise<HealItem[]> => queue.run(set, 'drive', () => healUpload(set, directory, task.signal));
      return withoutUnchanged(await task.paced(() => this.#healOne(name, directory, work)));
    });
    for await (const result of results) this.#count(task, result);
  }

  /** The final check. It has no checkpoint, and reads only listings unless a key differs. */
  async #compare(task: Task): Promise<void> {
    const { set, drive, slot } = this;
    const { listBuckets, healBucket } = this.options;
    const ranges = [
      ...(await systemPrefixes(set)).map((prefix) => ({ bucket: SYSTEM_VOLUME, prefix })),
      ...(await listBuckets()).map((bucket) => ({ bucket, prefix: '' })),
    ];
    for (const { bucket, prefix } of ranges) {
      const sources = await this.#sources();
      if (sources === undefined) return;
      if (bucket !== SYSTEM_VOLUME) this.#stopIfBlocked([await healBucket(bucket)], ['file-access-denied']);
      await walkRange(
        task,
        { pass: 1, bucket, prefix, from: '' },
        {
          concurrency: this.#largeWorkers,
          drives: [...new Set([...sources.drives, drive])],
          required: drive,
          work: async (listed) => {
            const { key, isSame } = listed;
            // Skip a key that has a heal journal entry: its failure is already counted, and the journal retries it.
            if (isSame || (await drive.missedBy({ volume: bucket, path: encodeObjectPath(key) })).includes(slot))
              return NOTHING;
            // Ignore `shortage` for system objects: one that cannot be healed, such as the scanner's state, must not
            // end the rebuild. Lost users and settings are handled below.
            const shortage = bucket === SYSTEM_VOLUME ? undefined : sources.shortage;
            return withoutUnchanged(await this.#healKey(task, bucket, listed, shortage));
          },
          commit: (_, result) => this.#count(task, result),
        },
      );
      // Do not finish: the lost users or settings would then count as deleted, although the missing drives may return.
      if (sources.shortage !== undefined && this.#lacksDocuments)
        throw new StorageError(
          'read-quorum',
          `${sources.shortage.message}, and users or settings are lost: put the original drives back, or run "mts cluster losses --acknowledge"`,
        );
    }
  }

  /** The drives to list; undefined if there is nothing to heal from. Throws read-quorum. */
  async #sources(): Promise<Sources | undefined> {
    const { set } = this;
    const online = set.drives.filter((other): other is Drive => other?.state === 'online');
    const complete = online.filter((other) => !set.isHealing(other));
    if (complete.length === 0 && (await this.#areAllNew())) return undefined;
    if (complete.length >= halfOf(set.size)) return { drives: complete };
    const shortage = new StorageError(
      'read-quorum',
      `only ${complete.length} of the ${set.size} drives in the set can be listed`,
    );
    // Fewer than half of the drives are known to be complete. But a drive that is marked for healing can be complete
    // too, for example after MinIO healed it. So if all drives are online, list all of them, and stop with `shortage`
    // at the first object that cannot be healed.
    if (online.length < set.size || complete.length === 0) throw shortage;
    return { drives: online, shortage };
  }

  #healKey(task: Task, volume: string, listed: SetKey, shortage: StorageError | undefined): Promise<Tally> {
    const { heal, queue } = this.options;
    const path = encodeObjectPath(listed.key);
    const now = (): Promise<HealItem[]> => heal(this.set, volume, path, task.signal);
    // Small keys take no slot of the heal queue, so they delay no heal of a higher priority.
    const work = isSmall(listed) ? now : (): Promise<HealItem[]> => queue.run(this.set, 'drive', now);
    return this.#healOne({ volume, path }, listed.key, work, shortage);
  }

  /** An object that cannot be healed now counts as a failure, and the rebuild continues unless there is a `shortage`. */
  async #healOne(
    name: ChangedName,
    object: string,
    work: () => Promise<HealItem[]>,
    shortage?: StorageError,
  ): Promise<Tally> {
    const { set, drive, slot } = this;
    const items = await work().catch((error: unknown): HealFailure => {
      if (!(error instanceof StorageError) || error.code === 'aborted') throw error;
      return { bucket: name.volume, object, versionId: '', reason: error.message };
    });
    if (drive.state !== 'online') throw new StorageError('drive-not-found', `the drive is ${drive.state}`);
    // Stop if the drive is full, because no later object would fit either. The rebuild is retried later.
    if (!('reason' in items)) this.#stopIfBlocked(items);
    const hasFailed = ({ outcome, isLost }: HealItem): boolean => outcome === 'failed' && isLost !== true;
    if (shortage !== undefined && ('reason' in items || items.some(hasFailed))) throw shortage;
    if (!('reason' in items))
      this.#lacksDocuments ||= items.some((item) => item.type === 'metadata' && item.isAccepted === false);
    const result = tally(items, slot);
    // Add a heal journal entry, so that a failed object is retried without restarting the rebuild.
    if (result.failures.length > 0) await onEachDrive(set, (each) => each.noteMissed([slot], name));
    return result;
  }

  #count(task: Task, { counts, failures, lost = [] }: Tally): void {
    this.#tracker = counts.reduce(counted, this.#known);
    for (const { BytesDone, BytesSkipped } of counts) task.done({ objects: 1, bytes: BytesDone ?? BytesSkipped ?? 0 });
    this.failures.push(...failures, ...lost);
    this.failures.splice(0, this.failures.length - FAILURES_MAX);
  }

  /**
   * True if every drive of the set has an unfinished tracker, so that there is nothing to heal from. The trackers are
   * read because `set.isHealing` is also true for an unresponsive drive, which may hold what this drive lacks.
   */
  async #areAllNew(): Promise<boolean> {
    const trackers = await Promise.all(
      this.set.drives.map(async (drive) => (drive?.state === 'online' ? outcomeOf(readTracker(drive)) : undefined)),
    );
    return trackers.every((read) => read?.ok === true && read.value?.isFinished === false);
  }

  /** Throws if `items` show that this drive is full, or that it failed with one of `codes`. */
  #stopIfBlocked(items: readonly HealItem[], codes: readonly StorageErrorCode[] = []): void {
    const own = items.flatMap((item) => driveOf(item, this.set, this.slot) ?? []);
    const failure = own.find(({ code }) => code === 'drive-full' || (code !== undefined && codes.includes(code)));
    if (failure?.code !== undefined)
      throw new StorageError(failure.code, failure.reason ?? '', { drive: failure.endpoint });
  }

  async #save(): Promise<void> {
    const { clock } = this.options;
    this.#tracker = { ...this.#known, lastUpdateNs: msToNs(clock.now()) };
    await writeTracker(this.drive, this.#tracker);
  }

  async #finish(): Promise<void> {
    await this.options.onRebuilt(this.set, this.slot, this.drive);
    this.#tracker = { ...this.#known, isFinished: true };
    await this.#save();
    await this.options.onHealthy();
    this.options.problems.block(this.drive, undefined);
    this.set.setHealing(this.drive, false);
    const { counters } = this.#known;
    const [healed = 0, failed = 0, skipped = 0] = (['ItemsHealed', 'ItemsFailed', 'ItemsSkipped'] as const).map(
      (name) => counters.get(name),
    );
    this.options.log.info(
      `healing of drive ${this.drive.endpoint} is finished (healed: ${healed}, skipped: ${skipped}, failed: ${failed})`,
      { drive: this.drive.endpoint },
    );
    for (const { bucket, object, versionId, reason } of this.failures)
      this.options.log.warn(`${bucket}/${object} could not be rebuilt: ${reason}`, {
        drive: this.drive.endpoint,
        versionId,
      });
  }
}
