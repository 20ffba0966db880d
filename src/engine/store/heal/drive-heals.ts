/**
 * Finds drives that need a rebuild and rebuilds the local ones, one per set at a time. Keeps the last state of each
 * drive's healing tracker, the file on the drive that records the progress of its rebuild.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import { allSets, isKnownHealing, type Deployment, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { HealingTracker } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import { DriveHeal, type DriveHealOptions } from './drive-heal.js';
import { healJob } from './heal-job.js';
import { Retries } from './retries.js';
import { countSet, RECOUNT_BELOW, type SetCount } from './set-count.js';
import { readTracker, statusOf } from './tracker-file.js';
import type { DriveHealStatus } from './types.js';

export class DriveHeals {
  readonly #trackers = new Map<Drive, HealingTracker>();
  readonly #heals = new Map<Drive, DriveHeal>();
  /**
   * For each set with a local rebuild: a fresh count of its versions and bytes, which the status shows as the total to
   * rebuild. It replaces the scanner's last count if that is so small that recent writes may make it far too low.
   */
  readonly #counts = new Map<ErasureSet, SetCount>();
  readonly #retries = new Map<ErasureSet, Retries>();

  constructor(
    private readonly deployment: Deployment,
    private readonly options: DriveHealOptions,
  ) {}

  get isRunning(): boolean {
    return [...this.#heals.values()].some(({ record }) => record?.phase === 'running');
  }

  status(): DriveHealStatus[] {
    const { clock, node, problems } = this.options;
    return allSets(this.deployment).flatMap((set) =>
      set.drives.flatMap((drive): DriveHealStatus[] => {
        if (drive === undefined) return [];
        const heal = this.#heals.get(drive);
        const tracker = heal?.tracker ?? this.#trackers.get(drive);
        if (tracker === undefined) return [];
        const status = { ...statusOf(tracker, heal?.failures ?? []), ...this.#counts.get(set) };
        const live = { node, task: heal?.record, problem: problems.of(drive)?.reason };
        return [drive.isLocal ? { ...status, job: healJob(status, live, clock.now()) } : status];
      }),
    );
  }

  /** Checks all drives of a set and runs the rebuilds that are due; resolves when they have ended. */
  async round(set: ErasureSet, signal: AbortSignal): Promise<void> {
    await this.#readTrackers(set);
    if (!set.drives.some((drive) => drive?.isLocal === true && set.isHealing(drive))) this.#counts.delete(set);
    const retries = await this.#nextRound(set);
    for (const [slot, drive] of set.drives.entries()) {
      if (signal.aborted) return;
      if (drive?.state !== 'online' || !drive.isLocal || !isKnownHealing(set, drive) || !retries.isDue(drive.endpoint))
        continue;
      const heal = new DriveHeal(this.options, set, slot, drive);
      this.#heals.set(drive, heal);
      const ended = new AbortController();
      await Promise.all([heal.run(signal).finally(() => ended.abort()), this.#count(set, ended.signal)]);
      if (this.options.problems.isBlocked(drive)) retries.failed(drive.endpoint);
      else retries.succeeded(drive.endpoint);
    }
  }

  async #count(set: ErasureSet, signal: AbortSignal): Promise<void> {
    if (this.#counts.has(set) || this.options.total().objects >= RECOUNT_BELOW) return;
    const count = await countSet(set, this.options.listBuckets, signal);
    if (count !== undefined) this.#counts.set(set, count);
  }

  /**
   * Advances the set's retry schedule by one call of `round`, and returns the schedule. A blocked rebuild (the drive is
   * full or denies access) is retried with backoff, and at once when the drive's percentage of free space changes.
   */
  async #nextRound(set: ErasureSet): Promise<Retries> {
    const retries = getOrInsert(this.#retries, set, () => new Retries());
    const rooms = set.drives.map(async (drive) => {
      if (drive === undefined || !this.options.problems.isBlocked(drive)) return '';
      const info = await outcomeOf(drive.info());
      return info.ok ? Math.floor((info.value.freeBytes * 100) / Math.max(1, info.value.totalBytes)) : '';
    });
    retries.nextRound((await Promise.all(rooms)).join());
    return retries;
  }

  async #readTrackers(set: ErasureSet): Promise<void> {
    await Promise.all(
      set.drives.map(async (drive) => {
        if (drive?.state !== 'online') return;
        const read = await outcomeOf(readTracker(drive));
        if (!read.ok) return;
        if (read.value === undefined) this.#trackers.delete(drive);
        else this.#trackers.set(drive, read.value);
        const isUnfinished = read.value?.isFinished === false;
        // A remote drive is rebuilt by its own node, so its tracker decides both the start and the end of its healing
        // state. A local drive is only marked as healing here, in case another node requested the rebuild; the rebuild
        // clears the mark.
        if (!drive.isLocal || isUnfinished) set.setHealing(drive, isUnfinished);
      }),
    );
  }
}
