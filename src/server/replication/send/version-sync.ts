/**
 * Makes one version on a replication target match its state on this server ("here"), with the fewest requests that are
 * safe.
 *
 * A folder object is an empty object whose key ends in `/`. A site is a member of site replication, in which every site
 * is a target of every other site.
 */
import {
  changeTimeNs,
  isPendingFor,
  REPLICATED_PROPERTIES,
  sentTimeNs,
  unsentChanges,
  wasChanged,
  type ReplicatedProperty,
} from '../../../shared/bucket/index.js';
import {
  isS3Error,
  knownTime,
  TransferRefusal,
  type Destination,
  type ObjectHead,
  type Outcome,
} from '../../../shared/client/index.js';
import { isPurged, nsToMs, NULL_VERSION_ID, type Version } from '../../../shared/format/index.js';
import { inspectVersion, isMts, type Lookup } from '../transfer/inspect.js';
import {
  compareNullVersion,
  deleteNullVersion,
  mayDeleteNullVersion,
  replaceNullVersion,
} from '../transfer/null-version.js';
import type { OutgoingObject } from '../transfer/outgoing.js';
import { deleteVersion, sendDeleteMarker } from '../transfer/send-deletion.js';
import { differences, putProperties } from '../transfer/send-metadata.js';
import { sendObject } from '../transfer/send-object.js';
import { syncProperties, type PropertyTask } from './property-sync.js';

export interface VersionTask extends Omit<PropertyTask, 'object'> {
  readonly key: string;
  readonly version: Version;
  /**
   * Undefined if `version` is a delete marker, or was permanently deleted here and only its deletion is left to send.
   */
  readonly object: OutgoingObject | undefined;
  /** True if no earlier attempt to send the version can have reached the target. */
  readonly isFirstAttempt: boolean;
  /**
   * True if the version was permanently deleted, and a site other than this target has already received the deletion.
   * If this target still has the version, it may have replicated the version to that site again since then.
   */
  readonly isDeletedElsewhere: boolean;
}

export const KEPT: Outcome = { wasSent: false, versionId: undefined };

export interface SyncOutcome extends Outcome {
  /**
   * True if a MinIO target still had the deleted version, and may have sent it to a site that had already received the
   * deletion. The deletion is then sent to the other sites again.
   */
  readonly mayHaveSpread?: boolean;
  /** True if a MinIO target has other tags, which were left in place because a client may have set them there. */
  readonly keepsOtherTags?: boolean;
}

export const changedProperties = (version: Version): ReplicatedProperty[] =>
  REPLICATED_PROPERTIES.filter((property) => wasChanged(version, property));

/** Brings one version up to date on a target that runs MinIO or mts. */
export async function syncReplica(task: VersionTask): Promise<SyncOutcome> {
  const { destination, key, version, object, isFirstAttempt } = task;
  const confirm = async (): Promise<void> => void (await task.confirm());
  if (isPurged(version.metaSys)) return syncDeletion(task);
  const isNull = version.versionId === NULL_VERSION_ID;
  const timeMs = nsToMs(version.modTimeNs);
  if (object === undefined) {
    if (version.kind === 'object') return KEPT;
    if (isNull && !(await mayDeleteNullVersion(task, await inspectIfAllowed(task), timeMs))) return KEPT;
    return sendDeleteMarker(destination, key, version, confirm);
  }
  const hasChanges = changedProperties(version).length > 0;
  const found = isFirstAttempt && !hasChanges && !isNull ? 'absent' : await inspectIfAllowed(task);
  // The version was deleted on the target, which will replicate that deletion here.
  if (found === 'marker' && !isNull) return KEPT;
  const head = typeof found === 'object' ? found : undefined;
  const isThere =
    head === undefined
      ? found === 'sealed' && object.encryption === 'SSE-C' && !isNull
      : isSame(destination, head, object);
  // A null version can be overwritten, and a HEAD shows its time in whole seconds only. So `isThere` is true even if
  // the same content was written again within a second. Compare exact times whenever the two null versions may differ.
  const mayDiffer = isNull && (!isThere || isPendingFor(version, task.arn) || key.endsWith('/'));
  const order = mayDiffer ? await compareNullVersion(task, found, timeMs) : undefined;
  if (order === 'later') {
    if (head !== undefined && !isMts(destination) && isTaggedAfterRewrite(object, head))
      await putProperties(destination, object, version.versionId, ['tags'], head);
    return KEPT;
  }
  // The HEAD request has made MinIO retry the replication of its own deletion. When that ends, MinIO removes whichever
  // null version it has, so a folder object that is sent now would be lost.
  if (found === 'marker' && order === 'unknown' && key.endsWith('/') && !isMts(destination))
    throw new TransferRefusal('the target has yet to replicate its deletion of the earlier folder object');
  if (!isThere || order === 'earlier') {
    if (object.length === 0) await confirm();
    if (isNull && head !== undefined) return replaceNullVersion(destination, object, head);
    const outcome = await sendObject(destination, object);
    if (outcome.wasSent) return outcome;
  }
  // An mts target orders changes by their times, so it needs the time of a change even if the values are equal.
  const needsTimes = hasChanges && (head === undefined || isMts(destination));
  if (!needsTimes && (head === undefined || differences(object.version, head).length === 0)) return KEPT;
  const current = found === 'absent' || found === 'unknown' ? await inspectIfAllowed(task) : found;
  return { ...KEPT, ...(await syncProperties({ ...task, object }, current)) };
}

async function syncDeletion(task: VersionTask): Promise<SyncOutcome> {
  const { destination, key, version, isDeletedElsewhere } = task;
  const { versionId } = version;
  const deletedNs = versionId === NULL_VERSION_ID ? sentTimeNs(version) : undefined;
  const found = deletedNs !== undefined || isDeletedElsewhere ? await inspectIfAllowed(task) : 'absent';
  if (deletedNs === undefined) await deleteVersion(destination, key, versionId);
  else if (!(await deleteNullVersion(task, found, deletedNs, version.modTimeNs))) return KEPT;
  const wasThere = typeof found === 'object' || found === 'sealed';
  return { ...KEPT, mayHaveSpread: isDeletedElsewhere && wasThere && !isMts(destination) };
}

/**
 * Looks up the version on the target. Returns `unknown` if the credentials may write but not read. It is then still
 * safe to send the version, because a target refuses a version that it already has.
 */
async function inspectIfAllowed({ destination, key, version }: VersionTask): Promise<Lookup> {
  const found = await inspectVersion(destination, key, version.versionId).catch((error: unknown): Lookup => {
    if (isS3Error(error) && error.status === 403) return 'unknown';
    throw error;
  });
  await destination.s3.identify(destination.signal);
  return found;
}

const seconds = (ms: number): number => Math.floor(ms / 1000);

/**
 * True if the tags here were set after the target rewrote the same folder object. MinIO may never replicate such a
 * rewrite, so the tags are applied to the target's newer object.
 */
function isTaggedAfterRewrite({ key, size, version }: OutgoingObject, head: ObjectHead): boolean {
  const isSameFolder = key.endsWith('/') && size === 0 && head.sizeBytes === 0;
  const isLater = seconds(nsToMs(changeTimeNs(version, 'tags'))) > seconds(knownTime(head).getTime());
  return isSameFolder && isLater && unsentChanges(version).includes('tags');
}

function isSame(destination: Destination, head: ObjectHead, { etag, size, version }: OutgoingObject): boolean {
  const isSameTime = seconds(knownTime(head).getTime()) === seconds(nsToMs(version.modTimeNs));
  // Ignore the ETag of an empty object on MinIO, which shows a random one for an encrypted folder object.
  return (head.etag === etag || (size === 0 && !isMts(destination))) && head.sizeBytes === size && isSameTime;
}
