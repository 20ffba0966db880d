/** Whether lifecycle rules can have removed the version that a key had at an earlier time. */
import { getOrInsert } from '../../../shared/base/index.js';
import type { LifecycleRule } from '../../../shared/bucket/index.js';
import { isS3Error, isUnsupported, type S3 } from '../../../shared/client/index.js';
import { getLifecycle, type BucketRules } from './stored.js';

const DAY_MS = 86_400_000;

const known = new WeakMap<S3, Map<string, Promise<BucketRules | 'denied'>>>();

/**
 * Returns a bucket's lifecycle rules, or `denied` if the user may not read them. The result is cached for each client
 * and bucket. A server without lifecycle support has no rules.
 */
export function rulesOf(s3: S3, bucket: string): Promise<BucketRules | 'denied'> {
  const ofServer = known.get(s3) ?? new Map<string, Promise<BucketRules | 'denied'>>();
  known.set(s3, ofServer);
  return getOrInsert(ofServer, bucket, () =>
    getLifecycle(s3, bucket).catch((error: unknown) => {
      if (isS3Error(error) && error.status === 403) return 'denied' as const;
      if (!isUnsupported(error)) throw error;
      return { rules: [], updatedAt: undefined };
    }),
  );
}

interface History {
  readonly key: string;
  /** The number of versions and delete markers that the key has now. */
  readonly count: number;
  /** True if one of those versions was written at or before `atMs`, the time that `expiringRule` is asked about. */
  readonly hasOlder: boolean;
}

/** Returns a rule that may have removed the version that was current at `atMs`. */
export function expiringRule(
  { rules, updatedAt }: BucketRules,
  { key, count, hasOlder }: History,
  atMs: number,
  nowMs: number,
): LifecycleRule | undefined {
  // A rule counts its days from the time when a version became noncurrent. For the version that was current at `atMs`,
  // that was later than `atMs`, so it cannot have expired until at least those days have passed since `atMs`.
  const haveElapsed = (days = 0): boolean => nowMs - atMs >= days * DAY_MS;
  const areUnchanged = Date.parse(updatedAt ?? '') + 1000 <= atMs;
  return rules.find(({ isEnabled, filter, noncurrent, expiration, deleteMarkerDays }) => {
    if ((!isEnabled && areUnchanged) || !key.startsWith(filter.prefix ?? '')) return false;
    // Versions expire oldest first. So if a version from `atMs` or before still exists, the rule cannot have removed a
    // newer one that was current at `atMs`. That does not hold for a rule that selects versions by tag or size.
    const isSelective = filter.tags.length > 0 || (filter.sizeAbove ?? filter.sizeBelow) !== undefined;
    if (noncurrent !== undefined && (isSelective || !hasOlder))
      if (haveElapsed(noncurrent.days) && count > (noncurrent.newerVersions || -1)) return true;
    const removesAll =
      expiration?.allVersions === true || (deleteMarkerDays !== undefined && haveElapsed(deleteMarkerDays));
    return removesAll && !hasOlder;
  });
}
