/** What of an object is due by the rules of its bucket. */
import { findName, nsToMs, type Version } from '../format/index.js';
import { bucketLifecycle } from './lifecycle-xml.js';
import type { LifecycleFilter, LifecycleRule } from './lifecycle.js';
import type { BucketSettings } from './settings.js';

/** How long a day of the rules lasts. Trials of rules have shorter ones. */
export const DAY_MS = 24 * 3_600_000;

export interface DatedVersion {
  readonly modTimeMs: number;
  readonly isDeleteMarker: boolean;
  /** This and the tags are looked at only where the time has come. */
  readonly size: number;
  readonly tags: ReadonlyMap<string, string>;
  /** True while a replication target lacks the version: it does not expire until then. */
  readonly awaitsReplication?: boolean;
}

/**
 * The lifecycle rules that are in effect. In a bucket with object lock, actions that delete all versions of a key do
 * nothing, as with MinIO, even if they were configured before the lock. Throws what `bucketLifecycle` throws.
 */
export function expiryRules(
  settings: Pick<BucketSettings, 'documents' | 'objectLockEnabled'>,
): readonly LifecycleRule[] {
  const rules = bucketLifecycle(settings)?.rules ?? [];
  if (!settings.objectLockEnabled) return rules;
  return rules.map((rule) =>
    rule.deleteMarkerDays === undefined && rule.expiration?.allVersions !== true
      ? rule
      : {
          ...rule,
          deleteMarkerDays: undefined,
          expiration: rule.expiration?.allVersions === true ? undefined : rule.expiration,
        },
  );
}

/** A version as its metadata tells of it. */
export function datedVersion(version: Version): DatedVersion {
  const { modTimeNs } = version;
  if (version.kind === 'delete-marker')
    return { modTimeMs: nsToMs(modTimeNs), isDeleteMarker: true, size: 0, tags: new Map() };
  // Kept form-encoded, as the header has them.
  const tags = new Map(new URLSearchParams(findName(version.metaUser, 'x-amz-tagging') ?? ''));
  return { modTimeMs: nsToMs(modTimeNs), isDeleteMarker: false, size: version.size, tags };
}

export interface Expiry<V extends DatedVersion = DatedVersion> {
  readonly version: V;
  readonly ruleId: string;
  readonly dueMs: number;
  /** object: deleted as clients do it, which leaves a delete marker where the bucket keeps versions. */
  readonly takes: 'object' | 'version' | 'all versions';
}

/** Whatever goes at some time, or only what is due at the time given; soonest first. `versions` are all of the key, newest first. */
export function expiries<V extends DatedVersion>(
  rules: readonly LifecycleRule[],
  key: string,
  versions: readonly V[],
  nowMs?: number,
  dayMs = DAY_MS,
): Expiry<V>[] {
  const found: Expiry<V>[] = [];
  const ofKey = rules.filter(({ isEnabled, filter }) => isEnabled && key.startsWith(filter.prefix ?? ''));
  if (ofKey.length === 0) return found;
  let newerCount = 0;
  for (const [index, version] of versions.entries()) {
    const before = found.length;
    for (const rule of ofKey) {
      const plan =
        index === 0 ? planOfCurrent(rule, versions, dayMs) : planOfOlder(rule, versions, { index, newerCount, dayMs });
      if (plan === undefined || plan.dueMs >= (nowMs ?? Infinity) || !fits(rule.filter, version)) continue;
      const affected = plan.takes === 'all versions' ? versions : [version];
      if (!affected.some((one) => one.awaitsReplication === true)) found.push({ version, ruleId: rule.id, ...plan });
    }
    // What goes with the same walk is none of the newer versions that are to stay.
    if (index > 0 && (nowMs === undefined || found.length === before)) newerCount++;
  }
  return found.sort((a, b) => a.dueMs - b.dueMs);
}

/** What is to be removed now: each version once, older ones first, so that work that is cut off begins again. */
export function dueNow<V extends DatedVersion>(
  rules: readonly LifecycleRule[],
  key: string,
  versions: readonly V[],
  nowMs: number,
  dayMs = DAY_MS,
): Expiry<V>[] {
  const due = expiries(rules, key, versions, nowMs, dayMs);
  if (due.length === 0) return due;
  const whole = due.find(({ takes }) => takes === 'all versions');
  const soonest = new Map(due.toReversed().map((expiry) => [expiry.version, expiry]));
  return versions
    .flatMap((version): Expiry<V>[] => {
      if (whole !== undefined) return [{ ...whole, version }];
      const first = soonest.get(version);
      return first === undefined ? [] : [first];
    })
    .reverse();
}

/** When an upload in parts is given up that began then; Infinity where no rule says so. */
export function uploadDueMs(rules: readonly LifecycleRule[], key: string, startedMs: number, dayMs = DAY_MS): number {
  const days = rules
    .filter(({ isEnabled, filter }) => isEnabled && key.startsWith(filter.prefix ?? ''))
    .map(({ abortUploadDays = Infinity }) => abortUploadDays);
  return midnightAfter(startedMs, Math.min(...days), dayMs);
}

type Plan = Pick<Expiry, 'dueMs' | 'takes'>;

function planOfCurrent(
  { expiration = {}, deleteMarkerDays }: LifecycleRule,
  [current, older]: readonly DatedVersion[],
  dayMs: number,
): Plan | undefined {
  // Of what has no time nobody knows how old it is.
  if (current === undefined || current.modTimeMs <= 0) return undefined;
  const { modTimeMs } = current;
  const { days, dateMs } = expiration;
  if (current.isDeleteMarker) {
    const isAlone = older === undefined;
    if (isAlone && expiration.deleteMarker === true) return { dueMs: modTimeMs, takes: 'version' };
    const soonest = Math.min(deleteMarkerDays ?? Infinity, isAlone ? (days ?? Infinity) : Infinity);
    return soonest === Infinity
      ? undefined
      : { dueMs: midnightAfter(modTimeMs, soonest, dayMs), takes: isAlone ? 'version' : 'all versions' };
  }
  if (dateMs !== undefined) return { dueMs: dateMs, takes: 'object' };
  if (days === undefined) return undefined;
  return {
    dueMs: midnightAfter(modTimeMs, days, dayMs),
    takes: expiration.allVersions === true ? 'all versions' : 'object',
  };
}

function planOfOlder(
  { noncurrent }: LifecycleRule,
  versions: readonly DatedVersion[],
  { index, newerCount, dayMs }: { readonly index: number; readonly newerCount: number; readonly dayMs: number },
): Plan | undefined {
  const replacedMs = versions[index - 1]?.modTimeMs ?? 0;
  if (noncurrent === undefined || replacedMs <= 0 || newerCount < (noncurrent.newerVersions ?? 0)) return undefined;
  return { dueMs: midnightAfter(replacedMs, noncurrent.days ?? 0, dayMs), takes: 'version' };
}

/** The last that a Date can tell: rules name days beyond it for never. */
const LAST_MS = 8.64e15;

/** The midnight in UTC that ends the last of these whole days; without days the time itself. */
export function midnightAfter(ms: number, days: number, dayMs: number): number {
  if (days === 0 || days === Infinity) return days === 0 ? ms : days;
  return Math.min(Math.floor(ms / dayMs + days + 1) * dayMs, LAST_MS);
}

export function fits({ tags, sizeAbove, sizeBelow }: LifecycleFilter, version: DatedVersion): boolean {
  // A delete marker has no size.
  if (!version.isDeleteMarker) {
    if (sizeAbove !== undefined && sizeAbove > 0 && version.size <= sizeAbove) return false;
    if (sizeBelow !== undefined && sizeBelow > 0 && version.size >= sizeBelow) return false;
  }
  return tags.every(([key, value]) => version.tags.get(key) === value);
}
