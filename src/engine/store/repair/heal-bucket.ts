/** Heals a bucket: its directory on every drive of every set. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import { unshared, allSets, halfOf, type ErasureSet, type Guard } from '../../cluster/index.js';
import { bucketLock, inUse, withLock, type StoreContext } from '../context.js';
import { onEachDrive, type DriveOutcome } from '../outcomes.js';
import { failureReason, NO_VERSION } from './heal-items.js';
import { createMissingDirectory, type OnLostBucket } from './lost-buckets.js';
import type { HealDrive, HealDriveState, HealItem, HealOptions } from './types.js';

type BucketContext = Pick<StoreContext, 'deployment' | 'inUse' | 'locker'>;
type BucketHealOptions = Pick<HealOptions, 'isDryRun' | 'remove'> & { readonly onLostBucket?: OnLostBucket };

const UNDECIDED = {
  outcome: 'failed',
  reason: 'too few drives respond to determine whether the bucket exists: bring them online and heal again',
} as const;

/**
 * Creates missing directories if some set has the bucket on half of its drives. A bucket on fewer drives in every set
 * is left over from a deletion or a failed creation: it is reported, and with `remove` it is removed if empty.
 */
export async function healBucket(
  context: BucketContext,
  bucket: string,
  options: BucketHealOptions,
): Promise<HealItem> {
  const look = await checkBucket(
    context,
    bucket,
    { ...options, isDryRun: true },
    unshared('a dry run changes nothing'),
  );
  if (options.isDryRun || (look.outcome !== 'healable' && look.outcome !== 'dangling')) return look;
  try {
    // Check again under the bucket's lock. A bucket that is being created or deleted is on only some drives too, and a
    // heal must not interfere with that.
    return await withLock(context, bucketLock(bucket), (lock) => checkBucket(context, bucket, options, lock));
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return { ...look, outcome: 'failed', reason: error.message };
  }
}

/** Checks the directories, and repairs them unless it is a dry run. */
async function checkBucket(
  context: BucketContext,
  bucket: string,
  options: BucketHealOptions,
  lock: Guard,
): Promise<HealItem> {
  const looks = await Promise.all(
    allSets(inUse(context)).map(async (set) => ({
      set,
      outcomes: await onEachDrive(set, (drive) => drive.statVolume(bucket)),
    })),
  );
  const exists = looks.some(
    ({ set, outcomes }) => outcomes.filter(({ error }) => error === undefined).length >= halfOf(set.size),
  );
  const isUndecided =
    !exists &&
    looks.some(({ set, outcomes }) => outcomes.filter((one) => stateOf(one) !== 'missing').length >= halfOf(set.size));
  await lock.check();
  const drives: HealDrive[] = [];
  for (const { set, outcomes } of looks) {
    const repaired =
      options.isDryRun || isUndecided ? undefined : await repair(set, outcomes, bucket, exists, options, lock);
    outcomes.forEach((outcome, slot) => {
      const before = stateOf(outcome);
      const { drive } = outcome;
      const failure = repaired?.get(slot);
      const isDone = repaired?.has(slot) === true && failure === undefined;
      const location = {
        poolIndex: set.poolIndex,
        setIndex: set.setIndex,
        slot,
        endpoint: drive?.endpoint ?? '',
        driveId: drive?.id ?? '',
      };
      drives.push({
        ...location,
        before,
        after: isDone ? (exists ? 'ok' : 'missing') : before,
        ...(failure !== undefined && failureReason(failure)),
      });
    });
  }
  return {
    type: 'bucket',
    bucket,
    object: '',
    ...NO_VERSION,
    drives,
    ...(isUndecided ? UNDECIDED : bucketOutcome(drives, exists, options)),
  };
}

/**
 * By slot (a drive's position in the set): the error of the drive's repair, or undefined on success. Drives that need
 * no repair are omitted.
 */
async function repair(
  set: ErasureSet,
  outcomes: readonly DriveOutcome<unknown>[],
  bucket: string,
  exists: boolean,
  { remove, onLostBucket }: BucketHealOptions,
  lock: Guard,
): Promise<Map<number, unknown>> {
  const repaired = new Map<number, unknown>();
  // If fewer than half of this set's drives have the bucket, the set is new and never held the bucket's objects. So
  // `onLostBucket`, which schedules a rebuild of the drive, is not called.
  const existed = outcomes.filter(({ error }) => error === undefined).length >= halfOf(set.size);
  const wanted: HealDriveState | undefined = exists ? 'missing' : remove ? 'ok' : undefined;
  await Promise.all(
    outcomes.map(async (outcome, slot) => {
      const { drive } = outcome;
      if (drive === undefined || stateOf(outcome) !== wanted) return;
      try {
        if (exists) await createMissingDirectory(set, slot, bucket, existed ? onLostBucket : undefined, lock);
        else await lock.on(drive).deleteVolume(bucket, { force: false });
        repaired.set(slot, undefined);
      } catch (error) {
        const isOk = isStorageError(error, exists ? 'volume-exists' : 'volume-not-found');
        repaired.set(slot, isOk ? undefined : error);
      }
    }),
  );
  return repaired;
}

function stateOf({ error }: DriveOutcome<unknown>): HealDriveState {
  if (error === undefined) return 'ok';
  if (isStorageError(error, 'volume-not-found')) return 'missing';
  return isStorageError(error, 'drive-not-found') ? 'offline' : 'unknown';
}

function bucketOutcome(
  drives: readonly HealDrive[],
  exists: boolean,
  { isDryRun, remove }: BucketHealOptions,
): Pick<HealItem, 'outcome' | 'reason'> {
  if (!exists) {
    if (drives.every(({ before }) => before !== 'ok'))
      return { outcome: 'skipped', reason: 'the bucket does not exist' };
    if (remove && drives.every(({ after }) => after !== 'ok'))
      return { outcome: 'healed', reason: 'the remains of a deleted bucket were removed' };
    return {
      outcome: 'dangling',
      reason:
        'the bucket exists on fewer than half of the drives in every set: heal with --remove to delete the ' +
        'remains, or create the bucket to keep it',
    };
  }
  if (drives.every(({ before }) => before !== 'missing')) return { outcome: 'ok', reason: '' };
  if (isDryRun) return { outcome: 'healable', reason: '' };
  const failed = drives.find(({ reason }) => reason !== undefined);
  return failed === undefined
    ? { outcome: 'healed', reason: '' }
    : { outcome: 'failed', reason: `drive ${failed.endpoint}: ${failed.reason ?? ''}` };
}
