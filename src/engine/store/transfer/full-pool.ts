/**
 * Lets a write of an existing key leave a full pool. The key's versions move first: if they stayed, a read would return
 * an old one whenever the new pool is offline.
 */
import { orUndefined } from '../../../shared/base/index.js';
import { choosePool, type ErasureSet } from '../../cluster/index.js';
import { OVERLAP_MS, setForWrite, setWithSpace, type ObjectRef, type StoreContext } from '../context.js';
import { poolSpace } from '../pool-space.js';
import { moveKey } from './move-key.js';

/** As `setForWrite`. The caller must not hold the key's lock. */
export function setForData(context: StoreContext, ref: ObjectRef, size: number | undefined): Promise<ErasureSet> {
  return setForWrite(context, ref, size, (holder) => leaveIfFull(context, ref, size, holder));
}

/** A key that cannot move keeps its set, where the write may still fit into the last free space. */
async function leaveIfFull(
  context: StoreContext,
  { bucket, key, path }: ObjectRef,
  size: number | undefined,
  holder: ErasureSet,
): Promise<ErasureSet> {
  const ref = { bucket, key, path };
  const pool = context.deployment.pools[holder.poolIndex];
  if (pool === undefined) return holder;
  const space = await poolSpace(context.driveQueues, pool, { path, size });
  if (choosePool([space], size, 0) !== undefined) return holder;
  const choice = setWithSpace(context, ref, size, { preferred: [], except: holder.poolIndex });
  const target = await orUndefined(choice, 'storage-full', 'write-quorum');
  if (target === undefined) return holder;
  const move = moveKey(context, ref, holder, { toPool: target.poolIndex, overlapMs: OVERLAP_MS });
  const failures = await orUndefined(move, 'read-quorum');
  if (failures?.length === 0) return setForWrite(context, ref, size);
  const reason = failures?.[0]?.error.message ?? 'its versions cannot be read';
  context.log.warn('a key could not leave its full pool', { bucket, key, reason });
  return holder;
}
