/** Whether a set has a bucket, from the directories on its drives. */
import { halfOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';

/**
 * An acknowledged change is on more than half of a set's drives, so fewer than half lacking a bucket proves nothing.
 * Fewer than half having it may be left over from a removal, unless no drive lacks it: the others are then new, slow or
 * offline. If the counts do not decide, the heal journal may name the side that missed a change.
 *
 * @param having the drives that have the directory
 * @param without the drives that report it missing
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
