/** Adding a site to site replication can remove data. These tests limit removals that the operator did not confirm. */
import { expect, it } from 'vitest';

import { JoinPlan } from '../../../src/shared/client/join/plan.js';

it.each([
  ['versionsQuarantined', 'returning', true, true],
  ['versionsQuarantined', 'returning', false, false],
  ['versionsQuarantined', 'doubtful', true, false],
  ['accessRevoked', 'returning', true, false],
] as const)(
  'adding a site to site replication is refused if it would remove more than the operator confirmed, except that --yes allows more versions to be quarantined on a site that is known to be a former member: %s, %s site, --yes: %s',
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
