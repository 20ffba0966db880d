/**
 * Heals one object or bucket, for all callers. Records drive failures, starts a rebuild of drives that lost data, and
 * handles dangling versions.
 *
 * A version is dangling if too few drives have it to read it; its remains are the files on those drives. It is removed
 * only if it is known to be deleted. Otherwise it stays, or is moved to the quarantine, a directory from which it can
 * be restored. The heal journal is each drive's list of the changes that other drives have missed.
 */
import { allSets, halfOf, isKnownHealing, type ErasureSet } from '../../cluster/index.js';
import type { ChangedName } from '../../drive/index.js';
import { encodeObjectPath, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import type { TierCheckOptions } from '../losses/tier-check.js';
import type { LossList } from '../losses/loss-list.js';
import { uploadsOfSet, type FoundUpload } from '../multipart/find-uploads.js';
import { onEachDrive } from '../outcomes.js';
import type { DriveProblems } from './drive-problems.js';
import { healBucket } from '../repair/heal-bucket.js';
import { healObject } from '../repair/heal-object.js';
import type { ObjectHealOptions } from '../repair/heal-options.js';
import { healMissedUpload, healUpload, isUploadDirectory } from '../multipart/heal-upload.js';
import type { MissedObject, HealItem, HealOptions } from '../repair/types.js';
import type { OnLostBucket } from '../repair/lost-buckets.js';
import type { DriveQuarantine } from './quarantine.js';
import { removeStale } from './remove-stale.js';
import type { HealSubject } from '../repair/survey.js';
import { isListingCache } from '../repair/system-prefixes.js';
import { healWholeDrive } from './tracker-file.js';

export interface HealerOptions {
  readonly context: StoreContext;
  readonly quarantine: DriveQuarantine;
  readonly problems: DriveProblems;
  readonly losses: Pick<LossList, 'assess' | 'checkTiers'>;
}

export class Healer {
  constructor(private readonly options: HealerOptions) {}

  /** A heal that an operator requested. */
  async onRequest(
    set: ErasureSet,
    volume: string,
    key: string,
    { isDryRun, scan, remove, signal }: HealOptions,
  ): Promise<HealItem[]> {
    const { quarantine } = this.options;
    const name = { volume, path: encodeObjectPath(key) };
    const items = await this.#object(
      { set, ...name },
      {
        isDryRun,
        scan,
        signal,
        onDangling: async (dangling) => {
          if (dangling.loss === undefined && dangling.isCertain && (await missedRemoval(set, name, dangling.holders)))
            return removeStale(dangling);
          return remove ? quarantine.put(dangling) : dangling.result;
        },
        ...(remove && { onRemnant: (remnant) => quarantine.putRemnant(remnant) }),
      },
    );
    const checked =
      scan === 'normal'
        ? items
        : await this.checkTiers({ set, ...name }, items, { isDryRun, isSuspect: false, signal });
    const shown = checked.filter(({ isFreeVersion }) => isFreeVersion !== true);
    return isDryRun ? Promise.all(shown.map((item) => withRemoval(set, name, item))) : shown;
  }

  /**
   * Checks the data that a key's versions have on remote tiers, and adds the findings to the key's heal results
   * (`items`). The scanner omits this check, because a request to a tier can cost money.
   */
  checkTiers(
    location: Omit<HealSubject, 'context'>,
    items: HealItem[],
    options: TierCheckOptions,
  ): Promise<HealItem[]> {
    const { context, losses } = this.options;
    return losses.checkTiers({ ...location, context }, items, options);
  }

  /** A background heal: dangling versions are quarantined only after a delay. */
  async inBackground(
    subject: Omit<HealSubject, 'context'>,
    options: Pick<ObjectHealOptions, 'scan' | 'signal' | 'isLikely'>,
  ): Promise<HealItem[]> {
    if (isListingCache(subject.volume, subject.path)) return [];
    return this.#object(subject, {
      isDryRun: false,
      onDangling: (dangling) => this.options.quarantine.handleDangling(dangling),
      ...options,
    });
  }

  /** Heals a change that drives missed. A version that only those drives have was deleted meanwhile, and is removed. */
  missed(missed: MissedObject, confirm: NonNullable<ObjectHealOptions['confirm']>): Promise<HealItem[]> {
    if (isUploadDirectory(missed)) return healMissedUpload(this.options.context, missed, confirm);
    const { set, volume, path, slots } = missed;
    const onDangling: ObjectHealOptions['onDangling'] = async (dangling) => {
      const isStale =
        dangling.loss === undefined &&
        dangling.holders.every((slot) => slots.has(slot)) &&
        (dangling.isCertain || !(await mayBeLost(set, { volume, path }, dangling.holders)));
      return isStale ? removeStale(dangling) : this.options.quarantine.handleDangling(dangling);
    };
    return this.#object(
      { set, volume, path },
      { isDryRun: false, scan: 'normal', missedBy: slots, onDangling, confirm },
    );
  }

  /** Throws read-quorum. */
  uploadsOf(set: ErasureSet): AsyncGenerator<FoundUpload> {
    return uploadsOfSet(this.options.context, set);
  }

  /** Throws read-quorum, aborted, timed-out. */
  upload(
    set: ErasureSet,
    directory: string,
    options: Pick<ObjectHealOptions, 'isDryRun' | 'signal'>,
  ): Promise<HealItem[]> {
    return healUpload(this.options.context, set, directory, options);
  }

  async bucket(
    bucket: string,
    { isDryRun, remove }: Pick<HealOptions, 'isDryRun' | 'remove'> = { isDryRun: false, remove: false },
  ): Promise<HealItem> {
    const { context, problems } = this.options;
    const item = await healBucket(context, bucket, { isDryRun, remove, onLostBucket: this.#onLostBucket });
    if (!isDryRun) for (const set of allSets(context.deployment)) problems.recordItems(set, bucket, [item]);
    return item;
  }

  /** Logs that a drive lost much data, and marks it for a rebuild. */
  async losses(set: ErasureSet, slot: number, what: string): Promise<void> {
    const drive = set.drives[slot];
    if (drive === undefined || isKnownHealing(set, drive)) return;
    const { log, clock } = this.options.context;
    log.warn(`drive ${drive.endpoint} lost ${what} and requires a full heal`, { drive: drive.endpoint });
    await healWholeDrive(set, slot, clock);
  }

  readonly #onLostBucket: OnLostBucket = (set, slot, bucket) =>
    this.losses(set, slot, `the directory of the bucket ${bucket}`);

  async #object(location: Omit<HealSubject, 'context'>, options: ObjectHealOptions): Promise<HealItem[]> {
    const { context, problems, losses, quarantine } = this.options;
    const { onDangling, onRemnant } = options;
    const items = await healObject(
      { ...location, context, onLostBucket: this.#onLostBucket },
      {
        ...options,
        assess: (...key) => losses.assess(...key),
        onDangling: async (dangling) => {
          const { loss, result } = dangling;
          if (loss?.state === 'derived') return removeStale(dangling);
          // `closed`: an operator has acknowledged that the version is lost, or has restored it. Quarantine the remains
          // without the usual delay, because they can make a listing fail.
          if (loss?.state === 'closed') return quarantine.put(dangling);
          // Keep the remains of a lost system document. Without them it would look deleted instead of lost.
          if (loss !== undefined && location.volume === SYSTEM_VOLUME) return result;
          return onDangling?.(dangling) ?? result;
        },
        onRemnant: async (remnant) =>
          (remnant.loss?.state ?? 'open') === 'open'
            ? (onRemnant?.(remnant) ?? remnant.result)
            : quarantine.putRemnant(remnant),
      },
    );
    if (!options.isDryRun) problems.recordItems(location.set, `${location.volume}/${location.path}`, items);
    return items;
  }
}

/**
 * True if the drives that hold the version (`holders`) are exactly those that the heal journal lists as having missed a
 * change. The change that they missed was then its deletion. If the journal lists another drive too, that drive may
 * lack the version only because it missed the write.
 */
async function missedRemoval(set: ErasureSet, name: ChangedName, holders: readonly number[]): Promise<boolean> {
  const notes = await onEachDrive(set, (drive) => drive.missedBy(name));
  const noted = new Set(notes.flatMap(({ value }) => value ?? []));
  // An acknowledged deletion has reached a majority of the drives, so only a minority can have missed it.
  const isMinority = holders.length > 0 && holders.length < halfOf(set.size);
  return isMinority && noted.size === holders.length && holders.every((slot) => noted.has(slot));
}

/**
 * True if a drive without the version may have lost it: the drive's own heal journal lists the drive itself, which
 * records that its rebuild failed for this object.
 */
async function mayBeLost(set: ErasureSet, name: ChangedName, holders: readonly number[]): Promise<boolean> {
  const notes = await onEachDrive(set, (drive) => drive.missedBy(name));
  return notes.some(({ value }, slot) => !holders.includes(slot) && value?.includes(slot) === true);
}

/** For a dry run: reports a dangling version as healable if its holders only missed its deletion. */
async function withRemoval(set: ErasureSet, name: ChangedName, item: HealItem): Promise<HealItem> {
  const holders = item.drives.filter(({ before }) => before === 'ok').map(({ slot }) => slot);
  if (item.outcome !== 'dangling' || item.isLost === true || !(await missedRemoval(set, name, holders))) return item;
  return { ...item, outcome: 'healable', reason: 'the drives that still have it missed its deletion' };
}
