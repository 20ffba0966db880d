/**
 * Keeps the tags of a version consistent with MinIO replication targets. MinIO records no time for a removal of tags,
 * or for tags that mts sets there. So its report of a removal looks the same as a delayed old request, and an older
 * change from another site can overwrite a newer one there.
 *
 * Each site therefore records which tags it has delivered to which MinIO target. In both cases it then reads the
 * version on MinIO again, to see what really happened.
 *
 * A delivery is confirmed unless an older change from another site may have overwritten it on the target. A check is
 * such a second read.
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
 * False while another target still lacks them, because a MinIO target without the tags can clear them on the others.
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
 * If the update from a source reports that there are no tags, schedules a check of the targets that received the tags.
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
 * after the tags, and any other change wins. It counts as delivered, because MinIO sends it to the other MinIO targets.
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
  /** The target is a peer site. Until this transfer, it may have been sending an older change to the other targets. */
  readonly isSite: boolean;
  /** The target has other tags, which the transfer has left as they are. */
  readonly keepsOtherTags: boolean;
}

/** The version with the record of a successful transfer. */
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
