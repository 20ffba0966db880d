/** A metadata-only change that a replication source sends for a version that the target already has. */
import { findName, nsToMs, NULL_VERSION_ID, type ObjectVersion } from '../format/index.js';
import type { LegalHold } from './legal-hold.js';
import {
  changeTimeNs,
  markedAsReplica,
  withChangeTime,
  withReplicaStatus,
  withTagRemoval,
  type ReplicatedProperty,
} from './replication-state.js';
import type { Retention } from './retention.js';
import { lockOf, replicatedLock, withLock, type ExpiryContext, type VersionLock } from './version-lock.js';

export interface ReplicaUpdate {
  /** Content headers and user metadata, without tags and lock. */
  readonly metaUser: ReadonlyMap<string, string>;
  /** Form-encoded and empty for no tags; undefined if the source does not send them. */
  readonly tags: string | undefined;
  /**
   * The object lock settings that the source sent. If `retention` is present but undefined, the source has removed the
   * retention.
   */
  readonly lock: { readonly retention?: Retention | undefined; readonly legalHold?: LegalHold };
  /** When each property changed on the source. A property without a time counts as set when the version was written. */
  readonly changeTimesNs: Readonly<Partial<Record<ReplicatedProperty, bigint>>>;
  /** The modification time of the version on the source. */
  readonly writtenNs?: bigint | undefined;
  /** The source is an mts site. Unlike MinIO, mts sends a removal of tags with the time of the removal. */
  readonly isFromMts?: boolean;
}

type Metadata = Pick<ObjectVersion, 'metaUser' | 'metaSys'>;

const USER_METADATA = /^x-(?:amz|minio)-meta-/i;

/**
 * The metadata of the version after the update. Tags, retention and legal hold each keep their local value if it
 * changed later than on the source. With equal times the update wins, because MinIO sends a removal of tags with the
 * time at which the tags were set. The exception is an update that weakens the retention or legal hold: it needs a
 * strictly later time. Throws object-locked if an accepted update shortens, removes or changes the mode of an unexpired
 * retention that the requester (`asking`) cannot bypass.
 */
export function updatedReplica(
  current: Metadata & Pick<ObjectVersion, 'modTimeNs' | 'versionId'>,
  update: ReplicaUpdate,
  asking: ExpiryContext,
  nowNs: bigint,
): Metadata {
  const { writtenNs = current.modTimeNs } = update;
  // True if the update belongs to an older write of an unversioned key than the one stored here; its user metadata is
  // then ignored. MinIO sends such an update instead of the object, because it treats two writes with the same ETag in
  // the same second as one version.
  const isReplacedWrite = current.versionId === NULL_VERSION_ID && nsToMs(writtenNs) < nsToMs(current.modTimeNs);
  let metaSys = markedAsReplica(current.metaSys, nowNs);
  const accept = (property: ReplicatedProperty): boolean => {
    const shownNs = update.changeTimesNs[property] ?? (isReplacedWrite ? writtenNs : current.modTimeNs);
    const ownNs = changeTimeNs(current, property);
    // If the source's clock is behind, the first change of a property can be dated before the version itself. Accept it
    // anyway, by giving it the version's time. A null version is excluded, because there such a change may belong to an
    // earlier write of the key.
    const isFirst = ownNs === current.modTimeNs && current.versionId !== NULL_VERSION_ID;
    const sentNs = isFirst && shownNs < ownNs ? ownNs : shownNs;
    const isWeaker = property !== 'tags' && weakensLock(lockOf(current.metaUser), update.lock, property);
    if (sentNs < ownNs || (sentNs === ownNs && isWeaker)) return false;
    metaSys = withChangeTime(metaSys, property, sentNs);
    return true;
  };
  const sent = new Map(isReplacedWrite ? [] : update.metaUser);
  if (update.tags !== undefined && accept('tags')) sent.set('X-Amz-Tagging', update.tags);
  // The removal of the tags was just rejected as too old. But MinIO does not date removals, so a client may really have
  // removed the current tags there. Record the report, so that this server reads the version on MinIO to find out.
  else if (update.tags === '' && update.isFromMts !== true && findName(current.metaUser, 'x-amz-tagging'))
    metaSys = withTagRemoval({ ...current, metaSys }, nowNs);
  const { retention, legalHold } = update.lock;
  const change: VersionLock = {
    ...('retention' in update.lock && accept('retention') && { retention }),
    ...(legalHold !== undefined && accept('legalHold') && { legalHold }),
  };
  const lock = replicatedLock(lockOf(current.metaUser), change, asking);
  return { metaUser: withReplicaStatus(withLock(overlaid(current.metaUser, sent), lock)), metaSys };
}

/** True if the property protects less in `after` than in `before`. */
export function weakensLock(before: VersionLock, after: VersionLock, property: keyof VersionLock): boolean {
  if (property === 'legalHold') return before.legalHold === 'ON' && after.legalHold !== 'ON';
  const [from, to] = [before.retention, after.retention];
  if (from === undefined) return false;
  return to === undefined || to.untilMs < from.untilMs || (from.mode === 'COMPLIANCE' && to.mode !== from.mode);
}

/**
 * Merges the sent entries into the stored ones. If any user metadata (`x-amz-meta-*`, `x-minio-meta-*`) is sent, it
 * replaces all stored user metadata. Other stored entries stay unless they are sent, because MinIO leaves `Expires` out
 * of its updates.
 */
function overlaid(stored: Metadata['metaUser'], sent: Metadata['metaUser']): Map<string, string> {
  const names = new Set([...sent.keys()].map((name) => name.toLowerCase()));
  const replacesUserMetadata = [...names].some((name) => USER_METADATA.test(name));
  const isKept = (name: string): boolean =>
    !names.has(name.toLowerCase()) && !(replacesUserMetadata && USER_METADATA.test(name));
  const merged = new Map([...[...stored].filter(([name]) => isKept(name)), ...sent]);
  if (merged.get('X-Amz-Tagging') === '') merged.delete('X-Amz-Tagging');
  return merged;
}
