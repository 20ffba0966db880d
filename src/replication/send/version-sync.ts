/** Makes one version on a target match its state here, with the fewest requests that are safe. */
import {
  type ReplicatedProperty,
  remoteVersionOf,
  REPLICATED_PROPERTIES,
  sentTimeNs,
  unsentChanges,
  wasChanged,
} from '../../bucket/index.js';
import { isS3Error, knownTime, type Marker, type ObjectHead } from '../../client/index.js';
import { isPurged, nsToMs, NULL_VERSION_ID, type ObjectVersion, type Version } from '../../format/index.js';
import type { Destination, Outcome } from '../transfer/destination.js';
import { inspectVersion, isOnMts, type Found } from '../transfer/inspect.js';
import type { OutgoingObject } from '../transfer/outgoing.js';
import { deleteVersion, sendDeleteMarker } from '../transfer/send-deletion.js';
import { updateOnMinio, type MinioUpdate } from '../transfer/send-metadata-minio.js';
import { copyOntoItself, differences, putProperties } from '../transfer/send-metadata.js';
import { sendObject } from '../transfer/send-object.js';

export interface VersionTask extends Pick<MinioUpdate, 'isLate' | 'adopt'> {
  readonly destination: Destination;
  readonly arn: string;
  readonly key: string;
  readonly version: Version;
  /** Undefined for a delete marker and a deleted version. */
  readonly object: OutgoingObject | undefined;
  /** No earlier attempt can have reached the target. */
  readonly isFirstAttempt: boolean;
  /**
   * Throws version-not-found if the version is gone here. A target lacks a version also after deleting it, and by then it
   * has replicated that deletion; so the version is looked up again before it is sent. Reading its data does the same.
   */
  readonly confirm: () => Promise<Version>;
  /** The target is a peer site, whose own changes replicate to this server. */
  readonly isSite: boolean;
  /** Another site has received this deletion already, and this target may have sent it the version since. */
  readonly isDeletedElsewhere: boolean;
}

const KEPT: Outcome = { wasSent: false, versionId: undefined };

export interface SyncOutcome extends Outcome {
  /** The target held the deleted version, and does not pass its deletion on to other sites. */
  readonly mayHaveSpread?: boolean;
}

const changedProperties = (version: Version): ReplicatedProperty[] =>
  REPLICATED_PROPERTIES.filter((property) => wasChanged(version, property));

/** To MinIO or mts. */
export async function syncReplica(task: VersionTask): Promise<SyncOutcome> {
  const { destination, key, version, object, isFirstAttempt } = task;
  const confirm = async (): Promise<void> => void (await task.confirm());
  if (isPurged(version.metaSys)) return syncDeletion(task);
  const isNull = version.versionId === NULL_VERSION_ID;
  if (object === undefined) {
    if (version.kind === 'object') return KEPT;
    if (isNull && (await isLaterThere(task, await inspectIfAllowed(task), version.modTimeNs))) return KEPT;
    return sendDeleteMarker(destination, key, version, confirm);
  }
  const hasChanges = changedProperties(version).length > 0;
  const found = isFirstAttempt && !hasChanges && !isNull ? 'absent' : await inspectIfAllowed(task);
  // The version was deleted there, and that deletion is on its way here.
  if (found === 'marker' && !isNull) return KEPT;
  const head = typeof found === 'object' ? found : undefined;
  const isSealed = found === 'sealed' || found === 'sealed-on-mts';
  const isThere = head === undefined ? isSealed && object.encryption === 'SSE-C' && !isNull : isSame(head, object);
  if (!isThere) {
    if (isNull && (await isLaterThere(task, found, version.modTimeNs))) return KEPT;
    if (object.length === 0) await confirm();
    const outcome = await sendObject(destination, object);
    // A null version that is refused is an older one, or has other content than its metadata describes.
    if (outcome.wasSent || (isNull && head !== undefined)) return outcome;
  }
  if (head === undefined ? hasChanges : differences(object.version, head).length > 0)
    await syncProperties(task, object, found);
  return KEPT;
}

async function syncProperties(task: VersionTask, object: OutgoingObject, before: Found): Promise<void> {
  const { destination, version } = task;
  const found = before === 'absent' ? await inspectIfAllowed(task) : before;
  if (isOnMts(found)) return copyOntoItself(destination, object);
  const reload = async (): Promise<ObjectVersion> => {
    const current = await task.confirm();
    return current.kind === 'object' ? current : object.version;
  };
  if (typeof found === 'object') return updateOnMinio({ ...task, object, reload }, found);
  if (found === 'sealed') return putProperties(destination, object, version.versionId, unsentChanges(version));
  // Credentials that may only write.
  if (found === 'absent')
    await (object.encryption === undefined
      ? copyOntoItself(destination, object)
      : putProperties(destination, object, version.versionId, unsentChanges(version)));
}

async function syncDeletion(task: VersionTask): Promise<SyncOutcome> {
  const { destination, key, version, isDeletedElsewhere } = task;
  const { versionId } = version;
  const deletedNs = versionId === NULL_VERSION_ID ? sentTimeNs(version) : undefined;
  const found = deletedNs !== undefined || isDeletedElsewhere ? await inspectIfAllowed(task) : 'absent';
  if (deletedNs !== undefined && (await isLaterThere(task, found, deletedNs))) return KEPT;
  await deleteVersion(destination, key, versionId, deletedNs);
  const wasThere = typeof found === 'object' || found === 'sealed';
  return { ...KEPT, mayHaveSpread: isDeletedElsewhere && wasThere && !isOnMts(found) };
}

/** Credentials that may only write still work: the target refuses a version that it has. */
async function inspectIfAllowed({ destination, key, version }: VersionTask): Promise<Found> {
  try {
    return await inspectVersion(destination, key, version.versionId);
  } catch (error) {
    if (isS3Error(error) && error.status === 403) return 'absent';
    throw error;
  }
}

const seconds = (ms: number): number => Math.floor(ms / 1000);

function isSame(head: ObjectHead, { etag, size, version }: OutgoingObject): boolean {
  const isSameTime = seconds(knownTime(head).getTime()) === seconds(nsToMs(version.modTimeNs));
  return head.etag === etag && head.sizeBytes === size && isSameTime;
}

/**
 * True if the target's null version is later than this time, and must stay: unlike other versions, it would be replaced.
 * A replica counts only on a site, where it can come from a third one.
 */
async function isLaterThere({ destination, key, isSite }: VersionTask, found: Found, thanNs: bigint): Promise<boolean> {
  if (found === 'absent') return false;
  const thanMs = nsToMs(thanNs);
  if (typeof found === 'object') {
    if (!isSite && found.headers['x-amz-replication-status'] === 'REPLICA') return false;
    const thereMs = knownTime(found).getTime();
    if (seconds(thereMs) !== seconds(thanMs)) return thereMs > thanMs;
  } else if (!isSite) return false;
  // Only a listing has milliseconds, and the times of markers and SSE-C objects.
  const { s3, bucket, signal } = destination;
  let marker: Marker | undefined;
  do {
    const page = await s3
      .listVersions(bucket, { prefix: key, delimiter: '/', marker, signal })
      .catch((error: unknown) => {
        if (isS3Error(error, 'AccessDenied')) return undefined;
        throw error;
      });
    const there = page?.entries.find((entry) => entry.key === key && entry.versionId === NULL_VERSION_ID);
    if (there !== undefined) return there.modifiedAt.getTime() > thanMs;
    marker = page?.entries.at(-1)?.key === key ? page.next : undefined;
  } while (marker !== undefined);
  return false;
}

export interface PlainContext {
  /** The IDs of the target's copies of this key's versions. */
  readonly claimed: ReadonlySet<string>;
  /** An older version has just been sent, so this one is sent again to stay on top. */
  readonly isSuperseded: boolean;
}

/** To a service that assigns its own version IDs. */
export async function syncPlainCopy(task: VersionTask, { claimed, isSuperseded }: PlainContext): Promise<Outcome> {
  const { destination, key, version, object } = task;
  const known = remoteVersionOf(version, task.arn);
  if (isPurged(version.metaSys)) {
    if (known !== undefined) await deleteVersion(destination, key, known);
    return KEPT;
  }
  const versionId = isSuperseded ? undefined : await existingCopy(task, known, claimed);
  if (versionId !== undefined) {
    if (object !== undefined) await putProperties(destination, object, versionId, changedProperties(version));
    return { wasSent: false, versionId };
  }
  let outcome = KEPT;
  if (object !== undefined) outcome = await sendObject(destination, object);
  else if (version.kind === 'delete-marker') outcome = await sendDeleteMarker(destination, key, version);
  // A locked copy cannot be removed, and stays as an extra version.
  if (isSuperseded && known !== undefined) await deleteVersion(destination, key, known).catch(() => undefined);
  return outcome;
}

/** Finds the copy also where an earlier attempt reached the target but its response was lost. */
async function existingCopy(
  { destination, key, object, isFirstAttempt }: VersionTask,
  known: string | undefined,
  claimed: ReadonlySet<string>,
): Promise<string | undefined> {
  if (known !== undefined) return (await inspectVersion(destination, key, known)) === 'absent' ? undefined : known;
  if (isFirstAttempt) return undefined;
  const { s3, bucket, signal } = destination;
  const page = await s3.listVersions(bucket, { prefix: key, maxKeys: 1, signal }).catch((error: unknown) => {
    if (isS3Error(error, 'AccessDenied')) return undefined;
    throw error;
  });
  const latest = page?.entries.find((entry) => entry.key === key && entry.isLatest);
  if (latest === undefined || claimed.has(latest.versionId)) return undefined;
  const isCopy = object === undefined ? latest.isDeleteMarker : latest.etag === object.etag && !latest.isDeleteMarker;
  return isCopy ? latest.versionId : undefined;
}
