/**
 * Finds buckets whose whole directory is gone from a drive. Such a drive must be rebuilt, because otherwise the objects
 * that it lacks would look deleted.
 *
 * A slot is a drive's position in its erasure set.
 */
import { isBucketName } from '../../../shared/bucket/index.js';
import { halfOf, type ErasureSet, type Guard } from '../../cluster/index.js';
import { onEachDrive } from '../outcomes.js';

/**
 * Called when a drive has lost a bucket's directory, before the directory is recreated, which would hide the loss.
 * Resolves once it is certain that the bucket's objects will be healed on that drive.
 */
export type OnLostBucket = (set: ErasureSet, slot: number, bucket: string) => Promise<void>;

/** Creates the directory of an existing bucket on a drive that lacks it. Throws what the drive throws. */
export async function createMissingDirectory(
  set: ErasureSet,
  slot: number,
  bucket: string,
  onLost: OnLostBucket | undefined,
  lock: Guard,
): Promise<void> {
  if (onLost !== undefined) {
    // Report no loss if another drive has recorded that this one missed the bucket's creation. Every object that the
    // drive lacks is then recorded as missed too, and will be healed.
    const journals = await onEachDrive(set, (drive) => drive.missedBy({ volume: bucket, path: '' }));
    if (!journals.some(({ value }) => value?.includes(slot))) await onLost(set, slot, bucket);
  }
  const drive = set.drives[slot];
  if (drive !== undefined) await lock.on(drive).makeVolume(bucket);
}

/**
 * Finds the buckets whose directories are missing from some drives.
 * `incomplete`: a local drive lacks the bucket, and at least half of the set's drives have it.
 * `belowQuorum`: a local drive lacks it, and fewer than half have it.
 * `halfCreated`: of the two sets `set` and `first`, one has it on at least half of its drives and the other does not,
 * although all of the other's drives respond.
 *
 * @param first the set to compare with, normally the first set of the deployment
 */
export async function missingDirectories(
  set: ErasureSet,
  first = set,
): Promise<Record<'incomplete' | 'belowQuorum' | 'halfCreated', string[]>> {
  if (!set.drives.some((drive) => drive?.isLocal === true)) return { incomplete: [], belowQuorum: [], halfCreated: [] };
  const known = await volumesOf(set);
  const ofFirst = first === set ? known : await volumesOf(first);
  const namesIn = (lists: typeof known): string[] => [...new Set(lists.flatMap((list) => [...(list ?? [])]))];
  const hasQuorum = (lists: typeof known, name: string): boolean =>
    lists.filter((list) => list?.has(name)).length >= halfOf(lists.length);
  const onlyIn = (having: typeof known, others: typeof known): string[] =>
    namesIn(having).filter(
      (name) => hasQuorum(having, name) && !hasQuorum(others, name) && others.every((list) => list !== undefined),
    );
  const missing = namesIn(known).filter((name) =>
    known.some((list, slot) => set.drives[slot]?.isLocal === true && list?.has(name) === false),
  );
  return {
    incomplete: missing.filter((name) => hasQuorum(known, name)),
    belowQuorum: missing.filter((name) => !hasQuorum(known, name) && isBucketName(name)),
    halfCreated: [...onlyIn(known, ofFirst), ...onlyIn(ofFirst, known)].filter((name) => isBucketName(name)),
  };
}

/** By slot; undefined for a drive that does not respond. */
async function volumesOf(set: ErasureSet): Promise<(Set<string> | undefined)[]> {
  const lists = await onEachDrive(set, (drive) => drive.listVolumes({ namesOnly: true }));
  return lists.map(({ value }) => value && new Set(value.map(({ name }) => name)));
}
