/**
 * The replication state of a version, as MinIO stores it in the version's internal metadata.
 *
 * | name after `x-minio-internal-` | side   | value                                                                 |
 * |---|---|---|
 * | `replication-status`           | source | `ARN=STATUS;` for each target; a bare status on drives of old releases |
 * | `replication-timestamp`        | source | when that status was written                                          |
 * | `replica-status`               | target | `REPLICA`                                                             |
 * | `replica-timestamp`            | target | when the version or a change of it was last received                  |
 * | `purgestatus`                  | source | as `replication-status`, for a deletion that some target still lacks  |
 * | `tagging-timestamp`, `objectlock-retention-timestamp`, `objectlock-legalhold-timestamp` | both | last change |
 */
import { findName, nsToRfc3339, rfc3339ToNs } from '../format/index.js';
import type { BucketSettings } from './settings.js';

export type ReplicationStatus = 'PENDING' | 'COMPLETED' | 'FAILED' | 'REPLICA';

/** The properties of a version that replicate independently of each other: the later change of each one wins. */
export type ReplicatedProperty = 'tags' | 'retention' | 'legalHold';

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

/** The status of a version's deletion on its targets; undefined where the version is not deleted. */
export function purgeStatus({ metaSys }: StoredVersion): ReplicationStatus | undefined {
  return combined(parseStatuses(textOf(metaSys, PURGE_STATUS) ?? ''));
}

/** True for a version or multipart upload that was received from a replication source. */
export function isReplica({ metaSys, metaUser }: StoredVersion): boolean {
  return (textOf(metaSys, REPLICA_STATUS) ?? (metaUser && findName(metaUser, USER_STATUS))) === 'REPLICA';
}

/** True where a target that the bucket still replicates to has not received the version, or its last change. */
export function awaitsReplication(version: StoredVersion, { documents }: Pick<BucketSettings, 'documents'>): boolean {
  const document = documents.get('ReplicationConfigXML');
  if (document === undefined || document.length === 0) return false;
  const configuration = Buffer.from(document.buffer, document.byteOffset, document.byteLength);
  return [...targetStatuses(version)].some(([arn, status]) => status !== 'COMPLETED' && configuration.includes(arn));
}

/** Internal metadata with the mark of a replica that is received now. */
export function markedAsReplica(metaSys: InternalMetadata, nowNs: bigint): InternalMetadata {
  return withText(withText(metaSys, REPLICA_STATUS, 'REPLICA'), REPLICA_TIME, nsToRfc3339(nowNs));
}

/** User metadata with the status of a replica. */
export function withReplicaStatus(metaUser: ReadonlyMap<string, string>): Map<string, string> {
  return without(metaUser, USER_STATUS).set('X-Amz-Replication-Status', 'REPLICA');
}

type TimedVersion = StoredVersion & { readonly modTimeNs: bigint };

/** When a property last changed; the time of the version where it never did. */
export function changeTimeNs({ metaSys, modTimeNs }: TimedVersion, property: ReplicatedProperty): bigint {
  return timeOf(metaSys, CHANGE_TIMES[property]) ?? modTimeNs;
}

export function withChangeTime(metaSys: InternalMetadata, property: ReplicatedProperty, ns: bigint): InternalMetadata {
  return withText(metaSys, CHANGE_TIMES[property], nsToRfc3339(ns));
}

/**
 * The internal metadata after a client changed a property. A replicated version records the time, so that an older
 * change from another server cannot undo this one.
 */
export function afterLocalChange(version: TimedVersion, property: ReplicatedProperty, nowNs: bigint): InternalMetadata {
  if (replicationStatus(version) === undefined) return version.metaSys;
  const previousNs = changeTimeNs(version, property);
  return withChangeTime(version.metaSys, property, nowNs > previousNs ? nowNs : previousNs + 1n);
}

/** By the ARN of the target; the empty ARN stands for the only target of an old release. */
type TargetStatuses = ReadonlyMap<string, Exclude<ReplicationStatus, 'REPLICA'>>;

function targetStatuses({ metaSys, metaUser }: StoredVersion): TargetStatuses {
  return parseStatuses(textOf(metaSys, SENT_STATUS) || (metaUser && findName(metaUser, USER_STATUS)) || '');
}

const NO_TARGETS: TargetStatuses = new Map();

function parseStatuses(text: string): TargetStatuses {
  if (text === '') return NO_TARGETS;
  const statuses = new Map<string, Exclude<ReplicationStatus, 'REPLICA'>>();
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
