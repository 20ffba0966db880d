/**
 * DeleteObject: writes a delete marker, or removes a version or the object, depending on the bucket's versioning.
 *
 * A tombstone is a hidden record that stands for a deleted version until the deletion is replicated. "Marker" always
 * means a delete marker. The "superseded" mark is a flag on a version that says that another pool may have a newer one.
 */
import { orUndefined } from '../../../shared/base/index.js';
import { isExpiryMarker } from '../../../shared/bucket/index.js';
import type { Held } from '../../cluster/index.js';
import type { StageResult, VersionChange } from '../../drive/index.js';
import {
  decodeVersion,
  encodeVersion,
  mayBeSuperseded,
  NULL_VERSION_ID,
  withSupersededMark,
  type DeleteMarker,
  type Version,
} from '../../../shared/format/index.js';
import {
  locate,
  lockName,
  objectRef,
  setForMarker,
  setsOf,
  versionSpreadNs,
  withLock,
  type ObjectRef,
  type StoreContext,
} from '../context.js';
import { quarantineShards } from '../repair/quarantine-entry.js';
import { rejectIfLocked, rejectIfReplacingLocked } from '../locks.js';
import { versionInfo } from '../object-info.js';
import type { FoundVersion } from '../read/read-version.js';
import { KeyBatches } from '../commit/key-batches.js';
import { deleteVersions } from './delete-versions.js';
import { resultOf, WAS_MISSING, type Deletion, type VersionedDelete } from './deletion.js';
import { keyVersions } from '../commit/key-versions.js';
import { passMarkDown, removeReplacedCopies, supersedeOtherPools } from './superseded.js';
import { writeOnlyCopy } from './only-copy.js';
import { changeOnAll, removeFrom, replaceWithMarker } from '../commit/remove-from.js';
import { reportingRemoval } from './removed-bytes.js';
import { currentVersioning } from './versioning.js';
import type { DeleteResult } from '../types.js';

const versionDeletions = new KeyBatches<Deletion, DeleteResult>({ alone: deleteLocked, together: deleteVersions });

/**
 * Deleting what does not exist succeeds, as in S3. Concurrent deletions of versions of one key share a transaction. Throws
 * write-quorum, read-quorum, bucket-not-found, object-locked, and what the precondition throws.
 */
export async function deleteObject(
  context: StoreContext,
  bucket: string,
  key: string,
  options: VersionedDelete,
): Promise<DeleteResult> {
  const ref = objectRef(bucket, key, options.versionId);
  if (ref.versionId !== undefined) return versionDeletions.run(context, ref, { ref, options });
  return withLock(context, lockName(ref), (lock) => deleteLocked(context, { ref, options }, lock));
}

async function deleteLocked(context: StoreContext, { ref, options }: Deletion, lock: Held): Promise<DeleteResult> {
  const { precondition, marker } = options;
  const removing = (versionId: string, change: () => Promise<DeleteResult>): Promise<DeleteResult> =>
    reportingRemoval(context, { ref, versionId }, options, change);
  if (precondition !== undefined) {
    const current = await locate(context, { ...ref, versionId: marker?.versionId ?? ref.versionId }, { inline: false });
    await precondition(current && versionInfo(ref, current), () => keyVersions(context, ref));
  }
  if (marker !== undefined) {
    const { versionId = context.random.uuid() } = marker;
    await rejectIfReplacingLocked(context, ref, versionId);
    const result = await removing(versionId, () => putMarker(context, ref, versionId, lock, options));
    if (options.replacesExpiryMarker === true) await removeExpiryMarkers(context, ref, versionId, lock);
    return result;
  }
  const { versionId } = ref;
  if (versionId !== undefined) return removing(versionId, () => removeVersion(context, ref, versionId, lock, options));
  const versioning = await currentVersioning(options.versioning);
  if (versioning === 'enabled') return putMarker(context, ref, context.random.uuid(), lock, options);
  const hasOlder = async (): Promise<boolean> =>
    (await keyVersions(context, ref)).some(({ header }) => header.versionId !== NULL_VERSION_ID);
  const needsMarker = versioning === 'suspended' && ((await options.isLeftOut?.()) !== true || (await hasOlder()));
  return removing(NULL_VERSION_ID, async () => {
    if (needsMarker) return putMarker(context, ref, NULL_VERSION_ID, lock, options);
    if (versioning === 'unversioned' || (await options.recorder?.recordsDeletions()) !== true)
      return removeUnversioned(context, ref, lock);
    // The key is excluded from the bucket's versioning (a directory object, for example), but its deletion must be
    // replicated. So remove it as the null version, which records the deletion.
    const nullRef = { ...ref, versionId: NULL_VERSION_ID };
    const { wasMissing } = await removeVersion(context, nullRef, NULL_VERSION_ID, lock, options);
    return { isDeleteMarker: false, ...(wasMissing && WAS_MISSING) };
  });
}

/**
 * Removes the delete markers of lifecycle rules that are directly before or after the marker `markerId` in the key's
 * versions. They are redundant, because that marker hides the same version.
 */
async function removeExpiryMarkers(context: StoreContext, ref: ObjectRef, markerId: string, lock: Held): Promise<void> {
  const versions = await keyVersions(context, ref);
  const index = versions.findIndex(({ header }) => header.versionId === markerId);
  for (const neighbor of index < 0 ? [] : [versions[index - 1], versions[index + 1]]) {
    if (neighbor === undefined || !isExpiryMarker(decodeVersion(neighbor))) continue;
    const { versionId } = neighbor.header;
    await removeVersion(context, { ...ref, versionId }, versionId, lock, { versioning: 'enabled' });
  }
}

/** Removes the object from every pool. An outdated copy in another pool would otherwise become visible again. */
async function removeUnversioned(context: StoreContext, ref: ObjectRef, lock: Held): Promise<DeleteResult> {
  const sets = setsOf(context, ref);
  const lookup = sets.length === 1 ? undefined : locate(context, ref, { inline: false });
  const newestIndex = lookup && (await orUndefined(lookup, 'read-quorum'))?.set.poolIndex;
  // The newest copy goes last, so that an interruption does not expose an older one.
  sets.sort((a, b) => Number(a.poolIndex === newestIndex) - Number(b.poolIndex === newestIndex));
  let existed = false;
  for (const set of sets) {
    const { changed } = await removeFrom(context, ref, set, NULL_VERSION_ID, lock, { isDeletion: true });
    existed ||= changed;
  }
  return { isDeleteMarker: false, ...(!existed && WAS_MISSING) };
}

async function removeVersion(
  context: StoreContext,
  ref: ObjectRef,
  versionId: string,
  lock: Held,
  options: VersionedDelete,
): Promise<DeleteResult> {
  const { mayBypass, recorder, quarantineReason: reason } = options;
  const kept = { keepsTierData: reason !== undefined };
  let found: FoundVersion | undefined;
  const cleared = new Set<number>();
  for (;;) {
    // Query all drives, because a retention or a legal hold applies even if only some drives record it.
    const next = await locate(context, ref, { inline: false, queryAll: true, cleared });
    rejectIfLocked(context, ref, next, mayBypass);
    if (next !== undefined && found === undefined && versionId === NULL_VERSION_ID)
      await removeReplacedCopies(context, { ref, lock }, next);
    if (next !== undefined) await passMarkDown(context, { ref, lock }, next);
    if (reason !== undefined && next !== undefined && found === undefined)
      await quarantineShards({ ref, found: next, lock }, { reason, quarantinedMs: context.clock.now() });
    const outcome = next && found === undefined ? await recorder?.deleted(next.version, options) : undefined;
    found ??= next;
    if (outcome === 'keep') break;
    if (next !== undefined && typeof outcome === 'object') {
      const tombstone = mayBeSuperseded(next.version) ? withSupersededMark(outcome) : outcome;
      await writeOnlyCopy(context, { ref, set: next.queried, lock, versionId, staysInPool: true }, () =>
        replaceWithMarker(context, ref, next, tombstone, lock, kept),
      );
      break;
    }
    // Several pools can have a copy. Remove even a copy that too few drives have: it may be from an interrupted move
    // between pools. Crash recovery would complete that copy, and the deleted version would reappear.
    const sets =
      next === undefined ? setsOf(context, ref).filter((set) => !cleared.has(set.poolIndex)) : [next.queried];
    for (const { poolIndex } of sets) cleared.add(poolIndex);
    for (const set of sets) await removeFrom(context, ref, set, versionId, lock, { ...kept, isDeletion: true });
    if (next === undefined || context.deployment.pools.length === 1) break;
  }
  if (found === undefined) {
    options.onAbsent?.();
    const tombstone = options.replicatesIfAbsent === true ? await recorder?.deletedAbsent(versionId) : undefined;
    if (tombstone !== undefined) await replaceWithMarker(context, ref, undefined, tombstone, lock);
  }
  return resultOf(versionId, found?.version);
}

/**
 * No marker is written if the key does not exist or its latest version is already a marker. The exception is a marker
 * that another server sends with its modification time: it is always written, and keeps that time.
 */
async function putMarker(
  context: StoreContext,
  ref: ObjectRef,
  versionId: string,
  lock: Held,
  { marker: source, recorder, isLocal, onAbsent }: VersionedDelete,
): Promise<DeleteResult> {
  const sourceNs = source?.modTimeNs;
  const set = await setForMarker(context, ref);
  let marker: DeleteMarker = {
    kind: 'delete-marker',
    versionId,
    modTimeNs: sourceNs ?? context.clock.nextModTimeNs(),
    metaSys: source?.metaSys ?? new Map(),
    isFree: false,
  };
  const latest = async (): Promise<Version | undefined> => (await locate(context, ref, { inline: false }))?.version;
  if (recorder !== undefined)
    marker = await (isLocal === true ? recorder.markedLocally(marker) : recorder.marked(marker, latest));
  const change = (newestModTimeNs: bigint | undefined): VersionChange => {
    if (newestModTimeNs !== undefined && sourceNs === undefined)
      marker = { ...marker, modTimeNs: newestModTimeNs + 1n + versionSpreadNs(versionId) };
    return { kind: 'put', entry: encodeVersion(marker, { shardIndex: 1 }) };
  };
  let hiding: string | undefined;
  const isNeeded = (before: readonly StageResult[]): boolean => {
    const [one] = before;
    hiding = one?.newestMarker;
    const isSame = before.every((other) => other.newestModTimeNs === one?.newestModTimeNs);
    return !isSame || (one?.newestModTimeNs !== undefined && hiding === undefined);
  };
  const own = { modTimeNs: () => marker.modTimeNs, isNeeded };
  const copy = { ref, set, lock, versionId: versionId === NULL_VERSION_ID ? versionId : undefined };
  const { areEmpty } = await supersedeOtherPools(context, copy, sourceNs);
  const { changed } = await writeOnlyCopy(context, { ...copy, isAlone: areEmpty }, () =>
    changeOnAll(context, ref, set, lock, change, sourceNs === undefined ? own : {}),
  );
  if (changed) return { isDeleteMarker: true, versionId };
  recorder?.discard();
  onAbsent?.();
  return hiding === undefined ? { isDeleteMarker: false, ...WAS_MISSING } : { isDeleteMarker: true, versionId: hiding };
}
