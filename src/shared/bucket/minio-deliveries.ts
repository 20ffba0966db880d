/**
 * Keeps the tags of a version consistent with MinIO replication targets. MinIO records no time for a removal of tags,
 * or for tags that mts sets there. That causes two problems:
 * - When MinIO replicates a version's metadata without tags, a client may have removed the tags there, or the request
 *   may be a delayed one from before the tags arrived. The two cases look the same.
 * - On MinIO, an older change from another site can overwrite a newer change from this site.
 *
 * Each site therefore records in the version which tags it has sent to which MinIO target. Such a record is a
 * "delivery". It is "confirmed" unless an older change from another site may have overwritten the tags on the target.
 *
 * When either problem may have occurred, the site reads the version on MinIO again to see which tags it really has.
 * Such a read is a "check". A "transfer" is one attempt to replicate the version to one target.
 */
import type { ObjectVersion, Version } from '../format/index.js';
import {
  changeTimeNs,
  deliveriesOf,
  tagRemovalNs,
  targetStatuses,
  unsentChanges,
  withDeliveries,
  withStatus,
  withUnsentChanges,
  type Delivery,
} from './replication-state.js';
import { afterUpdate, isPendingFor } from './replication-work.js';
import type { BucketSettings } from './settings.js';

/**
 * The record of the delivery to the target `arn`; undefined unless this server has delivered the current tags there.
 */
export function tagDelivery(version: Version, arn: string): Delivery | undefined {
  const delivery = deliveriesOf(version).get(arn);
  return delivery?.tagsNs === changeTimeNs(version, 'tags') ? delivery : undefined;
}

/**
 * True if the target is known to have received the current tags, so that only a client can have removed them there.
 * False while any target still lacks the tags or has an unconfirmed delivery, because a MinIO target without the tags
 * can clear them on the other targets by its own replication.
 */
export function holdsOwnTags(version: Version, arn: string): boolean {
  const lacksTags = (one: string): boolean => isPendingFor(version, one) && tagDelivery(version, one) === undefined;
  const isUnderWay = unsentChanges(version).includes('tags') && [...targetStatuses(version).keys()].some(lacksTags);
  const isDoubtful = [...targetStatuses(version).keys()].some(
    (one) => tagDelivery(version, one)?.isConfirmed === false,
  );
  return tagDelivery(version, arn) !== undefined && !isDoubtful && !isUnderWay;
}

/**
 * Schedules a check of these targets: sets the version's status for each to PENDING, but lists no new changed property.
 * The next transfer then has nothing to send, and only reads the version on the target to compare its tags.
 */
function pendingCheck<V extends Version>(version: V, arns: readonly string[]): V {
  if (arns.length === 0) return version;
  const listed = { ...version, metaSys: withUnsentChanges(version.metaSys, unsentChanges(version)) };
  return arns.reduce((marked, arn) => withStatus(marked, arn, 'PENDING'), listed);
}

/**
 * Call it after applying a metadata update from a replication source. If the update has newly reported that the source
 * has no tags, schedules a check of the targets that have a confirmed delivery of the current tags.
 */
export function afterReplicaUpdate(before: ObjectVersion, after: ObjectVersion): ObjectVersion {
  if (tagRemovalNs(after) === undefined || tagRemovalNs(after) === tagRemovalNs(before)) return after;
  return pendingCheck(
    after,
    [...targetStatuses(after).keys()].filter((arn) => tagDelivery(after, arn)?.isConfirmed),
  );
}

/**
 * The version after a client has removed its tags on MinIO. The removal's real time is unknown, so it is dated just
 * after the time when the tags were set. Any other change of the tags then wins over it. The removal is recorded as
 * delivered to the MinIO targets that had the tags, because MinIO replicates it to them itself.
 */
export function afterTagRemoval(settings: BucketSettings, key: string, before: ObjectVersion): ObjectVersion {
  const metaUser = new Map([...before.metaUser].filter(([name]) => name.toLowerCase() !== 'x-amz-tagging'));
  const after = afterUpdate(settings, key, { before, after: { ...before, metaUser } }, changeTimeNs(before, 'tags'));
  const deliveries = deliveriesOf(before);
  for (const arn of deliveries.keys())
    if (tagDelivery(before, arn) !== undefined)
      deliveries.set(arn, { tagsNs: changeTimeNs(after, 'tags'), isConfirmed: true });
  return withDeliveries(after, deliveries);
}

export interface Transfer {
  /** The version as it was read for the transfer. */
  readonly sent: Version;
  readonly arn: string;
  readonly isMinio: boolean;
  /**
   * The target is a peer in site replication. Until this transfer reached it, that peer may have been sending an older
   * change to the other targets, so their deliveries become unconfirmed.
   */
  readonly isSite: boolean;
  /** The target's tags differ from the version's tags here, and the transfer has left them as they are. */
  readonly keepsOtherTags: boolean;
}

/** The version with its deliveries updated after a successful transfer. */
export function afterTransfer(current: Version, { sent, arn, isMinio, isSite, keepsOtherTags }: Transfer): Version {
  if (current.kind !== 'object') return current;
  const [unsent, deliveries] = [unsentChanges(sent), deliveriesOf(current)];
  const isCheck = unsent.every((property) => property === 'tags' && tagDelivery(sent, arn) !== undefined);
  if (!isCheck && (isSite || tagRemovalNs(current) !== undefined))
    for (const [one, delivery] of deliveries) if (one !== arn) deliveries.set(one, { ...delivery, isConfirmed: false });
  const known = deliveries.get(arn);
  if (isMinio && (known !== undefined || !isCheck)) {
    const tagsNs = unsent.includes('tags') ? changeTimeNs(sent, 'tags') : (known?.tagsNs ?? 0n);
    // Sending new tags confirms the delivery. So does a check that found no other tags on the target, but only if the
    // delivery was already unconfirmed when the check began (in `sent`): an earlier check may have missed an overwrite.
    const isSettled =
      tagsNs !== known?.tagsNs || (!keepsOtherTags && deliveriesOf(sent).get(arn)?.isConfirmed === false);
    deliveries.set(arn, { tagsNs, isConfirmed: isSettled || known?.isConfirmed === true });
  }
  return withDeliveries(current, deliveries);
}

/**
 * Schedules a check of the unconfirmed deliveries once every target has received the change. Only then is it certain
 * that no other site can still overwrite them with an older change.
 */
export function afterLastTransfer(sent: Version, completed: Version): Version {
  const statuses = targetStatuses(completed);
  if (unsentChanges(sent).length === 0 || [...statuses.values()].some((status) => status !== 'COMPLETED'))
    return completed;
  const deliveries = deliveriesOf(completed);
  return pendingCheck(
    completed,
    [...statuses.keys()].filter((arn) => deliveries.get(arn)?.isConfirmed === false),
  );
}
