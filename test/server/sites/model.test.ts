// @module-tag long
/**
 * Two or three mts sites under seeded outages, kills, wrong clocks, restores, rejoins and promotions. test/beside-minio runs the
 * same histories with MinIO. MTS_TEST_WARNINGS=1 adds the servers' logs to a failure.
 */
import { it } from 'vitest';

import { runHistory } from '../../support/models/sites/run.js';
import { isTimeUp, seeds } from '../../support/models/sites/seeds.js';
import { scaled } from '../../support/soak.js';

it.for(seeds(scaled(1, 40)))(
  'followers end equal to the primary, refuse disabled accounts, and lose no acknowledged change or version (seed %i)',
  { timeout: 600_000 },
  (seed, { skip }) => (isTimeUp() ? skip() : runHistory({ seed })),
);
