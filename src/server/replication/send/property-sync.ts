/**
 * Updates the tags, retention and legal hold of a version that a replication target already has, so that they match the
 * version on this server ("here").
 */
import {
  deliveriesOf,
  holdsOwnTags,
  isPendingFor,
  isUnchanged,
  tagDelivery,
  tagRemovalNs,
  tagsOf,
  unsentChanges,
} from '../../../shared/bucket/index.js';
import type { Destination } from '../../../shared/client/index.js';
import type { ObjectVersion, Version } from '../../../shared/format/index.js';
import { isMts, type Lookup } from '../transfer/inspect.js';
import type { OutgoingObject } from '../transfer/outgoing.js';
import { hasUnsent, updateOnMinio, type MinioUpdate } from '../transfer/send-metadata-minio.js';
import { copyOntoItself, differences, putProperties } from '../transfer/send-metadata.js';

export interface PropertyTask extends Pick<MinioUpdate, 'clock' | 'isSite' | 'isLate' | 'adopt' | 'onTagsReplaced'> {
  readonly destination: Destination;
  readonly arn: string;
  readonly object: OutgoingObject;
  /**
   * Reads the version again before it is sent, and throws version-not-found if it is gone here. A target may lack a
   * version because it has deleted it and replicated that deletion here, and sending would then restore it.
   */
  readonly confirm: () => Promise<Version>;
  /** Removes the tags here too, because a client has removed them on the target. */
  readonly adoptTagRemoval: () => Promise<void>;
}

/**
 * `keepsOtherTags` is true if a MinIO target has already received the version's current tags, but now has different
 * ones. The target's tags are then left in place, because a client may have set them there.
 * @param found the result of a HEAD of the version on the target: its headers, or a word such as `sealed` (an SSE-C
 * object, whose metadata cannot be read) or `unknown` (the credentials may not read it)
 */
export async function syncProperties(task: PropertyTask, found: Lookup): Promise<{ readonly keepsOtherTags: boolean }> {
  const { destination, arn, object } = task;
  if ((typeof found === 'object' || found === 'sealed') && isMts(destination))
    await copyOntoItself(destination, object);
  else if (deliveriesOf(object.version).has(arn)) return { keepsOtherTags: await checkAndSend(task, found) };
  else await send(task, found, false);
  return { keepsOtherTags: false };
}

/**
 * Updates a MinIO target that has already received an earlier change of this version's tags or lock. Returns true if
 * the target is left with tags that differ from those here.
 */
async function checkAndSend(task: PropertyTask, found: Lookup): Promise<boolean> {
  const { arn, object } = task;
  const { version } = object;
  const delivery = tagDelivery(version, arn);
  const isReported = delivery !== undefined && tagRemovalNs(version) !== undefined && tagsOf(version) !== '';
  const isRemoved = isReported && (await showsNoTags(task, found));
  if (isRemoved && holdsOwnTags(version, arn)) return task.adoptTagRemoval().then(() => true);
  // Nothing is pending for this target, so this is a resync, which compares every version and repairs every difference.
  if (!isPendingFor(version, arn)) return send(task, found, false).then(() => false);
  const unsent = unsentChanges(version);
  const isCheck = unsent.every((property) => property === 'tags' && delivery !== undefined);
  const hasOtherTags = typeof found !== 'object' || differences(version, found).includes('tags');
  // `isCheck` means that the target has already received every pending change. Then leave the target alone if a
  // difference may come from a change made on MinIO: one that MinIO has yet to replicate, or one that has arrived here
  // since the version was read.
  if (isCheck && (typeof found !== 'object' || hasUnsent(found) || !isUnchanged(version, await task.confirm())))
    return hasOtherTags;
  const repeatsTags = unsent.length === 0 && delivery?.isConfirmed === false && !isRemoved;
  const skipsTags = !repeatsTags && (isCheck || delivery !== undefined);
  await send(task, found, skipsTags);
  return skipsTags && hasOtherTags;
}

async function showsNoTags({ destination, object }: PropertyTask, found: Lookup): Promise<boolean> {
  if (typeof found === 'object')
    return !found.headers['x-amz-tagging'] && !Number(found.headers['x-amz-tagging-count']);
  if (found !== 'sealed') return false;
  return (
    Object.keys(await destination.s3.tagsOf(destination.bucket, object.key, object.version.versionId)).length === 0
  );
}

async function send(task: PropertyTask, found: Lookup, skipsTags: boolean): Promise<void> {
  const { destination, object } = task;
  const { version } = object;
  const reload = async (): Promise<ObjectVersion> => {
    const current = await task.confirm();
    return current.kind === 'object' ? current : version;
  };
  if (typeof found === 'object') return updateOnMinio({ ...task, reload, skipsTags }, found);
  const unsent = unsentChanges(version).filter((property) => property !== 'tags' || !skipsTags);
  if (found === 'sealed') return putProperties(destination, object, version.versionId, unsent);
  // There is nothing to compare with, for example because the credentials may write but not read. So the change is sent
  // without comparing.
  if (found === 'absent' || found === 'unknown')
    await (object.encryption === undefined
      ? copyOntoItself(destination, object)
      : putProperties(destination, object, version.versionId, unsent));
}
