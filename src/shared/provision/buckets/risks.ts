/**
 * The changes that can expire, lock or publish the existing objects of a bucket.
 *
 * Applying a provisioning file makes such a change only with the operator's confirmation.
 */
import { lifecycleFromJson, type LifecycleRule } from '../../bucket/index.js';
import { SchemaError } from '../../encoding/index.js';
import { unordered } from '../documents.js';
import type { Entries, Json } from '../types.js';
import { opensAccess } from './anonymous.js';
import { rulesOf } from './settings.js';

type Settings = Entries['buckets'];

/**
 * Parses the rules of a lifecycle configuration. It skips a rule that a server has stored but that would be invalid in
 * a provisioning file.
 */
export const lifecycleRules = (lifecycle?: Json): readonly LifecycleRule[] =>
  rulesOf(lifecycle).flatMap((rule) => {
    try {
      return lifecycleFromJson(JSON.stringify({ Rules: [rule] })).rules;
    } catch (error) {
      if (error instanceof SchemaError) return [];
      throw error;
    }
  });

/**
 * One deleting action of a lifecycle rule. Its thresholds are numbers such as days, a date or a count of versions to
 * keep. A higher threshold deletes less.
 */
interface Deletion {
  readonly rule: LifecycleRule;
  readonly action: string;
  readonly thresholds: readonly number[];
}

function deletionsOf(rules: readonly LifecycleRule[]): Deletion[] {
  return rules.flatMap((rule) => {
    const { expiration, noncurrent, deleteMarkerDays } = rule;
    const actions = {
      days: expiration?.days && [expiration.days, expiration.allVersions ? 0 : 1],
      date: expiration?.dateMs !== undefined && [expiration.dateMs],
      noncurrent: noncurrent && [noncurrent.days ?? 0, noncurrent.newerVersions ?? 0],
      belowMarker: deleteMarkerDays && [deleteMarkerDays],
    };
    return Object.entries(actions).flatMap(([action, thresholds]) =>
      rule.isEnabled && thresholds ? { rule, action, thresholds } : [],
    );
  });
}

const deletesNoMore = (next: Deletion, old: Deletion): boolean =>
  old.thresholds.every((threshold, index) => threshold <= (next.thresholds[index] ?? 0));

function covers(old: Deletion, next: Deletion): boolean {
  const [{ prefix = '', ...conditions }, { prefix: nextPrefix = '', ...nextConditions }] = [
    old.rule.filter,
    next.rule.filter,
  ];
  return (
    old.action === next.action &&
    nextPrefix.startsWith(prefix) &&
    deletesNoMore(next, old) &&
    JSON.stringify(conditions) === JSON.stringify(nextConditions)
  );
}

/**
 * True if the new rules may delete versions that an old rule protected. MinIO obeys only the first matching rule that
 * keeps a number of versions, so that rule shields the versions from all later ones.
 */
function uncoversVersions(old: readonly Deletion[], next: readonly Deletion[]): boolean {
  const [before = [], after = []] = [old, next].map((all) =>
    all.filter(({ action, thresholds }) => action === 'noncurrent' && thresholds[1]),
  );
  const textOf = (all: readonly Deletion[]): string =>
    JSON.stringify(all.map(({ rule, thresholds }) => [rule.filter, thresholds]));
  const overlap = (a = '', b = ''): boolean => a.startsWith(b) || b.startsWith(a);
  return (
    textOf(before) !== textOf(after) &&
    after.some((one) =>
      before.some((other) => overlap(one.rule.filter.prefix, other.rule.filter.prefix) && !deletesNoMore(one, other)),
    )
  );
}

/** True if some keys lose their versioning. */
export function reducesVersioning(
  { versioning: before = {} }: Settings,
  { versioning: after = before }: Settings,
): boolean {
  const excluded = new Set(rulesOf(before, 'ExcludedPrefixes').map(({ Prefix }) => Prefix));
  return (
    before['Status'] === 'Enabled' &&
    (after['Status'] !== 'Enabled' || rulesOf(after, 'ExcludedPrefixes').some(({ Prefix }) => !excluded.has(Prefix)))
  );
}

/** Why a change needs a confirmation if the bucket has objects. */
export function risksOf(before: Settings, after: Settings): string[] {
  const [old, next] = [deletionsOf(lifecycleRules(before.lifecycle)), deletionsOf(lifecycleRules(after.lifecycle))];
  const [oldLock = {}, lock = {}] = [before.objectLock, after.objectLock];
  const isLocking = unordered(oldLock) !== unordered(lock) && ('Rule' in lock || !('ObjectLockEnabled' in oldLock));
  const isExpiring = !next.every((deletion) => old.some((one) => covers(one, deletion))) || uncoversVersions(old, next);
  // A stored rule that `lifecycleRules` could not parse counts as deleting, because the server still applies it.
  const mayDelete = next.length > 0 || lifecycleRules(after.lifecycle).length < rulesOf(after.lifecycle).length;
  return [
    isExpiring && 'the lifecycle rules can expire existing objects',
    reducesVersioning(before, after) &&
      mayDelete &&
      'without versioning, the lifecycle rules can delete objects permanently',
    isLocking && 'object lock on a bucket with objects cannot be undone',
    opensAccess(before.policy, after.policy) && 'the policy gives anonymous access to a bucket with objects',
  ].filter((reason) => reason !== false);
}
