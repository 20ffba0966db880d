/**
 * Surveys one object on the drives of a set: its metadata, and whether its data is present and intact.
 *
 * A record is a version's entry in a drive's xl.meta, and a slot is a drive's position in the set. A version is
 * dangling if too few drives have it to read it. A copy in place is a CopyObject onto itself, which rewrites only the
 * record.
 */
import { StorageError, inSlices, isStorageError, withLimit } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  decodeVersion,
  isPurged,
  tierAloneOf,
  tierOf,
  type ObjectVersion,
  type VersionSelection,
} from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { compareShards } from '../read/compare-shards.js';
import {
  describeShards,
  indexOfSlot,
  isOnExpectedDrive,
  type DriveShard,
  type RecordedVersion,
  type StoredVersion,
} from '../read/drive-shard.js';
import { readVersions } from '../read/drive-versions.js';
import { isMultipart } from '../read/etag-check.js';
import { isDecodable } from '../read/held-stripes.js';
import { areNumberedBySlot, identifyShards } from '../read/identify-shards.js';
import { partsAgree } from '../read/part-check.js';
import type { OnLostBucket } from './lost-buckets.js';
import { versionStates, type DataState, type MetaResponse, type VersionState } from './object-state.js';
import { checkShard, goodShardCount, hasData, type CheckedShard } from './shard-check.js';
import type { HealScan } from './types.js';

/** The directory of an object in a set. */
export interface HealSubject {
  readonly context: Pick<StoreContext, 'driveQueues' | 'locker' | 'clock' | 'random' | 'log' | 'deployment'>;
  readonly set: ErasureSet;
  readonly volume: string;
  readonly path: string;
  /** Called for a drive that lacks the bucket's directory. */
  readonly onLostBucket?: OnLostBucket;
}

export interface SurveyedVersion {
  readonly state: VersionState;
  /** The form in which shards are rebuilt; `none`: there is no data to rebuild. */
  readonly storage: 'none' | 'inline' | 'parts';
  /**
   * By slot, the state of the drive's shard. Undefined if the version has no data, or if the drive has no shard that
   * the record of the quorum could point to, so that a heal must write a new one.
   */
  readonly data: readonly (DataState | undefined)[];
  /** The shards that are at least partly usable, even if they lie on the wrong drive. A rebuild reads from these. */
  readonly shards: readonly CheckedShard[];
  /** True if every drive's record gives the drive's position as its shard index, as MinIO sometimes writes it. */
  readonly isNumberedBySlot?: boolean;
  /** Set where too few shards are left to decode the data: how many of them are intact. */
  readonly intactCount?: number;
  /** True where shards with valid hashes contradict each other, and the wrong one cannot be identified. */
  readonly isContradictory?: boolean;
}

export type AgreedState = Extract<VersionState, { kind: 'agreed' }>;

export interface Survey {
  readonly responses: readonly MetaResponse[];
  /** Newest first. */
  readonly versions: readonly SurveyedVersion[];
}

/** How long to wait for an acknowledged change that is still in progress on a drive. */
const BUSY_WAIT_MS = 2000;

/** Queries every drive. Rejects only on bugs. */
export async function survey(subject: HealSubject, scan: HealScan, onlyVersionId?: string): Promise<Survey> {
  const { set } = subject;
  const only = onlyVersionId === undefined ? undefined : { versionIds: [onlyVersionId], allRecords: true };
  const responses = await Promise.all(set.drives.map((drive) => queryMeta(subject, drive, only)));
  const versions: SurveyedVersion[] = [];
  for await (const state of inSlices(versionStates(responses, onlyVersionId)))
    versions.push(await surveyVersion(subject, responses, state, scan));
  return { responses, versions };
}

async function queryMeta(
  { context, set, volume, path }: HealSubject,
  drive: Drive | undefined,
  only: VersionSelection | undefined,
): Promise<MetaResponse> {
  if (drive?.state !== 'online') return { kind: 'offline', reason: `the drive is ${drive?.state ?? 'missing'}` };
  // It is unknown whether this drive is being rebuilt, so its response cannot be judged. A version that it lacks may be
  // deleted, or just not rebuilt yet.
  if (set.isHealingUnknown(drive)) return { kind: 'unknown', reason: 'its healing tracker could not be read' };
  const busy = context.driveQueues.pendingChange(drive, `${volume}/${path}`);
  if (busy !== undefined) {
    await withLimit(busy, BUSY_WAIT_MS);
    if (context.driveQueues.pendingChange(drive, `${volume}/${path}`) === busy)
      return { kind: 'offline', reason: 'the drive is still busy with an earlier change' };
  }
  const outcome = await outcomeOf(readVersions(drive, volume, path, true, only));
  if (outcome.ok) return { kind: 'meta', meta: outcome.value };
  const { error } = outcome;
  if (isStorageError(error, 'file-not-found', 'volume-not-found'))
    return { kind: 'absent', isProof: !set.isHealing(drive), lacksBucket: error.code === 'volume-not-found' };
  if (!(error instanceof StorageError)) throw error;
  // An xl.meta that denies access counts as corrupt, so that the heal replaces it. If its directory denies access too,
  // the replacement fails and the heal reports that.
  const kind = isStorageError(error, 'metadata-corrupt', 'file-access-denied')
    ? 'corrupt'
    : isStorageError(error, 'drive-not-found', 'drive-unformatted', 'drive-foreign')
      ? 'offline'
      : 'unknown';
  return { kind, reason: error.message, isDenied: error.code === 'file-access-denied' };
}

async function surveyVersion(
  subject: HealSubject,
  responses: readonly MetaResponse[],
  state: VersionState,
  scan: HealScan,
): Promise<SurveyedVersion> {
  const withoutData = { state, storage: 'none', data: responses.map(() => undefined), shards: [] } as const;
  if (state.kind === 'dangling') return { ...withoutData, state: await confirmDangling(subject, responses, state) };
  if (state.kind !== 'agreed' || state.agreed.version.kind !== 'object') return withoutData;
  const { version, entry } = state.agreed;
  if (tierAloneOf(version) !== undefined) return withoutData;
  const surveyed = await surveyShards(storedOn(subject, responses, { entry, version }), state, scan);
  // Too few shards are no loss in two cases, and the version is then treated as having no data. Either the shards are
  // only a copy that was restored from a tier, or the version is deleted and awaits replication: MinIO then keeps its
  // record but drops its inline data.
  const isDispensable = tierOf(version) !== undefined || isPurged(version.metaSys);
  return isDispensable && surveyed.intactCount !== undefined ? withoutData : surveyed;
}

function storedOn(
  { set, volume, path }: HealSubject,
  responses: readonly MetaResponse[],
  recorded: RecordedVersion,
): StoredVersion {
  const holders = responses.map((response, slot) => {
    const drive = set.drives[slot];
    if (drive === undefined || response.kind === 'offline' || response.kind === 'unknown') return undefined;
    return { drive, slot, meta: response.kind === 'meta' ? response.meta : undefined };
  });
  return { ...recorded, volume, path, shards: describeShards(recorded, holders) };
}

/**
 * Checks a version that too few drives have. After a copy in place, other drives may still hold the same data under the
 * older record, and the version is then not dangling.
 */
async function confirmDangling(
  subject: HealSubject,
  responses: readonly MetaResponse[],
  state: Extract<VersionState, { kind: 'dangling' }>,
): Promise<VersionState> {
  const { entry } = state;
  const decoded = await outcomeOf(Promise.resolve(entry).then(decodeVersion));
  const version = decoded.ok ? decoded.value : undefined;
  if (version?.kind !== 'object' || version.size === 0 || isPurged(version.metaSys)) return state;
  const stored = storedOn(subject, responses, { entry, version });
  const shards = stored.shards.filter(({ record }) => record !== undefined);
  if (shards.length < version.erasure.dataShards || !(await isDecodable(await identifyShards({ ...stored, shards }))))
    return state;
  const reason = 'too few drives agree on its metadata, but its data can be decoded: copy it with "mts rescue cp"';
  return { ...state, kind: 'undecided', reason };
}

async function surveyShards(described: StoredVersion, state: AgreedState, scan: HealScan): Promise<SurveyedVersion> {
  const { version, entry } = described;
  const stored = await identifyShards(described);
  const isNumberedBySlot = areNumberedBySlot(described.shards, version);
  // Count a drive as outdated if it holds another drive's shard, or if its record has the wrong shard index. The heal
  // then corrects it, even if the data is intact.
  const metas = state.metas.map((meta, slot) => {
    const shard = stored.shards.find(({ source }) => source === slot);
    const isRight =
      shard !== undefined &&
      isOnExpectedDrive(shard, version) &&
      (isNumberedBySlot || shard.recordedIndex === indexOfSlot(version, slot));
    return meta === 'ok' && !isRight ? 'outdated' : meta;
  });
  // On a drive without the current record, check every hash, because file sizes cannot show that its data is intact.
  const checked = await Promise.all(
    stored.shards.map((shard) => checkShard(stored, shard, metas[shard.source] === 'ok' ? scan : 'deep')),
  );
  const { shards, isUnclear } = (await needsComparison(stored, checked, scan))
    ? await markOutdated(stored, checked)
    : { shards: checked, isUnclear: false };
  const data = metas.map((meta, slot) => {
    const shard = shards.find(({ source }) => source === slot);
    return shard !== undefined && (meta === 'ok' || isReusable(shard, version)) ? shard.state : undefined;
  });
  const sources = shards.filter(hasData);
  const common = { state: { ...state, metas }, data, shards: sources, isNumberedBySlot };
  if (version.size === 0) {
    const isInline = entry.header.isInline || sources.some(({ inline }) => inline !== undefined);
    return { ...common, storage: isInline ? 'inline' : 'none' };
  }
  const intactCount = goodShardCount(sources, version);
  // Shards that are corrupt in different places can still be decoded together.
  const isEnough = intactCount >= version.erasure.dataShards || (await isDecodable({ ...stored, shards: sources }));
  return {
    ...common,
    storage: sources.every(({ inline }) => inline !== undefined) ? 'inline' : 'parts',
    ...(!isEnough && { intactCount }),
    isContradictory: isUnclear || (!isEnough && stored.unidentified.length > 0),
  };
}

/** True if the drive's shard lies where the quorum's record points, so that a heal needs to write only the record. */
function isReusable(shard: DriveShard, version: ObjectVersion): boolean {
  return (
    isOnExpectedDrive(shard, version) && shard.own.dataDir === version.dataDir && version.dataDir !== LEGACY_DATA_DIR
  );
}

/**
 * True if the shards must be compared with each other, to find one that has valid hashes but belongs to another write.
 * A `parity` scan always compares. Other scans compare only multipart objects, because only those can have such shards
 * on healthy drives: in a deep scan, before a damaged shard is overwritten, and before a missing shard is rebuilt if
 * samples of the other shards disagree.
 */
async function needsComparison(
  stored: StoredVersion,
  shards: readonly CheckedShard[],
  scan: HealScan,
): Promise<boolean> {
  if (scan === 'parity' || !isMultipart(stored.version)) return scan === 'parity';
  const sources = shards.filter(hasData);
  if (scan === 'deep' || sources.some(({ state }) => state !== 'ok')) return true;
  return shards.some(({ state }) => state === 'missing') && !(await partsAgree({ ...stored, shards: sources }));
}

/** Shards with a part that belongs to another write count as corrupt. */
async function markOutdated(
  stored: StoredVersion,
  shards: readonly CheckedShard[],
): Promise<{ readonly shards: readonly CheckedShard[]; readonly isUnclear: boolean }> {
  const { trusted, certainty } = await compareShards({ ...stored, shards: shards.filter(hasData) });
  if (certainty !== 'proven') return { shards, isUnclear: true };
  const mark = (shard: CheckedShard): CheckedShard => {
    const outdatedParts = new Set(
      [...trusted].flatMap(([number, group]) => (group.includes(shard.index) ? [] : number)),
    );
    if (outdatedParts.size === 0 || !hasData(shard)) return shard;
    const goodParts = new Set([...shard.goodParts].filter((number) => !outdatedParts.has(number)));
    return { ...shard, state: 'corrupt', goodParts, outdatedParts };
  };
  return { shards: shards.map(mark), isUnclear: false };
}
