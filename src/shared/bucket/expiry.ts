/** Lifecycle expiration: which versions of an object expire, and when. */
import { findName, nsToMs, type Version } from '../format/index.js';
import { bucketLifecycle } from './lifecycle-xml.js';
import type { LifecycleFilter, LifecycleRule } from './lifecycle.js';
import type { BucketSettings } from './settings.js';

/** The length of a lifecycle day. Tests use shorter days. */
export const DAY_MS = 24 * 3_600_000;

export interface DatedVersion {
  readonly modTimeMs: number;
  readonly isDeleteMarker: boolean;
  /** `size` and `tags` may be lazy getters: they are read only after a rule's due time has been checked. */
  readonly size: number;
  readonly tags: ReadonlyMap<string, string>;
  /** True while a replication target lacks the version: it does not expire until then. */
  readonly awaitsReplication?: boolean;
  /**
   * For a delete marker: it must not expire before this time, because a version that it hides may still be replicated.
   */
  readonly keptUntilMs?: number;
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

/** Builds a DatedVersion from a version's metadata. */
export function datedVersion(version: Version): DatedVersion {
  const { modTimeNs } = version;
  if (version.kind === 'delete-marker')
    return { modTimeMs: nsToMs(modTimeNs), isDeleteMarker: true, size: 0, tags: new Map() };
  // Tags are stored form-encoded, as in the header.
  const tags = new Map(new URLSearchParams(findName(version.metaUser, 'x-amz-tagging') ?? ''));
  return { modTimeMs: nsToMs(modTimeNs), isDeleteMarker: false, size: version.size, tags };
}

export interface Expiry<V extends DatedVersion = DatedVersion> {
  readonly version: V;
  readonly ruleId: string;
  readonly dueMs: number;
  /**
   * What is deleted. `object`: an ordinary delete, which leaves a delete marker in a versioned bucket. `version`: this
   * version, permanently. `all versions`: every version of the key, permanently.
   */
  readonly takes: 'object' | 'version' | 'all versions';
}

/**
 * The expirations that are due at `nowMs`, or all of them, due or not, if `nowMs` is undefined; earliest first.
 * `versions` is every version of the key, newest first.
 */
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
      if (version.isDeleteMarker && (version.keptUntilMs ?? 0) > (nowMs ?? Infinity)) continue;
      if (!affected.some((one) => one.awaitsReplication === true)) found.push({ version, ruleId: rule.id, ...plan });
    }
    // A version that expires in this pass does not count among the newer versions to retain.
    if (index > 0 && (nowMs === undefined || found.length === before)) newerCount++;
  }
  return found.sort((a, b) => a.dueMs - b.dueMs);
}

/**
 * The versions to delete now, each once. The oldest comes first: if the work is interrupted, the newer version that
 * made the others due still exists, so the next pass finds the rest.
 */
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

/** When a multipart upload started at `startedMs` is aborted; Infinity if no rule applies. */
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
  // The age of a version without a modification time is unknown.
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

/** The maximum Date value. Due times are capped at it, because some rules use a huge number of days to mean "never". */
const LAST_MS = 8.64e15;

/** The UTC midnight after `days` full days have passed; `ms` itself for 0 days. */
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
