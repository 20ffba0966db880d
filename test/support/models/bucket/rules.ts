import fc from 'fast-check';

import type { LifecycleRule, Tag } from '../../../../src/shared/bucket/index.js';

export const TAGS = fc.subarray<Tag>([['color', 'red'], ['kind', 'log'], ['owner', 'a b+c']]); // prettier-ignore

const maybe = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> => fc.option(value, { nil: undefined });

/** One or two valid rules. A rule for delete markers cannot filter by tags, because markers have none. */
export function rulesOf(days: fc.Arbitrary<number>): fc.Arbitrary<LifecycleRule[]> {
  const date = days.map((day) => ({ dateMs: Date.UTC(2026, 0, day) }));
  const expiration = fc.oneof(
    fc.record({ days, allVersions: maybe(fc.boolean()) }),
    date,
    fc.constant({ deleteMarker: true }),
  );
  const noncurrent = fc.oneof(
    fc.record({ days: maybe(days), newerVersions: fc.integer({ min: 1, max: 2 }) }),
    fc.record({ days }),
  );
  const size = fc.constantFrom(5, 10, 15);
  const rule = fc
    .record({
      filter: fc.record({
        prefix: fc.constantFrom(undefined, 'a'),
        tags: fc.constantFrom<LifecycleRule['filter']['tags']>([], [['color', 'red']], [['color', 'red'], ['kind', 'log']]), // prettier-ignore
        sizeAbove: maybe(size),
        sizeBelow: maybe(size),
      }),
      expiration: maybe(expiration),
      noncurrent: maybe(noncurrent),
      deleteMarkerDays: maybe(days),
    })
    .map((made): LifecycleRule => {
      const isOfMarkers = made.deleteMarkerDays !== undefined || 'deleteMarker' in (made.expiration ?? {});
      const filter = isOfMarkers ? { ...made.filter, tags: [] } : made.filter;
      return { ...made, filter, id: '', isEnabled: true, isOldForm: false, transitions: [], noncurrentTransitions: [] };
    })
    .filter(({ expiration: a, noncurrent: b, deleteMarkerDays: c }) => (a ?? b ?? c) !== undefined);
  return fc.array(rule, { minLength: 1, maxLength: 2 }).map((rules) => rules.map((one, i) => ({ ...one, id: `${i}` })));
}

/** Returns the same rules, restricted to the keys below `prefix`. */
export function below(prefix: string, rules: readonly LifecycleRule[]): LifecycleRule[] {
  return rules.map((rule) => ({ ...rule, filter: { ...rule.filter, prefix: prefix + (rule.filter.prefix ?? '') } }));
}
