/**
 * Writes versions that the set agrees on to the drives where they are missing, outdated or corrupted.
 *
 * A slot is a drive's position in the set, and a record is a version's entry in a drive's xl.meta.
 */
import { getOrInsert, inSlices, StorageError } from '../../../shared/base/index.js';
import type { Drive, OneChange, VersionChange } from '../../drive/index.js';
import { withShardIndex } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import { Latency } from '../read/latency.js';
import { batchSize, changeVersions } from './drive-changes.js';
import { failureReason, type VersionResult } from './heal-items.js';
import type { LockedHealOptions } from './heal-options.js';
import { driveState } from './object-state.js';
import { rebuildInline } from './rebuild-inline.js';
import { rebuildParts } from './rebuild.js';
import type { AgreedState, HealSubject, SurveyedVersion } from './survey.js';
import { needsNoAction } from './classify.js';

/**
 * The most object data in a transaction of several versions. This limits the work that a failure or a stop discards.
 */
const BATCH_BYTES_MAX = 256 * 1024 * 1024;

interface Repair {
  readonly version: SurveyedVersion;
  readonly state: AgreedState;
  /** The drives on which the version must be healed, by slot. */
  readonly wanting: ReadonlyMap<number, Drive>;
}

/** Heals `healable` versions, in their order. Returns the results by version ID. Throws aborted. */
export async function healVersionsOnDrives(
  subject: HealSubject,
  options: LockedHealOptions,
  versions: readonly SurveyedVersion[],
): Promise<Map<string, VersionResult>> {
  const repairs = versions.flatMap((version): Repair | [] => {
    const { state, data } = version;
    if (state.kind !== 'agreed') return [];
    const wanting = new Map<number, Drive>();
    for (const [slot, drive] of subject.set.drives.entries())
      if (drive !== undefined && !needsNoAction(driveState(state.metas[slot] ?? 'unknown', data[slot])))
        wanting.set(slot, drive);
    return { version, state, wanting };
  });
  const results = new Map<string, VersionResult>();
  const size = await batchSize(new Set(drivesOf(repairs).values()), repairs.length);
  for (const batch of batchesOf(repairs, size)) await healBatch(subject, options, batch, results);
  return results;
}

const drivesOf = (repairs: readonly Repair[]): Map<number, Drive> =>
  new Map(repairs.flatMap(({ wanting }) => [...wanting]));

/**
 * Splits repairs into transactions. Versions that share a data directory, as after a CopyObject of an object onto
 * itself, go into separate ones, because each would rebuild the same part files.
 */
function* batchesOf(repairs: readonly Repair[], size: number): Generator<Repair[]> {
  let batch: Repair[] = [];
  let bytes = 0;
  const dataDirs = new Set<string>();
  for (const repair of repairs) {
    const { version } = repair.state.agreed;
    const object = version.kind === 'object' && repair.version.storage !== 'none' ? version : undefined;
    const isFull = batch.length === size || (object !== undefined && bytes + object.size > BATCH_BYTES_MAX);
    if (batch.length > 0 && (isFull || (object !== undefined && dataDirs.has(object.dataDir)))) {
      yield batch;
      [batch, bytes] = [[], 0];
      dataDirs.clear();
    }
    batch.push(repair);
    bytes += object?.size ?? 0;
    if (object !== undefined) dataDirs.add(object.dataDir);
  }
  if (batch.length > 0) yield batch;
}

/**
 * Heals a batch with one transaction on each drive. If the rebuild of one version fails, a commit would also move that
 * version's incomplete part files into place. So the transaction is then dropped, and the other versions are healed in
 * new transactions.
 */
async function healBatch(
  subject: HealSubject,
  options: LockedHealOptions,
  batch: readonly Repair[],
  results: Map<string, VersionResult>,
): Promise<void> {
  const transaction = subject.context.random.uuid();
  const drives = drivesOf(batch);
  const changes = new Map<number, OneChange[]>();
  const failures = new Map<number, unknown>();
  const prepared = new Map<Repair, { readonly isDamaged: boolean }>();
  let failedAt: number | undefined;
  try {
    for await (const [at, repair] of inSlices(batch.entries())) {
      const { version, state, wanting } = repair;
      const streams = inlineStreams(version, state, [...wanting.keys()]);
      if (streams === undefined) {
        results.set(state.versionId, { outcome: 'failed', reason: 'its data cannot be rebuilt', isDamaged: true });
        continue;
      }
      const rebuilt = await outcomeOf(writeParts(subject, repair, transaction, failures, options.signal));
      if (!rebuilt.ok) {
        const { error } = rebuilt;
        if (!(error instanceof StorageError) || error.code === 'aborted') throw error;
        const isDamaged = error.code === 'read-quorum';
        results.set(state.versionId, { outcome: 'failed', reason: error.message, isDamaged });
        failedAt = at;
        break;
      }
      prepared.set(repair, rebuilt.value);
      for (const slot of wanting.keys())
        getOrInsert(changes, slot, () => []).push(changeFor(version, state, slot, streams));
    }
    const commit = async ([slot, drive]: [number, Drive]): Promise<void> => {
      const own = changes.get(slot);
      if (own === undefined || failures.has(slot)) return;
      const outcome = await outcomeOf(changeVersions(subject, drive, transaction, own, options.lock));
      if (!outcome.ok) failures.set(slot, outcome.error);
    };
    if (failedAt === undefined) await Promise.all([...drives].map(commit));
  } finally {
    await Promise.all([...drives.values()].map((drive) => outcomeOf(drive.settle(transaction))));
  }
  if (failedAt !== undefined) {
    for (const rest of [batch.slice(0, failedAt), batch.slice(failedAt + 1)])
      if (rest.length > 0) await healBatch(subject, options, rest, results);
    return;
  }
  for (const [{ state, wanting }, { isDamaged }] of prepared) {
    const own = new Map([...failures].filter(([slot]) => wanting.has(slot)));
    results.set(state.versionId, { ...resultOf(own, wanting), isDamaged });
  }
}

/**
 * Rebuilds the version's part files on the drives that need them. Skips the drives that are in `failures`, and adds
 * those that fail. Throws what `rebuildParts` throws.
 */
async function writeParts(
  { volume, path }: HealSubject,
  { version: { storage, data, shards }, state, wanting }: Repair,
  transaction: string,
  failures: Map<number, unknown>,
  signal: AbortSignal | undefined,
): Promise<{ readonly isDamaged: boolean }> {
  const { version } = state.agreed;
  const targets = new Map([...wanting].filter(([slot]) => data[slot] !== 'ok' && !failures.has(slot)));
  if (version.kind !== 'object' || storage !== 'parts' || targets.size === 0) return { isDamaged: false };
  const latency = new Latency();
  const rebuilt = await rebuildParts({ volume, path, version, sources: shards, targets, transaction, latency, signal });
  for (const [slot, error] of rebuilt.failures) failures.set(slot, error);
  return { isDamaged: rebuilt.damaged.size > 0 };
}

function resultOf(failures: ReadonlyMap<number, unknown>, wanting: ReadonlyMap<number, Drive>): VersionResult {
  const healed = new Set([...wanting.keys()].filter((slot) => !failures.has(slot)));
  const [first] = failures.values();
  if (first === undefined) return { outcome: 'healed', reason: '', healed };
  return { outcome: 'failed', reason: failureReason(first).reason, healed, failures };
}

/**
 * The record for one drive, with the shard if it is to be inline. If the drive already has an intact inline shard, that
 * is written again instead of a rebuilt one.
 */
export function changeFor(
  { data, shards, isNumberedBySlot }: SurveyedVersion,
  { agreed: { entry, version } }: AgreedState,
  slot: number,
  streams: ReadonlyMap<number, Uint8Array>,
): Extract<VersionChange, { kind: 'put' }> {
  if (version.kind !== 'object') return { kind: 'put', entry };
  const shardIndex = version.erasure.distribution[slot] ?? 1;
  const kept = data[slot] === 'ok' ? shards.find(({ source }) => source === slot)?.inline : undefined;
  const inline = kept ?? streams.get(shardIndex - 1);
  // If all drives record their slot as the shard index, as MinIO sometimes does, keep it that way. With mixed records,
  // readers would have to decode data to tell which shard each drive has.
  const recorded = isNumberedBySlot === true ? slot + 1 : shardIndex;
  return { kind: 'put', entry: withShardIndex(entry, recorded), ...(inline && { inline }) };
}

/**
 * The rebuilt inline shards of `slots`, by shard index. The map is empty if the version's shards are not stored inline.
 * Undefined if too few shards are intact.
 */
export function inlineStreams(
  { storage, shards }: SurveyedVersion,
  { agreed: { version } }: AgreedState,
  slots: readonly number[],
): Map<number, Uint8Array> | undefined {
  if (storage !== 'inline' || version.kind !== 'object' || shards.length === 0) return new Map();
  if (version.size === 0 && shards.every(({ inline }) => inline === undefined)) return new Map();
  const wanted = slots.map((slot) => (version.erasure.distribution[slot] ?? 1) - 1);
  return rebuildInline(version, shards, wanted);
}
