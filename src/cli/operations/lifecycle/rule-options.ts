/** Builds or updates a lifecycle rule from flags. Omitted flags leave their fields unchanged. */
import { randomBytes } from 'node:crypto';
import type { LifecycleRule } from '../../../shared/bucket/index.js';

export interface RuleOptions {
  readonly isEnabled?: boolean | undefined;
  readonly prefix?: string | undefined;
  /** `key=value&key2=value2` */
  readonly tags?: string | undefined;
  readonly sizeAbove?: number | undefined;
  readonly sizeBelow?: number | undefined;
  readonly expireDays?: number | undefined;
  readonly expireDate?: Date | undefined;
  readonly expireDeleteMarker?: boolean | undefined;
  readonly expireAllVersions?: boolean | undefined;
  readonly noncurrentDays?: number | undefined;
  readonly noncurrentNewer?: number | undefined;
  readonly transitionDays?: number | undefined;
  readonly transitionTier?: string | undefined;
  readonly noncurrentTransitionDays?: number | undefined;
  readonly noncurrentTransitionTier?: string | undefined;
}

/** The ID has twenty letters and digits, as in mc. */
export const newRule = (options: RuleOptions): LifecycleRule =>
  changedRule(
    {
      id: [...randomBytes(20)].map((byte) => (byte % 32).toString(32)).join(''),
      isEnabled: true,
      filter: { tags: [] },
      isOldForm: false,
      transitions: [],
      noncurrentTransitions: [],
    },
    options,
  );

export function changedRule(rule: LifecycleRule, options: RuleOptions): LifecycleRule {
  const { filter, noncurrent } = rule;
  const { prefix = filter.prefix, tags, sizeAbove = filter.sizeAbove, sizeBelow = filter.sizeBelow } = options;
  const { noncurrentDays = noncurrent?.days, noncurrentNewer = noncurrent?.newerVersions } = options;
  const isFiltered = tags !== undefined || sizeAbove !== undefined || sizeBelow !== undefined;
  return {
    ...rule,
    isEnabled: options.isEnabled ?? rule.isEnabled,
    isOldForm: rule.isOldForm && !isFiltered,
    filter: {
      prefix: prefix === '' ? undefined : prefix,
      tags: tags === undefined ? filter.tags : tagsIn(tags),
      sizeAbove: sizeAbove === 0 ? undefined : sizeAbove,
      sizeBelow: sizeBelow === 0 ? undefined : sizeBelow,
    },
    expiration: expirationOf(rule.expiration, options),
    noncurrent:
      noncurrentDays === undefined && noncurrentNewer === undefined
        ? undefined
        : { days: noncurrentDays, newerVersions: noncurrentNewer },
    transitions: transitionsOf(rule.transitions, options.transitionDays, options.transitionTier),
    noncurrentTransitions: transitionsOf(
      rule.noncurrentTransitions,
      options.noncurrentTransitionDays,
      options.noncurrentTransitionTier,
    ),
  };
}

/** Days, date and delete marker expiration are mutually exclusive: the requested one replaces the others. */
function expirationOf(before: LifecycleRule['expiration'], options: RuleOptions): LifecycleRule['expiration'] {
  const { expireDays: days, expireDate, expireDeleteMarker, expireAllVersions } = options;
  const allVersions = (expireAllVersions ?? before?.allVersions) || undefined;
  if (days !== undefined || expireDate !== undefined || expireDeleteMarker === true)
    return { days, dateMs: expireDate?.getTime(), deleteMarker: expireDeleteMarker || undefined, allVersions };
  const kept = { ...before, allVersions, ...(expireDeleteMarker === false && { deleteMarker: undefined }) };
  return Object.values(kept).some((value) => value !== undefined) ? kept : undefined;
}

function transitionsOf<T extends LifecycleRule['transitions'][number]>(
  [first, ...others]: readonly T[],
  days: number | undefined,
  tier: string | undefined,
): readonly (T | { readonly days: number | undefined; readonly tier: string })[] {
  if (days === undefined && tier === undefined) return first === undefined ? [] : [first, ...others];
  return [{ ...first, days: days ?? first?.days, tier: tier?.toUpperCase() ?? first?.tier ?? '' }, ...others];
}

const tagsIn = (text: string): LifecycleRule['filter']['tags'] =>
  text
    .split('&')
    .filter((tag) => tag !== '')
    .map((tag) => {
      const [, key = '', value = ''] = /^([^=]*)=?(.*)$/s.exec(tag) ?? [];
      return [key, value];
    });
