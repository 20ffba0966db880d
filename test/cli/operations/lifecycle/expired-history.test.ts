import { expect, it } from 'vitest';

import { expiringRule } from '../../../../src/cli/operations/lifecycle/expired-history.js';
import type { LifecycleRule } from '../../../../src/shared/bucket/index.js';

const DAY_MS = 86_400_000;
const BY_DAYS = { noncurrent: { days: 2 } };

it.each<[Partial<LifecycleRule>, { count?: number; hasOlder?: boolean; updatedAt?: string }, boolean]>([
  [BY_DAYS, {}, true],
  [BY_DAYS, { count: 0 }, true],
  [{ noncurrent: { days: 3 } }, {}, false],
  [{ noncurrent: { days: 2, newerVersions: 2 } }, { count: 2 }, false],
  [{ noncurrent: { newerVersions: 2 } }, { count: 3 }, true],
  [BY_DAYS, { hasOlder: true }, false],
  [{ ...BY_DAYS, filter: { tags: [], sizeAbove: 1 } }, { hasOlder: true }, true],
  [{ ...BY_DAYS, filter: { tags: [], prefix: 'other/' } }, {}, false],
  [{ ...BY_DAYS, isEnabled: false }, {}, true],
  [{ ...BY_DAYS, isEnabled: false }, { updatedAt: '1970-01-03T00:00:00Z' }, true],
  [{ ...BY_DAYS, isEnabled: false }, { updatedAt: '1970-01-01T00:00:00Z' }, false],
  [{ expiration: { days: 9 } }, {}, false],
  [{ expiration: { days: 9, allVersions: true } }, {}, true],
  [{ expiration: { days: 9, allVersions: true } }, { hasOlder: true }, false],
  [{ deleteMarkerDays: 2 }, {}, true],
  [{ deleteMarkerDays: 3 }, {}, false],
])(
  'a version that was current two days ago counts as possibly expired only if a lifecycle rule can have removed it by now: rule %j, history %j',
  (own, { updatedAt, ...history }, expected) => {
    const rules = [{ isEnabled: true, filter: { tags: [] }, ...own } as LifecycleRule];
    const found = expiringRule(
      { rules, updatedAt },
      { key: 'k', count: 1, hasOlder: false, ...history },
      DAY_MS,
      3 * DAY_MS,
    );
    expect(found !== undefined).toBe(expected);
  },
);
