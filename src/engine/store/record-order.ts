/**
 * Chooses between the records (entries in xl.meta) that drives hold of one version, after some of them missed a change
 * in place, such as of tags or retention. mts gives each such change a higher revision number; MinIO writes none
 * (docs/internals/reads.md).
 */
import { groupBy, unlessStorageError } from '../../shared/base/index.js';
import {
  changeTimeNs,
  lockOf,
  weakensLock,
  withLock,
  type Retention,
  type VersionLock,
} from '../../shared/bucket/index.js';
import { majorityOf } from '../cluster/index.js';
import {
  LEGACY_DATA_DIR,
  decodeVersion,
  encodeVersion,
  entryIdentity,
  entryShardIndex,
  revisionOf,
  supersedes,
  withLegacyMetadata,
  type Revision,
  type Version,
  type XlVersionEntry,
} from '../../shared/format/index.js';

export interface ChosenRecord {
  readonly entry: XlVersionEntry;
  readonly version: Version;
  /** Set if the order of the records is unknown and none is on a majority, so that more drives may change the choice. */
  readonly isDisputed?: true;
}

interface Candidate extends ChosenRecord {
  readonly revision: Revision;
  /** The number of drives that hold this record. */
  readonly count: number;
}

const LOCK_PROPERTIES = ['retention', 'legalHold'] as const;

/**
 * The latest record by revision number, however few drives hold it. If revisions do not order the records, it is the
 * most frequent record, with the strongest object lock of any. Undefined if none can be decoded.
 *
 * @param entries one for each drive that holds the version
 */
export function latestRecord(entries: readonly XlVersionEntry[], setSize: number): ChosenRecord | undefined {
  const all = candidatesOf(entries);
  const open = all
    .filter(({ revision }) => !all.some((other) => supersedes(other.revision, revision)))
    .sort((a, b) => b.count - a.count || b.revision.number - a.revision.number);
  const [most] = open;
  if (most === undefined) return undefined;
  // The records may have the same content although their signatures differ, for example if an old release wrote them.
  // So compare the digests of their content.
  const isMatching = open.every(({ revision }) => revision.digest === most.revision.digest);
  // `open` has the records that no other record supersedes. If mts wrote all of them (`isNumbered`), they have the same
  // number, so at most one of their changes succeeded and the most frequent record is taken. A record that MinIO
  // changed has no known place in the order, so in that case the object locks are compared below.
  if (isMatching || open.every(({ revision }) => revision.isNumbered))
    return { entry: most.entry, version: most.version };
  const isOnMajority = most.count >= majorityOf(setSize);
  const lock = strongestLock(most, open, isOnMajority);
  const hasLock = ({ version }: Candidate): boolean =>
    LOCK_PROPERTIES.every((property) => !weakensLock(lock, lockIn(version), property));
  const { entry, version } = (isOnMajority ? [most] : open).find(hasLock) ?? relocked(most, lock);
  return { entry, version, ...(!isOnMajority && { isDisputed: true }) };
}

function candidatesOf(entries: readonly XlVersionEntry[]): Candidate[] {
  return [...groupBy(entries, (entry) => entryIdentity(entry).join()).values()].flatMap((matching) => {
    for (const entry of matching) {
      const version = unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
      if (version !== undefined) return { entry, version, revision: revisionOf(version), count: matching.length };
    }
    return [];
  });
}

/**
 * The strongest object lock of the records. If a majority of the drives holds `most`, locks that were set before the
 * lock of `most` are ignored, so that a weaker lock which MinIO set later can win.
 */
function strongestLock(most: Candidate, all: readonly Candidate[], isOnMajority: boolean): VersionLock {
  const locksFor = (property: keyof VersionLock): VersionLock[] =>
    all
      .filter(({ version }) => !isOnMajority || changeTimeNs(version, property) >= changeTimeNs(most.version, property))
      .map(({ version }) => lockIn(version));
  const retentions = locksFor('retention').flatMap(({ retention }) => retention ?? []);
  const isCompliance = ({ mode, untilMs }: Retention): number => Number(mode === 'COMPLIANCE' && untilMs >= Date.now());
  const [retention] = retentions.sort((a, b) => isCompliance(b) - isCompliance(a) || b.untilMs - a.untilMs);
  const isHeld = locksFor('legalHold').some(({ legalHold }) => legalHold === 'ON');
  return { retention, legalHold: isHeld ? 'ON' : lockIn(most.version).legalHold };
}

function lockIn(version: Version): VersionLock {
  return version.kind === 'object' ? lockOf(version.metaUser) : {};
}

/** A copy of the record with its object lock replaced by `lock`. No drive holds this copy yet. */
function relocked({ entry, version: before }: ChosenRecord, lock: VersionLock): ChosenRecord {
  if (before.kind !== 'object') return { entry, version: before };
  const version = { ...before, metaUser: withLock(before.metaUser, lock) };
  if (version.dataDir === LEGACY_DATA_DIR) return { entry: withLegacyMetadata(entry, version), version };
  return { entry: encodeVersion(version, { shardIndex: entryShardIndex(entry) }), version };
}
