/**
 * Marks the versions that a write to another pool supersedes. The mark is a flag in the version's metadata. A lookup
 * that finds a marked version fails unless all pools respond, so it never returns old data while the pool with the new
 * data is offline. See docs/internals/pools.md.
 *
 * Every function requires the key's lock.
 */
import type { ErasureSet } from '../../cluster/index.js';
import {
  NULL_VERSION_ID,
  SYSTEM_VOLUME,
  mayBeSuperseded,
  sharesTierData,
  withSupersededMark,
  type Version,
} from '../../../shared/format/index.js';
import { removeFrom } from '../commit/remove-from.js';
import { isClosedPool, isComplete, locate, setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { agreedVersions } from '../read/merge-versions.js';
import type { FoundVersion } from '../read/read-version.js';
import { findIn, mark, markInSource, type LockedKey } from '../transfer/superseded-mark.js';

interface OtherPools {
  /**
   * The time of the key's newest version in another pool. The write's transaction cannot find this time itself, because
   * it sees only the versions in its own erasure set.
   */
  readonly newestNs: bigint | undefined;
  /** True if all other pools responded that they lack the key. */
  readonly areEmpty: boolean;
}

/**
 * Call it before committing a version in `copy.set`: marks the versions in other pools that the new version supersedes.
 * Throws read-quorum if an unresponsive pool may have the key's latest version, and what a metadata update throws.
 *
 * @param originNs the new version's modification time, if it keeps the time of its source, as a replica does
 */
export async function supersedeOtherPools(
  context: StoreContext,
  copy: LockedKey & { readonly set: ErasureSet; readonly versionId: string | undefined },
  originNs: bigint | undefined,
): Promise<OtherPools> {
  const { ref, set, versionId } = copy;
  // The server's own files in the system volume need no marks: clients do not list them, and `writeOnlyCopy` fails
  // unless their old copies are removed.
  if (context.deployment.pools.length === 1 || ref.bucket === SYSTEM_VOLUME)
    return { newestNs: undefined, areEmpty: false };
  const others = otherSets(context, ref, set);
  const outcomes = await Promise.all(others.map((other) => outcomeOf(findIn(context, ref, other, undefined))));
  const found = outcomes.flatMap((outcome) => (outcome.ok ? (outcome.value ?? []) : []));
  const silent = others.filter((_, index) => outcomes[index]?.ok !== true);
  if (found.length === 0 && silent.length === 0) return { newestNs: undefined, areEmpty: true };

  const leaving = await context.leavingPools();
  // Ignore an unreadable key in a pool that is being decommissioned. If the key is lost there, it must be possible to
  // write it to another pool, or the decommission could never end.
  const isHarmless = (other: ErasureSet): boolean =>
    isClosedPool(leaving, other.poolIndex) && (versionId === NULL_VERSION_ID || isComplete(other));
  if (!silent.every(isHarmless)) await locate(context, { ...ref, versionId: undefined }, { inline: false });

  const own = found.length === 0 ? undefined : await outcomeOf(findIn(context, ref, set, undefined));
  const ownNs = own?.ok === true ? own.value?.version.modTimeNs : undefined;
  let newestNs: bigint | undefined;
  for (const { version, queried } of found) {
    const { modTimeNs } = version;
    if (newestNs === undefined || modTimeNs > newestNs) newestNs = modTimeNs;
    // A version with the same time as the newest one in the target set counts as the latest too, because an interrupted
    // move between pools leaves the latest version in both.
    const wasLatest = ownNs === undefined || modTimeNs >= ownNs;
    if (!wasLatest || (originNs !== undefined && originNs <= modTimeNs)) continue;
    if (isClosedPool(leaving, queried.poolIndex)) {
      await markInSource(context, copy, queried, ({ versionId: id }) => id !== versionId);
      continue;
    }
    await mark(context, copy, queried, version.versionId);
    if (versionId === NULL_VERSION_ID && version.versionId !== versionId) await mark(context, copy, queried, versionId);
  }
  return { newestNs, areEmpty: false };
}

/**
 * Marks a new version that is older than one in another pool, such as a late replica. It would become the latest in its
 * own pool once the newer versions there are deleted.
 */
export function markedIfOlder<T extends Version>(version: T, { newestNs }: OtherPools): T {
  const isOlder = newestNs !== undefined && newestNs > version.modTimeNs && version.versionId !== NULL_VERSION_ID;
  return isOlder ? withSupersededMark(version) : version;
}

/** Before a marked version is removed, the next older one in its set gets the mark, because it may become the latest there. */
export async function passMarkDown(context: StoreContext, key: LockedKey, found: FoundVersion): Promise<void> {
  if (context.deployment.pools.length === 1 || !mayBeSuperseded(found.version)) return;
  const versions = await agreedVersions(found.queried, key.ref.bucket, key.ref.key);
  const index = versions.findIndex(({ header }) => header.versionId === found.version.versionId);
  const older = versions[index + 1];
  if (older !== undefined) await mark(context, key, found.queried, older.header.versionId);
}

/**
 * Removes from the other pools the older, marked null versions that the null version `newest` has overwritten.
 * Otherwise they would be read again once `newest` is deleted. Throws read-quorum unless all pools respond.
 */
export async function removeReplacedCopies(context: StoreContext, key: LockedKey, newest: FoundVersion): Promise<void> {
  for (const set of otherSets(context, key.ref, newest.set)) await removeReplacedCopy(context, key, set, newest);
}

/** As `removeReplacedCopies`, for one set. */
export async function removeReplacedCopy(
  context: StoreContext,
  key: LockedKey,
  set: ErasureSet,
  { version: newest }: FoundVersion,
): Promise<void> {
  const copy = await findIn(context, key.ref, set, NULL_VERSION_ID, true);
  if (copy === undefined || !mayBeSuperseded(copy.version) || copy.version.modTimeNs >= newest.modTimeNs) return;
  await passMarkDown(context, key, copy);
  const keepsTierData = sharesTierData(newest, copy.version);
  await removeFrom(context, key.ref, copy.queried, NULL_VERSION_ID, key.lock, { keepsTierData });
}

function otherSets(context: StoreContext, ref: ObjectRef, own: ErasureSet): ErasureSet[] {
  return setsOf(context, ref).filter(({ poolIndex }) => poolIndex !== own.poolIndex);
}
