/**
 * Replicates the current state of one version to a plain S3 target: a service that assigns its own version IDs.
 *
 * "Here" is this server. A copy is the version that the target has created for a version here. A folder object is an
 * empty object whose key ends in `/`.
 */
import { isRejectionStatus } from '../../../shared/base/index.js';
import { allRemoteVersions, remoteVersionOf } from '../../../shared/bucket/index.js';
import { isS3Error, type Outcome } from '../../../shared/client/index.js';
import { isPurged, NULL_VERSION_ID } from '../../../shared/format/index.js';
import { inspectVersion, listedVersions } from '../transfer/inspect.js';
import { deleteVersion, sendDeleteMarker } from '../transfer/send-deletion.js';
import { putProperties } from '../transfer/send-metadata.js';
import { sendObject } from '../transfer/send-object.js';
import { changedProperties, KEPT, type VersionTask } from './version-sync.js';

export interface PlainContext {
  /** The IDs of the target's copies of this key's versions. */
  readonly claimed: ReadonlySet<string>;
  /** An older version has just been sent and is now the target's latest, so this newer version must be sent again. */
  readonly isSuperseded: boolean;
  /** The rule replicates permanent deletions. */
  readonly mayDelete: boolean;
}

const isFolder = ({ key, version }: VersionTask): boolean => key.endsWith('/') && version.versionId === NULL_VERSION_ID;

export async function syncPlainCopy(
  task: VersionTask,
  { claimed, isSuperseded, mayDelete }: PlainContext,
): Promise<Outcome> {
  const { destination, key, version, object } = task;
  const known = remoteVersionOf(version, task.arn);
  if (isPurged(version.metaSys)) {
    if (known !== undefined) await deleteVersion(destination, key, known);
    if (isFolder(task)) await removeFolderCopies(task, claimed);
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
  // Delete the earlier copy. If Object Lock prevents that, it stays as an extra version.
  if (isSuperseded && known !== undefined) await deleteVersion(destination, key, known).catch(() => undefined);
  if (!isFolder(task)) return outcome;
  const copyId = outcome.versionId ?? NULL_VERSION_ID;
  if (mayDelete) await removeFolderCopies(task, new Set([...claimed, copyId]));
  return { ...outcome, versionId: copyId };
}

/** A folder object has no history here, but the target keeps a version for each write. */
async function removeFolderCopies({ destination, key }: VersionTask, kept: ReadonlySet<string>): Promise<void> {
  const outdated: string[] = [];
  for await (const one of listedVersions(destination, key))
    if (one !== 'unknown' && one.sizeBytes === 0 && !one.isDeleteMarker && !kept.has(one.versionId))
      outdated.push(one.versionId);
  for (const versionId of outdated)
    await deleteVersion(destination, key, versionId).catch((error: unknown) => {
      // A copy that Object Lock protects stays.
      if (!isS3Error(error) || !isRejectionStatus(error.status, error.code)) throw error;
    });
}

/** The ID of the target's copy, even if a removed rule sent it or the response to an earlier attempt was lost. */
async function existingCopy(
  task: VersionTask,
  known: string | undefined,
  claimed: ReadonlySet<string>,
): Promise<string | undefined> {
  const { destination, key, version, object, isFirstAttempt } = task;
  // A listing cannot identify a folder object's copy: every write has the same ETag, and on some services the same ID.
  if (isFolder(task) && known === undefined) return undefined;
  if (known !== undefined) return (await inspectVersion(destination, key, known)) === 'absent' ? undefined : known;
  if (isFirstAttempt) return undefined;
  const former = allRemoteVersions(version).filter((id) => id !== NULL_VERSION_ID);
  let latest: string | undefined;
  for await (const one of listedVersions(destination, key)) {
    // The credentials lack the permission to list versions. Send the version again, which at worst adds a second copy.
    if (one === 'unknown') break;
    const { versionId, isLatest, isDeleteMarker, etag, sizeBytes } = one;
    const fits = !claimed.has(versionId) && isDeleteMarker === (object === undefined);
    if (fits && former.includes(versionId) && (object === undefined || sizeBytes === object.size)) return versionId;
    if (fits && isLatest && (object === undefined || etag === object.etag)) latest = versionId;
    if (isLatest && former.length === 0) break;
  }
  return latest;
}
