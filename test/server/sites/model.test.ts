// @module-tag long
/**
 * Three mts sites under seeded outages, partitions, clock skew, restores and changes of membership. test/beside-minio runs
 * it with MinIO. MTS_TEST_MINUTES runs fresh seeds for that long, and MTS_TEST_WARNINGS=1 adds the logs to a failure.
 */
import { randomInt } from 'node:crypto';
import { it } from 'vitest';

import { scaled } from '../../support/soak.js';
import { runHistory } from '../../support/models/sites/run.js';

const MINUTES = Number(process.env['MTS_TEST_MINUTES'] ?? 0);
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? (MINUTES > 0 ? randomInt(1e9) : 1));
const SEEDS = Array.from(
  { length: MINUTES > 0 ? Math.ceil(MINUTES * 20) : scaled(1, 40) },
  (_, index) => FIRST_SEED + index,
);
const END_MS = MINUTES > 0 ? performance.now() + MINUTES * 60_000 : Infinity;

it.for(SEEDS)(
  'converges, loses nothing acknowledged, weakens no protection, joins as planned, and restores nothing deleted ' +
    'except in a bucket that is force-deleted during a join or resync (seed %i)',
  { timeout: 600_000 },
  (seed, { skip }) => (performance.now() > END_MS ? skip() : runHistory({ seed })),
);
