/**
 * Replaces the records (entries in xl.meta) of versions in one set, as for a change of tags. Inline data is written
 * again with its record.
 *
 * A slot is a drive's position in the set.
 */
import { assert, inSlices, isStorageError, StorageError, withLimit } from '../../../shared/base/index.js';
import { deleteQuorum, writeQuorum, type Held } from '../../cluster/index.js';
import { together, type Drive, type OneChange } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  encodeVersion,
  revisionOf,
  withLegacyMetadata,
  withRevision,
  withShardIndex,
  type ObjectVersion,
  type Version,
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
import { markerSteps } from '../commit/remove-from.js';
import { VERSIONS_PER_TURN } from '../commit/several.js';
import { runTransaction, type DriveChange } from '../commit/transaction.js';

export interface LockedVersion extends Pick<RecordUpdate, 'keepsRevision'> {
  readonly ref: ObjectRef;
  readonly found: FoundVersion;
  readonly lock: Held;
}

/**
 * The caller has looked up the version with its inline data, and holds the object's lock. If other pools have the
 * version too, their copies are not changed.
 */
export async function writeInPlace(
  context: StoreContext,
  locked: LockedVersion,
  version: ObjectVersion,
): Promise<void> {
  const { ref, found, keepsRevision } = locked;
  const { versionId } = version;
  try {
    await writeRecords(context, locked, [{ found, next: version, keepsRevision }]);
  } catch (error) {
    // If the write missed its quorum, retry with more drives: those that were too slow for the lookup, and those on
    // which a heal can rebuild the version.
    const hasOthers = found.set.drives.some((drive, slot) => drive?.state === 'online' && !found.slots.includes(slot));
    if (!isStorageError(error, 'write-quorum') || !hasOthers) throw error;
    await healIfLacking(context, locked);
    const query = { ...ref, versionId, set: found.set, volume: ref.bucket, inline: true, isForChange: true };
    const again = await findVersion({ ...query, needsLateDrives: true }, context.metaLatency).catch(() => undefined);
    if (again?.version.kind !== 'object' || again.slots.every((slot) => found.slots.includes(slot))) throw error;
    // Give up if the second lookup found another modification time. Crash recovery has then completed an interrupted
    // overwrite of the version, and the new record would not describe the new data.
    if (![found.version.modTimeNs, version.modTimeNs].includes(again.version.modTimeNs)) throw error;
    await writeRecords(context, locked, [{ found: again, next: version, keepsRevision }]);
  }
}

/** Rebuilds the version on the online drives that lack it. */
async function healIfLacking(context: StoreContext, { ref, found, lock }: LockedVersion): Promise<void> {
  // A heal waits for every drive, so pass it only the drives that respond to a read of the xl.meta in time.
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

/**
 * A version that was found with its inline data, and the record that replaces it. Both are of the same kind: object or
 * delete marker.
 */
export interface RecordUpdate {
  readonly found: FoundVersion;
  readonly next: Version;
  /**
   * True if `next` is the found record, which is written again only so that a write quorum has it. The record then
   * keeps its revision, the number that orders the changes of a version's metadata.
   */
  readonly keepsRevision?: boolean | undefined;
}

/** The change for each slot, or the reason why that drive cannot take it. */
type Step = readonly (OneChange | StorageError)[];

/**
 * Writes the new records of versions that one lookup has found. This takes one transaction, or up to three if a drive
 * is offline or has missed an earlier change (see `revisionSteps`). Unlike `writeInPlace`, it does not heal and retry
 * if the write quorum is missed. For more than one version, the caller must have checked with `takesSeveral` that no
 * drive is on a node of an older release. Throws what a transaction throws.
 */
export async function writeRecords(
  context: StoreContext,
  { ref, lock }: Pick<LockedVersion, 'ref' | 'lock'>,
  updates: readonly RecordUpdate[],
): Promise<void> {
  const rounds: Step[][] = [];
  let quorum = 0;
  for await (const update of inSlices(updates, VERSIONS_PER_TURN)) {
    const { version, set } = update.found;
    const erasure = version.kind === 'object' ? version.erasure : undefined;
    quorum = Math.max(quorum, erasure ? writeQuorum(erasure.dataShards, erasure.parityShards) : deleteQuorum(set.size));
    for (const [round, step] of stepsOf(update, ref.key).entries()) (rounds[round] ??= []).push(step);
  }
  const drives = updates[0]?.found.queried.drives ?? [];
  for (const steps of rounds) {
    const changes = drives.map((_, slot) => changeOfSlot(steps, slot));
    await runTransaction(
      context.driveQueues,
      {
        ...ref,
        id: context.random.uuid(),
        drives,
        volume: ref.bucket,
        changes: () => changes,
        quorum,
        lock,
        isInPlace: true,
        what: `Changing the metadata of ${ref.key}`,
      },
      context.log,
    );
  }
}

/**
 * Combines the changes of all versions for one drive. If one of them is an error, returns that error: the drive then
 * misses the whole transaction, and is healed later.
 */
export function changeOfSlot(steps: readonly Step[], slot: number): DriveChange {
  const changes: OneChange[] = [];
  for (const { [slot]: change } of steps) {
    if (change instanceof StorageError) return change;
    if (change !== undefined) changes.push(change);
  }
  return together(changes);
}

function stepsOf({ found, next, keepsRevision = false }: RecordUpdate, key: string): Step[] {
  const { version, queried } = found;
  if (next.kind === 'delete-marker')
    return markerSteps(keepsRevision ? undefined : found, next).map((step) => queried.drives.map(() => step));
  assert(version.kind === 'object', 'only an object version takes the metadata of one');
  const steps = keepsRevision ? [{ version: next, ...revisionOf(next) }] : revisionSteps(found, version, next);
  return steps.map((step) => driveChanges(found, version, step, key));
}

/** Each drive's new record keeps describing that drive's shard: its index, data directory, inline data and hashes. */
function driveChanges(
  found: FoundVersion,
  current: ObjectVersion,
  step: RevisionStep<ObjectVersion>,
  key: string,
): Step {
  const next = withRevision(step.version, step);
  const { drives } = found.queried;
  const holders = drives.map((drive, slot) =>
    drive !== undefined && found.slots.includes(slot) ? { drive, slot, meta: found.metas[slot] } : undefined,
  );
  const shards = describeShards({ entry: found.entry, version: current }, holders);
  const isBySlot = areNumberedBySlot(shards, current);
  const common = next.dataDir === LEGACY_DATA_DIR ? undefined : encodeVersion(next, { shardIndex: 1 });
  return drives.map((drive, slot): Step[number] => {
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
