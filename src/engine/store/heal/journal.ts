/**
 * Heals the writes that drives missed while offline, late or full. The writer adds a heal journal entry on the drives
 * that took the change (transaction.ts). When the drive that missed it is back, each listed object or bucket is healed,
 * and its entry is removed once the drive is up to date. Each server does this for its own drives.
 *
 * A slot is a drive's position in its set. A round is one periodic pass over all entries. An entry with an empty `path`
 * stands for the creation or deletion of a bucket.
 */
import {
  estimatedTimeLeftMs,
  getOrInsert,
  isStorageError,
  mapInOrder,
  StorageError,
  type Log,
} from '../../../shared/base/index.js';
import {
  allSets,
  halfOf,
  majorityOf,
  type Deployment,
  type ErasureSet,
  type Locker,
  type Held,
} from '../../cluster/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { bucketLock, withLock } from '../context.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { setBehind } from '../read/missed-by.js';
import type { DriveProblems } from './drive-problems.js';
import { failureReason } from '../repair/heal-items.js';
import type { ObjectHealOptions } from '../repair/heal-options.js';
import type { HealQueue } from '../repair/heal-queue.js';
import { Retries } from './retries.js';
import type { HealItem, MissedObject } from '../repair/types.js';
import type { JournalStatus } from './types.js';

/** Journal entries read from one drive at a time. */
const BATCH = 1000;
/** Objects that are healed concurrently. */
const CONCURRENCY = 4;
const PAUSE_MS = 5000;
const QUICK_PAUSE_MS = 500;
/** The number of rounds with the short pause. Together they last longer than other nodes take to reconnect. */
const QUICK_ROUNDS = 20;

export interface JournalOptions {
  readonly deployment: Deployment;
  readonly queue: HealQueue;
  readonly locker: Locker;
  readonly log: Log;
  readonly problems: DriveProblems;
  /**
   * Heals an object whose change the drives in `missed.slots` missed. Calls `confirm` with the results while the
   * object's lock is still held.
   */
  readonly heal: (missed: MissedObject, confirm: NonNullable<ObjectHealOptions['confirm']>) => Promise<void>;
  readonly healDiffering?: (set: ErasureSet, bucket: string, signal: AbortSignal) => Promise<unknown>;
  /**
   * Schedules a rebuild of a drive that missed more than the journal recorded. Resolves once the request is stored,
   * which is before the rebuild has run. False if no check of every key is to come, because the drive is not online
   * or a rebuild has already reached its final check.
   */
  readonly healWholeDrive: (set: ErasureSet, slot: number) => Promise<boolean>;
}

interface Pending {
  readonly count: number;
  readonly isAll: boolean;
}

export class Journal {
  readonly #retries = new Map<ErasureSet, Retries>();
  /** The number of drives that were not online in the last round. */
  readonly #offline = new Map<ErasureSet, number>();
  /** The latest round in each set, for the estimate of its end. */
  readonly #progress = new Map<ErasureSet, { readonly startedMs: number; readonly total: number; healed: number }>();
  #quickRounds = 0;

  constructor(private readonly options: JournalOptions) {}

  /**
   * Counts the current journal entries on this server's drives. Other servers' drives may have further entries.
   * @param without the endpoint of a local drive whose journal is not read
   */
  status(without?: string): Promise<JournalStatus[]> {
    return Promise.all(
      allSets(this.options.deployment).map(async (set) => ({
        poolIndex: set.poolIndex,
        setIndex: set.setIndex,
        remainingMs: this.#remainingMs(set),
        drives: [...(await this.#pending(set, ({ isLocal, endpoint }) => isLocal && endpoint !== without))].map(
          ([slot, { count, isAll }]) => {
            const drive = set.drives[slot];
            return {
              slot,
              endpoint: drive?.endpoint ?? '',
              driveId: drive?.id ?? '',
              missed: count,
              isWholeDrive: isAll,
            };
          },
        ),
      })),
    );
  }

  #remainingMs(set: ErasureSet): number | undefined {
    const { startedMs = 0, total = 0, healed = 0 } = this.#progress.get(set) ?? {};
    return total === 0 ? undefined : estimatedTimeLeftMs(healed / total, performance.now() - startedMs);
  }

  /**
   * The pause before the next round. It is short for a while after a drive has gone offline, returned or missed a
   * write, because more missed writes are then likely.
   */
  get pauseMs(): number {
    return this.#quickRounds > 0 ? QUICK_PAUSE_MS : PAUSE_MS;
  }

  /** Makes one pass over all journal entries and heals what it can. */
  async round(signal: AbortSignal): Promise<void> {
    this.#quickRounds = Math.max(0, this.#quickRounds - 1);
    for (const set of allSets(this.options.deployment)) {
      await this.#healSet(set, signal);
      if (signal.aborted) return;
    }
  }

  /** By slot: the pending entries on the selected drives. */
  async #pending(set: ErasureSet, isQueried: (drive: Drive) => boolean): Promise<ReadonlyMap<number, Pending>> {
    const pending = new Map<number, Pending>();
    for (const { slot, count, isAll } of await this.#list(set, 0, isQueried)) {
      const known = pending.get(slot);
      pending.set(slot, { count: Math.max(count, known?.count ?? 0), isAll: isAll || known?.isAll === true });
    }
    return pending;
  }

  async #healSet(set: ErasureSet, signal: AbortSignal): Promise<void> {
    const pending = await this.#pending(set, () => true);
    set.drives.forEach((drive, slot) => drive && setBehind(drive, pending.has(slot)));
    const offline = set.drives.filter((drive) => drive?.state !== 'online').length;
    const back = [...pending].filter(
      ([slot]) => set.drives[slot]?.isLocal === true && set.drives[slot].state === 'online',
    );
    const slots = new Set<number>();
    for (const [slot, { isAll }] of back) {
      if (!isAll) slots.add(slot);
      else await this.#healAll(set, slot);
    }
    this.#retriesOf(set).nextRound(
      set.drives.map((drive) => drive && `${drive.state} ${this.options.problems.of(drive)?.reason ?? ''}`).join(),
    );
    const total = back.reduce((sum, [slot, { count }]) => sum + (slots.has(slot) ? count : 0), 0);
    this.#progress.set(set, { startedMs: performance.now(), total, healed: 0 });
    let isMoving = slots.size > 0;
    let healed = 0;
    while (isMoving && !signal.aborted) {
      const done = await this.#healBatch(set, slots, signal);
      healed += done.completed;
      isMoving = done.hasMore && done.completed > 0;
    }
    if (healed > 0 || offline !== (this.#offline.get(set) ?? 0)) this.#quickRounds = QUICK_ROUNDS;
    this.#offline.set(set, offline);
    if (healed > 0)
      this.options.log.info('healed writes that drives had missed', {
        pool: set.poolIndex + 1,
        set: set.setIndex + 1,
        changes: healed,
      });
  }

  #retriesOf(set: ErasureSet): Retries {
    return getOrInsert(this.#retries, set, () => new Retries());
  }

  async #healAll(set: ErasureSet, slot: number): Promise<void> {
    // Keep the journal until a rebuild is certain to find the missed writes. A later round tries again.
    if (!(await this.options.healWholeDrive(set, slot))) return;
    this.options.log.info('a drive missed more writes than the heal journal recorded and requires a full heal', {
      drive: set.drives[slot]?.endpoint,
    });
    await onEachDrive(set, (drive) => drive.forgetMissed(slot, 'all'));
  }

  /** `completed`: the number of completed entries; `hasMore`: there was more than one batch. */
  async #healBatch(
    set: ErasureSet,
    slots: ReadonlySet<number>,
    signal: AbortSignal,
  ): Promise<{ readonly completed: number; readonly hasMore: boolean }> {
    const retries = this.#retriesOf(set);
    const names = new Map<string, { readonly name: ChangedName; readonly slots: Set<number> }>();
    let hasMore = false;
    // Entries that are waiting for a retry must not hide the ones behind them.
    for (const { slot, count, changes } of await this.#list(set, BATCH + retries.count)) {
      if (!slots.has(slot)) continue;
      hasMore ||= count > changes.length;
      for (const name of changes) {
        const known = names.get(`${name.volume}/${name.path}`);
        if (known === undefined) names.set(`${name.volume}/${name.path}`, { name, slots: new Set([slot]) });
        else known.slots.add(slot);
      }
    }
    if (!hasMore) retries.retain(names);
    let completed = 0;
    // Entries for buckets come last, so that a deleted bucket's objects are handled before the bucket itself.
    const ordered = [...names]
      .filter(([key]) => retries.isDue(key))
      .sort(([, a], [, b]) => Number(a.name.path === '') - Number(b.name.path === ''));
    const work = mapInOrder(untilAborted(ordered, signal), CONCURRENCY, async ([key, { name, slots: missed }]) => {
      const count = await this.#healEntry({ set, ...name, slots: missed }, signal);
      if (count < missed.size) retries.failed(key);
      else retries.succeeded(key);
      return count;
    });
    const progress = this.#progress.get(set);
    for await (const count of work) {
      completed += count;
      if (progress !== undefined) progress.healed += count;
    }
    return { completed, hasMore };
  }

  /** Returns the number of completed entries. Never rejects for drive errors. */
  async #healEntry(missed: MissedObject, signal: AbortSignal): Promise<number> {
    const { set, volume, path, slots } = missed;
    let completed = 0;
    const forget = async (done: readonly number[]): Promise<void> => {
      for (const slot of done) await onEachDrive(set, (drive) => drive.forgetMissed(slot, [{ volume, path }]));
      completed += done.length;
    };
    try {
      // For a bucket's entry, first heal the keys on which the drives disagree, while the entry still exists. If the
      // bucket was deleted and created again, the entry is the only evidence that the old objects on the drive that
      // missed the deletion were deleted and not lost.
      if (path === '') await this.options.healDiffering?.(set, volume, signal);
      await this.options.queue.run(set, volume === SYSTEM_VOLUME ? 'system' : 'journal', async () => {
        const { locker } = this.options;
        if (path === '')
          await withLock({ locker }, bucketLock(volume), async (lock) =>
            forget(await healBucketChange(set, volume, slots, this.options.problems, lock)),
          );
        else
          await this.options.heal(missed, async (items, silent) => {
            // No items means that no online drive has the object. Keep the journal entry unless a majority is online,
            // because the offline drives may have the object.
            if (
              items.length === 0 &&
              set.drives.filter((drive) => drive?.state === 'online').length < majorityOf(set.size)
            )
              return;
            await forget([...slots].filter((slot) => !silent.has(slot) && items.every((item) => isHealed(item, slot))));
          });
      });
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.code !== 'aborted')
        this.options.log.warn('the writes that a drive missed cannot be healed yet', {
          object: `${volume}/${path}`,
          reason: error.message,
        });
    }
    return completed;
  }

  async #list(
    set: ErasureSet,
    limit: number,
    isQueried: (drive: Drive) => boolean = () => true,
  ): Promise<Awaited<ReturnType<Drive['listMissed']>>> {
    const lists = await onEachDrive(set, (drive) => (isQueried(drive) ? drive.listMissed(limit) : Promise.resolve([])));
    return lists.flatMap(({ value }) => value ?? []);
  }
}

/** True if a version needs no more work on a drive. Lost and dangling versions are left to the scanner. */
function isHealed({ outcome, drives, isLost, isRemains, isUndecided }: HealItem, slot: number): boolean {
  if (isLost === true || isUndecided === true) return isLost === true;
  if (outcome === 'failed' && isRemains !== true) return drives[slot]?.before !== 'ok' && drives[slot]?.after === 'ok';
  return outcome !== 'skipped' && outcome !== 'healable';
}

/** Applies a bucket's creation or deletion to the drives that missed it. Returns the slots that are done. */
async function healBucketChange(
  set: ErasureSet,
  bucket: string,
  slots: ReadonlySet<number>,
  problems: DriveProblems,
  lock: Held,
): Promise<number[]> {
  const looks = await onEachDrive(set, (drive) => drive.statVolume(bucket));
  const others = looks.filter((_, slot) => !slots.has(slot));
  const exists = others.filter(({ error }) => error === undefined).length >= halfOf(set.size);
  const absent = others.filter(
    ({ error, drive }) => isStorageError(error, 'volume-not-found') && drive !== undefined && !set.isHealing(drive),
  ).length;
  if (!exists && absent < halfOf(set.size)) {
    // The other drives show neither a creation nor a deletion. If all drives respond, none is being rebuilt and fewer
    // than half have the bucket, waiting cannot help: the drives that had it were lost. Complete the entries of the
    // drives without the bucket then. Otherwise keep all entries for a later round.
    const hasAll = looks.every(
      ({ drive, error }) =>
        drive !== undefined &&
        !set.isHealing(drive) &&
        (error === undefined || isStorageError(error, 'volume-not-found')),
    );
    const isLost = hasAll && looks.filter(({ error }) => error === undefined).length < halfOf(set.size);
    return isLost ? [...slots].filter((slot) => looks[slot]?.error !== undefined) : [];
  }
  const done: number[] = [];
  for (const slot of slots) {
    const drive = set.drives[slot];
    if (drive?.state !== 'online') continue;
    await lock.check();
    // Force the removal: the bucket's objects were deleted with it, so whatever this drive still has in it is stale.
    const outcome = await outcomeOf(
      exists ? lock.on(drive).makeVolume(bucket) : lock.on(drive).deleteVolume(bucket, { force: true }),
    );
    const isDone = outcome.ok || isStorageError(outcome.error, exists ? 'volume-exists' : 'volume-not-found');
    problems.recordAttempt(drive, bucket, isDone ? undefined : failureReason(outcome.error));
    if (!isDone) continue;
    await lock.check();
    if (!exists) await outcomeOf(lock.on(drive).remove(SYSTEM_VOLUME, `buckets/${bucket}`));
    done.push(slot);
  }
  return done;
}

/** No new work begins after the signal. */
function* untilAborted<T>(items: readonly T[], signal: AbortSignal): Generator<T, void> {
  for (const item of items) {
    if (signal.aborted) return;
    yield item;
  }
}
