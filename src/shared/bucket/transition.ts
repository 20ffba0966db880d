/** Which versions the lifecycle rules of a bucket transition to a tier, and when. */
import { fits, midnightAfter, type DatedVersion } from './expiry.js';
import type { LifecycleRule } from './lifecycle.js';

/** The enabled rules that have a transition. */
export function transitionRules(rules: readonly LifecycleRule[]): readonly LifecycleRule[] {
  return rules.filter((rule) => rule.isEnabled && tiersOfRule(rule).length > 0);
}

export function tiersOfRule({ transitions, noncurrentTransitions }: LifecycleRule): string[] {
  return [...transitions, ...noncurrentTransitions].map(({ tier }) => tier);
}

/** True if a write to the key can make a version due for transition immediately. */
export function transitionsAtOnce(rules: readonly LifecycleRule[], key: string, nowMs: number): boolean {
  return rules.some(
    ({ filter, transitions, noncurrentTransitions }) =>
      key.startsWith(filter.prefix ?? '') &&
      [...transitions, ...noncurrentTransitions].some(({ days = 0, dateMs = 0 }) => days === 0 && dateMs <= nowMs),
  );
}

/**
 * The tier for `versions[index]`; undefined if no transition is due. If several transitions are due, the one that
 * became due first applies.
 * @param versions all versions of the key, newest first
 */
export function dueTier(
  rules: readonly LifecycleRule[],
  { key, versions, index }: { key: string; versions: readonly DatedVersion[]; index: number },
  nowMs: number,
  dayMs: number,
): string | undefined {
  const version = versions[index];
  // A noncurrent version's age counts from the time when the next newer version was written.
  const sinceMs = versions[Math.max(index - 1, 0)]?.modTimeMs ?? 0;
  if (version === undefined || version.isDeleteMarker || sinceMs <= 0) return undefined;
  let first: { readonly tier: string; readonly dueMs: number } | undefined;
  for (const { filter, transitions, noncurrentTransitions } of rules) {
    if (!key.startsWith(filter.prefix ?? '')) continue;
    const actions =
      index === 0 ? transitions : noncurrentTransitions.filter(({ newerVersions = 0 }) => index > newerVersions);
    for (const { tier, days = 0, dateMs } of actions) {
      // Zero days means now, even if the version is dated in the future because its writer's clock was ahead.
      const dueMs = dateMs ?? (days === 0 ? 0 : midnightAfter(sinceMs, days, dayMs));
      if (dueMs <= nowMs && dueMs < (first?.dueMs ?? Infinity) && fits(filter, version)) first = { tier, dueMs };
    }
  }
  return first?.tier;
}
