/** What each tier holds, as of the last scan cycle. */
import type { TierUsage } from '../../shared/format/index.js';
import type { AdminContext } from './context.js';

export const NO_TIER_USAGE: TierUsage = { size: 0, versions: 0, objects: 0 };

/** Data that is not on a remote tier counts as STANDARD. */
export function usageByTier(healing: AdminContext['healing']): Map<string, TierUsage> {
  const totals = new Map<string, TierUsage>();
  for (const bucket of healing.usage().buckets.values()) {
    totals.set('STANDARD', sumUsage(totals.get('STANDARD'), bucket));
    for (const [name, usage] of bucket.tiers ?? []) {
      totals.set(name, sumUsage(totals.get(name), usage));
      totals.set('STANDARD', sumUsage(totals.get('STANDARD'), usage, -1));
    }
  }
  return totals;
}

export function sumUsage(a: TierUsage = NO_TIER_USAGE, b: TierUsage, sign = 1): TierUsage {
  return {
    size: a.size + sign * b.size,
    versions: a.versions + sign * b.versions,
    objects: a.objects + sign * b.objects,
  };
}
