/**
 * Rewrites a version in its own erasure set, with more parity (docs/internals/pools.md).
 *
 * Old and new shards cannot be combined, so midway through the commit neither kind has a read quorum. Crash recovery
 * completes the commit only while the staged files exist, and the key's next write or a start of MinIO discards them.
 * The stored bytes are therefore kept in a system object, the safety copy, for as long as the drives can disagree.
 */
import { StorageError, orUndefined } from '../../../shared/base/index.js';
import { halfOf, majorityOf, withCurrentDrives, type ErasureSet, type Held } from '../../cluster/index.js';
import {
  NULL_VERSION_ID,
  SYSTEM_VOLUME,
  encodeObjectPath,
  findName,
  isPurged,
  parseXlMetaIndex,
  type ObjectVersion,
  type Version,
} from '../../../shared/format/index.js';
import { lockName, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { onEachDrive } from '../outcomes.js';
import { decideVersion, versionsOfError } from '../quorum.js';
import { latestRecord } from '../record-order.js';
import { identityOf } from '../same-version.js';
import { removeFrom } from '../commit/remove-from.js';
import { REDUCED_REDUNDANCY } from '../commit/shape.js';
import { findInSet, isSameData, storedBytes, storedReader, type MoveOptions } from './move-key.js';
import { StagedCopy } from './staged-copy.js';
import { overwrittenError } from './version-source.js';

export const SAFETY_COPIES = 'mts/parity-upgrade/';

interface KeyInSet {
  readonly ref: ObjectRef;
  readonly set: ErasureSet;
}

export function needsUpgrade(version: Version, set: ErasureSet): version is ObjectVersion {
  return (
    version.kind === 'object' &&
    version.erasure.parityShards < set.defaultParity &&
    findName(version.metaUser, 'x-amz-storage-class') !== REDUCED_REDUNDANCY &&
    !isPurged(version.metaSys)
  );
}

/**
 * False if the version is gone or needs no upgrade. Every drive must store its new shard: if only a write quorum did,
 * the version could tolerate fewer drive failures than before. Throws what reads and writes throw, and
 * precondition-failed if the version changed meanwhile.
 */
export async function upgradeVersion(
  context: StoreContext,
  { ref, set: anyDrives }: KeyInSet,
  versionId: string,
  options: Pick<MoveOptions, 'signal' | 'pace'>,
): Promise<boolean> {
  const { signal } = options;
  const set = withCurrentDrives(anyDrives);
  const found = await orUndefined(findInSet(context, { ref, set }, versionId, true), 'bucket-not-found');
  const version = found?.version;
  if (found === undefined || version === undefined || !needsUpgrade(version, set)) return false;
  const read = storedReader(context, ref, found, options);
  const safetyRef = refOf(SYSTEM_VOLUME, SAFETY_COPIES + context.random.uuid());
  const record = safetyRecord(ref, version);
  const safety = await StagedCopy.stage(context, { ref: safetyRef, set }, { version: record, read }, signal);
  try {
    const copy = await StagedCopy.stage(context, { ref, set }, { version, read }, signal);
    const replace = async (lock: Held): Promise<void> => {
      const current = (await findInSet(context, { ref, set }, versionId, false))?.version;
      if (current === undefined || !isSameData(current, version)) throw overwrittenError({ ...ref, version });
      try {
        await withLock(context, lockName(safetyRef), (own) => safety.commit(own, record, set.size));
        await copy.commit(lock, current, set.size);
      } catch (error) {
        // If the repair fails too, the parity upgrade job later finds the safety copy and calls `settleSafetyCopy`.
        await orUndefined(restoreIfSplit(context, { ref: safetyRef, set }, lock));
        throw error;
      }
      await removeSafetyCopy(context, { ref: safetyRef, set });
    };
    await withLock(context, lockName(ref), replace, signal).finally(() => copy.discard());
    return true;
  } finally {
    await safety.discard();
  }
}

/** Finishes the upgrade that left this safety copy. Throws what reads and writes throw, and then keeps the copy. */
export async function settleSafetyCopy(context: StoreContext, set: ErasureSet, name: string): Promise<void> {
  const safety = { ref: refOf(SYSTEM_VOLUME, name), set: withCurrentDrives(set) };
  const found = await findInSet(context, safety, undefined, false);
  if (found === undefined) return;
  await withLock(context, lockName(originalOf(found.version).ref), (lock) => restoreIfSplit(context, safety, lock));
}

/**
 * If the drives may disagree on the original version's parity, writes that version again from the safety copy. Then
 * removes the safety copy.
 * @param lock the lock of the original version's key
 */
async function restoreIfSplit(context: StoreContext, safety: KeyInSet, lock: Held): Promise<void> {
  const { set } = safety;
  const saved = await findInSet(context, safety, undefined, true);
  if (saved === undefined) return;
  const { ref, versionId } = originalOf(saved.version);
  const version = await splitRecord({ ref, set }, { versionId, modTimeNs: saved.version.modTimeNs });
  // Write the version again from the safety copy, unless the version has more stored bytes than that copy. In that case
  // its data was only on a tier when the safety copy was made, and a restore has since written the data to a write
  // quorum.
  if (version !== undefined && storedBytes(version) <= storedBytes(saved.version)) {
    const read = storedReader(context, safety.ref, saved, {});
    await (await StagedCopy.stage(context, { ref, set }, { version, read })).commit(lock);
  }
  await removeSafetyCopy(context, safety);
}

/**
 * The version's current record, if the drives may disagree on its parity. Undefined if they are known to agree, or the
 * version was deleted or overwritten.
 */
async function splitRecord(
  { ref, set }: KeyInSet,
  { versionId, modTimeNs }: Pick<Version, 'versionId' | 'modTimeNs'>,
): Promise<Version | undefined> {
  const reads = await onEachDrive(set, async (drive) =>
    parseXlMetaIndex(await drive.readXlMeta(ref.bucket, ref.path, { inline: false })),
  );
  const reports = reads.map(({ value, error }) => value?.versions ?? versionsOfError(error));
  const unknown = reports.filter((report) => report === 'unknown').length;
  const held = reports
    .flatMap((report) => (typeof report === 'string' ? [] : report))
    .filter(({ header }) => header.versionId === versionId && header.modTimeNs === modTimeNs);
  if (set.size - held.length - unknown >= majorityOf(set.size)) return undefined;
  if (held.length < halfOf(set.size))
    throw new StorageError('read-quorum', `Too few drives report whether ${ref.bucket}/${ref.key} still exists`, ref);
  const decision = decideVersion(reports, versionId);
  if (decision.kind !== 'found') return latestRecord(held, set.size)?.version;
  const { version } = decision.agreed;
  const isUniform = unknown === 0 && new Set(held.map(identityOf)).size === 1;
  return isUniform || version.modTimeNs !== modTimeNs ? undefined : version;
}

async function removeSafetyCopy(context: StoreContext, { ref, set }: KeyInSet): Promise<void> {
  await withLock(context, lockName(ref), (lock) => removeFrom(context, ref, set, NULL_VERSION_ID, lock));
}

/** The safety copy's record. It has the original's time but not its metadata, which stays on every drive throughout. */
function safetyRecord({ bucket, key }: ObjectRef, version: ObjectVersion): ObjectVersion {
  const metaUser = new Map(Object.entries({ bucket, key: encodeURIComponent(key), version: version.versionId }));
  return {
    ...version,
    versionId: NULL_VERSION_ID,
    size: storedBytes(version),
    parts: [],
    metaUser,
    metaSys: new Map(),
  };
}

function originalOf(safety: Version): { readonly ref: ObjectRef; readonly versionId: string } {
  const { bucket, key, version } = Object.fromEntries(safety.kind === 'object' ? safety.metaUser : []);
  if (bucket === undefined || key === undefined || version === undefined)
    throw new StorageError('metadata-corrupt', 'The safety copy does not name its object');
  return { ref: refOf(bucket, decodeURIComponent(key)), versionId: version };
}

function refOf(bucket: string, key: string): ObjectRef {
  return { bucket, key, path: encodeObjectPath(key) };
}
