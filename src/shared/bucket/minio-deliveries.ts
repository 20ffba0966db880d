/**
 * MinIO dates neither a removal of tags nor the tags that mts sets there. So its report of a removal looks like a late
 * request, and another site's earlier change can replace a later change there. The site that delivered a change therefore
 * records that, and reads the version on MinIO again in both cases.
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

/** Undefined unless this server has delivered the current tags to that target. */
export function tagDelivery(version: Version, arn: string): Delivery | undefined {
  const delivery = deliveriesOf(version).get(arn);
  return delivery?.tagsNs === changeTimeNs(version, 'tags') ? delivery : undefined;
}

/** True if only a client can have removed the tags on that target. Another MinIO target that lacks them can clear them. */
export function holdsOwnTags(version: Version, arn: string): boolean {
  const lacksTags = (one: string): boolean => isPendingFor(version, one) && tagDelivery(version, one) === undefined;
  const isUnderWay = unsentChanges(version).includes('tags') && [...targetStatuses(version).keys()].some(lacksTags);
  const isDoubtful = [...targetStatuses(version).keys()].some(
    (one) => tagDelivery(version, one)?.isConfirmed === false,
  );
  return tagDelivery(version, arn) !== undefined && !isDoubtful && !isUnderWay;
}

/** Pending without a change of its own, so that the transfer only reads the version, and weakens nothing. */
function pendingCheck<V extends Version>(version: V, arns: readonly string[]): V {
  if (arns.length === 0) return version;
  const listed = { ...version, metaSys: withUnsentChanges(version.metaSys, unsentChanges(version)) };
  return arns.reduce((marked, arn) => withStatus(marked, arn, 'PENDING'), listed);
}

/** A version that a source has updated. A report of no tags is checked on the targets that have received these. */
export function afterReplicaUpdate(before: ObjectVersion, after: ObjectVersion): ObjectVersion {
  if (tagRemovalNs(after) === undefined || tagRemovalNs(after) === tagRemovalNs(before)) return after;
  return pendingCheck(
    after,
    [...targetStatuses(after).keys()].filter((arn) => tagDelivery(after, arn)?.isConfirmed),
  );
}

/**
 * The version after a client has removed its tags on MinIO. The removal directly follows them, so any other change wins.
 * MinIO sends it to the other MinIO targets itself.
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
  /** The target is a site, which may have sent an earlier change to the others until now. */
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
    // A transfer to another site can have ended during this one, which then confirms nothing.
    const isSettled =
      tagsNs !== known?.tagsNs || (!keepsOtherTags && deliveriesOf(sent).get(arn)?.isConfirmed === false);
    deliveries.set(arn, { tagsNs, isConfirmed: isSettled || known?.isConfirmed === true });
  }
  return withDeliveries(current, deliveries);
}

/** Once the last target has a change, no site has an earlier one to send. The unconfirmed deliveries are then checked. */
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
