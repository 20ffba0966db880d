/**
 * Whether a set has a bucket, from the directories on its drives.
 *
 * The heal journal is each drive's list of the changes that other drives of its set have missed.
 */
import { halfOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';

/**
 * Decides by the number of drives with and without the bucket's directory. An acknowledged creation or removal reaches
 * more than half of the drives, so a minority may simply have missed it. The bucket also counts as present if only a
 * minority has the directory but no drive reports it missing, because the other drives are then slow, offline or being
 * rebuilt. If the counts do not decide, the heal journal may show which drives missed a change.
 *
 * @param having the drives that have the directory
 * @param without the drives that report it missing. Those that are being rebuilt are ignored.
 */
export async function bucketPresence(
  set: ErasureSet,
  bucket: string,
  having: readonly Drive[],
  without: readonly Drive[],
): Promise<'present' | 'absent' | 'unknown'> {
  const lacking = without.filter((drive) => !set.isHealing(drive));
  const half = halfOf(set.size);
  if (having.length >= half || (having.length > 0 && lacking.length === 0)) return 'present';
  if (lacking.length >= half) return 'absent';
  if (having.length === 0 || having.length + lacking.length < half) return 'unknown';
  const journals = [...having, ...lacking].map((drive) => outcomeOf(drive.missedBy({ volume: bucket, path: '' })));
  const outcomes = await gather(journals, half, { ...SHORT_GRACE, isWaitedFor: () => true });
  if (!outcomes.every((outcome) => outcome?.ok === true)) return 'unknown';
  const behind = new Set(outcomes.flatMap(({ value }) => value));
  const areBehind = (drives: readonly Drive[]): boolean =>
    drives.every((drive) => behind.has(set.drives.indexOf(drive)));
  if (areBehind(having) === areBehind(lacking)) return 'unknown';
  return areBehind(having) ? 'absent' : 'present';
}
