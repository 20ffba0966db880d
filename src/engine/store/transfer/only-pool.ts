/** Checks that a key is in only one pool, so that one lookup covers all of its versions. */
import type { ErasureSet } from '../../cluster/index.js';
import { setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { findIn } from './superseded-mark.js';

/**
 * True if every other pool responds that it lacks the key, and objects are not being moved out of this pool, as in a
 * decommission. Such a move could already have begun to copy the key to another pool.
 */
export async function isOnlyPool(context: StoreContext, ref: ObjectRef, { poolIndex }: ErasureSet): Promise<boolean> {
  const others = setsOf(context, ref).filter((set) => set.poolIndex !== poolIndex);
  if (others.length === 0) return true;
  const outcomes = await Promise.all(others.map((other) => outcomeOf(findIn(context, ref, other, undefined))));
  const isMoving = (await context.leavingPools()).has(poolIndex);
  return !isMoving && outcomes.every((outcome) => outcome.ok && outcome.value === undefined);
}
