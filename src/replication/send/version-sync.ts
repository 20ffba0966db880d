/** Makes one version on a target match its state here, with the fewest requests that are safe. */
import { remoteVersionOf, REPLICATED_PROPERTIES, wasChanged } from '../../bucket/index.js';
import { isS3Error, type ObjectHead } from '../../client/index.js';
import { isPurged, nsToMs, NULL_VERSION_ID, type Version } from '../../format/index.js';
import type { Destination, Outcome } from '../transfer/destination.js';
import { inspectVersion, type Found } from '../transfer/inspect.js';
import type { OutgoingObject } from '../transfer/outgoing.js';
import { deleteVersion, sendDeleteMarker } from '../transfer/send-deletion.js';
import { differences, updateByS3Requests, updateReplica } from '../transfer/send-metadata.js';
import { sendObject } from '../transfer/send-object.js';

export interface VersionTask {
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
  readonly confirm: () => Promise<void>;
}

const KEPT: Outcome = { wasSent: false, versionId: undefined };

/** To MinIO or mts. */
export async function syncReplica({
  destination,
  key,
  version,
  object,
  isFirstAttempt,
  confirm,
}: VersionTask): Promise<Outcome> {
  if (isPurged(version.metaSys)) {
    await deleteVersion(destination, key, version.versionId);
    return KEPT;
  }
  if (object === undefined)
    return version.kind === 'object' ? KEPT : sendDeleteMarker(destination, key, version, confirm);
  const hasChanges = REPLICATED_PROPERTIES.some((property) => wasChanged(version, property));
  const isNull = version.versionId === NULL_VERSION_ID;
  const found = isFirstAttempt && !hasChanges && !isNull ? 'absent' : await inspectIfAllowed(destination, object);
  // The version was deleted there, and that deletion is on its way here.
  if (found === 'marker' && !isNull) return KEPT;
  const head = typeof found === 'object' ? found : undefined;
  if (head !== undefined && isNull && isNewerOriginal(head, version)) return KEPT;
  const isSealed = found === 'sealed' || found === 'sealed-on-mts';
  const isThere = head === undefined ? isSealed && object.encryption === 'SSE-C' && !isNull : isSame(head, object);
  if (!isThere) {
    if (object.length === 0) await confirm();
    const outcome = await sendObject(destination, object);
    if (outcome.wasSent) return outcome;
  }
  const isOutdated = head === undefined ? hasChanges : differences(object.version, head).length > 0;
  if (isOutdated) await updateReplica(destination, object, found);
  return KEPT;
}

/** Credentials that may only write still work: the target refuses a version that it has. */
async function inspectIfAllowed(destination: Destination, { key, version }: OutgoingObject): Promise<Found> {
  try {
    return await inspectVersion(destination, key, version.versionId);
  } catch (error) {
    if (isS3Error(error) && error.status === 403) return 'absent';
    throw error;
  }
}

const seconds = (ms: number): number => Math.floor(ms / 1000);

function isSame(head: ObjectHead, { etag, size, version }: OutgoingObject): boolean {
  const isSameTime = seconds(head.modifiedAt.getTime()) === seconds(nsToMs(version.modTimeNs));
  return head.etag === etag && head.sizeBytes === size && isSameTime;
}

/** Two servers that replicate to each other would otherwise swap their null versions. */
function isNewerOriginal({ headers, modifiedAt }: ObjectHead, version: Version): boolean {
  const status = headers['x-amz-replication-status'] ?? 'REPLICA';
  return status !== 'REPLICA' && modifiedAt.getTime() > nsToMs(version.modTimeNs);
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
    if (object !== undefined) await updateByS3Requests(destination, object, versionId);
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
