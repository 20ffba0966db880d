/**
 * The replication state of a version, which is stored in its internal metadata. All names below have the prefix
 * `x-minio-internal-`. The properties of a version are its tags, retention and legal hold. A tombstone is a hidden
 * record that stands for a deleted version until the deletion is replicated. A plain S3 target is a service other than
 * MinIO and mts.
 *
 * Entries that MinIO uses too:
 * - `replication-status`, on the source: `ARN=STATUS;` for each target. Old MinIO releases wrote only `STATUS`.
 * - `replication-timestamp`, on the source: when that status was written.
 * - `purgestatus`, on the source: like `replication-status`, for a deletion that some target still lacks.
 * - `replica-status`, on the target: `REPLICA`.
 * - `replica-timestamp`, on the target: when the version or a change of it was last received.
 * - `tagging-timestamp`, `objectlock-retention-timestamp` and `objectlock-legalhold-timestamp`, on both sides: when
 *   that property last changed.
 *
 * Entries that only mts uses:
 * - `replication-remote-versions`, on the source: `ARN=VERSION;` for each plain S3 target, because such a target gives
 *   its copy a version ID of its own.
 * - `replication-exempt`, on both sides: `ARN;` for each target that must not get this version through a rule that
 *   replicates existing objects.
 * - `replication-changes`, on the source: the properties that have changed since all targets were last up to date.
 * - `replication-queued`, on the source: when a backdated tombstone was created (see `queuedTimeNs`).
 * - `replication-kept-until`, on the source: the time before which lifecycle rules must not remove this delete marker.
 * - `replication-deliveries`, on the source: `ARN=TIME;` for each MinIO target, where TIME is the change time of the
 *   tags that were last sent there. A `?` after TIME means that `Delivery.isConfirmed` is false.
 * - `replication-tag-removal`, on the target: when a source last sent a removal of the tags that was not applied
 *   because it looked older than the tags here.
 */
import { createHash } from 'node:crypto';
import { findName, NS_PER_SECOND, nsToMs, nsToRfc3339, rfc3339ToNs } from '../format/index.js';
import type { DeleteMarker, Version } from '../format/index.js';
import type { BucketSettings } from './settings.js';
import { isCatchingUp } from './site-state.js';

export type ReplicationStatus = 'PENDING' | 'COMPLETED' | 'FAILED' | 'REPLICA';

/** The properties of a version that replicate independently of each other: the later change of each one wins. */
export type ReplicatedProperty = 'tags' | 'retention' | 'legalHold';

export const REPLICATED_PROPERTIES: readonly ReplicatedProperty[] = ['tags', 'retention', 'legalHold'];

type InternalMetadata = ReadonlyMap<string, Uint8Array>;

/** An object version or a delete marker. */
interface StoredVersion {
  readonly metaSys: InternalMetadata;
  readonly metaUser?: ReadonlyMap<string, string>;
}

const SENT_STATUS = 'x-minio-internal-replication-status';
const SENT_TIME = 'x-minio-internal-replication-timestamp';
const REPLICA_STATUS = 'x-minio-internal-replica-status';
const REPLICA_TIME = 'x-minio-internal-replica-timestamp';
const PURGE_STATUS = 'x-minio-internal-purgestatus';
const REMOTE_VERSIONS = 'x-minio-internal-replication-remote-versions';
const EXEMPT = 'x-minio-internal-replication-exempt';
const CHANGES = 'x-minio-internal-replication-changes';
const QUEUED_TIME = 'x-minio-internal-replication-queued';
const KEPT_UNTIL = 'x-minio-internal-replication-kept-until';
const DELIVERIES = 'x-minio-internal-replication-deliveries';
const TAG_REMOVAL = 'x-minio-internal-replication-tag-removal';
const CHANGE_TIMES: Readonly<Record<ReplicatedProperty, string>> = {
  tags: 'x-minio-internal-tagging-timestamp',
  retention: 'x-minio-internal-objectlock-retention-timestamp',
  legalHold: 'x-minio-internal-objectlock-legalhold-timestamp',
};
/** MinIO repeats the status in the user metadata; the oldest releases have it only there. */
const USER_STATUS = 'x-amz-replication-status';

/** The status that clients see in `x-amz-replication-status`; undefined for a version that was never replicated. */
export function replicationStatus(version: StoredVersion): ReplicationStatus | undefined {
  const { metaSys } = version;
  const sent = combined(targetStatuses(version));
  if (sent === undefined) return isReplica(version) ? 'REPLICA' : undefined;
  const receivedNs = timeOf(metaSys, REPLICA_TIME);
  const wasReceivedLater = receivedNs !== undefined && receivedNs > (timeOf(metaSys, SENT_TIME) ?? 0n);
  return sent === 'COMPLETED' && wasReceivedLater ? 'REPLICA' : sent;
}

/** The status of a version's deletion on its targets; undefined if the version is not deleted. */
export function purgeStatus({ metaSys }: StoredVersion): ReplicationStatus | undefined {
  return combined(parseStatuses(textOf(metaSys, PURGE_STATUS) ?? ''));
}

/** True for a version or multipart upload that was received from a replication source. */
export function isReplica({ metaSys, metaUser }: StoredVersion): boolean {
  return (textOf(metaSys, REPLICA_STATUS) ?? (metaUser && findName(metaUser, USER_STATUS))) === 'REPLICA';
}

/**
 * True if a target that the bucket still replicates to lacks the version or its last change. Also true for every
 * version while the bucket has yet to receive a peer site's existing versions, because those may include other versions
 * of the same key.
 */
export function awaitsReplication(version: StoredVersion, settings: BucketSettings): boolean {
  const document = settings.documents.get('ReplicationConfigXML');
  if (document === undefined || document.length === 0) return false;
  if (isCatchingUp(settings)) return true;
  const configuration = Buffer.from(document.buffer, document.byteOffset, document.byteLength);
  return [...targetStatuses(version)].some(([arn, status]) => status !== 'COMPLETED' && configuration.includes(arn));
}

/** The internal metadata of a delete marker that lifecycle rules must not remove before this time. */
export const keptMarkerMetadata = (untilNs: bigint): InternalMetadata =>
  withText(new Map(), KEPT_UNTIL, nsToRfc3339(untilNs));

export const keptUntilMs = ({ metaSys }: StoredVersion): number => nsToMs(timeOf(metaSys, KEPT_UNTIL) ?? 0n);

/** The internal metadata with the status `REPLICA`, and `nowNs` as the time of receipt. */
export function markedAsReplica(metaSys: InternalMetadata, nowNs: bigint): InternalMetadata {
  return withText(withText(metaSys, REPLICA_STATUS, 'REPLICA'), REPLICA_TIME, nsToRfc3339(nowNs));
}

/** User metadata with the status of a replica. */
export function withReplicaStatus(metaUser: ReadonlyMap<string, string>): Map<string, string> {
  return without(metaUser, USER_STATUS).set('X-Amz-Replication-Status', 'REPLICA');
}

type TimedVersion = StoredVersion & { readonly modTimeNs: bigint };

/** When a property last changed; the time of the version if it never did. */
export function changeTimeNs({ metaSys, modTimeNs }: TimedVersion, property: ReplicatedProperty): bigint {
  return timeOf(metaSys, CHANGE_TIMES[property]) ?? modTimeNs;
}

export function withChangeTime(metaSys: InternalMetadata, property: ReplicatedProperty, ns: bigint): InternalMetadata {
  return withText(metaSys, CHANGE_TIMES[property], nsToRfc3339(ns));
}

/**
 * The time to record for a client's change. It is always later than the previous change, even if that was dated by a
 * server whose clock is ahead. For tags, up to a millisecond derived from their hash is added, so that different tags
 * get different times. A target accepts tags whose time equals that of its own, so two sites that set different tags at
 * the same time would otherwise each end up with the other's tags.
 */
export function nextChangeTimeNs(
  before: TimedVersion,
  property: ReplicatedProperty,
  nowNs: bigint,
  tags: string,
): bigint {
  const previousNs = changeTimeNs(before, property);
  const spreadNs = property === 'tags' ? createHash('sha256').update(tags).digest().readUInt32BE() % 1_000_000 : 0;
  return (nowNs > previousNs ? nowNs : previousNs + 1n) + BigInt(spreadNs);
}

/**
 * The internal metadata after a client changed a property. A replicated version records the time, so that an older
 * change from another server cannot undo this one.
 * @param tags the new tags, form-encoded
 */
export function afterLocalChange(
  version: TimedVersion,
  property: ReplicatedProperty,
  nowNs: bigint,
  tags = '',
): InternalMetadata {
  if (replicationStatus(version) === undefined) return version.metaSys;
  return withChangeTime(version.metaSys, property, nextChangeTimeNs(version, property, nowNs, tags));
}

/** True if the property was changed after the version was written. */
export function wasChanged(version: TimedVersion, property: ReplicatedProperty): boolean {
  return changeTimeNs(version, property) !== version.modTimeNs;
}

/** The properties that a client changed here, and that some target may lack. */
export function unsentChanges(version: TimedVersion): ReplicatedProperty[] {
  if ([...targetStatuses(version).values()].every((status) => status === 'COMPLETED')) return [];
  // MinIO and earlier mts releases do not write this list. Without it, every property that was ever changed counts.
  const listed = textOf(version.metaSys, CHANGES)?.split(',');
  return REPLICATED_PROPERTIES.filter((property) => listed?.includes(property) ?? wasChanged(version, property));
}

export function withUnsentChanges(metaSys: InternalMetadata, changes: readonly ReplicatedProperty[]): InternalMetadata {
  return withText(metaSys, CHANGES, [...new Set(changes)].join());
}

/** What a MinIO target has received from this server. */
export interface Delivery {
  /** The change time of the tags that were last sent; 0 if only a retention or legal hold was sent. */
  readonly tagsNs: bigint;
  /** False if an older change from another site may have overwritten the delivered one on the target. */
  readonly isConfirmed: boolean;
}

/** By the ARN of the target. */
export function deliveriesOf(version: StoredVersion): Map<string, Delivery> {
  const parse = (text: string): Delivery => ({
    tagsNs: BigInt(/\d+/.exec(text)?.[0] ?? 0),
    isConfirmed: !text.endsWith('?'),
  });
  return new Map([...entriesOf(version, DELIVERIES)].map(([arn, text]) => [arn, parse(text)]));
}

export function withDeliveries<V extends Version>(version: V, deliveries: ReadonlyMap<string, Delivery>): V {
  if (deliveries.size === 0) return version;
  const entries = [...deliveries].map(([arn, one]) => [arn, `${one.tagsNs}${one.isConfirmed ? '' : '?'}`] as const);
  return { ...version, metaSys: withText(version.metaSys, DELIVERIES, formatEntries(new Map(entries))) };
}

/** When a source last reported that it has no tags. Undefined if the tags have changed here since. */
export function tagRemovalNs(version: TimedVersion): bigint | undefined {
  const reportedNs = timeOf(version.metaSys, TAG_REMOVAL) ?? 0n;
  return reportedNs >= changeTimeNs(version, 'tags') ? reportedNs : undefined;
}

/** Records that a source has reported having no tags. The time is after that of the tags and of the previous report. */
export function withTagRemoval(version: TimedVersion, nowNs: bigint): InternalMetadata {
  const previousNs = tagRemovalNs(version) ?? changeTimeNs(version, 'tags');
  return withText(version.metaSys, TAG_REMOVAL, nsToRfc3339(nowNs > previousNs ? nowNs : previousNs + 1n));
}

export type SourceStatus = Exclude<ReplicationStatus, 'REPLICA'>;

/** By the ARN of the target. The ARN is empty for a status from an old MinIO release, which had only one target. */
type TargetStatuses = ReadonlyMap<string, SourceStatus>;

export function statusOf(version: StoredVersion, arn: string): SourceStatus | undefined {
  const statuses = targetStatuses(version);
  return statuses.get(arn) ?? statuses.get('');
}

export function purgeStatusOf({ metaSys }: StoredVersion, arn: string): SourceStatus | undefined {
  const statuses = parseStatuses(textOf(metaSys, PURGE_STATUS) ?? '');
  return statuses.get(arn) ?? statuses.get('');
}

export const sentTimeNs = ({ metaSys }: StoredVersion): bigint | undefined => timeOf(metaSys, SENT_TIME);
export const receivedTimeNs = ({ metaSys }: StoredVersion): bigint | undefined => timeOf(metaSys, REPLICA_TIME);

/**
 * The version with a new status for one target. Without `nowNs` the status time is left alone, so that a replica which
 * is forwarded to another site still shows as a replica.
 */
export function withStatus<V extends Version>(version: V, arn: string, status: SourceStatus, nowNs?: bigint): V {
  const statuses = replacing(targetStatuses(version), arn, status);
  let metaSys = withText(version.metaSys, SENT_STATUS, formatEntries(statuses));
  if (nowNs !== undefined) metaSys = withText(metaSys, SENT_TIME, nsToRfc3339(nowNs));
  if (version.kind !== 'object' || isReplica(version)) return { ...version, metaSys };
  const metaUser = without(version.metaUser, USER_STATUS).set('X-Amz-Replication-Status', combined(statuses) ?? status);
  return { ...version, metaSys, metaUser };
}

/**
 * The version without the PENDING and FAILED statuses of targets that are not in `arns`, the targets of the bucket's
 * rules. Nothing is sent to a former target, so its status would never become COMPLETED.
 */
export function withoutFormerTargets<V extends Version>(version: V, arns: readonly string[]): V {
  const statuses = targetStatuses(version);
  const kept = [...statuses].filter(([arn, status]) => arn === '' || status === 'COMPLETED' || arns.includes(arn));
  if (kept.length === statuses.size) return version;
  return { ...version, metaSys: withText(version.metaSys, SENT_STATUS, formatEntries(new Map(kept))) };
}

/**
 * The tombstone that replaces a deleted version until the targets have deleted the version too: a hidden delete marker
 * with the version's ID and no data. It is dated before every real version, so the key's previous version becomes
 * current at once. MinIO treats it like its own pending deletions.
 */
export function tombstoneOf(version: Version, statuses: TargetStatuses, deletedNs: bigint): DeleteMarker {
  // MinIO spells this one status differently for deletions.
  const text = formatEntries(statuses).replaceAll('=COMPLETED;', '=COMPLETE;');
  let metaSys = withText(withText(new Map(), PURGE_STATUS, text), SENT_TIME, nsToRfc3339(deletedNs));
  for (const name of [REMOTE_VERSIONS, QUEUED_TIME]) {
    const kept = textOf(version.metaSys, name);
    if (kept !== undefined) metaSys = withText(metaSys, name, kept);
  }
  return { kind: 'delete-marker', versionId: version.versionId, modTimeNs: NS_PER_SECOND, metaSys, isFree: false };
}

/**
 * The modification time that identifies a placeholder object. MinIO cannot delete a delete marker with the null version
 * ID, so replication overwrites the marker with an empty object, the placeholder, and deletes that. This time is older
 * than every real version. The extra nanosecond distinguishes a placeholder from a real file that a tool has dated to
 * exactly 1970-01-01T00:00:01Z.
 */
export const PLACEHOLDER_TIME_NS = NS_PER_SECOND + 1n;

/**
 * When a tombstone was created, which shows how long its deletion has been pending. Usually `replication-timestamp` has
 * that time, and this one is undefined. It is set only if `replication-timestamp` was backdated to the deleted
 * version's modification time, as when a site forwards the deletion of a null version.
 */
export const queuedTimeNs = ({ metaSys }: StoredVersion): bigint | undefined => timeOf(metaSys, QUEUED_TIME);

export function withQueuedTime(tombstone: DeleteMarker, nowNs: bigint): DeleteMarker {
  return { ...tombstone, metaSys: withText(tombstone.metaSys, QUEUED_TIME, nsToRfc3339(nowNs)) };
}

/** The tombstone of a deleted version, with a new status of the deletion for the target `arn`. */
export function withPurgeStatus(version: Version, arn: string, status: SourceStatus, nowNs: bigint): DeleteMarker {
  const statuses = replacing(parseStatuses(textOf(version.metaSys, PURGE_STATUS) ?? ''), arn, status);
  return tombstoneOf(version, statuses, sentTimeNs(version) ?? nowNs);
}

/** The ID that a plain S3 target gave its copy of the version. */
export function remoteVersionOf(version: StoredVersion, arn: string): string | undefined {
  const id = entriesOf(version, REMOTE_VERSIONS).get(arn);
  return id && decodeURIComponent(id);
}

export function withRemoteVersion<V extends Version>(version: V, arn: string, id: string): V {
  const text = formatEntries(entriesOf(version, REMOTE_VERSIONS).set(arn, encodeURIComponent(id)));
  return { ...version, metaSys: withText(version.metaSys, REMOTE_VERSIONS, text) };
}

export function withExemption<V extends Version>(version: V, arns: readonly string[]): V {
  return { ...version, metaSys: withText(version.metaSys, EXEMPT, arns.map((arn) => `${arn};`).join('')) };
}

export function isExempt({ metaSys }: StoredVersion, arn: string): boolean {
  return textOf(metaSys, EXEMPT)?.split(';').includes(arn) === true;
}

/** The version as if a client had written it here, and no other server had received it. */
export function withoutReplicationState<V extends Version>(version: V): V {
  const names = [
    SENT_STATUS,
    SENT_TIME,
    REPLICA_STATUS,
    REPLICA_TIME,
    REMOTE_VERSIONS,
    EXEMPT,
    CHANGES,
    DELIVERIES,
    TAG_REMOVAL,
  ];
  const metaSys = names.reduce((rest, name) => without(rest, name), version.metaSys);
  return {
    ...version,
    metaSys,
    ...(version.kind === 'object' && { metaUser: without(version.metaUser, USER_STATUS) }),
  };
}

/** True for a delete marker that a lifecycle rule created in a replicated bucket, and that was never replicated. */
export function isExpiryMarker(version: Version): boolean {
  const isLocal = textOf(version.metaSys, EXEMPT) !== undefined && replicationStatus(version) === undefined;
  return version.kind === 'delete-marker' && isLocal;
}

/** The IDs of the version's copies on all plain S3 targets, including those of removed rules. */
export function allRemoteVersions(version: StoredVersion): string[] {
  return [...entriesOf(version, REMOTE_VERSIONS).values()].map(decodeURIComponent);
}

function entriesOf({ metaSys }: StoredVersion, name: string): Map<string, string> {
  const entries = (textOf(metaSys, name) ?? '').split(';').filter((entry) => entry !== '');
  return new Map(entries.map((entry) => entry.split('=') as [string, string]));
}

function replacing(statuses: TargetStatuses, arn: string, status: SourceStatus): TargetStatuses {
  return new Map([...statuses].filter(([other]) => other !== '')).set(arn, status);
}

function formatEntries(byArn: ReadonlyMap<string, string>): string {
  return [...byArn].map(([arn, value]) => `${arn}=${value};`).join('');
}

export function targetStatuses({ metaSys, metaUser }: StoredVersion): TargetStatuses {
  return parseStatuses(textOf(metaSys, SENT_STATUS) || (metaUser && findName(metaUser, USER_STATUS)) || '');
}

const NO_TARGETS: TargetStatuses = new Map();

function parseStatuses(text: string): TargetStatuses {
  if (text === '') return NO_TARGETS;
  const statuses = new Map<string, SourceStatus>();
  for (const entry of text.split(';')) {
    const separator = entry.lastIndexOf('=');
    const arn = entry.slice(0, Math.max(separator, 0));
    const status = entry.slice(separator + 1);
    if (status === 'COMPLETED' || status === 'COMPLETE') statuses.set(arn, 'COMPLETED');
    else if (status === 'FAILED') statuses.set(arn, status);
    else if (status === 'PENDING' || (arn !== '' && status !== 'REPLICA')) statuses.set(arn, 'PENDING');
  }
  return statuses;
}

function combined(statuses: TargetStatuses): ReplicationStatus | undefined {
  if (statuses.size === 0) return undefined;
  const all = [...statuses.values()];
  return all.includes('FAILED') ? 'FAILED' : all.includes('PENDING') ? 'PENDING' : 'COMPLETED';
}

function textOf(metaSys: InternalMetadata, name: string): string | undefined {
  const value = findName(metaSys, name);
  return value && Buffer.from(value).toString();
}

function timeOf(metaSys: InternalMetadata, name: string): bigint | undefined {
  const ns = rfc3339ToNs(textOf(metaSys, name) ?? '');
  return ns !== undefined && ns > 0n ? ns : undefined;
}

function withText(metaSys: InternalMetadata, name: string, text: string): InternalMetadata {
  return without(metaSys, name).set(name, Buffer.from(text));
}

function without<T>(metadata: ReadonlyMap<string, T>, lowerCaseName: string): Map<string, T> {
  return new Map([...metadata].filter(([name]) => name.toLowerCase() !== lowerCaseName));
}
