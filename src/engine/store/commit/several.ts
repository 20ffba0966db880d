/** Whether a set can change several versions of a key in one transaction. */
import { withLimit } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';

/** The most versions in one transaction. It bounds the size of its messages, and the time for which the key is locked. */
export const SEVERAL_MAX = 1000;
/**
 * How many versions to process before yielding to the event loop (with `inSlices`), in loops that decode, hash or
 * encode each version once per drive.
 */
export const VERSIONS_PER_TURN = 25;
/**
 * A drive that takes longer to report its abilities is ignored: it will probably miss the transaction, and be healed.
 */
const INFO_WAIT_MS = 1000;

/**
 * False during a rolling upgrade, while one of the drives is on a node of mts 0.6. That release cannot change several
 * versions in one transaction, so its drive would miss the change.
 */
export async function takesSeveral(drives: readonly (Drive | undefined)[]): Promise<boolean> {
  let isTaken = true;
  const ask = async (drive: Drive | undefined): Promise<void> => {
    if (drive?.state === 'online' && (await drive.info()).takesSeveral !== true) isTaken = false;
  };
  await withLimit(Promise.allSettled(drives.map(ask)), INFO_WAIT_MS);
  return isTaken;
}
