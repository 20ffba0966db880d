/**
 * Decides which replication targets a change must reach, and what a target still lacks of a stored version. The
 * `after...` functions return the record to store after a change, with the status PENDING for each of those targets.
 *
 * A tombstone is a hidden record that stands for a deleted version until the deletion is replicated.
 */
import { findName, isPurged, nsToMs, NULL_VERSION_ID } from '../format/index.js';
import type { DeleteMarker, ObjectVersion, Version } from '../format/index.js';
import { replicationRules, type ReplicationRule } from './replication.js';
import {
  changeTimeNs,
  isExempt,
  isReplica,
  nextChangeTimeNs,
  purgeStatusOf,
  queuedTimeNs,
  receivedTimeNs,
  REPLICATED_PROPERTIES,
  replicationStatus,
  sentTimeNs,
  statusOf,
  tagRemovalNs,
  targetStatuses,
  tombstoneOf,
  unsentChanges,
  withChangeTime,
  withExemption,
  withQueuedTime,
  withStatus,
  withUnsentChanges,
  type ReplicatedProperty,
} from './replication-state.js';
import type { BucketSettings } from './settings.js';
import { siteArns } from './site-state.js';
import { lockOf } from './version-lock.js';
import { hasExcludedPrefix } from './versioning.js';

/** For each target, the enabled rule with the highest priority that matches. Undefined `tags` match every rule. */
export function decidingRules(
  settings: BucketSettings,
  key: string,
  tags: string | undefined,
  accepts: (rule: ReplicationRule) => boolean = () => true,
): ReplicationRule[] {
  const byArn = new Map<string, ReplicationRule>();
  let parsed: URLSearchParams | undefined;
  for (const rule of replicationRules(settings)) {
    if (!rule.isEnabled || !key.startsWith(rule.prefix) || !accepts(rule)) continue;
    if (
      tags !== undefined &&
      rule.tags.some(([name, value]) => (parsed ??= new URLSearchParams(tags)).get(name) !== value)
    )
      continue;
    if (rule.priority >= (byArn.get(rule.arn)?.priority ?? 0)) byArn.set(rule.arn, rule);
  }
  return byArn.size === 0 || hasExcludedPrefix(settings, key) ? [] : [...byArn.values()];
}

/** Form-encoded; empty for none, and for a delete marker. */
export function tagsOf(version: Version): string {
  return (version.kind === 'object' && findName(version.metaUser, 'x-amz-tagging')) || '';
}

/** A new object version, PENDING for the targets of its rules. A replica is never forwarded, which prevents loops. */
export function afterCreation(
  settings: BucketSettings,
  key: string,
  version: ObjectVersion,
  nowNs: bigint,
): ObjectVersion {
  if (isReplica(version)) return notForwarded(settings, key, version);
  return pendingFor(decidingRules(settings, key, tagsOf(version)), version, nowNs);
}

/**
 * Marks a new replica, or a delete marker of a lifecycle rule, as exempt from the targets that replicate existing
 * objects. After the next edit of the rules it would otherwise count as an existing object, and be sent to them.
 */
export function notForwarded<V extends Version>(settings: BucketSettings, key: string, version: V): V {
  const arns = [...new Set(replicationRules(settings).map(({ arn }) => arn))];
  const covered = arns.filter((arn) => isExistingFor(settings, key, version, arn));
  return covered.length === 0 ? version : withExemption(version, covered);
}

/** A new delete marker. @param tags of the version that it hides */
export function afterMarking(
  settings: BucketSettings,
  { key, tags }: { readonly key: string; readonly tags: string },
  marker: DeleteMarker,
  nowNs: bigint,
): DeleteMarker {
  const rules = decidingRules(settings, key, tags).filter(({ deleteMarkers }) => deleteMarkers);
  return isReplica(marker) ? marker : pendingFor(rules, marker, nowNs);
}

/** A version whose metadata a client changed in place. */
export function afterUpdate(
  settings: BucketSettings,
  key: string,
  { before, after }: { readonly before: ObjectVersion; readonly after: ObjectVersion },
  nowNs: bigint,
): ObjectVersion {
  // Setting a legal hold again counts as a change, so that it overrides a concurrent release on another site. Other
  // repeated values do not count, because they could undo a later change there.
  const isHeldAgain =
    lockOf(after.metaUser).legalHold === 'ON' && changeTimeNs(before, 'legalHold') !== changeTimeNs(after, 'legalHold');
  const changed = REPLICATED_PROPERTIES.filter(
    (property) => valueOf(before, property) !== valueOf(after, property) || (property === 'legalHold' && isHeldAgain),
  );
  if (changed.length === 0 && before.modTimeNs === after.modTimeNs) return after;
  const rules = decidingRules(settings, key, tagsOf(after)).filter(
    ({ replicaModifications }) => replicaModifications || !isReplica(after),
  );
  if (rules.length === 0) return after;
  let metaSys = withUnsentChanges(after.metaSys, [...unsentChanges(before), ...changed]);
  for (const property of changed)
    metaSys = withChangeTime(metaSys, property, nextChangeTimeNs(before, property, nowNs, tagsOf(after)));
  return pendingFor(rules, { ...after, metaSys }, nowNs);
}

function valueOf(version: ObjectVersion, property: ReplicatedProperty): string {
  return property === 'tags' ? tagsOf(version) : JSON.stringify(lockOf(version.metaUser)[property] ?? '');
}

/** The tombstone that replaces a version whose permanent deletion must reach a target; otherwise undefined. */
export function afterDeletion(
  settings: BucketSettings,
  key: string,
  version: Version,
  nowNs: bigint,
): DeleteMarker | undefined {
  // The deletion goes to the targets whose rules match now, and also to those for which the version has a replication
  // status. Their rules may no longer match because of a tag filter: the tags may have changed since the version was
  // sent, and a delete marker has no tags.
  const matching = decidingRules(settings, key, tagsOf(version));
  const sent = decidingRules(settings, key, undefined, ({ arn }) => statusOf(version, arn) !== undefined);
  const rules = [...matching, ...sent.filter(({ arn }) => !matching.some((rule) => rule.arn === arn))];
  const arns = rules.filter(({ deletes }) => deletes).map(({ arn }) => arn);
  // Never date the deletion before the version, which may come from a site whose clock is ahead.
  const deletedNs = nowNs > version.modTimeNs ? nowNs : version.modTimeNs;
  return arns.length === 0 ? undefined : tombstoneOf(version, new Map(arns.map((arn) => [arn, 'PENDING'])), deletedNs);
}

/**
 * Like `afterDeletion`, for a deletion that came from another site. With three or more sites it is forwarded, because
 * this site may have sent the version to a third site after the deletion had already arrived there.
 */
export function afterSiteDeletion(settings: BucketSettings, version: Version, nowNs: bigint): DeleteMarker | undefined {
  const arns = siteArns(settings);
  if (arns.length < 2) return undefined;
  const statuses = new Map(arns.map((arn) => [arn, 'PENDING'] as const));
  if (version.versionId !== NULL_VERSION_ID) return tombstoneOf(version, statuses, nowNs);
  // The forwarded deletion must not remove a null version that was written later, so its date matters. The time of the
  // original deletion is unknown, so date it to the deleted version's own modification time.
  return withQueuedTime(tombstoneOf(version, statuses, version.modTimeNs), nowNs);
}

function pendingFor<V extends Version>(rules: readonly ReplicationRule[], version: V, nowNs: bigint): V {
  return rules.reduce((marked, { arn }) => withStatus(marked, arn, 'PENDING', nowNs), version);
}

/** True for a deleted version whose deletion a target of the bucket's rules has not received. */
export function awaitsDeletion(settings: Pick<BucketSettings, 'documents'>, version: Version): boolean {
  return replicationRules(settings).some(({ arn }) => isOpen(purgeStatusOf(version, arn)));
}

const isOpen = (status: string | undefined): boolean => status === 'PENDING' || status === 'FAILED';

/** True if the version's own state says that the target lacks it, a change of it, or its deletion. */
export function isPendingFor(version: Version, arn: string): boolean {
  return isOpen(isPurged(version.metaSys) ? purgeStatusOf(version, arn) : statusOf(version, arn));
}

/** False if the version has changed since it was read for replication (`sent`). It must then be sent again. */
export function isUnchanged(sent: Version, current: Version): boolean {
  if (isPurged(sent.metaSys) || isPurged(current.metaSys)) return isPurged(sent.metaSys) && isPurged(current.metaSys);
  return (
    sent.modTimeNs === current.modTimeNs &&
    tagRemovalNs(sent) === tagRemovalNs(current) &&
    REPLICATED_PROPERTIES.every((property) => changeTimeNs(sent, property) === changeTimeNs(current, property))
  );
}

/** Since when replication of this version to the target has been pending; undefined if nothing is pending. */
export function pendingSinceMs(
  settings: BucketSettings,
  key: string,
  version: Version,
  arn: string,
): number | undefined {
  if (isPendingFor(version, arn)) {
    const times = isPurged(version.metaSys)
      ? [queuedTimeNs(version) ?? sentTimeNs(version) ?? version.modTimeNs]
      : REPLICATED_PROPERTIES.map((property) => changeTimeNs(version, property));
    return Math.max(...times.map(nsToMs));
  }
  if (statusOf(version, arn) !== undefined || !isExistingFor(settings, key, version, arn)) return undefined;
  const rulesMs = settings.updatedMs.get('ReplicationConfigXML') ?? 0;
  const arrivedMs = nsToMs(receivedTimeNs(version) ?? version.modTimeNs);
  // The version has no status for this target, but a rule for existing objects covers it. A version that a client wrote
  // here is always sent. A replica, or a delete marker that a lifecycle rule created, is sent only if it is older than
  // the last change of the replication rules. A delete marker counts as written by a client if it has a status for
  // another target. Comparing times would miss such a marker, because it may be dated in the future.
  const isByClient = !isReplica(version) && (version.kind === 'object' || replicationStatus(version) !== undefined);
  // A replica with a status for another target may hold a change that a client made here. Treat it as older than the
  // rules: its time of arrival is unreliable, because each later update from a peer overwrites that time.
  const isOlder = arrivedMs <= rulesMs || targetStatuses(version).size > 0;
  return isByClient || (isOlder && !isExempt(version, arn)) ? Math.max(rulesMs, arrivedMs) : undefined;
}

/** True if a rule for existing objects covers the version. */
export function isExistingFor(settings: BucketSettings, key: string, version: Version, arn: string): boolean {
  if (isPurged(version.metaSys)) return false;
  const tags = version.kind === 'delete-marker' && statusOf(version, arn) !== undefined ? undefined : tagsOf(version);
  const [rule] = decidingRules(settings, key, tags, (one) => one.arn === arn && one.existingObjects);
  return rule !== undefined && (version.kind === 'object' || rule.deleteMarkers);
}
