/**
 * Buckets: a directory on every drive of every set, and one settings object. A bucket exists if at least half of a
 * set's drives have its directory; creating and removing it need more than half. The settings are written before the
 * directories and removed after them, so no failure leaves a bucket without the settings that it was created with.
 */
import { checkNewBucketName, isBucketName, type BucketSettings } from '../../../shared/bucket/index.js';
import { getOrInsert, isStorageError, mapParallel, orUndefined, StorageError } from '../../../shared/base/index.js';
import { unshared, allSets, halfOf, majorityOf, type ErasureSet, type Held } from '../../cluster/index.js';
import type { Drive, ListedVolume, ListVolumesOptions, VolumeInfo } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import {
  withLock,
  bucketLock,
  inUse,
  movingPools,
  poolsToList,
  tracked,
  underLock,
  type StoreContext,
} from '../context.js';
import { listObjectVersions } from '../list/list.js';
import type { BucketSettingsFile } from '../settings/bucket-settings.js';
import { journalRemoteObjects } from '../tier/remote-deletion.js';
import { settleTombstones } from '../replication/tombstones.js';
import { recordEarlierUploads } from '../multipart/earlier-uploads.js';
import { dropFreeVersions } from './free-versions.js';
import { bucketPresence } from './presence.js';
import { removeUploads } from './remove-uploads.js';
import { SHORT_GRACE, gather, offlineError, outcomeOf, type DriveOutcome } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import type { BucketInfo, ObjectStore } from '../types.js';

export interface BucketsOptions {
  readonly context: StoreContext;
  readonly settings: BucketSettingsFile;
}

/** Starting the reads of all buckets at once would hold up the event loop and the drives. */
const SETTINGS_AT_ONCE = 128;

const RESPONSES = ['volume-not-found', 'volume-exists', 'volume-not-empty', 'file-not-found'] as const;

type CreateOptions = Parameters<ObjectStore['makeBucket']>[1];

export class Buckets {
  constructor(private readonly options: BucketsOptions) {}

  /** The sets that decide which buckets exist. */
  async #sets(): Promise<ErasureSet[]> {
    const { context } = this.options;
    await context.leavingPools();
    return allSets(inUse(context));
  }

  /**
   * Applies a change to the online drives of decommissioned pools, because MinIO still reads their bucket directories.
   */
  async #inEmptiedPools(sets: readonly ErasureSet[], call: (drive: Drive) => Promise<void>): Promise<void> {
    const others = allSets(this.options.context.deployment).filter((set) => !sets.includes(set));
    await Promise.all(others.map((set) => onMostDrives(set, call)));
  }

  /** Throws bucket-exists, bucket-name-invalid, write-quorum, storage-full. */
  async create(bucket: string, options: CreateOptions): Promise<void> {
    checkNewBucketName(bucket);
    return withLock(this.options.context, bucketLock(bucket), (lock) => this.#create(bucket, options, lock));
  }

  async #create(bucket: string, options: CreateOptions, lock: Held): Promise<void> {
    const { settings } = this.options;
    const context = underLock(this.options.context, lock);
    const sets = await this.#sets();
    if (await this.#exists(sets, bucket)) {
      // An interrupted creation may have reached only some of the sets.
      for (const set of sets) await createDirectories(set, bucket, lock);
      throw new StorageError('bucket-exists', `The bucket ${bucket} already exists`, { bucket });
    }
    // Remove what an earlier bucket of this name left: its deletion may have been interrupted, and MinIO does not
    // remove the multipart uploads of a deleted bucket.
    await this.#removeSettings(sets, bucket, lock);
    const newestUploadMs = await removeUploads(context, bucket);
    if (newestUploadMs !== undefined) await recordEarlierUploads(context, bucket, newestUploadMs, lock);
    await settings.create(bucket, { createdMs: context.clock.now(), ...options }, lock);
    const created: Drive[] = [];
    try {
      for (const set of sets) await createDirectories(set, bucket, lock, created);
      // If the lock was lost, another creation may have replaced the settings, so this one must not report success.
      await lock.check();
    } catch (error) {
      await Promise.allSettled(created.map((drive) => lock.on(drive).deleteVolume(bucket, { force: false })));
      // Drop only the cached settings. The stored ones stay in case a slow drive still creates the bucket's directory,
      // and the next creation replaces them.
      await settings.remove(bucket);
      throw error;
    }
    await this.#inEmptiedPools(sets, (drive) => lock.on(drive).makeVolume(bucket));
  }

  /**
   * Stricter than `check`, because wrongly reporting "absent" would let a creation replace an existing bucket's
   * settings. Throws write-quorum, read-quorum.
   */
  async #exists(sets: readonly ErasureSet[], bucket: string): Promise<boolean> {
    let isUncertain = false;
    for (const set of sets) {
      const outcomes = await onMostDrives(set, (drive) => drive.statVolume(bucket));
      const { having, without } = byDirectory(outcomes);
      if (having.length + without.length < majorityOf(set.size))
        throw quorumError('write-quorum', 'Creating the bucket', bucket, set, outcomes);
      const presence = await bucketPresence(set, bucket, having, without);
      if (presence === 'present') return true;
      const absent = without.filter((drive) => !set.isHealing(drive)).length;
      isUncertain ||= having.length > 0 && set.size - absent >= halfOf(set.size);
    }
    // Too few drives reported the bucket, but new, slow or offline drives may explain that. The bucket then counts as
    // existing if it has settings, so that a creation does not replace them.
    return isUncertain && this.options.settings.exists(bucket);
  }

  async #removeSettings(sets: readonly ErasureSet[], bucket: string, lock: Held): Promise<void> {
    const remove = (drive: Drive): Promise<void> => lock.on(drive).remove(SYSTEM_VOLUME, `buckets/${bucket}`);
    await Promise.all(sets.map((set) => onMostDrives(set, remove)));
  }

  /** Creates the bucket unless it exists, and stores the imported `settings` for it. */
  async import(bucket: string, settings: BucketSettings): Promise<void> {
    await orUndefined(this.create(bucket, {}), 'bucket-exists');
    await withLock(this.options.context, bucketLock(bucket), (lock) =>
      this.options.settings.restore(bucket, settings, lock),
    );
  }

  /** Throws bucket-not-found, bucket-locked. */
  async update(bucket: string, documents: BucketSettings['documents'], updatedMs: number | undefined): Promise<void> {
    const { context, settings } = this.options;
    await this.check(bucket);
    await withLock(context, bucketLock(bucket), (lock) => settings.update(bucket, documents, lock, updatedMs));
  }

  /**
   * The buckets, sorted by name. If a bucket's settings have no read quorum, the bucket is still listed, with the
   * creation time of its directory. Throws read-quorum.
   */
  async list(): Promise<BucketInfo[]> {
    const { settings } = this.options;
    let directories: Promise<Map<string, ListedVolume>> | undefined;
    return mapParallel(await this.names(), SETTINGS_AT_ONCE, async ({ name }) => {
      const recordedMs = (await orUndefined(settings.read(name), 'read-quorum'))?.createdMs ?? 0;
      if (recordedMs > 0) return { name, createdMs: recordedMs };
      // A bucket that was created with mkdir has no recorded time.
      return { name, createdMs: (await (directories ??= this.#directories({}))).get(name)?.createdMs ?? 0 };
    });
  }

  /** Like `list`, without the creation times. Throws read-quorum. */
  async names(): Promise<Pick<BucketInfo, 'name'>[]> {
    return [...(await this.#directories({ namesOnly: true })).keys()].sort().map((name) => ({ name }));
  }

  /** The directories of the buckets, by name. One that only a few drives have is a leftover, and is left out. */
  async #directories(wanted: ListVolumesOptions): Promise<Map<string, ListedVolume>> {
    const { settings } = this.options;
    const found = new Map<string, ListedVolume>();
    const uncertain = new Map<string, ListedVolume>();
    for (const set of await this.#sets()) {
      const outcomes = await onMostDrives(set, (drive) => drive.listVolumes(wanted));
      const responded = outcomes.flatMap(({ drive, value }) => (drive && value ? [drive] : []));
      if (responded.length < halfOf(set.size))
        throw quorumError('read-quorum', 'Listing buckets', undefined, set, outcomes);
      const holders = new Map<string, { readonly volume: ListedVolume; readonly drives: Drive[] }>();
      for (const { value = [], drive } of outcomes) {
        for (const volume of value)
          if (drive !== undefined && isBucketName(volume.name))
            getOrInsert(holders, volume.name, () => ({ volume, drives: [] })).drives.push(drive);
      }
      for (const [name, { volume, drives }] of holders) {
        if (found.has(name)) continue;
        const without = responded.filter((drive) => !drives.includes(drive));
        const presence = await bucketPresence(set, name, drives, without);
        if (presence !== 'absent') (presence === 'present' ? found : uncertain).set(name, volume);
      }
    }
    for (const [name, volume] of uncertain)
      if (!found.has(name) && (await orUndefined(settings.exists(name), 'read-quorum')) !== false)
        found.set(name, volume);
    return found;
  }

  /** Throws bucket-not-found if half of each set's drives report it missing, read-quorum if too few respond. */
  async check(bucket: string): Promise<void> {
    if (!isBucketName(bucket))
      throw new StorageError('bucket-not-found', `The bucket ${bucket} does not exist`, { bucket });
    let isUncertain = false;
    for (const set of await this.#sets()) {
      let seen = 0;
      let enough: () => void = () => undefined;
      // Once half of the drives have reported the bucket's directory, do not wait for a hung drive.
      const isSeen = new Promise<undefined>((resolve) => (enough = () => resolve(undefined)));
      const all = onMostDrives(set, async (drive): Promise<VolumeInfo> => {
        const info = await drive.statVolume(bucket);
        if (++seen >= halfOf(set.size)) enough();
        return info;
      });
      const outcomes = await Promise.race([all, isSeen]);
      if (outcomes === undefined) return;
      const { having, without } = byDirectory(outcomes);
      const presence = await bucketPresence(set, bucket, having, without);
      if (presence === 'present') return;
      if (presence === 'unknown' && having.length === 0)
        throw quorumError('read-quorum', 'Looking up the bucket', bucket, set, outcomes);
      isUncertain ||= presence === 'unknown';
    }
    if (isUncertain && (await this.options.settings.exists(bucket))) return;
    throw new StorageError('bucket-not-found', `The bucket ${bucket} does not exist`, { bucket });
  }

  /** Throws bucket-not-found, bucket-not-empty, bucket-locked, write-quorum. */
  remove(bucket: string, options: { readonly force: boolean }): Promise<void> {
    return withLock(this.options.context, bucketLock(bucket), (lock) => this.#remove(bucket, options, lock));
  }

  async #remove(bucket: string, options: { readonly force: boolean }, lock: Held): Promise<void> {
    const context = underLock(this.options.context, lock);
    await this.check(bucket);
    if (options.force) await this.#rejectIfLocked(bucket);
    else if (!(await isEmpty(context, bucket)))
      throw new StorageError('bucket-not-empty', `The bucket ${bucket} is not empty`, { bucket });
    if (!options.force) await settleTombstones(context, bucket, await this.options.settings.read(bucket));
    const isJournaled = await journalRemoteObjects(context, bucket);
    if (!options.force) await dropFreeVersions(context, bucket, isJournaled);
    const sets = await this.#sets();
    const restoring = unshared('an empty directory of a bucket that still exists replaces nothing');
    const restoreFirst = (count: number): Promise<unknown> =>
      Promise.all(
        sets.slice(0, count).map((set) => onMostDrives(set, (drive) => restoring.on(drive).makeVolume(bucket))),
      );
    for (const [index, set] of sets.entries()) {
      // Wait for the cleanup that object deletions do after their response.
      await context.driveQueues.settled(set.drives, bucket);
      try {
        await lock.check();
      } catch (error) {
        // The lock was lost. Create the bucket's directories again in the sets that have already deleted them, so that
        // the bucket stays writable. `check` throws first if another node has deleted the whole bucket meanwhile.
        await this.check(bucket);
        await restoreFirst(index);
        throw error;
      }
      const outcomes = await onMostDrives(set, (drive) => lock.on(drive).deleteVolume(bucket, options));
      const gone = outcomes.filter(
        ({ error }) => error === undefined || isStorageError(error, 'volume-not-found'),
      ).length;
      const refused = outcomes.filter(({ error }) => isStorageError(error, 'volume-not-empty'));
      if (gone >= majorityOf(set.size)) {
        for (const { drive } of refused) {
          context.log.warn(
            'a drive still contains files of a deleted bucket; the files are kept, but the bucket is no longer ' +
              'listed',
            {
              drive: drive?.endpoint,
              bucket,
            },
          );
        }
        await journalMissed(set, outcomes, bucket, 'volume-not-found');
        continue;
      }
      // A write arrived in the meantime, or there is no quorum: keep the bucket, also in the sets that deleted it.
      await restoreFirst(index + 1);
      if (refused.length > 0)
        throw new StorageError('bucket-not-empty', `The bucket ${bucket} is not empty`, { bucket });
      throw quorumError('write-quorum', 'Removing the bucket', bucket, set, outcomes);
    }
    // The bucket is deleted. Clean up only while the lock is held, or the leftovers could be those of a new bucket.
    const cleanUp = async (what: string, remove: () => Promise<unknown>): Promise<void> => {
      try {
        await lock.check();
        await remove();
      } catch (error) {
        if (!isStorageError(error)) throw error;
        context.log.warn(`the ${what} of a deleted bucket could not be removed`, { bucket, reason: error.message });
      }
    };
    await cleanUp('last directories', () =>
      this.#inEmptiedPools(sets, (drive) => lock.on(drive).deleteVolume(bucket, options)),
    );
    await cleanUp('settings', () => this.#removeSettings(allSets(context.deployment), bucket, lock));
    await this.options.settings.remove(bucket);
    await cleanUp('multipart uploads', () => removeUploads(context, bucket));
  }

  async #rejectIfLocked(bucket: string): Promise<void> {
    if (!(await this.options.settings.read(bucket)).objectLockEnabled) return;
    throw new StorageError(
      'bucket-locked',
      `The bucket ${bucket} has object lock enabled and can be deleted only when it is empty.`,
      { bucket },
    );
  }
}

/**
 * Throws write-quorum, storage-full.
 * @param created receives the drives that did not have the directory
 */
async function createDirectories(set: ErasureSet, bucket: string, lock: Held, created: Drive[] = []): Promise<void> {
  await lock.check();
  const outcomes = await onMostDrives(set, (drive) => lock.on(drive).makeVolume(bucket));
  for (const { drive, error } of outcomes) if (drive !== undefined && error === undefined) created.push(drive);
  const present = outcomes.filter(({ error }) => error === undefined || isStorageError(error, 'volume-exists')).length;
  if (present >= majorityOf(set.size)) return journalMissed(set, outcomes, bucket, 'volume-exists');
  const full = outcomes.filter(({ error }) => isStorageError(error, 'drive-full')).length;
  const code = set.size - full < majorityOf(set.size) ? 'storage-full' : 'write-quorum';
  throw quorumError(code, 'Creating the bucket', bucket, set, outcomes);
}

/** True if no object version is left in the bucket. */
async function isEmpty(context: StoreContext, bucket: string): Promise<boolean> {
  const readFirst = movingPools(await context.leavingPools());
  const first = { prefix: '', delimiter: '', after: '', limit: 1 };
  const page = await tracked(
    context,
    listObjectVersions(await poolsToList(context, bucket), bucket, { ...first, readFirst }),
  );
  return page.versions.length === 0;
}

/** The drives that have a bucket's directory and those that lack it, from the outcomes of `statVolume`. */
function byDirectory(outcomes: readonly DriveOutcome<unknown>[]): Record<'having' | 'without', Drive[]> {
  const drivesWith = (isMeant: (error: unknown) => boolean): Drive[] =>
    outcomes.flatMap(({ drive, error }) => (drive !== undefined && isMeant(error) ? [drive] : []));
  return {
    having: drivesWith((error) => error === undefined),
    without: drivesWith((error) => isStorageError(error, 'volume-not-found')),
  };
}

/**
 * Runs `call` on every drive of the set, and returns each drive's outcome. Once a majority has responded, the other
 * drives get a short grace period; errors such as volume-not-found count as responses. The outcome of a drive that
 * takes longer is drive-timeout, though the drive may still execute the call.
 */
async function onMostDrives<T>(set: ErasureSet, call: (drive: Drive) => Promise<T>): Promise<DriveOutcome<T>[]> {
  const votes = set.drives.map(async (drive): Promise<Outcome<Outcome<T>>> => {
    const outcome = await outcomeOf(drive?.state === 'online' ? call(drive) : Promise.reject(offlineError(drive)));
    return outcome.ok || isStorageError(outcome.error, ...RESPONSES) ? { ok: true, value: outcome } : outcome;
  });
  const timeouts = { ...SHORT_GRACE, isWaitedFor: () => true };
  let outcomes = await gather(votes, majorityOf(set.size), timeouts);
  // Wait for half of the drives, however slow they are. A drive that is being rebuilt does not count, because it may
  // lack a bucket that exists.
  const isWitness = set.drives.map((drive) => drive !== undefined && !set.isHealing(drive));
  if (outcomes.filter((vote, slot) => vote?.ok === true && isWitness[slot]).length < halfOf(set.size)) {
    const others = outcomes.filter((vote, slot) => vote?.ok === true && !isWitness[slot]).length;
    outcomes = await gather(votes, halfOf(set.size) + others, timeouts);
  }
  return outcomes.map((vote, slot): DriveOutcome<T> => {
    const drive = set.drives[slot];
    const outcome = vote?.ok === true ? vote.value : vote;
    if (outcome === undefined)
      return {
        drive,
        error: new StorageError('drive-timeout', 'The drive was slower than the others', { drive: drive?.endpoint }),
      };
    return outcome.ok ? { drive, value: outcome.value } : { drive, error: outcome.error };
  });
}

/**
 * Adds an entry to the heal journal (each drive's list of changes that other drives missed) for the drives that did not
 * create or delete the bucket, so that they are brought up to date later.
 */
async function journalMissed(
  set: ErasureSet,
  outcomes: readonly DriveOutcome<unknown>[],
  bucket: string,
  ok: 'volume-exists' | 'volume-not-found',
): Promise<void> {
  const isDone = ({ error }: DriveOutcome<unknown>): boolean => error === undefined || isStorageError(error, ok);
  const missed = outcomes.flatMap((outcome, slot) => (isDone(outcome) ? [] : [slot]));
  if (missed.length === 0) return;
  await onMostDrives(set, (drive) => drive.noteMissed(missed, { volume: bucket, path: '' }));
}

function quorumError(
  code: 'read-quorum' | 'write-quorum' | 'storage-full',
  what: string,
  bucket: string | undefined,
  set: ErasureSet,
  outcomes: readonly DriveOutcome<unknown>[],
): StorageError {
  const failed = outcomes.flatMap(({ error }): unknown[] => (error === undefined ? [] : [error]));
  return new StorageError(code, `${what} failed on ${failed.length} of ${set.size} drives of set ${set.setIndex + 1}`, {
    bucket,
    cause: new AggregateError(failed),
  });
}
