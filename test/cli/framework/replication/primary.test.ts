import { expect, it } from 'vitest';

import { promotionPlanText } from '../../../../src/cli/views/replication/index.js';

const PLAN = { site: 'paris', primary: 'paris', term: 2, needsForce: false, offline: [], differences: [] };
const DISABLED = { item: 'user bob', states: { paris: 'enabled', rome: 'disabled' } };

it.for([
  ['a site differs', { differences: [DISABLED] }],
  ['a site is offline', { offline: ['berlin'] }],
] as const)(
  'the preview of promoting a site to primary says that disabled accounts stay disabled if %s',
  ([, more]) => {
    expect(promotionPlanText({ ...PLAN, needsForce: true, ...more })).toContain('is then disabled on every site');
  },
);

it('the preview of promoting a site to primary names only the new primary and its term number if no change would be undone', () => {
  expect(promotionPlanText(PLAN)).toBe('Site paris becomes the primary, in term 2.');
});
