/** Buckets whose whole directory is gone from a drive. The drive is healed, and its missing objects prove nothing. */
import { isBucketName } from '../../../shared/bucket/index.js';
import { halfOf, type ErasureSet, type Guard } from '../../cluster/index.js';
import { onEachDrive } from '../outcomes.js';

/**
 * Called before the directory is recreated, which would hide the loss. Resolves once the bucket's heal on the drive is
 * guaranteed.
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
    // If the drive was offline when the bucket was created, everything it lacks is in the heal journal.
    const journals = await onEachDrive(set, (drive) => drive.missedBy({ volume: bucket, path: '' }));
    if (!journals.some(({ value }) => value?.includes(slot))) await onLost(set, slot, bucket);
  }
  const drive = set.drives[slot];
  if (drive !== undefined) await lock.on(drive).makeVolume(bucket);
}

/**
 * Buckets that some drive of this server lacks: `incomplete` if half of the drives have them, in this set or in `first`.
 * A creation begins in the first set, so an interrupted one may have reached no other.
 */
export async function missingDirectories(
  set: ErasureSet,
  first = set,
): Promise<Record<'incomplete' | 'belowQuorum', string[]>> {
  if (!set.drives.some((drive) => drive?.isLocal === true)) return { incomplete: [], belowQuorum: [] };
  const known = await volumesOf(set);
  const ofFirst = first === set ? known : await volumesOf(first);
  const names = new Set([...known, ...ofFirst].flatMap((list) => [...(list ?? [])]));
  const missing = [...names].filter((name) =>
    known.some((list, slot) => set.drives[slot]?.isLocal === true && list?.has(name) === false),
  );
  const count = (lists: typeof known, name: string): number => lists.filter((list) => list?.has(name)).length;
  const hasQuorum = (name: string): boolean => count(known, name) >= halfOf(set.size);
  return {
    incomplete: missing.filter(
      (name) => hasQuorum(name) || (count(known, name) === 0 && count(ofFirst, name) >= halfOf(first.size)),
    ),
    belowQuorum: missing.filter((name) => count(known, name) > 0 && !hasQuorum(name) && isBucketName(name)),
  };
}

/** By slot; undefined for a drive that does not respond. */
async function volumesOf(set: ErasureSet): Promise<(Set<string> | undefined)[]> {
  const lists = await onEachDrive(set, (drive) => drive.listVolumes());
  return lists.map(({ value }) => value && new Set(value.map(({ name }) => name)));
}
