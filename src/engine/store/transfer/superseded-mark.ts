/** Writes the mark that another pool may have a newer version of the key. The caller holds the key's lock. */
import { isStorageError, Slots } from '../../../shared/base/index.js';
import {
  mayBeSuperseded,
  withoutSupersededMark,
  withSupersededMark,
  type Version,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import type { ErasureSet, Held } from '../../cluster/index.js';
import { replaceWithMarker } from '../commit/remove-from.js';
import { revisionSteps } from '../commit/revisions.js';
import { isEmptiedPool, type ObjectRef, type StoreContext } from '../context.js';
import { agreedVersions } from '../read/merge-versions.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { writeInPlace } from '../repair/write-in-place.js';

export interface LockedKey {
  readonly ref: ObjectRef;
  readonly lock: Held;
}

/** Concurrent marks can each hold a spare file of one full drive and wait for that of another, until all of them fail. */
const oneAtATime = new Slots(1);

/** Returns the number of the revision that has the mark, or 0 if the version does not exist. */
export async function mark(context: StoreContext, key: LockedKey, set: ErasureSet, id: string): Promise<number> {
  const write = (): Promise<number> => writeMark(context, key, set, id);
  if (!oneAtATime.isIdle) return oneAtATime.run(write);
  return write().catch((error: unknown) => {
    if (!isStorageError(error, 'storage-full')) throw error;
    return oneAtATime.run(write);
  });
}

async function writeMark(context: StoreContext, key: LockedKey, set: ErasureSet, id: string): Promise<number> {
  const found = await findIn(context, key.ref, set, id, true);
  if (found === undefined) return 0;
  // An existing mark is written again, because a failed attempt may have left it on too few drives.
  await rewrite(context, key, found, withSupersededMark);
  return revisionSteps(found, found.version, found.version).at(-1)?.number ?? 0;
}

/** The caller has seen, under the lock, that no other pool has the key. */
export async function unmark(context: StoreContext, key: LockedKey, set: ErasureSet, id: string): Promise<void> {
  const found = await findIn(context, key.ref, set, id, true);
  if (found !== undefined && mayBeSuperseded(found.version)) await rewrite(context, key, found, withoutSupersededMark);
}

async function rewrite(
  context: StoreContext,
  { ref, lock }: LockedKey,
  found: FoundVersion,
  change: <T extends Version>(version: T) => T,
): Promise<void> {
  const { version } = found;
  if (version.kind === 'object') await writeInPlace(context, { ref, found, lock }, version, change(version));
  else await replaceWithMarker(context, ref, found, change(version), lock);
}

/**
 * Marks the newest matching version in a pool that objects are moving out of, in case the move is canceled. Reads
 * distrust that pool until then, so its damaged or offline drives do not fail the caller.
 */
export async function markInSource(
  context: StoreContext,
  key: LockedKey,
  set: ErasureSet,
  isSuperseded: (header: XlVersionEntry['header']) => boolean,
): Promise<void> {
  const { bucket, key: name } = key.ref;
  try {
    const newest = (await agreedVersions(set, bucket, name)).find(({ header }) => isSuperseded(header));
    if (newest !== undefined) await mark(context, key, set, newest.header.versionId);
  } catch (error) {
    if (!isStorageError(error)) throw error;
  }
}

/** A new pool may lack the bucket's directory, and no request depends on a decommissioned pool. */
export function findIn(
  context: StoreContext,
  { bucket, key, path }: ObjectRef,
  set: ErasureSet,
  versionId: string | undefined,
  isForChange = false,
): Promise<FoundVersion | undefined> {
  const query = { set, bucket, key, versionId, volume: bucket, path, inline: isForChange, isForChange };
  return findVersion(query, context.metaLatency).catch((error: unknown) => {
    if (!isStorageError(error, 'bucket-not-found') && !isEmptiedPool(context, set.poolIndex)) throw error;
    return undefined;
  });
}
