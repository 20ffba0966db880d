/** What a join may remove beyond the plan that was confirmed. */
import { expect, it } from 'vitest';

import { JoinPlan } from '../../../src/shared/client/join/plan.js';

it.each([
  ['versionsQuarantined', 'returning', true, true],
  ['versionsQuarantined', 'returning', false, false],
  ['versionsQuarantined', 'doubtful', true, false],
  ['accessRevoked', 'returning', true, false],
] as const)(
  'a join may exceed a confirmed count only with --yes, and only for versions that it quarantines on a returning site: %s, %s site, --yes: %s',
  (effect, site, isUnattended, isAllowed) => {
    const shown = new JoinPlan(['doubtful']);
    shown.note(site, effect, 'first');
    const executed = new JoinPlan(['doubtful'], shown.limits(isUnattended));
    executed.note(site, effect, 'first');
    const exceed = (): void => executed.note(site, effect, 'second');
    if (isAllowed) expect(exceed).not.toThrow();
    else expect(exceed).toThrow('more than was confirmed');
  },
);
