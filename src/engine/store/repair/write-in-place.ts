/** Replaces the record of a version in one set. Inline data is written again with the record. */
import { isStorageError, StorageError, withLimit } from '../../../shared/base/index.js';
import { writeQuorum, type Held } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  encodeVersion,
  withLegacyMetadata,
  withRevision,
  withShardIndex,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import type { ObjectRef, StoreContext } from '../context.js';
import { classifyVersion } from './classify.js';
import { healVersionsOnDrives } from './heal-version.js';
import { survey } from './survey.js';
import { LONG_GRACE } from '../outcomes.js';
import { describeShards, indexOfSlot } from '../read/drive-shard.js';
import { areNumberedBySlot } from '../read/identify-shards.js';
import { findVersion, type FoundVersion } from '../read/read-version.js';
import { revisionSteps, type RevisionStep } from '../commit/revisions.js';
import { runTransaction, type DriveChange } from '../commit/transaction.js';

export interface LockedVersion {
  readonly ref: ObjectRef;
  readonly found: FoundVersion;
  readonly lock: Held;
}

/** The version was found with its inline data, under the object's lock. Copies in other pools stay. */
export async function writeInPlace(
  context: StoreContext,
  locked: LockedVersion,
  current: ObjectVersion,
  version: ObjectVersion,
): Promise<void> {
  const { ref, found } = locked;
  const { versionId } = version;
  try {
    await writeRevisions(context, locked, current, version);
  } catch (error) {
    // Drives that were too slow for the lookup can stand in, and so can those that have yet to receive the version.
    const hasOthers = found.set.drives.some((drive, slot) => drive?.state === 'online' && !found.slots.includes(slot));
    if (!isStorageError(error, 'write-quorum') || !hasOthers) throw error;
    await healIfLacking(context, locked);
    const query = { ...ref, versionId, set: found.set, volume: ref.bucket, inline: true, isForChange: true };
    const again = await findVersion({ ...query, needsLateDrives: true }, context.metaLatency).catch(() => undefined);
    if (again?.version.kind !== 'object' || again.slots.every((slot) => found.slots.includes(slot))) throw error;
    // Recovery may have completed an interrupted overwrite, whose data the new record does not describe.
    if (![current.modTimeNs, version.modTimeNs].includes(again.version.modTimeNs)) throw error;
    await writeRevisions(context, { ...locked, found: again }, again.version, version);
  }
}

/** Rebuilds the version on the online drives that lack it. */
async function healIfLacking(context: StoreContext, { ref, found, lock }: LockedVersion): Promise<void> {
  // A heal waits for every drive, so it is given only those that respond.
  const drives = found.queried.drives.map((): Drive | undefined => undefined);
  const looks = found.queried.drives.map(async (drive, slot) =>
    drive?.readXlMeta(ref.bucket, ref.path, { inline: false }).finally(() => (drives[slot] = drive)),
  );
  await withLimit(Promise.allSettled(looks), LONG_GRACE.graceMinMs);
  const subject = { context, set: { ...found.queried, drives: [...drives] }, volume: ref.bucket, path: ref.path };
  const surveyed = await survey(subject, 'normal', found.version.versionId);
  const healable = surveyed.versions.filter(
    (one) => classifyVersion(one, surveyed, found.set.size).outcome === 'healable',
  );
  await healVersionsOnDrives(subject, { isDryRun: false, scan: 'normal', lock }, healable);
}

async function writeRevisions(
  context: StoreContext,
  { ref, found, lock }: LockedVersion,
  current: ObjectVersion,
  version: ObjectVersion,
): Promise<void> {
  const { dataShards, parityShards } = current.erasure;
  for (const step of revisionSteps(found, current, version)) {
    const changes = driveChanges(found, current, step, ref.key);
    await runTransaction(
      context.driveQueues,
      {
        ...ref,
        id: context.random.uuid(),
        drives: found.queried.drives,
        volume: ref.bucket,
        changes: () => changes,
        quorum: writeQuorum(dataShards, parityShards),
        lock,
        isInPlace: true,
        what: `Changing the metadata of ${ref.key}`,
      },
      context.log,
    );
  }
}

/** Each drive's new record keeps describing that drive's shard: its index, data directory, inline data and hashes. */
function driveChanges(
  found: FoundVersion,
  current: ObjectVersion,
  step: RevisionStep<ObjectVersion>,
  key: string,
): DriveChange[] {
  const next = withRevision(step.version, step);
  const { drives } = found.queried;
  const holders = drives.map((drive, slot) =>
    drive !== undefined && found.slots.includes(slot) ? { drive, slot, meta: found.metas[slot] } : undefined,
  );
  const shards = describeShards({ entry: found.entry, version: current }, holders);
  const isBySlot = areNumberedBySlot(shards, current);
  const common = next.dataDir === LEGACY_DATA_DIR ? undefined : encodeVersion(next, { shardIndex: 1 });
  return drives.map((drive, slot): DriveChange => {
    const shard = shards.find(({ source }) => source === slot);
    // A drive that missed the version has no data for it: it needs a heal, not metadata alone.
    if (shard?.record === undefined) {
      return new StorageError('file-not-found', `The drive does not have this version of ${key}`, {
        drive: drive?.endpoint,
      });
    }
    if (common === undefined) return { kind: 'put', entry: withLegacyMetadata(shard.record, next) };
    const { inline, own } = shard;
    const index = (isBySlot ? indexOfSlot(current, slot) : undefined) ?? shard.index;
    const entry =
      own.dataDir === next.dataDir
        ? common
        : encodeVersion(withRevision({ ...next, dataDir: own.dataDir }, step), { shardIndex: 1 });
    return { kind: 'put', entry: withShardIndex(entry, index + 1), ...(inline && { inline }) };
  });
}
