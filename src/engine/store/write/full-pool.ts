/**
 * Places a new version of a key in another pool if the pool that holds the key is full. `superseded.ts` flags the
 * version that stays behind, so that it is not read as the latest while the other pool is offline.
 */
import { orUndefined } from '../../../shared/base/index.js';
import { choosePool, halfOf, UNKNOWN_SIZE_BYTES, type ErasureSet, type PoolSpace } from '../../cluster/index.js';
import { setForWrite, setWithSpace, type ObjectRef, type StoreContext } from '../context.js';
import { poolSpace } from '../pool-space.js';
import type { FoundVersion } from '../read/read-version.js';
import type { Origin } from '../types.js';

/**
 * The erasure set for a new version. Like `setForWrite`, but may choose another pool if the key's own pool is full. The
 * caller must call `supersedeOtherPools` before it commits the version.
 */
export function setForNewVersion(
  context: StoreContext,
  ref: ObjectRef,
  size: number | undefined,
  origin?: Origin,
): Promise<ErasureSet> {
  return setForWrite(context, ref, size, async (latest) =>
    becomesLatest(origin, latest) ? setWithRoom(context, ref, size, latest.set) : latest.set,
  );
}

/**
 * True if the write will be the key's latest version. Only such a write may go to another pool: an older version, alone
 * there, would be read as the latest while the key's own pool is offline.
 */
function becomesLatest({ versionId, modTimeNs }: Origin = {}, latest: FoundVersion): boolean {
  return modTimeNs === undefined ? versionId === undefined : modTimeNs > latest.version.modTimeNs;
}

/**
 * Returns `own`, the set that holds the key, unless its pool is full and another pool has space. If all pools are full,
 * the write may still fit in `own`, because a pool counts as full while 1% of its space is still free.
 */
async function setWithRoom(
  context: StoreContext,
  ref: ObjectRef,
  size: number | undefined,
  own: ErasureSet,
): Promise<ErasureSet> {
  const pool = context.deployment.pools.find(({ index }) => index === own.poolIndex);
  if (pool === undefined) return own;
  const infoOf = context.recentInfo;
  for (const wanted of size === undefined ? [UNKNOWN_SIZE_BYTES, 0] : [size]) {
    const space = await poolSpace(context.driveQueues, pool, { path: ref.path, size: wanted, infoOf });
    if (!isFull(space, wanted)) break;
    const choice = setWithSpace(context, ref, wanted, { preferred: [], except: own.poolIndex, infoOf });
    const other = await orUndefined(choice, 'storage-full', 'write-quorum');
    if (other !== undefined) return other;
  }
  return own;
}

function isFull(space: PoolSpace, size: number): boolean {
  const isKnown = space.drives.filter((drive) => drive !== undefined).length >= halfOf(space.drives.length);
  return isKnown && choosePool([space], size, 0) === undefined;
}
