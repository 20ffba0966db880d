/**
 * Counts the versions and bytes that the rebuild of a drive has to heal. Used if the scanner's last count of the
 * erasure set is missing or too small to trust.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import { keysOfSet } from '../list/set-keys.js';
import { storedAs } from '../repair/heal-items.js';

/**
 * A set with fewer versions than this is counted again for a rebuild. That takes only seconds, and with so few versions
 * the writes since the last scan can make the scanner's count far too low.
 */
export const RECOUNT_BELOW = 100_000;

export interface SetCount {
  readonly objectsTotal: number;
  readonly bytesTotal: number;
}

/**
 * Counts the set's versions by listing one online drive that is not being rebuilt. Returns undefined if there is no
 * such drive, or if the listing fails or is aborted.
 */
export async function countSet(
  set: ErasureSet,
  listBuckets: () => Promise<readonly string[]>,
  signal: AbortSignal,
): Promise<SetCount | undefined> {
  const drive = set.drives.find((one) => one?.state === 'online' && !set.isHealing(one));
  if (drive === undefined) return undefined;
  let [objectsTotal, bytesTotal] = [0, 0];
  try {
    for (const bucket of await listBuckets())
      for await (const key of keysOfSet(set, bucket, { prefix: '', from: '', drives: [drive], drivesMin: 1, signal }))
        for (const entry of key.versions.filter(({ header }) => !header.isFreeVersion)) {
          objectsTotal++;
          bytesTotal += storedAs(entry)?.size ?? 0;
        }
  } catch (error) {
    if (error instanceof StorageError) return undefined;
    throw error;
  }
  // Count at least one object, so that a percentage can be shown: even an empty set has some system objects.
  return { objectsTotal: Math.max(1, objectsTotal), bytesTotal };
}
